/** Prints the size of V8's new space while many objects survive: after a daemon's start, and after a thread's. */
import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapSpaceStatistics } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { loadEntries } from '../../core/daemon/loader/load.js';
import { setV8Flags } from '../../core/daemon/process/v8-flags.js';

/** The most that is kept while the thread starts, in lists of 8 kB. */
const MAX_LISTS = 20_000;

const kept: number[][] = [];
const keepList = (): number => kept.push(new Array<number>(1000).fill(0));

/** The size varies briefly around a full collection. */
function medianSize(): number {
  const sizes = Array.from({ length: 5000 }, () => {
    keepList();
    return getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')!.space_size;
  });
  kept.length = 0;
  return sizes.sort((a, b) => a - b)[sizes.length >> 1]!;
}

setV8Flags();
await loadEntries();
const started = medianSize();
const worker = new Worker('', { eval: true, execArgv: [] });
while (worker.threadId !== -1) {
  for (let count = 0; count < 20 && kept.length < MAX_LISTS; count++) keepList();
  await sleep(1);
}
console.log(JSON.stringify({ started, afterThread: medianSize() }));
