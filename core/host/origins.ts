/*
 * Finds the plugin that has started a piece of asynchronous work. A stack trace cannot tell: that of an error from `fs.promises` has
 * no frame of the caller, and a thrown string has none at all. So each promise, timer and other resource of Node.js is marked with
 * the origin of the code that creates it.
 *
 * AsyncLocalStorage does the same, but on Node.js 24 it allocates for every call, and it loses its store when a microtask throws.
 */
import { createHook, executionAsyncResource, type AsyncResource } from 'node:async_hooks';
import type { CallWatch } from './call-watch.js';

/** One engine of a third-party plugin, or one import of its module. */
export interface Origin {
  /** For the log: `plugin NAME VERSION`, or the module's file. */
  readonly name: string;
  /** Isolates the engine for an uncaught error. Returns false if the engine has ended, or there is none. */
  fail(what: string, error: unknown): boolean;
}

const ORIGIN = Symbol('origin');
interface Marked {
  [ORIGIN]?: Origin | undefined;
}

const hook = createHook({ init: mark });
/** The origins of the calls that are under way, the innermost last. */
const calls: Origin[] = [];
let ofFailedMicrotask: Origin | undefined;
let onFirstOrigin: (() => void) | undefined;
let hasOrigins = false;

/**
 * Asks for the origins of uncaught errors in this thread. Marking slows every promise down, so it begins only with the first
 * third-party plugin, and `begins` is called then. It never ends, because a plugin's work may outlast the plugin.
 */
export function trackOrigins(begins: () => void = () => undefined): void {
  onFirstOrigin ??= begins;
}

/** Whether code of a third-party plugin may be running in this thread. */
export function isTracking(): boolean {
  return hasOrigins;
}

/** The work that `call` starts belongs to `origin`. */
export function runAs<T>(origin: Origin, call: () => T): T {
  beginTracking();
  calls.push(origin);
  try {
    return call();
  } finally {
    calls.pop();
  }
}

/** The same for every call that is announced to a `CallWatch`. */
export class OriginWatch implements CallWatch {
  constructor(
    private readonly inner: CallWatch,
    private readonly origin: Origin,
  ) {
    beginTracking();
  }

  add: CallWatch['add'] = (plugin) => this.inner.add(plugin);

  siteOf(service: string, name: string): number {
    return this.inner.siteOf(service, name);
  }

  enter(site: number): number {
    calls.push(this.origin);
    return this.inner.enter(site);
  }

  leave(outer: number): void {
    calls.pop();
    this.inner.leave(outer);
  }
}

/** The origin of the code that has created this promise. */
export function originOfPromise(promise: unknown): Origin | undefined {
  return (promise as Marked | undefined)?.[ORIGIN];
}

/** For a listener of `uncaughtException`: the origin of the callback that has thrown. */
export function originOfException(): Origin | undefined {
  const origin = ofFailedMicrotask ?? (executionAsyncResource() as Marked)[ORIGIN];
  ofFailedMicrotask = undefined;
  return origin;
}

function beginTracking(): void {
  if (hasOrigins || onFirstOrigin === undefined) return;
  hasOrigins = true;
  hook.enable();
  onFirstOrigin();
}

function mark(_id: number, type: string, _trigger: number, resource: object): void {
  const origin = calls.length > 0 ? calls[calls.length - 1] : (executionAsyncResource() as Marked)[ORIGIN];
  if (origin === undefined) return;
  (resource as Marked)[ORIGIN] = origin;
  if (type === 'Microtask') noteFailure(resource as AsyncResource, origin);
}

/** Node.js leaves the scope of a microtask before it reports the exception, unlike that of any other callback. */
function noteFailure(microtask: AsyncResource, origin: Origin): void {
  const run = microtask.runInAsyncScope.bind(microtask);
  microtask.runInAsyncScope = (...call) => {
    try {
      return run(...call);
    } catch (error) {
      ofFailedMicrotask = origin;
      throw error;
    }
  };
}
