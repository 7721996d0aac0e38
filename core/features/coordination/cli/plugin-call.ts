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
import { EventReader, Nothing, RequestWriter, local, type Codec } from '../../../client/protocol/operations.js';
import { DESCRIBE, rpc, streamRpc, type Schema } from '../../../client/protocol/rpc.js';
import { RpcClient } from '../../../client/rpc/client.js';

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
  const callable = methods.filter((one) => idOf(one) !== undefined);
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
  await followService(
    choice,
    (where) => AnyClient.connect(name, where),
    (client) => client.run(`${name}.${method.name}`, method, request, show),
  );
}

const Raw: Codec<Uint8Array> = { encode: (bytes) => bytes, decode: (bytes) => bytes };

class AnyClient extends RpcClient {
  static connect(name: string, where: ConnectOptions): Promise<AnyClient> {
    return new this(name, where).$open();
  }

  /** A request does not depend on the kind of its operation. */
  async run(title: string, method: protobuf.Method, request: Uint8Array, show: (bytes: Uint8Array) => void) {
    const id = idOf(method)!;
    if (!method.responseStream) return show(await this.$call(rpc(title, local(id, Raw, Raw)), request));
    for await (const event of await this.$stream(streamRpc(title, local(id, Raw, Nothing), Raw), request)) show(event);
  }
}

/** Undefined for an rpc that only nodes may send. */
function idOf({ options = {} }: protobuf.Method): number | undefined {
  return Object.entries(options).find(([key]) => /^\(\.?chorale\.(ordered|local)\)$/.test(key))?.[1] as
    | number
    | undefined;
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
