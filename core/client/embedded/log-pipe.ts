import { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { messageOf } from '../../base/errors.js';
import { nativeCalls } from '../../platform/blocking-calls.js';
import { ClusterError } from '../protocol/cluster-error.js';

/** Passes the lines that are written to `fd` to the program's log, also while a service blocks the node's thread. */
export function openLogPipe(log: (line: string) => void): { readonly fd: number; close(): void } {
  try {
    const { readFd, writeFd } = nativeCalls().openPipe();
    const input = new Socket({ fd: readFd, writable: false }).unref();
    // A socket is also closed if the program's own thread is terminated.
    const output = new Socket({ fd: writeFd, readable: false }).unref();
    createInterface({ input }).on('line', log);
    return { fd: writeFd, close: () => [output, input].forEach((end) => end.destroy()) };
  } catch (error) {
    throw new ClusterError('START_FAILED', messageOf(error), { cause: error });
  }
}
