import { constants } from 'node:os';
import { getSystemErrorMap } from 'node:util';
import type { BlockingCalls, NativeCalls } from './native-calls.js';
import { loadNative, optionalNative } from './native.js';
import { portableCalls, type CallResult } from './portable-calls.js';

/** These are no part of `NativeAddon`, whose type is public. */
export const nativeCalls = (): NativeCalls => loadNative() as unknown as NativeCalls;

/**
 * Runs a system call on one of this node's own threads, and rejects as `node:fs` does. The asynchronous calls of Node.js share
 * four threads with the whole process, so the program around an embedded node could delay them for any time.
 */
export function blockingCall<Name extends keyof BlockingCalls>(
  name: Name,
  ...args: BlockingCalls[Name]
): Promise<CallResult> {
  if (optionalNative() === undefined) return portableCalls[name](...args);
  return new Promise((resolve, reject) => {
    const done = (result: number, fields: string): void => {
      if (result >= 0) resolve({ result, fields: fields.split('\0').slice(0, -1) });
      else reject(systemError(result, name, args));
    };
    nativeCalls().blockingCalls[name](done, ...args);
  });
}

export function systemError(errno: number, syscall: string, args: readonly unknown[] = []): NodeJS.ErrnoException {
  const [code, text] = getSystemErrorMap().get(errno) ?? [codeOf(-errno), `system error ${-errno}`];
  const paths = args.filter((arg) => typeof arg === 'string');
  const message = `${code}: ${text}, ${syscall}${paths.map((path) => ` '${path}'`).join(' ->')}`;
  return Object.assign(new Error(message), { errno, code, syscall }, paths.length > 0 && { path: paths[0]! });
}

/** libuv lacks some, such as EDQUOT and ESTALE. */
function codeOf(errno: number): string {
  return Object.entries(constants.errno).find(([, number]) => number === errno)?.[0] ?? 'UNKNOWN';
}
