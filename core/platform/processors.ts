import { openSync, readSync } from 'node:fs';
import { cpus } from 'node:os';

/** What this thread shares with the other programs of the machine. */
export interface Processors {
  /** Whether at this moment more threads want one than there are. */
  areAllBusy(): boolean;
  /** Stops this thread, which may be for less than the millisecond that a timer takes. */
  leaveFor(ms: number): void;
}

const neverNotified = new Int32Array(new SharedArrayBuffer(4));
const line = Buffer.alloc(64);
let count: number | undefined;
let loadFile: number | undefined;

export const processors: Processors = {
  areAllBusy: () => runnableThreads() > (count ??= cpus().length),
  leaveFor: (ms) => void Atomics.wait(neverNotified, 0, 0, ms),
};

/** The 3 of "0.52 0.58 0.59 3/467 1234"; 0 if the system does not tell. */
function runnableThreads(): number {
  try {
    loadFile ??= openSync('/proc/loadavg', 'r');
    const text = line.toString('latin1', 0, readSync(loadFile, line, 0, line.length, 0));
    return Number(/(\d+)\//.exec(text)?.[1] ?? 0);
  } catch {
    return 0;
  }
}
