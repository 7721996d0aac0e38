import { sendQuoted } from '../../../../../migrations/log-rules/quoted-keys.js';
import { ClusterError, MAX_REQUEST_BYTES, type SessionOperation } from '../../../../../client/protocol/sessions.js';
import { DefinedOperations, HANDLER_FAILED, NOT_HERE, decodeOptional } from '../../../protocol/defined.js';
import { Invocation } from '../../../protocol/defined.proto.js';
import { CHOOSE_SPELLING, KeyedOperations } from '../../../protocol/idempotency.js';
import type { Idempotency } from '../../../protocol/idempotency.proto.js';
import { MapOperations, quoted } from '../../../protocol/map.js';
import { Transaction, type Item, type Outcome, type Page, type Range, type Step } from '../../../protocol/map.proto.js';
import { COORDINATION_SERVICE } from '../../../protocol/service.js';
import { idempotencyOf, type IdempotencyKey } from './idempotency.js';
import type { Command } from './parse.js';

/** The cluster as the sender of one request reaches it. */
export interface Caller {
  readonly key: IdempotencyKey | undefined;
  call<Q, R>(service: string, operation: SessionOperation<Q, R, 'change' | 'read' | 'query'>, request: Q): Promise<R>;
}

const MAP = COORDINATION_SERVICE.name;

/** Resolves to the body of the answer. */
export async function execute(command: Command, caller: Caller): Promise<object> {
  switch (command.kind) {
    case 'get': {
      const [item] = (await read(command, caller)).items;
      if (item === undefined) throw new ClusterError('NOT_FOUND', `the map has no key ${quoted(command.range.key)}`);
      return entryOf(item);
    }
    case 'list': {
      const { items, revision, more } = await read(command, caller);
      const entries = items.slice(0, command.limit).map(entryOf);
      return { entries, revision, more: more || entries.length < items.length };
    }
    case 'call':
      return jsonOf('result', await invoke(command.service, command.invocation, caller).catch(unknownOperation));
    default: {
      const { revision, deleted } = await transact(command.steps, caller);
      return command.kind === 'delete' ? { deleted: deleted > 0, revision } : { revision };
    }
  }
}

function read({ range, stale }: { range: Range; stale: boolean }, caller: Caller): Promise<Page> {
  return caller.call(MAP, stale ? MapOperations.readStale : MapOperations.read, range);
}

/** Sends a change with the hashes of its key. A key in quotes has two spellings. */
function sendOnce<R>(
  service: string,
  request: Uint8Array,
  caller: Caller,
  send: (idempotency: Idempotency) => Promise<R>,
): Promise<R> {
  const key = caller.key!;
  const plain = idempotencyOf(key, request);
  if (key.quoted === undefined) return send(plain);
  const quoted = idempotencyOf({ ...key, key: key.quoted }, request);
  return sendQuoted({ quoted, plain }, (spellings) => caller.call(service, CHOOSE_SPELLING, spellings), send);
}

function transact(steps: Step[], caller: Caller): Promise<Outcome> {
  if (caller.key === undefined) return caller.call(MAP, MapOperations.transact, { steps });
  return sendOnce(MAP, Transaction.encode({ steps }), caller, (idempotency) =>
    caller.call(MAP, KeyedOperations.transact, { steps, idempotency }),
  );
}

/** Only the service knows whether an operation is a read, and it runs a read also when that comes as a change. */
async function invoke(service: string, invocation: Invocation, caller: Caller): Promise<Uint8Array> {
  const encoded = Invocation.encode(invocation);
  const keyedChange = (idempotency: Idempotency): Promise<Uint8Array> => {
    const send = (more: { failure?: string }): Promise<Uint8Array> =>
      caller.call(service, KeyedOperations.change, { ...invocation, idempotency: { ...idempotency, ...more } });
    // The thread that would have kept the result is dead. Without a result, every repetition would cost another.
    const keepFailure = (error: ClusterError) =>
      error.code === HANDLER_FAILED ? send({ failure: error.message }) : Promise.reject(error);
    return send({}).catch(keepFailure);
  };
  const change = (): Promise<Uint8Array> =>
    caller.key === undefined
      ? caller.call(service, DefinedOperations.change, invocation)
      : sendOnce(service, encoded, caller, keyedChange);
  if (encoded.length > MAX_REQUEST_BYTES.read) return change();
  return caller
    .call(service, DefinedOperations.read, invocation)
    .catch((error: ClusterError) => (error.code === NOT_HERE ? change() : Promise.reject(error)));
}

function unknownOperation(error: ClusterError): never {
  if (error.code !== 'NOT_SUPPORTED') throw error;
  throw new ClusterError('NO_SUCH_OPERATION', error.message);
}

function entryOf({ key, value, revision }: Item): object {
  return { key, ...jsonOf('value', value), revision };
}

/** Bytes get a member of their own, so that no JSON value is mistaken for them. */
function jsonOf(member: string, encoded: Uint8Array): object {
  const value = decodeOptional(encoded);
  return value instanceof Uint8Array ? { base64: Buffer.from(value).toString('base64') } : { [member]: value ?? null };
}
