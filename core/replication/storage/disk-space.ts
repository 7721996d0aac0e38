import type { Clock, Timer } from '../../base/clock.js';
import type { DiskResult, ServiceDisk } from '../../base/service-disk.js';
import { isLogFile } from './format.js';

const MIB = 1024 * 1024;
/** A quota is a multiple of this, and fits 16 bits. A larger one is no limit. */
export const QUOTA_UNIT_BYTES = 64 * 1024;
const MAX_QUOTA_UNITS = 0xffff;
/** Deleting a smaller state would not help a disk that other files have filled. */
const MIN_QUOTA_UNITS = 4;
/** Within this distance from the quota, the largest changes may be refused. */
export const NEAR_QUOTA_BYTES = 8 * MIB;
/** The intervals between measurements: after writes, and near the quota, where space that was freed should count soon. */
const MEASURE_MS = 1000;
const NEAR_MEASURE_MS = 250;

/**
 * Divides the space on a log's file system, so that a deletion and the compaction after it always fit: there must be room for two
 * snapshots and the log between them. It sets no limit unless the owner tells the size of its state.
 */
export class DiskSpace {
  /** The estimated size of a snapshot of the present state. */
  stateBytes: (() => number) | undefined;
  /** A large change is half applied. A snapshot would have to store its entries again, and so free nothing. */
  postponesSnapshot: (() => boolean) | undefined;
  /** The size up to which the state may grow. */
  quota = Infinity;
  /** The free space together with the log's own files. Its own writes do not change that. */
  capacity = Infinity;
  private isMeasuring = false;
  private readonly timer: Timer;

  constructor(
    private readonly disk: ServiceDisk,
    clock: Clock,
    private readonly changed: () => void,
  ) {
    this.timer = clock.timer(() => this.measure());
  }

  /** A snapshot is due when it would free this much. */
  get compactionBytes(): number {
    return Math.max(this.capacity / 10, QUOTA_UNIT_BYTES);
  }

  /** A compaction leaves the last segment. */
  get segmentBytes(): number {
    return Math.max(this.capacity / 32, QUOTA_UNIT_BYTES);
  }

  get isLow(): boolean {
    return (this.stateBytes?.() ?? 0) > 0.9 * this.quota;
  }

  /** Takes the result of a `list`. */
  listed({ files = [], freeBytes }: DiskResult): void {
    if (this.stateBytes === undefined || freeBytes === undefined) return;
    this.capacity = files.reduce((sum, { name, size }) => (isLogFile(name) ? sum + size : sum), freeBytes);
    const units = Math.floor(Math.max(this.capacity / 3, (this.capacity - 32 * MIB) / 2.5) / QUOTA_UNIT_BYTES);
    this.quota = units > MAX_QUOTA_UNITS ? Infinity : Math.max(units, MIN_QUOTA_UNITS) * QUOTA_UNIT_BYTES;
  }

  /** An idle log with enough space leaves its disk alone. */
  written(): void {
    if (this.capacity < Infinity && !this.isMeasuring && !this.timer.running) this.timer.start(MEASURE_MS);
  }

  private measure(): void {
    this.isMeasuring = true;
    this.disk.submit({ op: 'list' }, (result) => {
      this.isMeasuring = false;
      this.listed(result);
      if (this.stateBytes!() + NEAR_QUOTA_BYTES > this.quota) this.timer.start(NEAR_MEASURE_MS);
      this.changed();
    });
  }
}

export function isLackOfSpace(error: string): boolean {
  return /ENOSPC|EDQUOT/.test(error);
}
