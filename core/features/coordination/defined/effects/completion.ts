import { endsWithoutHistory } from '../../../../migrations/log-rules/timers.js';
import { Entry } from '../../engine/map/entry.js';
import { hasFailed, own } from '../../protocol/defined.js';
import { Invocation, type EffectHistory } from '../../protocol/defined.proto.js';
import { effectOf } from '../../protocol/timer-call.js';
import { encodeValue } from '../../protocol/values.js';
import type { EffectEnd } from '../jobs.proto.js';
import type { Outline } from '../thread.js';
import { afterFailure, hasHandler } from '../timers.js';

export function historyOf(timer: Invocation): EffectHistory {
  return timer.history ?? { ends: endsWithoutHistory(timer), failedOn: [], runsAlone: false, hasReturned: false };
}

/** The timer with the outcome of a run. Whatever then becomes of `done`, a run that has returned is not repeated. */
export function withEnd(entry: Entry, end: EffectEnd | undefined): Entry {
  if (end === undefined) return entry;
  const timer = Invocation.view(entry.value);
  const { ends, failedOn: before } = historyOf(timer);
  const { node, error, result, runsAlone = false, hasReturned = false } = end;
  const failedOn = error === undefined || node === undefined ? [] : [...before.filter((one) => one !== node), node];
  const history = { ends: ends + 1, failedOn, runsAlone, hasReturned };
  return new Entry(entry.key, Invocation.encode({ ...timer, delayMs: 0, history, ...(result && { result }) }), 0);
}

/**
 * Gives the end of an effect's attempt to `done` or `failed`. Returns the timer if it has to stay.
 *
 * @param end undefined if the timer has the result, because `done` has failed before
 * @param transact runs a timers' handler, and returns its error
 */
export function completeEffect(
  code: Outline,
  before: Entry,
  end: EffectEnd | undefined,
  transact: (handler: Invocation) => string | undefined,
): Entry | undefined {
  const entry = withEnd(before, end);
  const timer = Invocation.view(entry.value);
  const has = (kind: string): boolean => own(code.timers, `${timer.name}.${kind}`) !== undefined;
  const call = (kind: string, outcome: Uint8Array): string | undefined => {
    const args = [outcome, ...timer.args.slice(1)];
    return transact({ ...timer, name: `${timer.name}.${kind}`, args, seed: effectOf(timer)!.id });
  };
  if (end?.error === undefined && timer.result === undefined) return undefined;
  if (!hasHandler(code, timer.name) && !end?.isFinal) return entry;
  if (end?.error !== undefined) {
    const next = afterFailure(entry, end.error, code, end.isFinal);
    // Release 0.7.0 reports a result that cannot be stored as an error. `failed` would compensate for work that was done.
    if (end.hasReturned) return next;
    if (!hasFailed(Invocation.view(next.value)) || !has('failed')) return next;
    const error = call('failed', encodeValue(end.error));
    if (error === undefined) return undefined;
    return afterFailure(entry, `in "failed", ${error}, after ${end.error}`, code, true);
  }
  const error = has('done') ? call('done', timer.result!) : undefined;
  return error === undefined ? undefined : afterFailure(entry, `in "done", ${error}`, code);
}
