/*
 * The node never waits for a plugin's handler or hook: all nodes must apply a message at one position in the order, and a promise
 * would continue at another on each. These types and checks refuse asynchronous code when it is compiled, loaded and run.
 */

/** The result of a hook, which the node ignores: anything but a promise. Unlike `void`, this type refuses an async function. */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- a function that is declared `void` has to fit
export type Synchronous = void | null | boolean | number | bigint | string | symbol | (object & { then?: undefined });

/** A function that must not return a promise. The first signature lets a caller pass its result on as `void`. */
export type SynchronousHandler<Parameters extends unknown[]> = ((...parameters: Parameters) => void) &
  ((...parameters: Parameters) => Synchronous);

/**
 * A handler's result `R`, which must not be a promise even if `R` is `unknown`. The compiler infers `Then` from a promise that the
 * handler returns, and from nothing else, so generic code need not prove anything about its `R`.
 */
export type NoPromise<R, Then> = unknown extends Then ? R : R & { then: Then } & 'a handler must be synchronous';

const REMEDY = 'handlers and hooks must be synchronous';

/** Throws if `value` is an async function or an async generator function. */
export function refuseAsync(value: unknown, what: string): void {
  if (typeof value !== 'function' || !tagOf(value).startsWith('Async')) return;
  throw new Error(
    `${what} is async, but ${REMEDY}: remove "async", and use only the context's timers and capabilities`,
  );
}

/** The same for these methods of an object. */
export function refuseAsyncHooks(owner: object, hooks: readonly string[], suffix = ''): void {
  for (const hook of hooks) refuseAsync(Reflect.get(owner, hook), `the hook ${hook}${suffix}`);
}

/**
 * Returns the result of a plugin's function, or throws if it is a promise or an async generator. Pass a literal as `what`, so that
 * nothing is allocated for a correct result.
 */
export function synchronous<T>(result: T, what = 'it'): T {
  if (typeof result !== 'object' || result === null) return result;
  if (typeof (result as { then?: unknown }).then === 'function') {
    ignoreRejection(result);
    throw new Error(`${what} returned a promise, but ${REMEDY}`);
  }
  if (tagOf(result) === 'AsyncGenerator') throw new Error(`${what} returned an async generator, but ${REMEDY}`);
  return result;
}

/** For a promise that has been refused. Its rejection would otherwise count as a second error. */
export function ignoreRejection(promise: unknown): void {
  Promise.resolve(promise).catch(() => undefined);
}

function tagOf(value: object): string {
  return (value as { [Symbol.toStringTag]?: string })[Symbol.toStringTag] ?? '';
}
