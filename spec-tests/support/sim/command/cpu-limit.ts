import { readFileSync } from 'node:fs';
import { attempt } from '../../../../core/base/errors.js';

/** The interval at which a process is checked. */
const POLL_MS = 2000;
/** A process that has work and sleeps this long is deadlocked. */
const IDLE_MS = 60_000;
/** The unit of CPU times in /proc/PID/stat (proc(5): USER_HZ, 100 on every machine). */
const TICKS_PER_SECOND = 100;

/**
 * Watches a worker process. `onExceeded` is called once when it has used more than `seconds` of CPU time from now on, or has stalled.
 * Wall-clock time would also count other processes on a busy machine. Returns a function that ends the watch.
 */
export function limitCpu(pid: number, seconds: number, onExceeded: (text: string) => void): () => void {
  const first = usageOf(pid).seconds;
  let last = first;
  let movedAt = performance.now();
  const poll = (): void => {
    const { seconds: used, sleeps } = usageOf(pid);
    // A runnable process that waits for a CPU has not stalled.
    if (used > last || !sleeps) movedAt = performance.now();
    last = used;
    const stands = performance.now() - movedAt > IDLE_MS;
    if (used - first <= seconds && !stands) return;
    clearInterval(interval);
    onExceeded(stands ? 'the run has stalled' : `the run takes more than ${seconds} s of CPU time`);
  };
  const interval = setInterval(poll, POLL_MS);
  interval.unref();
  return () => clearInterval(interval);
}

interface Usage {
  /** User and system time; 0 if the process is gone. */
  readonly seconds: number;
  /** It is blocked on something other than a CPU, or has exited. */
  readonly sleeps: boolean;
}

function usageOf(pid: number): Usage {
  const text = attempt(() => readFileSync(`/proc/${pid}/stat`, 'utf8'));
  if (text === undefined) return { seconds: 0, sleeps: true };
  // The second field is the command's name in parentheses and may hold anything; the third is the state, utime and stime
  // are the 14th and 15th.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return { seconds: (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND, sleeps: fields[0] !== 'R' };
}
