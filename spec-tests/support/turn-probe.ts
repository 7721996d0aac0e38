import { openSync, readSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

/*
 * Preloaded into a daemon: prints the CPU time of each long turn of its event loop. Unlike the elapsed time, that hardly depends on
 * what else the machine does.
 */

const INTERVAL_MS = 2;
const MIN_REPORTED_MS = 10;

// The daemon's own child processes inherit NODE_OPTIONS.
if (isMainThread && process.argv[1]?.includes('choraled')) {
  // The buffers of `readFileSync` would cause garbage collections in the daemon that is measured.
  const file = openSync('/proc/thread-self/schedstat', 'r');
  const text = Buffer.alloc(64);
  const cpuMs = (): number => parseInt(text.toString('latin1', 0, readSync(file, text, 0, text.length, 0))) / 1e6;
  let before = cpuMs();
  setInterval(() => {
    const now = cpuMs();
    if (now - before >= MIN_REPORTED_MS) console.error(`event loop turn: ${Math.round(now - before)} ms`);
    before = now;
  }, INTERVAL_MS).unref();
}
