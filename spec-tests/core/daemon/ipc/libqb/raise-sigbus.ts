import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';

// With the guard of shared memory in place: a SIGBUS that is none of its business ends the process. So it does when a worker has
// loaded the addon and has ended.
const load = `require('${fileURLToPath(new URL('../../../../../native/build/Release/chorale.node', import.meta.url))}')`;
if (process.argv[2] === 'worker') await once(new Worker(load, { eval: true }), 'exit');
else (await import('../../../../../core/platform/native.js')).loadNative();
process.kill(process.pid, 'SIGBUS');
setTimeout(() => process.exit(1), 10_000);
