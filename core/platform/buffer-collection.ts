/*
 * Keeps long messages from causing full garbage collections. V8 counts the bytes of all ArrayBuffers towards the next full collection,
 * but begins a minor one only for 64 MiB of them. A minor collection frees the same short-lived buffers in a fraction of the time.
 */
import { PerformanceObserver, constants } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { uninitialized } from '../base/bytes.js';
import { optionalNative } from './native.js';

const MIB = 1024 * 1024;
/** V8 leaves at least 8 MiB between two full collections, and frees a minor collection's buffers only during the next interval. */
const MIN_GROWTH_BYTES = 3 * MIB;
const MAX_GROWTH_BYTES = 16 * MIB;
/** A snapshot keeps up to 32 MiB of the map's history alive. Beyond this growth, V8 collects whatever the room is. */
const BUFFER_ROOM_BYTES = 64 * MIB;
const WIDE_ROOM_MS = 10_000;
/** A daemon's thread looks at its heap after buffers of this size. */
const WATCH_BYTES = MIB;
/** A program does so after messages of this size, which have several copies. */
const CHECK_BYTES = MIB / 4;
/** A collection that is forced on a larger heap could take long, so such a program is left to V8. */
const MAX_PROGRAM_HEAP_BYTES = 64 * MIB;

type Collect = (options: { type: 'minor' }) => void;

let collect: Collect | undefined;
let isMarking = false;
/** By how many times its size the heap may grow between two full collections. */
let heapGrowth = 1;
let narrowing: NodeJS.Timeout | undefined;
let uncheckedBytes = 0;
let leastBytes = Infinity;

/** For a thread of the daemon, whatever code allocates the buffers. */
export function collectBuffersEarly(): void {
  const native = optionalNative();
  // A buffer that survives two minor collections needs a full one, so they are as rare as the room allows. See `setV8Flags`.
  const growthOf = (heapBytes: number): number => Math.min(Math.max(heapBytes / 3, MIN_GROWTH_BYTES), MAX_GROWTH_BYTES);
  const collected = isMainThread ? widenRoom : undefined;
  if (native !== undefined) new native.BufferWatch(WATCH_BYTES, () => collectIfGrown(growthOf, collected));
}

/**
 * `setV8Flags` lets the heap double between two full collections. While long messages flow, buffers get their own room on top of that.
 * The flag holds for all threads, whose heaps may be larger, so it returns to its value soon afterwards.
 */
function widenRoom(heapBytes: number): void {
  setHeapGrowth(1 + Math.round(BUFFER_ROOM_BYTES / heapBytes));
  (narrowing ??= setTimeout(setHeapGrowth, WIDE_ROOM_MS, 1).unref()).refresh();
}

function setHeapGrowth(share: number): void {
  if (share !== heapGrowth) setFlagsFromString(`--heap-growing-percent=${100 * share}`);
  heapGrowth = share;
}

/** For a client library, which has sent or received so many bytes. It leaves a program alone while only the program allocates. */
export function collectBuffersAfter(bytes: number): void {
  if ((uncheckedBytes += bytes) < CHECK_BYTES) return;
  uncheckedBytes = 0;
  collectIfGrown((heapBytes) => (heapBytes > MAX_PROGRAM_HEAP_BYTES ? Infinity : MIN_GROWTH_BYTES));
}

/**
 * The memory for a result that a client library is about to fill. A program often keeps a result during its next call, so a
 * collection that followed each long one would promote them all. It precedes them instead.
 */
export function resultBuffer(length: number): Uint8Array<ArrayBuffer> {
  if (length >= MIN_GROWTH_BYTES / 2)
    collectIfGrown((heapBytes) => (heapBytes > MAX_PROGRAM_HEAP_BYTES ? Infinity : 0));
  return uninitialized(length);
}

function collectIfGrown(growthOf: (heapBytes: number) => number, collected?: (heapBytes: number) => void): void {
  const { external_memory: bufferBytes, used_heap_size: heapBytes } = getHeapStatistics();
  leastBytes = Math.min(leastBytes, bufferBytes);
  // During the marking of a full collection, V8 would finish all of that in one pause instead.
  if (bufferBytes - leastBytes < growthOf(heapBytes) || isMarking) return;
  if (collect === undefined && (collect = collector()) !== undefined) {
    watchMarking();
    // glibc keeps twice as much free memory as the largest block that it has freed. With less, the buffers after each collection would
    // fault their pages in again.
    uninitialized(MIN_GROWTH_BYTES + MIB);
  }
  collect?.({ type: 'minor' });
  leastBytes = Infinity;
  if (collect !== undefined) collected?.(heapBytes);
}

function watchMarking(): void {
  new PerformanceObserver((list) => {
    const { detail } = list.getEntries().at(-1) as unknown as { detail: { kind: number } };
    isMarking = detail.kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL;
  }).observe({ type: 'gc' });
}

/**
 * Only a context that is created under the flag has the function. The program, and the code cache of a later thread, need the flag's old
 * value. All threads share the flag, so the result is undefined if another one clears it meanwhile.
 */
function collector(): Collect | undefined {
  const ofNewContext = (): Collect | undefined => runInNewContext('globalThis.gc') as Collect | undefined;
  const exposed = ofNewContext();
  if (exposed !== undefined) return exposed;
  setFlagsFromString('--expose-gc');
  const found = ofNewContext();
  setFlagsFromString('--no-expose-gc');
  return found;
}
