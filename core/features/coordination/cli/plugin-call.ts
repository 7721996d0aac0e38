import type protobuf from 'protobufjs';
import { CsErrorCode, attempt, messageOf } from '../../../base/errors.js';
import { printable } from '../../../base/printable.js';
import {
  CommandError,
  followService,
  socketOf,
  timeoutOf,
  usage,
  type DaemonChoice,
} from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { connect, type ConnectOptions } from '../../../client/connect.js';
import { EventReader, Nothing, RequestWriter, local } from '../../../client/protocol/operations.js';
import { DESCRIBE, rpc, streamRpc, type Schema } from '../../../client/protocol/rpc.js';
import { Raw, type CallKind } from '../../../client/protocol/sessions.js';
import { RpcClient } from '../../../client/rpc/client.js';
import { SessionRpcClient } from '../../../client/session/rpc-client.js';

/** The schema of a plugin with a generated service. Undefined for any other service, and if the node does not answer. */
export async function schemaOf(choice: DaemonChoice, name: string): Promise<Schema | undefined> {
  const timeoutMs = timeoutOf(choice);
  const connection = await connect(name, { path: socketOf(choice), timeoutMs }).catch(() => undefined);
  if (connection === undefined) return undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise((resolve, reject) => {
      const events = new EventReader();
      const text = `service ${name} has not answered, and the call had no effect: see "chorale status"`;
      timer = setTimeout(() => reject(new CommandError(CommandExit.FAILED, text, 'UNAVAILABLE')), timeoutMs);
      connection.onEvent((message) => {
        // Another kind of engine may send any event.
        const event = attempt(() => events.read(message));
        if (event?.kind !== 'completion') return;
        resolve(event.error === CsErrorCode.OK ? attempt(() => DESCRIBE.reply.decode(event.body)) : undefined);
      });
      // For such an engine the host refuses the request in a response.
      const none = (): void => resolve(undefined);
      connection.request(new RequestWriter().encode(DESCRIBE, 1, {})).then(none, none);
    });
  } finally {
    clearTimeout(timer);
    connection.close();
  }
}

/** Calls an rpc with a request in JSON, and passes its reply, or each event of its stream, to `print`. */
export async function callPlugin(
  choice: DaemonChoice,
  { name, schema, operation, args }: { name: string; schema: Schema; operation: string; args: readonly unknown[] },
  print: (message: unknown, isEvent: boolean) => void,
): Promise<void> {
  const [{ default: reflection }, { default: json }] = await Promise.all([
    import('protobufjs'),
    import('protobufjs/ext/protojson.js'),
  ]);
  const root = reflection.Root.fromJSON(schema as protobuf.INamespace).resolveAll() as protobuf.Root;
  const methods = root.lookupService((schema as { service: string }).service).methodsArray;
  const callable = methods.filter((one) => operationOf(one) !== undefined);
  const method = callable.find((one) => plain(one.name) === plain(operation));
  if (method === undefined) {
    const names = callable.map((one) => one.name).join(', ');
    throw usage(printable(`service ${name} has no operation ${operation} for clients; it has ${names || 'none'}`));
  }
  const [requestType, replyType] = [method.resolvedRequestType!, method.resolvedResponseType!];
  const fields = requestType.fieldsArray.map((field) => field.name).join(', ');
  const remedy = `give one JSON object ${fields === '' ? 'without fields' : `with the fields ${fields}`}`;
  if (args.length > 1) throw usage(`${method.name} has one request: ${remedy}`);
  let request: Uint8Array;
  try {
    request = requestType.encode(json.fromJson(requestType, args.length === 0 ? {} : args[0])).finish();
  } catch (error) {
    throw usage(printable(`the request is not a valid ${requestType.name} (${messageOf(error)}): ${remedy}`));
  }
  const show = (bytes: Uint8Array): void => print(objectOf(replyType, bytes), method.responseStream === true);
  const Client = ['ordered', 'local'].includes(operationOf(method)!.kind) ? AnyClient : AnySessionClient;
  await followService(
    choice,
    (where): Promise<AnyClient | AnySessionClient> => Client.connect(name, where),
    (client) => client.run(`${name}.${method.name}`, method, request, show),
  );
}

class AnyClient extends RpcClient {
  static connect(name: string, where: ConnectOptions): Promise<AnyClient> {
    return new this(name, where).$open();
  }

  /** A request does not depend on the kind of its operation. */
  async run(title: string, method: protobuf.Method, request: Uint8Array, show: (bytes: Uint8Array) => void) {
    const { id } = operationOf(method)!;
    if (!method.responseStream) return show(await this.$call(rpc(title, local(id, Raw, Raw)), request));
    for await (const event of await this.$stream(streamRpc(title, local(id, Raw, Nothing), Raw), request)) show(event);
  }
}

class AnySessionClient extends SessionRpcClient {
  static connect(name: string, { path, timeoutMs }: ConnectOptions): Promise<AnySessionClient> {
    return new this(name, { path, timeoutMs, name: 'chorale' }).$open();
  }

  async run(_title: string, method: protobuf.Method, request: Uint8Array, show: (bytes: Uint8Array) => void) {
    const { id, kind } = operationOf(method)!;
    show(await this.$call({ id, kind: kind as CallKind, request: Raw, reply: Raw }, request));
  }
}

/** Undefined for an rpc that only nodes may send. */
function operationOf({ options = {} }: protobuf.Method): { kind: string; id: number } | undefined {
  return Object.entries(options).flatMap(([key, id]) => {
    const kind = /^\(\.?chorale\.(ordered|local|change|read|query)\)$/.exec(key)?.[1];
    return kind === undefined ? [] : { kind, id: id as number };
  })[0];
}

function plain(name: string): string {
  return name.replace(/[_-]/g, '').toLowerCase();
}

/** Unlike the standard mapping to JSON, it shows default values, and 64-bit integers as numbers where those are exact. */
function objectOf(type: protobuf.Type, bytes: Uint8Array): unknown {
  const options = { defaults: true, json: true, enums: String, bytes: String, longs: BigInt };
  const text = JSON.stringify(type.toObject(type.decode(bytes), options), (_, value: unknown) => {
    if (typeof value !== 'bigint') return value;
    return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  });
  return JSON.parse(text);
}
