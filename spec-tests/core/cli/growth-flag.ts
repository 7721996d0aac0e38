/** Lets a client library or a service's process collect buffers. Prints the flags of V8 that it sets, then and a minute later. */
import { syncBuiltinESMExports } from 'node:module';
import { mock } from 'node:test';
import v8 from 'node:v8';
import { collectBuffersAfter, collectBuffersEarly } from '../../../core/platform/buffer-collection.js';

const { getHeapStatistics, setFlagsFromString } = v8;
const flags: string[] = [];
let buffers = 0;
// The loader of sources has a heap that the library would leave alone.
v8.getHeapStatistics = () => ({ ...getHeapStatistics(), used_heap_size: 0, external_memory: (buffers += 2 ** 24) });
v8.setFlagsFromString = (flag) => {
  if (!flag.endsWith('expose-gc')) flags.push(flag.replace(/=[1-3]00$/, '=N'));
  setFlagsFromString(flag);
};
syncBuiltinESMExports();
mock.timers.enable({ apis: ['setTimeout'] });
if (process.argv[2] === 'service') collectBuffersEarly();
for (let message = 0; message < 4; message++) collectBuffersAfter(2 ** 20);
const during = [...new Set(flags.splice(0))];
mock.timers.tick(60_000);
console.log(JSON.stringify({ during, after: flags }));
