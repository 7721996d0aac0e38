/* eslint-disable @typescript-eslint/no-explicit-any -- a service without type annotations must compile */
import type { FullContext, ServiceContext, ServiceLog } from './definition.js';
import type { JsonValue } from './values.js';

/** The first argument of an effect. It has no `state`, because an effect runs outside of transactions. */
export interface EffectContext {
  /** A UUID that is the same in every run for one `timers.start`. Give it to the other system as its idempotency key. */
  readonly id: string;
  /** The key of the timer. */
  readonly key: string;
  /** 1 plus the attempts that have failed. A run that a node's failure has ended does not count. */
  readonly attempt: number;
  /** Aborts at the timeout, and when the result can no longer count. */
  readonly signal: AbortSignal;
  /** The service's settings on the node that runs the effect. */
  readonly settings: Readonly<Record<string, string>>;
  readonly log: ServiceLog;
}

export interface EffectLimits {
  /** The longest time of an attempt. Default: 30,000. */
  readonly timeoutMs?: number;
  /** The most runs of this effect at a time. Default: 16. */
  readonly concurrency?: number;
  /** Default: the service's `timerAttempts` if it has that limit. Otherwise only a result or a `PermanentError` ends the attempts. */
  readonly attempts?: number;
  /** The delay before the second attempt. It doubles with each further one. Default: the service's `timerBackoffMs`. */
  readonly backoffMs?: number;
  /** The longest delay between two attempts. Default: 60,000, or 3,600,000 with a limit of attempts. */
  readonly maxBackoffMs?: number;
}

/** A service may have its own copy of the SDK, and an error class of its own with the same name. */
const PERMANENT = Symbol.for('chorale.permanent-error');

/** Throw it from an effect's `run` if no further attempt can succeed. The attempts end at once, and `failed` runs. */
export class PermanentError extends Error {
  static {
    Object.defineProperties(this.prototype, {
      name: { value: 'PermanentError', writable: true, configurable: true },
      [PERMANENT]: { value: true },
    });
  }
}

/** @internal */
export function isPermanent(thrown: unknown): boolean {
  return PERMANENT in Object(thrown);
}

/** An effect's result as `done` gets it: each `Date` is a string, as in JSON. */
export type StoredResult<Result> = {
  // For a type parameter the compiler leaves `any` out of the index, so generic code still gets a `Result`.
  [Case in 'same' | number]: Case extends 'same' ? Result : WithoutDates<Result>;
}[[Result] extends [WithoutDates<Result>] ? 'same' : any];

/** @internal An array has a case of its own, because a mapped one would make a recursive type infinite. */
type WithoutDates<T> = T extends Date
  ? string
  : T extends JsonValue | ArrayBufferView | ArrayBufferLike | ((...args: any[]) => unknown)
    ? T
    : T extends readonly (infer Item)[]
      ? Item[] extends T
        ? WithoutDates<Item>[]
        : { [Key in keyof T]: WithoutDates<T[Key]> }
      : T extends object
        ? { [Key in keyof T]: WithoutDates<T[Key]> }
        : T;

/** @internal */
type TimerContext = Omit<FullContext<ServiceContext>, 'caller'>;
/** @internal Anything but a promise. */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- void alone would accept a promise
type Synchronous = void | null | string | number | boolean | (object & { readonly then?: never });

/** Work outside the cluster, with the transactions that take its outcome. */
export interface Effect<Args extends unknown[] = any[], Result = any> extends EffectLimits {
  /** Runs at least once, after the commit of the transaction that has started it. If it throws, it runs again later. */
  run(context: EffectContext, ...args: Args): Result | PromiseLike<Result>;
  /** Takes the result of one run, in the transaction that deletes the timer. */
  done?(context: TimerContext, result: NoInfer<StoredResult<Result>>, ...args: Known<Args>): Synchronous;
  /** Takes the error of the last attempt, in the transaction that deletes the timer. Without it, the timer is kept as failed. */
  failed?(context: TimerContext, error: string, ...args: Known<Args>): Synchronous;
}

/** @internal With `NoInfer`, a function could not leave out the last arguments. */
type Known<Args extends unknown[]> = [Args][Args extends unknown ? 0 : never];

/** Returns its argument. With it, the compiler infers the parameters of `done` and `failed` from `run`. */
export function defineEffect<Args extends unknown[], Result>(
  effect: Effect<Args, Result>,
): NoInfer<Effect<Args, Result>> {
  return effect;
}
