/** Prints the size of V8's new space while many objects survive: after a daemon's start, while a thread starts, and afterwards. */
import { once } from 'node:events';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { getHeapSpaceStatistics } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { loadEntries } from '../../../core/roles/load-entries.js';
import { setV8Flags } from '../../../core/daemon/process/v8-flags.js';

const SIGNAL =
  "const flag = require('node:worker_threads').workerData; Atomics.store(flag, 0, 1); Atomics.notify(flag, 0);";

/** The size varies briefly around a full collection. */
function medianSize(): number {
  const kept: number[][] = [];
  const sizes = Array.from({ length: 5000 }, () => {
    kept.push(new Array<number>(1000).fill(0));
    return getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')!.space_size;
  });
  return sizes.sort((a, b) => a - b)[sizes.length >> 1]!;
}

setV8Flags();
await loadEntries();
const started = medianSize();

// No collection may fall between the creation of the thread's heap and the next timer, so this thread empties its heap and
// blocks. Timers follow immediates, and so run before the event "online".
await nextTurn();
globalThis.gc!();
const flag = new Int32Array(new SharedArrayBuffer(4));
const worker = new Worker(SIGNAL, { eval: true, execArgv: [], workerData: flag });
const exit = once(worker, 'exit');
await once(process, 'worker');
const tick = sleep(1);
Atomics.wait(flag, 0, 0, 15_000);
await tick;
const duringThreadStart = medianSize();
await exit;
console.log(JSON.stringify({ started, duringThreadStart, afterThread: medianSize() }));
