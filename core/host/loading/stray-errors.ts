import { inspect } from 'node:util';
import { attempt, errorNameOf, messageOf, traceOf } from '../../base/errors.js';
import { isViolation } from '../../base/invariant.js';
import type { Logger } from '../../base/logger.js';
import { DEFINITION } from '../../client/protocol/sessions.js';
import { ModuleOrigin } from './module-origin.js';
import { isTracking, markOfException, markOfPromise, trackOrigins, type Mark, type Origin } from './origins.js';
import { isOwn } from './own-code.js';
import type { PluginHost } from './plugin-host.js';

/** The default of `Error.stackTraceLimit`. */
const MAX_FRAMES = 10;
/** The errors with which the SDK refuses a call. */
const REFUSALS = ['SaError', 'CsError', 'ClusterError', 'MalformedMessage'];

export interface StrayErrorOptions {
  /** Gets the errors that neither end the node nor isolate an engine. */
  readonly log: Pick<Logger, 'log'>;
  /** Missing until the node has started. */
  readonly host?: PluginHost;
  /** Gets the node's own errors. Default: the thread ends, as it does without a listener. */
  readonly fatal?: (error: unknown) => void;
}

let options: StrayErrorOptions | undefined;
/** An interval of an engine that has ended may throw for ever. */
const logged = new WeakSet<Origin>();

/**
 * Handles the thread's uncaught errors. One of a third-party plugin isolates that plugin's engine, and one of the node is fatal. Call
 * it before the first plugin is imported. A later call replaces the options.
 */
export function onUncaughtError(next: StrayErrorOptions): void {
  if (options === undefined) process.on('uncaughtException', onException).on('unhandledRejection', onRejection);
  options = next;
  trackOrigins();
}

/** For the simulator, whose process belongs to a test: a plugin's uncaught error still fails the test, and now names the plugin. */
export function nameUncaughtErrors(): void {
  const name = (error: unknown, mark: Mark | undefined, isRejection: boolean): void => {
    const origin = pluginOf(error, mark);
    if (origin === undefined) return;
    origin.fail(describeWork(isRejection), error);
    const prefix = `${describeWork(isRejection)} of ${origin.name}: `;
    // Test runners print the message or the stack. Other values, and frozen errors, cannot carry the name.
    const isNamed =
      error instanceof Error &&
      Reflect.set(error, 'stack', prefix + traceOf(error)) &&
      Reflect.set(error, 'message', prefix + error.message);
    if (!isNamed) process.stderr.write(`${prefix}${inspect(error)}\n`);
  };
  trackOrigins(() => {
    process.on('uncaughtExceptionMonitor', (error) => name(error, markOfException(), false));
    process.prependListener('unhandledRejection', (error, promise) => {
      name(error, markOfPromise(promise), true);
      // This listener must not keep the process alive.
      if (process.listenerCount('unhandledRejection') === 1) throw error;
    });
  });
}

/** An exception has interrupted all functions of its stack, which may be truncated. A rejection counts where it was thrown. */
export function mayBeOwn(stack: string, isRejection: boolean): boolean {
  if (!isRejection && framesOf(stack).length >= MAX_FRAMES) return true;
  return framesInFiles(stack)
    .slice(0, isRejection ? 1 : undefined)
    .some(isOwn);
}

function onException(error: unknown): void {
  handle(error, markOfException(), false);
}

function onRejection(error: unknown, promise: unknown): void {
  handle(error, markOfPromise(promise), true);
}

function handle(error: unknown, mark: Mark | undefined, isRejection: boolean): void {
  const { log, host, fatal = endThread } = options!;
  if (isViolation(error)) return fatal(error);
  const isError = errorNameOf(error) !== undefined;
  const stack = isError ? traceOf(error) : (attempt(() => inspect(error)) ?? messageOf(error));
  const ignore = (reason: string): void => {
    for (const line of `An uncaught error ${reason}: ${stack}`.split('\n')) log.log('error', line);
  };
  const work = describeWork(isRejection);
  const origin = pluginOf(error, mark) ?? originOfListener(stack, host);
  if (origin !== undefined) {
    if (origin.fail(work, isError ? error : stack) || logged.has(origin)) return;
    logged.add(origin);
    return ignore(`comes from ${work} of ${origin.name}, which has no running engine here. Correct the plugin`);
  }
  const frames = framesInFiles(stack);
  // A truncated stack with only foreign frames is more likely a plugin's package than a call of the node, which guards those.
  const isForeign = isTracking() && frames.length > 0 && !frames.some(isOwn);
  if (!isForeign && mayBeOwn(stack, isRejection)) return fatal(error);
  // The work that a defined service without a worker thread has left running, such as a `fetch`, cannot write to the state, and the
  // client's retry would end one node after another.
  const defined = (host?.services ?? [])
    .filter(({ plugin }) => DEFINITION in plugin && !('open' in Object(plugin[DEFINITION])))
    .map(({ name }) => name);
  if (defined.length > 0)
    return ignore(
      `is ignored, probably from asynchronous work of service ${defined.join(' or ')}; move that work to the caller`,
    );
  // The node throws only Errors, and one without a file comes from a resource of Node.js that no plugin has created.
  if (!isTracking() || (isError && frames.length === 0)) return fatal(error);
  const suspects = (host?.services ?? [])
    .filter(({ plugin }) => ModuleOrigin.of(plugin))
    .map(({ plugin }) => plugin.name);
  ignore(`is ignored, because it is not Chorale's. Look for a listener in plugin ${suspects.join(' or ') || 'code'}`);
}

/**
 * The plugin to which an error in marked work belongs. In indirect work, an error that only the node's files have handled is the node's,
 * unless it is the SDK's answer to a call.
 */
function pluginOf(error: unknown, mark: Mark | undefined): Origin | undefined {
  if (mark === undefined || isViolation(error)) return undefined;
  const name = errorNameOf(error);
  if (!mark.isIndirect || name === undefined || REFUSALS.includes(name)) return mark.origin;
  const frames = framesInFiles(traceOf(error));
  return frames.length > 0 && frames.every(isOwn) ? undefined : mark.origin;
}

/** A listener on an object that the plugin has not created, such as `process`, runs without a mark. */
function originOfListener(stack: string, host: PluginHost | undefined): Origin | undefined {
  const frames = framesInFiles(stack);
  const outermost = frames.at(-1);
  // The exception may have interrupted the node's code.
  if (outermost === undefined || isOwn(outermost)) return undefined;
  const modules = (host?.services ?? []).flatMap(({ plugin }) =>
    DEFINITION in plugin ? [] : (ModuleOrigin.of(plugin) ?? []),
  );
  const [found] = frames.reverse().flatMap((frame) => modules.filter((module) => module.hasFrame(frame)));
  return found;
}

function describeWork(isRejection: boolean): string {
  return isRejection ? 'a dropped promise' : 'a callback';
}

function framesOf(stack: string): string[] {
  return stack.split('\n').filter((line) => /^ +at /.test(line));
}

function framesInFiles(stack: string): string[] {
  return framesOf(stack).filter((frame) => /[ (](file:|\/)/.test(frame));
}

function endThread(error: unknown): void {
  process.off('uncaughtException', onException).off('unhandledRejection', onRejection);
  // An exception in the listener itself would change the exit code.
  process.nextTick(() => {
    throw error;
  });
}
