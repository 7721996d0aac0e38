/**
 * Takes results of the given length as a program does, and prints its full collections after a warm-up. A second argument fills the
 * heap to so many MiB.
 */
import { syncBuiltinESMExports } from 'node:module';
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';
import v8 from 'node:v8';
import { collectBuffersAfter, resultBuffer } from '../../../core/platform/buffer-collection.js';

const length = Number(process.argv[2]);
const { getHeapStatistics } = v8;
// The loader of sources has a heap that the library would leave alone.
v8.getHeapStatistics = () => ({ ...getHeapStatistics(), used_heap_size: 0 });
syncBuiltinESMExports();
/** About the heap of a small program that has loaded the libraries. */
export const objects = Array.from({ length: 200_000 }, (_, id) => ({ id }));
const heapBytes = Number(process.argv[3] ?? 0) * 2 ** 20;
export const ballast: object[][] = [];
while (getHeapStatistics().used_heap_size < heapBytes) ballast.push(Array.from({ length: 1000 }, (_, id) => ({ id })));
let full = 0;
new PerformanceObserver((list) => {
  for (const entry of list.getEntries())
    if ((entry as unknown as { detail: { kind: number } }).detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) full++;
}).observe({ type: 'gc' });

let result: Uint8Array | undefined;
async function take(bytes: number): Promise<number> {
  const before = full;
  for (let taken = 0; taken < bytes; taken += result.length) {
    result = await nextTurn(resultBuffer(length).fill(1));
    collectBuffersAfter(length);
  }
  return full - before;
}

await take(400e6);
console.log(await take(400e6));
