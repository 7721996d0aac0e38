import { setFlagsFromString } from 'node:v8';
import { fixNewSpace, growNewSpaceForStart } from './new-space.js';

/** Loaded first: Node.js has a code cache for these, which it rejects once a V8 flag has changed. */
const BUILT_IN = [
  'child_process',
  'crypto',
  'dgram',
  'dns/promises',
  'fs/promises',
  'net',
  'os',
  'perf_hooks',
  'tty',
  'worker_threads',
  'zlib',
];

/** Call this early, while the heap is small. Node.js 26 honors these flags at run time. */
export function setV8Flags(): void {
  growNewSpaceForStart();
  for (const name of BUILT_IN) process.getBuiltinModule(name);
  fixNewSpace();
  // V8 discards a class's optimized code two collections after its last instance, so the connection code would be recompiled for each
  // client that connects alone. A retained hidden class keeps its prototype, so the linter forbids an instance as a prototype.
  setFlagsFromString('--retain-maps-for-n-gc=1000000');
  // V8's threads have a lower priority, and a collection waits for each that has joined it. This small new space needs no help.
  setFlagsFromString('--no-parallel-scavenge');
  // Buffers that wait for those threads to free them count towards the next full collection.
  setFlagsFromString('--no-concurrent-array-buffer-sweeping');
  // This thread's heap has its limit by now. The flag would override the `resourceLimits` of every later thread.
  setFlagsFromString('--max-old-space-size=0');
  // V8 derives the room between two full collections from the rate of new objects, but fills it with the bytes of buffers too. A daemon
  // that keeps large values for a while would get the least room, 8 MiB.
  setFlagsFromString('--heap-growing-percent=100');
  // A loop that Maglev has inlined no longer counts towards TurboFan, so a rarely called caller would keep it at a tenth of its
  // speed. This is V8's own limit for small functions, which no loop over bytes fits.
  setFlagsFromString('--max-maglev-inlined-bytecode-size=27');
  detachFirstBuffer();
}

/**
 * When the first ArrayBuffer is detached, V8 discards all optimized code that uses typed arrays. That would happen at the first client's
 * disconnect, and cost a warm daemon about a second of compilation.
 */
function detachFirstBuffer(): void {
  new ArrayBuffer(0).transfer();
}
