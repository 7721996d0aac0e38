/*
 * Sizes V8's new space. The invariant: the main thread's semispaces are small at the start, and have `BUSY_MB` whenever minor
 * collections are frequent.
 *
 * V8 itself would do the opposite. It grows them while many objects survive, as during startup, and shrinks them to 1 MiB once a
 * daemon is idle. Under load almost no object survives, so they would then stay small.
 */
import { constants } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { isMainThread, type Worker } from 'node:worker_threads';
import { onCollections } from '../../platform/gc-events.js';

const MIB = 1024 * 1024;
/** The size of each of the two semispaces in MiB at the start, and in a worker that allocates much. */
const START_MB = 4;
/** With less, the minor collections of three daemons together delay more than one short call in a hundred. */
const BUSY_MB = 8;
/** A daemon is busy if its minor collections follow each other within this time, on average. */
const BUSY_INTERVAL_MS = 300;
/** The average is taken over so many. A daemon's start has fewer. */
const CHECK_COLLECTIONS = 32;
/** Bounds the allocation, in case a smaller new space was requested. */
const LISTS = 2000;
const LIST_LENGTH = 1000;

/**
 * Call this before anything else is loaded, because V8 lowers its first limit at each minor collection that finds garbage. A few more
 * of those would add a full collection to the start. It sets no flag, and `fixNewSpace` must follow.
 */
export function growNewSpaceForStart(): void {
  growTo(START_MB);
}

/** From now on, the new space grows only when this module wants it to. */
export function fixNewSpace(): void {
  stopGrowth();
  process.on('worker', keepFixed);
}

/** Grows the new space whenever the daemon has become busy. */
export function growNewSpaceUnderLoad(): void {
  let [count, since, interval] = [0, performance.now(), CHECK_COLLECTIONS];
  onCollections((kinds) => {
    count += kinds.filter((kind) => kind === constants.NODE_PERFORMANCE_GC_MINOR).length;
    if (count < interval) return;
    const isBusy = performance.now() - since < count * BUSY_INTERVAL_MS;
    [count, since] = [0, performance.now()];
    if (!isBusy || hasSize(BUSY_MB)) return;
    // In one step, only the survivors of the small space are copied.
    setFlagsFromString(`--semi-space-growth-factor=${Math.round((BUSY_MB * MIB) / semispaceBytes())}`);
    growTo(BUSY_MB);
    stopGrowth();
    // An option or a small machine may limit the size, and then each attempt is wasted.
    interval = hasSize(BUSY_MB) ? CHECK_COLLECTIONS : 2 * interval;
  });
}

/** The workers of a daemon cannot grow their new space, and one that stays at 2 MiB collects garbage a quarter of its time. */
export function withLargerNewSpace(create: () => Worker): Worker {
  // An embedded node leaves the flags of its program alone.
  if (!isMainThread) return create();
  // V8 reads the flag when the new thread creates its heap.
  setFlagsFromString(`--min-semi-space-size=${START_MB}`);
  return create().once('online', () => setFlagsFromString('--min-semi-space-size=0'));
}

/** V8 has no call for this, but grows the space once more bytes have survived than it holds. */
function growTo(megabytes: number): void {
  const kept: number[][] = [];
  const list = new Array<number>(LIST_LENGTH).fill(0);
  // V8 would learn that the results of a constructor here survive, and allocate them in the old space. It does not track copies.
  while (!hasSize(megabytes) && kept.length < LISTS) kept.push(list.slice());
}

function stopGrowth(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
}

/**
 * V8 resets the growth factor when the new thread creates its heap. That is long before the thread is online, and no event
 * reports it. A collection before the next tick can still double the new space once.
 */
function keepFixed(worker: Worker): void {
  const timer = setInterval(stopGrowth, 1).unref();
  const finish = (): void => {
    clearInterval(timer);
    stopGrowth();
  };
  worker.once('online', finish).once('exit', finish);
}

/** The sizes are powers of two, less the headers of their pages. */
function hasSize(megabytes: number): boolean {
  return semispaceBytes() > (megabytes / 2) * MIB;
}

function semispaceBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')!;
  return space.space_used_size + space.space_available_size;
}
