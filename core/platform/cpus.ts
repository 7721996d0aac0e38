import { openSync, readSync } from 'node:fs';
import { availableParallelism } from 'node:os';

/** The CPUs that this thread shares with the machine's other programs. */
export interface Cpus {
  /** Whether there are as many runnable threads, including this one, as CPUs that this process may run on. */
  areAllBusy(): boolean;
  /** Blocks this thread. Unlike a timer, it can wait for less than a millisecond. */
  yieldFor(ms: number): void;
}

const neverNotified = new Int32Array(new SharedArrayBuffer(4));
const line = Buffer.alloc(64);
let count: number | undefined;
let loadFile: number | undefined;

export const cpus: Cpus = {
  areAllBusy: () => runnableThreads() >= (count ??= availableParallelism()),
  yieldFor: (ms) => void Atomics.wait(neverNotified, 0, 0, ms),
};

/** The 3 of "0.52 0.58 0.59 3/467 1234"; 0 if /proc/loadavg cannot be read. */
function runnableThreads(): number {
  try {
    loadFile ??= openSync('/proc/loadavg', 'r');
    const text = line.toString('latin1', 0, readSync(loadFile, line, 0, line.length, 0));
    return Number(/(\d+)\//.exec(text)?.[1] ?? 0);
  } catch {
    return 0;
  }
}
