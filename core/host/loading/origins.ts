/*
 * Finds the plugin that has started a piece of asynchronous work. A stack trace cannot tell: that of an error from `fs.promises` has
 * no frame of the caller, and a thrown string has none at all. So each promise, timer and other resource of Node.js is marked with
 * the origin of the code that creates it.
 *
 * AsyncLocalStorage does the same, but it allocates for every call, and it loses its store when a microtask throws.
 */
import { createHook, executionAsyncResource, type AsyncResource } from 'node:async_hooks';
import type { CallWatch } from '../turns/call-watch.js';
import { isCalledByNode } from './own-code.js';

/** One engine of a third-party plugin, or one import of its module. */
export interface Origin {
  /** For the log: `plugin NAME VERSION`, or the module's file. */
  readonly name: string;
  /** Isolates the engine for an uncaught error. Returns false if the engine has ended, or there is none. */
  fail(what: string, error: unknown): boolean;
}

/** The mark of a piece of asynchronous work. */
export interface Mark {
  readonly origin: Origin;
  /** The node's code has scheduled this work, or work that has led to it, as a plugin's multicast schedules a flush. */
  readonly isIndirect: boolean;
}

const MARK = Symbol('mark');
interface Marked {
  [MARK]?: Mark | undefined;
}

const SCHEDULED = new Set(['Timeout', 'Immediate', 'TickObject', 'Microtask']);
const SERVERS = new Set(['TCPSERVERWRAP', 'PIPESERVERWRAP']);

const hook = createHook({ init: mark });
/** The origins of the calls that are under way, the innermost last. */
const calls: Origin[] = [];
/** By their async ids. Node.js creates an accepted socket outside of any callback, and names its server as the trigger. */
const servers = new Map<number, Mark>();
const closedServers = new FinalizationRegistry<number>((id) => servers.delete(id));
let ofFailedMicrotask: Mark | undefined;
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

/** The mark of the code that has created this promise. */
export function markOfPromise(promise: unknown): Mark | undefined {
  return (promise as Marked | undefined)?.[MARK];
}

/** For a listener of `uncaughtException`: the mark of the callback that has thrown. */
export function markOfException(): Mark | undefined {
  const found = ofFailedMicrotask ?? (executionAsyncResource() as Marked)[MARK];
  ofFailedMicrotask = undefined;
  return found;
}

function beginTracking(): void {
  if (hasOrigins || onFirstOrigin === undefined) return;
  hasOrigins = true;
  hook.enable();
  onFirstOrigin();
}

function mark(id: number, type: string, trigger: number, resource: object): void {
  let found =
    calls.length > 0
      ? { origin: calls[calls.length - 1]!, isIndirect: false }
      : ((executionAsyncResource() as Marked)[MARK] ?? servers.get(trigger));
  if (found === undefined) return;
  if (!found.isIndirect && SCHEDULED.has(type) && isCalledByNode(mark)) found = { ...found, isIndirect: true };
  (resource as Marked)[MARK] = found;
  if (type === 'Microtask') noteFailure(resource as AsyncResource, found);
  if (!SERVERS.has(type)) return;
  servers.set(id, found);
  closedServers.register(resource, id);
}

/** Node.js leaves the scope of a microtask before it reports the exception, unlike that of any other callback. */
function noteFailure(microtask: AsyncResource, found: Mark): void {
  const run = microtask.runInAsyncScope.bind(microtask);
  microtask.runInAsyncScope = (...call) => {
    try {
      return run(...call);
    } catch (error) {
      ofFailedMicrotask = found;
      throw error;
    }
  };
}
