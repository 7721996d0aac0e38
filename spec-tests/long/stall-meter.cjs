// Preloaded into a daemon: reports long turns of its event loop. They are in CPU time, so that a busy machine does not count.
const { readFileSync, writeSync } = require('node:fs');

const MIN_REPORTED_MS = 20;
const cpuMs = () => Number(readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ')[0]) / 1e6;

if (require('node:worker_threads').isMainThread && process.argv[1]?.includes('choraled')) {
  let last = cpuMs();
  setInterval(() => {
    const now = cpuMs();
    if (now - last >= MIN_REPORTED_MS) writeSync(2, `stall of ${Math.round(now - last)} ms\n`);
    last = now;
  }, 2).unref();
}
