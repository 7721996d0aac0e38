// Preloaded into a daemon. On request it fills the heap, replaces parts of it until V8 has collected it twice, and reports the pauses.
import { PerformanceObserver, constants } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import { isMainThread } from 'node:worker_threads';

const HEAP_BYTES = 1e9;
const COLLECTIONS = 2;
const STEP_MS = 20;

const block = () => Array.from({ length: 2000 }, (_, id) => new Array(50).fill({ id }));

async function measure() {
  const blocks = [];
  let [longestMs, collections] = [0, 0];
  const step = async (index) => {
    const began = performance.now();
    blocks[index] = block();
    await delay(STEP_MS);
    longestMs = Math.max(longestMs, performance.now() - began - STEP_MS);
  };
  while (getHeapStatistics().used_heap_size < HEAP_BYTES) await step(blocks.length);
  new PerformanceObserver((list) => {
    collections += list.getEntries().filter(({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR).length;
  }).observe({ entryTypes: ['gc'] });
  for (let index = 0; collections < COLLECTIONS; index = (index + 7) % blocks.length) await step(index);
  process.send(Math.round(longestMs));
}

// The daemon's threads and child processes inherit its options.
if (isMainThread && process.argv[1]?.endsWith('choraled.js')) process.once('message', measure);
