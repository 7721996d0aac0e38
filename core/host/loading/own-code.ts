import { fileURLToPath } from 'node:url';

/** A stack names a module by its URL, and a bundle by its path. A program's CommonJS bundle has no URL, and no frame is only Chorale's. */
const OWN_CODE = (import.meta.url ? ['../../', '../../../plugins/'] : [])
  .map((path) => new URL(path, import.meta.url))
  .flatMap((url) => [url.href, fileURLToPath(url)])
  // Once a plugin has turned source maps on, the frames of a checkout's build name its sources.
  .flatMap((folder) => [folder, folder.replace(/dist\/(\w+\/)$/, '$1')]);
/** Enough for the frames of Node.js between a call of `setTimeout` or the like and an async hook. */
const CALLER_FRAMES = 7;

/** Whether a file, or a line of a stack trace, belongs to Chorale. */
export function isOwn(frame: string): boolean {
  return OWN_CODE.some((own) => frame.includes(own));
}

/** Whether the nearest caller of `callee` outside of Node.js is Chorale's code. It takes some microseconds. */
export function isCalledByNode(callee: (...parameters: never[]) => unknown): boolean {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const holder: { stack?: NodeJS.CallSite[] } = {};
  Error.prepareStackTrace = (_error, sites) => sites;
  Error.stackTraceLimit = CALLER_FRAMES;
  Error.captureStackTrace(holder, callee);
  const sites = holder.stack;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  // While another stack trace is being formatted, V8 does not call `prepareStackTrace`.
  if (!Array.isArray(sites)) return false;
  for (const site of sites) {
    const file = site.getFileName();
    if (file && !file.startsWith('node:')) return isOwn(file);
  }
  return false;
}
