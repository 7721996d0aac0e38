import { Entry } from '../../engine/map/entry.js';
import { hasFailed, own } from '../../protocol/defined.js';
import { Invocation } from '../../protocol/defined.proto.js';
import { encodeValue } from '../../protocol/values.js';
import type { EffectEnd } from '../jobs.proto.js';
import type { Outline } from '../thread.js';
import { afterFailure } from '../timers.js';

/**
 * Gives the end of an effect's attempt to `done` or `failed`. Returns the timer if it has to stay.
 *
 * @param end undefined if the timer has the result, because `done` has failed before
 * @param transact runs a timers' handler, and returns its error
 */
export function completeEffect(
  code: Outline,
  entry: Entry,
  end: EffectEnd | undefined,
  transact: (handler: Invocation) => string | undefined,
): Entry | undefined {
  const timer = Invocation.view(entry.value);
  const has = (kind: string): boolean => own(code.timers, `${timer.name}.${kind}`) !== undefined;
  const call = (kind: string, outcome: Uint8Array): string | undefined =>
    transact({ ...timer, name: `${timer.name}.${kind}`, args: [outcome, ...timer.args.slice(1)] });
  if (end?.error !== undefined) {
    const next = afterFailure(entry, end.error, code);
    if (!hasFailed(Invocation.view(next.value)) || !has('failed')) return next;
    const error = call('failed', encodeValue(end.error));
    return error === undefined ? undefined : afterFailure(entry, `in "failed", ${error}, after ${end.error}`, code);
  }
  const result = end?.result ?? timer.result;
  if (result === undefined) return undefined;
  const error = call('done', result);
  if (error === undefined) return undefined;
  const withResult = new Entry(entry.key, Invocation.encode({ ...timer, result }), 0);
  return afterFailure(withResult, `in "done", ${error}`, code);
}
