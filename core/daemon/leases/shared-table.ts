import type { SharedCells } from '../../base/leases.js';
import { loadNative } from '../../platform/native.js';
import { LEASE_TABLE_CELLS } from '../../totem/failure/lease-table.js';

/** The cell after the table: CLOCK_MONOTONIC in nanoseconds when the daemon's clock read 0. */
const ORIGIN = LEASE_TABLE_CELLS;
const BYTES = (LEASE_TABLE_CELLS + 1) * BigInt64Array.BYTES_PER_ELEMENT;

/** The lease table in an anonymous file, which the daemon, its lease thread and its process helper map. */
export class SharedTable implements SharedCells {
  private readonly words: BigInt64Array;

  /** Maps the table of a descriptor that `create` has made, in this process or in its parent. */
  constructor(readonly fd: number) {
    this.words = new BigInt64Array(new (loadNative().SharedMemory)(fd, BYTES).buffer);
  }

  /** `nowMs` reads the daemon's clock. */
  static create(nowMs: () => number): SharedTable {
    const table = new SharedTable(loadNative().createMemoryFile(BYTES));
    // Take the tightest of several readings: the process may be preempted between the two clock reads.
    const origins = Array.from({ length: 5 }, () => process.hrtime.bigint() - BigInt(Math.round(nowMs() * 1e6)));
    table.words[ORIGIN] = origins.reduce((a, b) => (a > b ? a : b));
    return table;
  }

  /** The daemon's clock, in any thread or process. */
  now(): number {
    return Number(process.hrtime.bigint() - this.words[ORIGIN]!) / 1e6;
  }

  load(index: number): number {
    return Number(Atomics.load(this.words, index));
  }

  store(index: number, value: number): void {
    Atomics.store(this.words, index, BigInt(value));
  }

  replace(index: number, expected: number, value: number): boolean {
    return Number(Atomics.compareExchange(this.words, index, BigInt(expected), BigInt(value))) === expected;
  }
}
