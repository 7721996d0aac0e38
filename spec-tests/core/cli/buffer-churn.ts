/** Allocates a long message in each turn of the event loop, as a daemon does, and prints the full collections and the most garbage. */
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { collectBuffersEarly } from '../../../core/platform/buffer-collection.js';
import { setV8Flags } from '../../../core/daemon/process/v8-flags.js';

setV8Flags();
collectBuffersEarly();
let full = 0;
const observer = new PerformanceObserver((list) => {
  for (const entry of list.getEntries())
    if ((entry as unknown as { detail: { kind: number } }).detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) full++;
});
observer.observe({ entryTypes: ['gc'] });
const before = process.memoryUsage().arrayBuffers;
let garbage = 0;
for (let turn = 0; turn < 1000; turn++) {
  await nextTurn(new Uint8Array(500_000));
  // Loading the modules may have begun a full collection, during which no minor one runs.
  if (turn >= 500) garbage = Math.max(garbage, process.memoryUsage().arrayBuffers - before);
}
console.log(JSON.stringify({ full, garbage }));
