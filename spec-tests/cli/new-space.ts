/** Prints how many bytes V8 has for new objects, after many that stayed. */
import { getHeapSpaceStatistics } from 'node:v8';
import { loadEntries } from '../../core/daemon/loader/load.js';
import { setV8Flags } from '../../core/daemon/process/v8-flags.js';

setV8Flags();
await loadEntries();
const kept = Array.from({ length: 10_000 }, () => new Array<number>(1000).fill(0));
const { space_size: bytes } = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')!;
console.log(JSON.stringify({ bytes, kept: kept.length }));
