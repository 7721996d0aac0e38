import { fileURLToPath } from 'node:url';
import { messageOf } from '../base/errors.js';
import type { Logger } from '../base/logger.js';
import { DEFINITION } from '../protocol/sessions.js';
import type { PluginHost } from './plugin-host.js';

/** The default of `Error.stackTraceLimit`. */
const MAX_FRAMES = 10;
/** A stack names a module by its URL, and a bundle by its path. */
const OWN_CODE = ['../', '../../plugins/']
  .map((path) => new URL(path, import.meta.url))
  .flatMap((url) => [url.href, fileURLToPath(url)]);

/**
 * Passes the thread's uncaught errors to `fatal`, except those of work that a defined service without a worker thread has left running, such as a `fetch`.
 * That work cannot write to the state, and the client's retry would end one node after another.
 */
export function onUncaughtError(host: PluginHost, log: Logger, fatal: (error: unknown) => void): void {
  const handle = (error: unknown, isRejection: boolean): void => {
    const names = host.services
      .filter(({ plugin }) => DEFINITION in plugin && !('open' in Object(plugin[DEFINITION])))
      .map(({ name }) => name);
    const stack = error instanceof Error ? String(error.stack) : messageOf(error);
    if (names.length === 0 || mayBeOwn(stack, isRejection)) return fatal(error);
    const origin = `probably from asynchronous work of service ${names.join(' or ')}; move that work to the caller`;
    for (const line of `An uncaught error is ignored, ${origin}: ${stack}`.split('\n')) log.log('error', line);
  };
  process.on('uncaughtException', (error) => handle(error, false));
  process.on('unhandledRejection', (error) => handle(error, true));
}

/** An exception has interrupted all functions of its stack, which may be truncated. A rejection counts where it was thrown. */
export function mayBeOwn(stack: string, isRejection: boolean): boolean {
  const frames = stack.split('\n').filter((line) => /^ +at /.test(line));
  if (!isRejection && frames.length >= MAX_FRAMES) return true;
  const inFiles = frames.filter((frame) => /[ (](file:|\/)/.test(frame));
  return inFiles.slice(0, isRejection ? 1 : undefined).some((frame) => OWN_CODE.some((own) => frame.includes(own)));
}
