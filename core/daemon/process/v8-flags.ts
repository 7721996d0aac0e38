import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { isMainThread, type Worker } from 'node:worker_threads';

/** The size of each of the new space's two semispaces in MiB, on the main thread and in a worker that allocates much. */
const SEMISPACE_MB = 4;
/** Bounds the allocation, in case a smaller new space was requested. */
const LISTS = 1000;
const LIST_LENGTH = 1000;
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
  growNewSpace();
  for (const name of BUILT_IN) process.getBuiltinModule(name);
  fixNewSpace();
  process.on('worker', keepNewSpaceFixed);
  // V8 discards a class's optimized code two collections after its last instance, so the connection code would be recompiled for each
  // client that connects alone.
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

/** The workers of a daemon cannot grow their new space either, and one that stays at 2 MiB collects garbage a quarter of its time. */
export function withLargerNewSpace(create: () => Worker): Worker {
  // An embedded node leaves the flags of its program alone.
  if (!isMainThread) return create();
  // V8 reads the flag when the new thread creates its heap.
  setFlagsFromString(`--min-semi-space-size=${SEMISPACE_MB}`);
  return create().once('online', () => setFlagsFromString('--min-semi-space-size=0'));
}

/**
 * V8 grows the new space to 48 MiB while many objects survive, as during startup. Later almost none survive and the space only holds
 * garbage, so it is fixed at a size that gives equally short pauses. It grows before anything else is loaded, because V8 lowers its
 * first limit at each minor collection that finds garbage. A few more of those would add a full collection to the start.
 */
function growNewSpace(): void {
  const kept: number[][] = [];
  // A semispace doubles, and its pages have headers.
  while (semispaceBytes() <= (SEMISPACE_MB / 2) * 2 ** 20 && kept.length < LISTS)
    kept.push(new Array<number>(LIST_LENGTH).fill(0));
}

function fixNewSpace(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
}

/**
 * V8 resets the growth factor when the new thread creates its heap. That is long before the thread is online, and no event
 * reports it. A collection before the next tick can still double the new space once.
 */
function keepNewSpaceFixed(worker: Worker): void {
  const timer = setInterval(fixNewSpace, 1).unref();
  const finish = (): void => {
    clearInterval(timer);
    fixNewSpace();
  };
  worker.once('online', finish).once('exit', finish);
}

function semispaceBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')!;
  return space.space_used_size + space.space_available_size;
}
