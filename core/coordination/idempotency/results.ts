import { ClusterError } from '../../protocol/sessions.js';
import type { Result } from '../../replication/sessions/messages.proto.js';
import type { Layer } from '../defined/state.js';
import { Entry } from '../engine/map/entry.js';
import { HANDLER_FAILED, invocationOf } from '../protocol/defined.js';
import { Invocation } from '../protocol/defined.proto.js';
import {
  HASH_LENGTHS,
  KEY_REUSED,
  MAX_KEPT_BYTES,
  MAX_KEPT_RESULTS,
  RESULT_PREFIX,
  TOO_MANY_KEYS,
} from '../protocol/idempotency.js';
import type { Idempotency } from '../protocol/idempotency.proto.js';
import { invalid } from '../protocol/values.js';

/** A kept result has the form of a timer, so that release 0.4.0 stores and expires it like any other. */
const TIMER = invocationOf('(idempotency key)', []);
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Where a service keeps the results of changes with an idempotency key. */
export interface ResultStore {
  readonly keys: Layer;
  /** Adds the entry to `keys` in the same step as the change, and removes it after `Idempotency.retentionMs`. */
  keep(entry: Entry): void;
}

/** The first result of this key, or else that of `run`, which is then kept. Nothing is kept if `run` throws. */
export function once(store: ResultStore, idempotency: Idempotency, run: () => Result): Result {
  const { key, grant, token, fingerprint, retentionMs, failure } = idempotency;
  const kept = findResult(store.keys, idempotency);
  if (kept !== undefined) return firstResult(kept, fingerprint);
  checkRoom(store.keys);
  const result = failure === undefined ? run() : { error: HANDLER_FAILED, body: encoder.encode(failure) };
  const args = [fingerprint, encoder.encode(result.error), result.body];
  const value = Invocation.encode({ ...TIMER, args, delayMs: retentionMs });
  store.keep(new Entry(RESULT_PREFIX + key + grant + token, value, 0));
  return result;
}

/** Either hash identifies the caller: the grant outlasts a new token, and the token a file that has another path on each node. */
export function findResult(keys: Layer, idempotency: Idempotency): Entry | undefined {
  for (const field of ['key', 'grant', 'token', 'fingerprint'] as const) {
    if (idempotency[field].length !== HASH_LENGTHS[field]) throw invalid(`an idempotency key has a malformed ${field}`);
  }
  const prefix = RESULT_PREFIX + idempotency.key;
  for (const key of keys.keysFrom(prefix)) {
    if (!key.startsWith(prefix)) break;
    const isOwn = key.startsWith(idempotency.grant, prefix.length) || key.endsWith(idempotency.token);
    const entry = isOwn ? keys.get(key) : undefined;
    if (entry !== undefined) return entry;
  }
  return undefined;
}

/** The value of a kept result without the text of its error, which varies between releases. */
export function withoutErrorText(value: Uint8Array): Uint8Array {
  const timer = Invocation.view(value);
  return timer.args[1]!.length === 0 ? value : Invocation.encode({ ...timer, args: timer.args.slice(0, 2) });
}

function firstResult({ value }: Entry, fingerprint: Uint8Array): Result {
  const [first, error, body] = Invocation.decode(value).args as [Uint8Array, Uint8Array, Uint8Array];
  if (first.every((byte, at) => byte === fingerprint[at])) return { error: decoder.decode(error), body };
  throw new ClusterError(KEY_REUSED, 'this idempotency key was used for another request: give each change its own key');
}

function checkRoom({ results, resultBytes }: Layer): void {
  if (results < MAX_KEPT_RESULTS && resultBytes < MAX_KEPT_BYTES) return;
  const text = 'the service keeps the results of 100,000 idempotency keys or 64 MiB, and takes no further key';
  throw new ClusterError(TOO_MANY_KEYS, `${text}: wait until some expire, or lower system.http_idempotency_timeout`);
}
