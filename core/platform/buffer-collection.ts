/*
 * Keeps long messages from causing full garbage collections. V8 counts the bytes of all ArrayBuffers towards the next full collection,
 * but begins a minor one only for 64 MiB of them. A minor collection frees the same short-lived buffers in a fraction of the time.
 */
import { PerformanceObserver, constants } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { optionalNative } from './native.js';

const MIB = 1024 * 1024;
/** Half of the least room that V8 leaves between two full collections. */
const MIN_GROWTH_BYTES = 4 * MIB;
const MAX_GROWTH_BYTES = 16 * MIB;
/** A daemon's thread looks at its heap after buffers of this size. */
const WATCH_BYTES = MIB;
/** A program does so after messages of this size, which have several copies. */
const CHECK_BYTES = MIB / 4;
/** A program with a larger heap has more room, and a collection that is forced on it could take long. */
const MAX_PROGRAM_HEAP_BYTES = 64 * MIB;

type Collect = (options: { type: 'minor' }) => void;

let collect: Collect | undefined;
let isMarking = false;
let uncheckedBytes = 0;
let leastBytes = Infinity;

/** For a thread of the daemon, whatever code allocates the buffers. */
export function collectBuffersEarly(): void {
  const native = optionalNative();
  if (native !== undefined) new native.BufferWatch(WATCH_BYTES, () => collectIfGrown(Infinity));
}

/** For a client library, which has sent or received so many bytes. It leaves a program alone while only the program allocates. */
export function collectBuffersAfter(bytes: number): void {
  if ((uncheckedBytes += bytes) < CHECK_BYTES) return;
  uncheckedBytes = 0;
  collectIfGrown(MAX_PROGRAM_HEAP_BYTES);
}

function collectIfGrown(maxHeapBytes: number): void {
  const { external_memory: bufferBytes, used_heap_size: heapBytes } = getHeapStatistics();
  leastBytes = Math.min(leastBytes, bufferBytes);
  // A buffer that survives two minor collections needs a full one, so they are as rare as the room allows. That grows with the heap.
  const growthBytes = Math.min(Math.max(heapBytes / 3, MIN_GROWTH_BYTES), MAX_GROWTH_BYTES);
  // During the marking of a full collection, V8 would finish all of that in one pause instead.
  if (bufferBytes - leastBytes < growthBytes || heapBytes > maxHeapBytes || isMarking) return;
  if (collect === undefined) watchMarking();
  (collect ??= collector())({ type: 'minor' });
  leastBytes = Infinity;
}

function watchMarking(): void {
  new PerformanceObserver((list) => {
    const { detail } = list.getEntries().at(-1) as unknown as { detail: { kind: number } };
    isMarking = detail.kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL;
  }).observe({ type: 'gc' });
}

/** Only a context that is created under the flag has the function. The code cache of a later thread needs the flag's old value. */
function collector(): Collect {
  if (globalThis.gc !== undefined) return globalThis.gc as Collect;
  setFlagsFromString('--expose-gc');
  const found = runInNewContext('gc') as Collect;
  setFlagsFromString('--no-expose-gc');
  return found;
}
