/** Prints the heap limits of a daemon, and of a thread of it that asks for 64 MiB. */
import { once } from 'node:events';
import { getHeapStatistics } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { setV8Flags } from '../../../core/daemon/process/v8-flags.js';

const REPORT =
  "require('node:worker_threads').parentPort.postMessage(require('node:v8').getHeapStatistics().heap_size_limit);";

setV8Flags();
const worker = new Worker(REPORT, { eval: true, execArgv: [], resourceLimits: { maxOldGenerationSizeMb: 64 } });
const [limit] = (await once(worker, 'message')) as [number];
console.log(JSON.stringify([getHeapStatistics().heap_size_limit, limit]));
