/** Allocates a long message in each turn of the event loop, as a daemon does, and prints the full collections and the most garbage. */
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { collectBuffersEarly } from '../../../core/daemon/process/buffer-collection.js';
import { setV8Flags } from '../../../core/daemon/process/v8-flags.js';
import { loadNative } from '../../../core/platform/native.js';

setV8Flags();
collectBuffersEarly(loadNative());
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
  garbage = Math.max(garbage, process.memoryUsage().arrayBuffers - before);
}
console.log(JSON.stringify({ full, garbage }));
