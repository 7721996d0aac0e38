import { Entry } from '../engine/map/entry.js';
import { SortedKeys } from '../engine/map/sorted-keys.js';
import { FAILED_MS, hasFailed, own } from '../protocol/defined.js';
import { Invocation } from '../protocol/defined.proto.js';
import { RESULT_PREFIX } from '../protocol/idempotency.js';
import { EFFECT_PREFIX, effectOf } from '../protocol/timer-call.js';
import { MAX_BACKOFF_MS, effectLimitsOf } from './effects/definition.js';
import { limitsOf, type Outline } from './thread.js';

/** Timers are stored under keys that begin with this, so that they are part of each transaction. */
export const TIMER_PREFIX = '\0';
/** The stored failure of a migration. No handler can see or write this key. */
export const MIGRATION_KEY = TIMER_PREFIX;
const MAX_ERROR_LENGTH = 300;

/** @param name as a timer stores it */
export function hasHandler({ timers, effects }: Outline, name: string): boolean {
  if (own(timers, name) !== undefined) return true;
  return name.startsWith(EFFECT_PREFIX) && own(effects, name.slice(EFFECT_PREFIX.length)) !== undefined;
}

/** An ordinary timer stores its start only when a failure replaces the delay, from which its age follows until then. */
export function withStart(entry: Entry, now: number): Entry {
  const timer = Invocation.view(entry.value);
  if (effectOf(timer) !== undefined) return entry;
  return new Entry(
    entry.key,
    Invocation.encode({ ...timer, startedAt: timer.startedAt ?? Math.max(0, now - timer.delayMs) }),
    0,
  );
}

/** The timer after an attempt that has failed. */
export function afterFailure({ key, value }: Entry, text: string, code: Outline, isFinal = false): Entry {
  const { timerAttempts, timerBackoffMs } = limitsOf(code);
  const timer = Invocation.view(value);
  const effect = effectOf(timer);
  const limits = effect
    ? effectLimitsOf(code, effect.name)
    : { attempts: timerAttempts, backoffMs: timerBackoffMs, maxBackoffMs: MAX_BACKOFF_MS };
  const attempts = (timer.attempts ?? 0) + 1;
  const delayMs =
    attempts < limits.attempts && !isFinal
      ? Math.min(limits.backoffMs * 2 ** (attempts - 1), limits.maxBackoffMs)
      : FAILED_MS;
  return new Entry(key, Invocation.encode({ ...timer, attempts, delayMs, error: storableError(text) }), 0);
}

export function storableError(text: string): string {
  return text.slice(0, MAX_ERROR_LENGTH).replace(/\p{Surrogate}/gu, '\ufffd');
}

/** A summary of the timers, for the status. It is derived from the keys. */
export class TimerIndex {
  /** The number of timers of each handler. */
  readonly handlers = new Map<string, number>();
  readonly retried = new Set<string>();
  readonly failed = new SortedKeys();
  failedCount = 0;
  size = 0;

  count({ key, value }: Entry, by: 1 | -1): void {
    if (key === MIGRATION_KEY || key.startsWith(RESULT_PREFIX)) return;
    const timer = Invocation.view(value);
    const count = (this.handlers.get(timer.name) ?? 0) + by;
    if (count > 0) this.handlers.set(timer.name, count);
    else this.handlers.delete(timer.name);
    this.size += by;
    if (timer.attempts === undefined) return;
    if (hasFailed(timer)) this.failedCount += by;
    (hasFailed(timer) ? this.failed : this.retried)[by > 0 ? 'add' : 'delete'](key);
  }

  clone(): TimerIndex {
    const { handlers, retried, failed } = this;
    const own = { handlers: new Map(handlers), retried: new Set(retried), failed: failed.clone() };
    return Object.assign(new TimerIndex(), this, own);
  }
}
