/** Lets a client library collect buffers, and prints whether a new context has `gc` afterwards. The argument says who else uses the flag. */
import { syncBuiltinESMExports } from 'node:module';
import v8 from 'node:v8';
import { runInNewContext } from 'node:vm';
import { collectBuffersAfter } from '../../../core/platform/buffer-collection.js';

const { setFlagsFromString, getHeapStatistics } = v8;
const [, , other] = process.argv;
if (other === 'the program') setFlagsFromString('--expose-gc');
let buffers = 0;
// The loader of sources has a heap that the library would leave alone.
v8.getHeapStatistics = () => ({ ...getHeapStatistics(), used_heap_size: 0, external_memory: (buffers += 2 ** 24) });
if (other === 'a thread') v8.setFlagsFromString = () => setFlagsFromString('--no-expose-gc');
syncBuiltinESMExports();
for (let message = 0; message < 4; message++) collectBuffersAfter(2 ** 20);
console.log(runInNewContext('typeof gc'));
