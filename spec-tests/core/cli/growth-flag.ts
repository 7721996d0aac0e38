/** Lets a client library collect buffers, and prints whether it has changed V8's flags. */
import { syncBuiltinESMExports } from 'node:module';
import v8 from 'node:v8';
import { collectBuffersAfter } from '../../../core/platform/buffer-collection.js';

const { getHeapStatistics } = v8;
let buffers = 0;
// The loader of sources has a heap that the library would leave alone.
v8.getHeapStatistics = () => ({ ...getHeapStatistics(), used_heap_size: 0, external_memory: (buffers += 2 ** 24) });
syncBuiltinESMExports();
// The tag depends on the values of all flags.
const before = v8.cachedDataVersionTag();
for (let message = 0; message < 4; message++) collectBuffersAfter(2 ** 20);
console.log(v8.cachedDataVersionTag() === before ? 'kept' : 'changed');
