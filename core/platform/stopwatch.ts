import { performance } from 'node:perf_hooks';
import type { Stopwatch } from '../base/stopwatch.js';

/** Elapsed time, and the CPU time of this process. */
export const processStopwatch: Stopwatch = () => {
  const { user, system } = process.cpuUsage();
  return { passedMs: performance.now(), workedMs: (user + system) / 1000 };
};
