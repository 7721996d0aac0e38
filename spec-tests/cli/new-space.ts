/** Prints the median size of V8's new space while many objects survive. The size varies briefly around a full collection. */
import { once } from 'node:events';
import { getHeapSpaceStatistics } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { loadEntries } from '../../core/daemon/loader/load.js';
import { setV8Flags } from '../../core/daemon/process/v8-flags.js';

setV8Flags();
await loadEntries();
const worker = new Worker('', { eval: true, execArgv: [] });
await once(worker, 'exit');
const sizes: number[] = [];
const kept = Array.from({ length: 10_000 }, () => {
  sizes.push(getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')!.space_size);
  return new Array<number>(1000).fill(0);
});
console.log(JSON.stringify({ bytes: sizes.sort((a, b) => a - b)[sizes.length >> 1], kept: kept.length }));
