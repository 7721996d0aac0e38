/** Prints the size of V8's semispaces in MiB: under a load of short-lived objects, after V8 has reduced its memory, and under load again. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { getHeapSpaceStatistics } from 'node:v8';
import { growNewSpaceUnderLoad } from '../../../core/daemon/process/new-space.js';
import { setV8Flags } from '../../../core/daemon/process/v8-flags.js';

function size(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')!;
  return Math.round((space.space_used_size + space.space_available_size) / 2 ** 20);
}

/** Allocates 800 MB, of which nothing survives. That outlasts the longer intervals after failed attempts. */
async function sizeUnderLoad(): Promise<number> {
  const last: number[][] = [];
  for (let turn = 0; turn < 1000; turn++) {
    for (let list = 0; list < 100; list++) last[0] = new Array<number>(1000).fill(list);
    await nextTurn();
  }
  return size();
}

setV8Flags();
growNewSpaceUnderLoad();
const busy = await sizeUnderLoad();
// V8 makes such a collection half a minute after a daemon has become idle.
globalThis.gc!({ type: 'major', execution: 'sync', flavor: 'last-resort' });
console.log(JSON.stringify([busy, size(), await sizeUnderLoad()]));
