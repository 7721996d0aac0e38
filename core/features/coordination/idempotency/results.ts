import { ClusterError } from '../../../client/protocol/sessions.js';
import type { Result } from '../../../replication/sessions/messages.proto.js';
import { limitRulesOf, type Budget, type Usage } from '../budget/budget.js';
import { Entry } from '../engine/map/entry.js';
import { HANDLER_FAILED, invocationOf } from '../protocol/defined.js';
import { Invocation } from '../protocol/defined.proto.js';
import { KEY_REUSED } from '../protocol/idempotency-codes.js';
import { HASH_LENGTHS, RESULT_PREFIX } from '../protocol/idempotency.js';
import type { Idempotency } from '../protocol/idempotency.proto.js';
import { invalid } from '../protocol/values.js';
import type { Layer } from '../store/layer.js';
import { checkRoom } from './room.js';

/** A kept result has the form of a timer, so a defined service stores and expires it like any other. */
const TIMER = invocationOf('(idempotency key)', []);
/** The size of a kept result without its body. */
const RESULT_BYTES = 64;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Where a service keeps the results of changes with an idempotency key. */
export interface ResultStore {
  readonly keys: Layer;
  readonly budget: Budget;
  /** Of the whole state. */
  readonly used: Usage;
  /** Adds the entry to `keys` in the same step as the change, and removes it after `Idempotency.retentionMs`. */
  keep(entry: Entry): void;
}

/** A change that has been computed, and has had no effect yet. */
export interface PreparedChange {
  readonly after: Usage;
  readonly bodyBytes: number;
  apply(): Result;
}

export function failedChange({ used }: Pick<ResultStore, 'used'>, result: Result): PreparedChange {
  return { after: used, bodyBytes: result.body.length, apply: () => result };
}

/** The first result of this key, or else that of the change, which is then kept. Nothing is kept if `prepare` throws. */
export function once(store: ResultStore, idempotency: Idempotency, prepare: () => PreparedChange): Result {
  const { key, grant, token, fingerprint, retentionMs, failure, owner = 0 } = idempotency;
  const kept = findResult(store.keys, idempotency);
  if (kept !== undefined) return firstResult(kept, fingerprint);
  const { keys, budget, used: before } = store;
  const stored = RESULT_PREFIX + key + grant + token;
  const rules = limitRulesOf(budget);
  rules.checkResults?.(keys);
  const change =
    failure === undefined ? prepare() : failedChange(store, { error: HANDLER_FAILED, body: encoder.encode(failure) });
  const cost = keys.resultCost(stored, RESULT_BYTES + change.bodyBytes);
  checkRoom(keys, budget, { before, after: change.after }, owner, cost);
  const result = change.apply();
  const args = [fingerprint, encoder.encode(result.error), result.body];
  const value = Invocation.encode({ ...TIMER, args, delayMs: retentionMs, known: rules.chargesResults ? owner : 0 });
  store.keep(new Entry(stored, value, 0));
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
