/*
 * Keeps long messages from causing full garbage collections. V8 counts the bytes of all ArrayBuffers towards the next full collection,
 * but begins a minor one only for 64 MiB of them. A minor collection frees the same short-lived buffers in a fraction of the time.
 *
 * A thread's room is the growth at which V8 begins a full collection. The invariant: the thread makes a minor collection whenever its
 * buffers have grown by a third of that.
 */
import { constants } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { uninitialized } from '../base/bytes.js';
import { onCollections } from './gc-events.js';
import { optionalNative } from './native.js';

const MIB = 1024 * 1024;
/** V8 leaves at least 8 MiB of room. */
const MIN_INTERVAL_BYTES = 3 * MIB;
/** Beyond this growth of buffers, V8 collects whatever the room is. A snapshot keeps up to 32 MiB of the map's history alive. */
const MAX_BUFFER_BYTES = 64 * MIB;
const MAX_INTERVAL_BYTES = MAX_BUFFER_BYTES / 4;
/** The most that V8 would choose itself. The flag holds for all threads, whose heaps may be larger. */
const MAX_GROWTH_PERCENT = 300;
const WIDE_ROOM_MS = 10_000;
/** A thread looks at its heap after messages or buffers of this size. */
const CHECK_BYTES = MIB;
/** A collection that is forced on a larger heap could take long, so such a program is left to V8. */
const MAX_PROGRAM_HEAP_BYTES = 64 * MIB;
/** V8 leaves at most half of the distance to the heap's limit as room, whatever the flag says. The limit includes the new space. */
const MIN_WIDENED_LIMIT_BYTES = 256 * MIB;
/** The two flags that `setGrowth` changes, and those that imply a value for one of them. */
const WIDENING_FLAGS =
  /^--?(no-?)?(heap-growing-percent|concurrent-array-buffer-sweeping|single-threaded|predictable)\b/;
/** See `setV8Flags`. */
const DAEMON_GROWTH_PERCENT = 100;

type Collect = (options: { type: 'minor' }) => void;

let collect: Collect | undefined;
let isDaemon = false;
let isMarking = false;
let growthPercent: number | undefined;
let narrowing: NodeJS.Timeout | undefined;
/** By how much the buffers may grow between two minor collections. */
let intervalBytes = MIN_INTERVAL_BYTES;
let uncheckedBytes = 0;
let leastBytes = Infinity;

/** For a thread of the daemon, whatever code allocates the buffers. */
export function collectBuffersEarly(): void {
  const native = optionalNative();
  isDaemon = true;
  if (native !== undefined) new native.BufferWatch(CHECK_BYTES, () => collectIfGrown(0));
}

/** For a client library, which has sent or received so many bytes. It leaves a program alone while only the program allocates. */
export function collectBuffersAfter(bytes: number): void {
  // A message may have several copies.
  if ((uncheckedBytes += bytes) < CHECK_BYTES / 4) return;
  uncheckedBytes = 0;
  collectIfGrown(0);
}

/**
 * The memory for a result that a client library is about to fill. A program often keeps a result during its next call, and a buffer
 * that survives two minor collections needs a full one. So the collection precedes the allocation.
 */
export function resultBuffer(length: number): Uint8Array<ArrayBuffer> {
  // The least room has no reserve for the result that the program has kept.
  if (length >= CHECK_BYTES) collectIfGrown(intervalBytes === MIN_INTERVAL_BYTES ? 2 * length : length);
  return uninitialized(length);
}

function collectIfGrown(comingBytes: number): void {
  const { external_memory: bufferBytes, used_heap_size: heapBytes } = getHeapStatistics();
  leastBytes = Math.min(leastBytes, bufferBytes);
  // During the marking of a full collection, V8 would finish all of that in one pause instead.
  if (bufferBytes + comingBytes - leastBytes < intervalBytes || isMarking) return;
  if (heapBytes > MAX_PROGRAM_HEAP_BYTES && !isDaemon) return;
  if (collect === undefined) {
    if ((collect = collector()) === undefined) return;
    watchCollections();
    // glibc keeps twice as much free memory as the largest block that it has freed. With less, the buffers after each collection would
    // fault their pages in again.
    uninitialized(MAX_INTERVAL_BYTES);
  }
  collect({ type: 'minor' });
  leastBytes = Infinity;
  // V8 may free the buffers of one interval only during the next, and new objects need room too.
  intervalBytes = Math.min(Math.max(provideRoom() / 3, MIN_INTERVAL_BYTES), MAX_INTERVAL_BYTES);
}

/** Returns the room in bytes that the next full collection will leave. The main thread widens it while it has long messages. */
function provideRoom(): number {
  const heapBytes = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space')!.space_used_size;
  if (!isMainThread) return isDaemon ? (heapBytes * DAEMON_GROWTH_PERCENT) / 100 : 0;
  if (!isDaemon && !mayWidenProgramRoom()) return 0;
  const percent = Math.min(100 * (1 + Math.round(MAX_BUFFER_BYTES / heapBytes)), MAX_GROWTH_PERCENT);
  setGrowth(percent);
  // With 0, V8 chooses the growth.
  (narrowing ??= setTimeout(setGrowth, WIDE_ROOM_MS, isDaemon ? DAEMON_GROWTH_PERCENT : 0).unref()).refresh();
  return (heapBytes * percent) / 100;
}

/** Node.js refuses these flags in NODE_OPTIONS. */
function mayWidenProgramRoom(): boolean {
  const hasOwnFlag = process.execArgv.some((option) => WIDENING_FLAGS.test(option.replaceAll('_', '-')));
  return !hasOwnFlag && getHeapStatistics().heap_size_limit >= MIN_WIDENED_LIMIT_BYTES;
}

function setGrowth(percent: number): void {
  if (percent === growthPercent) return;
  growthPercent = percent;
  setFlagsFromString(`--heap-growing-percent=${percent}`);
  // On a busy machine, dead buffers would fill the room while they wait for V8's threads.
  setFlagsFromString(`--${percent === 0 ? '' : 'no-'}concurrent-array-buffer-sweeping`);
}

function watchCollections(): void {
  onCollections((kinds) => {
    isMarking = kinds.at(-1) === constants.NODE_PERFORMANCE_GC_INCREMENTAL;
    // A full collection sets the room anew. If that were less than the interval, only further full collections would follow.
    if (kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) intervalBytes = MIN_INTERVAL_BYTES;
  });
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
