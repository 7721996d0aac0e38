import type protobuf from 'protobufjs';
import { USER_SERVICE_IDS_TEXT, isThirdPartyId } from '../base/service-table.js';
import { DESCRIBE, FIRST_PART_ID } from '../client/protocol/rpc.js';
import { ProtoError, snakeCase, type ProtoSource } from './proto-source.js';

/** By the name of the option in chorale.proto: the function of the SDK that declares such an operation. */
const KINDS: Readonly<Record<string, { readonly factory: string; readonly isForClients: boolean }>> = {
  ordered: { factory: 'ordered', isForClients: true },
  local: { factory: 'local', isForClients: true },
  command: { factory: 'command', isForClients: false },
  direct: { factory: 'direct', isForClients: false },
  change: { factory: 'change', isForClients: true },
  read: { factory: 'read', isForClients: true },
  query: { factory: 'query', isForClients: true },
};
const OF_SESSIONS = ['change', 'read', 'query'];

export interface RpcDeclaration {
  /** With a capital first. */
  readonly name: string;
  readonly comment: string | null;
  readonly id: number;
  readonly factory: string;
  readonly isForClients: boolean;
  readonly isStream: boolean;
  readonly isIdempotent: boolean;
  /** The names of the messages. A stream's `reply` is that of its events. */
  readonly request: string;
  readonly reply: string;
  readonly hasEmptyRequest: boolean;
}

export interface ServiceDeclaration {
  /** As in the file. */
  readonly title: string;
  readonly comment: string | null;
  readonly id: number;
  readonly name: string;
  readonly schema: object;
  /** It is the service of a `SessionEngine`. */
  readonly hasSessions: boolean;
  readonly rpcs: readonly RpcDeclaration[];
}

/** The file's service, if it has one. Throws a ProtoError. */
export function serviceOf({ service, types, enums }: ProtoSource, fileName: string): ServiceDeclaration | undefined {
  if (service === undefined) return undefined;
  const { declared, schema } = service;
  const { name: title, comment } = declared;
  const bad = (text: string): ProtoError => new ProtoError(`${fileName}: service ${title} ${text}`);
  const { id, name = snakeCase(title), ...unknown } = optionsOf(declared);
  const [other] = Object.keys(unknown);
  if (other !== undefined) throw bad(`has the option (chorale.${other}); a service has only id and name`);
  if (!isWholeBelow(id, 64) || !isThirdPartyId(id))
    throw bad(`needs an id from ${USER_SERVICE_IDS_TEXT}; write, for example: option (chorale.id) = 60;`);
  if (typeof name !== 'string' || !/^[a-z][a-z0-9_-]{0,31}$/.test(name))
    throw bad('needs a name of up to 32 of a-z, 0-9, _ and -, a letter first; write: option (chorale.name) = "...";');
  const taken = [...types, ...enums].find((one) => one.name === title || one.name === `${title}Client`);
  if (taken) throw bad(`needs the name ${taken.name}, which a message or an enum has; rename one`);
  const rpcs = declared.methodsArray.map((method) => rpcOf(method, fileName));
  for (const rpc of rpcs) {
    const first = rpcs.find((one) => one.id === rpc.id || snakeCase(one.name) === snakeCase(rpc.name))!;
    const shared = first.id === rpc.id ? `number ${rpc.id}` : 'name';
    if (first !== rpc)
      throw bad(`has the rpcs ${first.name} and ${rpc.name} with the same ${shared}; change the newer one`);
  }
  const [ofSessions, ofOthers] = [true, false].map((is) =>
    rpcs.find((rpc) => OF_SESSIONS.includes(rpc.factory) === is),
  );
  if (ofSessions && ofOthers)
    throw bad(
      `has the rpc ${ofSessions.name} for a SessionEngine, and ${ofOthers.name} for another engine; change the kind of one`,
    );
  return { title, comment, id, name, schema, hasSessions: ofSessions !== undefined, rpcs };
}

function rpcOf(method: protobuf.Method, fileName: string): RpcDeclaration {
  const bad = (text: string): ProtoError => new ProtoError(`${fileName}: rpc ${method.name} ${text}`);
  const [[option, id] = [], second] = Object.entries(optionsOf(method));
  if (option === undefined || !Object.hasOwn(KINDS, option) || second !== undefined) {
    const options = Object.keys(KINDS).map((name) => `(chorale.${name})`);
    throw bad(
      `needs one of the options ${options.join(', ')} with its number, as in { option (chorale.ordered) = 1; }`,
    );
  }
  const kind = KINDS[option]!;
  const isStream = method.responseStream === true;
  if (!/^[a-z]/i.test(method.name)) throw bad('needs a name that begins with a letter');
  if (method.requestStream) throw bad('takes a stream, which is not supported; send each message in a call');
  if (isStream && !kind.isForClients) throw bad('returns a stream, which only a client can receive');
  if (!kind.isForClients && method.resolvedResponseType!.fieldsArray.length > 0)
    throw bad(`is sent by a node, which gets no reply; let it return google.protobuf.Empty`);
  const hasSessions = OF_SESSIONS.includes(option);
  if (isStream && hasSessions) throw bad('returns a stream, which a SessionEngine does not have; send notices instead');
  // Event 0 is the completion of a call.
  const least = hasSessions ? FIRST_PART_ID : Number(isStream);
  if (!isWholeBelow(id, DESCRIBE.id) || id < least)
    throw bad(`has the number ${String(id)}; give one from ${least} to ${DESCRIBE.id - 1}`);
  return {
    name: method.name[0]!.toUpperCase() + method.name.slice(1),
    comment: method.comment,
    id,
    ...kind,
    isStream,
    isIdempotent: ['IDEMPOTENT', 'NO_SIDE_EFFECTS'].includes(method.getOption('idempotency_level') as string),
    request: method.resolvedRequestType!.name,
    reply: method.resolvedResponseType!.name,
    hasEmptyRequest: method.resolvedRequestType!.fieldsArray.length === 0,
  };
}

/** The options of chorale.proto, by their short names. */
function optionsOf({ options = {} }: protobuf.ReflectionObject): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(options).flatMap(([key, value]) => {
      const name = /^\(\.?chorale\.(\w+)\)$/.exec(key)?.[1];
      return name === undefined ? [] : [[name, value]];
    }),
  );
}

function isWholeBelow(value: unknown, limit: number): value is number {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) < limit;
}
