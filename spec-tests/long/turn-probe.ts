import { readFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

/*
 * Preloaded into a daemon: prints the CPU time of each long turn of its event loop. Unlike the elapsed time, that hardly depends on
 * what else the machine does.
 */

const INTERVAL_MS = 2;
const MIN_REPORTED_MS = 10;

const cpuMs = (): number => parseInt(readFileSync('/proc/thread-self/schedstat', 'latin1')) / 1e6;

// The daemon's own child processes inherit NODE_OPTIONS.
if (isMainThread && process.argv[1]?.includes('choraled')) {
  let before = cpuMs();
  setInterval(() => {
    const now = cpuMs();
    if (now - before >= MIN_REPORTED_MS) console.error(`event loop turn: ${Math.round(now - before)} ms`);
    before = now;
  }, INTERVAL_MS).unref();
}
