import { typeName } from '../../../base/bytes.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { ClusterError, DEFINITION, MAX_REQUEST_BYTES } from '../../../client/protocol/sessions.js';
import {
  DefinedOperations,
  NOT_HERE,
  THROWN,
  decodeOptional,
  encodeOptional,
  invocationOf,
  isThenable,
  validatorsOf,
  type Thrown,
} from '../protocol/defined.js';
import { Invocation } from '../protocol/defined.proto.js';
import type { Defined, ServiceDefinition } from '../protocol/definition.js';
import { invalid } from '../protocol/values.js';
import { WAIT_OPTIONS, checkName, checkOptions, type WaitOptions } from './options.js';
import { watchRead } from './service-watch.js';
import { untilStopped } from './until-stopped.js';
import { WatchOrder } from './watch-order.js';

type Arguments<Handler> = Handler extends (context: never, ...args: infer A) => unknown ? A : never;
type Result<Handler> = Handler extends (...args: never) => infer R ? R : never;
/** @internal Unlike a function, a method accepts a test's fake that takes only the handler's arguments, and not its validators' input. */
type HandlerCall<Handler> = { call(...args: Arguments<Handler>): Promise<Result<Handler>> }['call'];

/** A method for each change and read of a service. */
export type ServiceClient<Changes, Reads> = {
  readonly [Name in keyof Changes]: HandlerCall<Changes[Name]>;
} & {
  readonly [Name in keyof Reads]: HandlerCall<Reads[Name]> & {
    /** Yields the present result, and then the latest one whenever it differs. It continues through outages. */
    watch(...args: Arguments<Reads[Name]>): AsyncIterableIterator<Result<Reads[Name]>> & AsyncDisposable;
  };
};

/** @internal Such an error may have the code of a validator's, although the caller is not at fault. */
export const thrownByHandlers = new WeakSet<Error>();

const ERROR_CLASSES = [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];

/** The clients of defined services. */
export class Services {
  /** Settles when the last change that waits for an asynchronous validator has been sent. */
  private validating: Promise<unknown> | undefined;

  constructor(private readonly main: SessionClient) {}

  clientOf(service: Defined, options: WaitOptions = {}): object {
    const code = service?.[DEFINITION];
    if (code === undefined)
      throw invalid(
        `cluster.service needs the result of defineService, which the service's file exports as its default, not ${typeName(service)}`,
      );
    checkOptions('cluster.service', options, WAIT_OPTIONS);
    const link = this.main.clientOf(code.name);
    const order = WatchOrder.of(this.main);
    const client: Record<string, unknown> = {};
    for (const name of Object.keys(code.changes ?? {})) {
      client[name] = async (...args: unknown[]) => {
        try {
          return decodeOptional(await this.change(link, prepare(code, name, args), options));
        } catch (error) {
          throw rebuilt(error, code.name, name);
        }
      };
    }
    for (const name of Object.keys(code.reads ?? {})) {
      const call = async (...args: unknown[]) =>
        decodeOptional(await read(link, code.name, await prepare(code, name, args), { ...options, isRead: true }));
      const watch = (...args: unknown[]) =>
        untilStopped(link, options.signal, async function* (signal) {
          const invocation = await prepare(code, name, args);
          // Only the first read has a timeout, so that a service which cannot serve at all is reported.
          const readNow = (isFirst: boolean): Promise<Uint8Array> =>
            read(
              link,
              code.name,
              { ...invocation, startsWatch: isFirst },
              {
                signal,
                timeoutMs: isFirst ? options.timeoutMs : Infinity,
                isRead: true,
              },
            );
          yield* watchRead(order, { service: code.name, link, invocation, read: readNow }, signal);
        });
      client[name] = Object.assign(call, { watch });
    }
    return client;
  }

  /** Sends changes in the order of the calls, however long their validators take. */
  private change(
    link: SessionClient,
    prepared: Invocation | Promise<Invocation>,
    options: WaitOptions,
  ): Promise<Uint8Array> {
    const send = (invocation: Invocation) => link.call(DefinedOperations.change, invocation, options);
    if (this.validating === undefined && !isThenable(prepared)) return send(prepared);
    const ready = Promise.allSettled([this.validating, prepared]).then(() => prepared);
    const result = ready.then(send);
    const sent: Promise<unknown> = Promise.allSettled([ready]).then(() => {
      if (this.validating === sent) this.validating = undefined;
    });
    this.validating = sent;
    return result;
  }
}

/**
 * Calls a change or a read without the service's definition. `link` is a client of that service.
 *
 * The call is first sent as a read. Only a defined service answers that with NOT_HERE, so no other kind of service gets a change.
 */
export async function callByName(
  link: SessionClient,
  service: string,
  operation: string,
  args: readonly unknown[],
  options: WaitOptions,
): Promise<unknown> {
  checkName('the name of an operation', operation);
  if (!Array.isArray(args))
    throw invalid(`the arguments of ${service}.${operation} must be an array, not ${typeName(args)}`);
  const invocation = invocationOf(operation, args);
  // A change may be larger than a read. No service has an operation "then", so that one stands in for it.
  const first = Invocation.encode(invocation).length > MAX_REQUEST_BYTES.read ? invocationOf('then', []) : invocation;
  return decodeOptional(await read(link, service, invocation, options, first));
}

/** The node runs the validators again. It cannot await an asynchronous one, so it gets that one's output. */
function prepare(code: ServiceDefinition, name: string, given: unknown[]): Invocation | Promise<Invocation> {
  const invocation = invocationOf(name, given);
  if (code.validate === undefined) return invocation;
  const args = invocation.args.map(decodeOptional);
  const pending: Promise<number>[] = [];
  validatorsOf(code, name, invocation.args.map(decodeOptional)).forEach(({ run, accept }, at) => {
    const validation = run();
    if (!isThenable(validation)) return accept(validation, []);
    pending.push(validation.then((outcome) => accept(outcome, args)).then(() => at));
    // A later validator may throw before anything awaits this one.
    pending.at(-1)!.catch(() => undefined);
  });
  if (pending.length === 0) return invocation;
  const describe = (at: number): string =>
    `the output of the asynchronous validator for argument ${at + 1} of ${code.name}.${name}, which travels to the node,`;
  return Promise.all(pending).then((validated) => ({
    ...invocation,
    args: Array.from(args, (value, at) => encodeOptional(value, describe(at))),
    validated,
  }));
}

async function read(
  link: SessionClient,
  service: string,
  invocation: Invocation,
  options: WaitOptions & { readonly isRead?: boolean },
  first = invocation,
): Promise<Uint8Array> {
  try {
    return await link.call(DefinedOperations.read, first, options).catch((error: unknown) => {
      if (!(error instanceof ClusterError) || error.code !== NOT_HERE) throw error;
      return link.call(DefinedOperations.change, invocation, options);
    });
  } catch (error) {
    throw rebuilt(error, service, invocation.name);
  }
}

/** The error that a handler has thrown, with its place on top of the caller's stack. */
function rebuilt(error: unknown, service: string, operation: string): unknown {
  if (!(error instanceof ClusterError) || error.code !== THROWN) return error;
  const { name, message, code, at, origin, fields = {} } = JSON.parse(error.message) as Thrown;
  const Class = ERROR_CLASSES.find((one) => one.name === name) ?? Error;
  const copy: Error = name === 'ClusterError' ? new ClusterError(String(code), message) : new Class(message);
  // An assignment to "__proto__" would replace the prototype.
  Object.defineProperties(copy, Object.getOwnPropertyDescriptors(fields));
  Object.assign(copy, copy.name !== name && { name }, code !== undefined && { code });
  copy.stack = String(copy.stack).replace(
    /\n +at .*/,
    () => `\n    at ${service}.${operation} (${at ?? 'in the node'})`,
  );
  if (origin === 'handler') thrownByHandlers.add(copy);
  return copy;
}
