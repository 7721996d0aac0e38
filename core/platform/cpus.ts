import { loadNative } from './native.js';

/** The CPUs that this thread shares with the machine's other programs. */
export interface Cpus {
  /** Whether there are as many runnable threads, including this one, as CPUs that this process may run on. */
  areAllBusy(): boolean;
  /** Blocks this thread. Unlike a timer, it can wait for less than a millisecond. */
  yieldFor(ms: number): void;
}

export const cpus: Cpus = {
  areAllBusy: () => loadNative().areAllCpusBusy(),
  yieldFor: (ms) => loadNative().sleep(ms),
};
