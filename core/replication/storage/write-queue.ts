import { invariant } from '../../base/invariant.js';
import { BLOCK_BYTES } from './blocks.js';
import { slabOf, type Slab } from './entries.js';
import { RECORD_HEADER_BYTES, writeRecordHeader, type Checkpoint } from './format.js';
import type { Body } from './segment-writer.js';
import { FULL_SLAB_BYTES, type SlabPool } from './slab-pool.js';

const MIN_SLAB_BYTES = 1024;

/** The records of one write. */
export interface Batch extends Body {
  /** The state of the log after the batch. */
  readonly checkpoint: Checkpoint;
  readonly committed: number;
  /** The number of the batch's last record. */
  readonly sequence: number;
  /** The last entry that has not been truncated since. */
  lastIndex: number;
}

/** Encodes records into slabs, and groups those that wait for the disk into batches. */
export class WriteQueue {
  /** The slab of the latest record. */
  slab: Slab = slabOf(new Uint8Array(0));
  /** The number of the latest record. */
  sequence = 0;
  /** The size of the records that are not durable. */
  bytes = 0;
  /** The closed batches. The first one may be in progress. */
  readonly batches: Batch[] = [];
  private open: Body = { parts: [], length: 0 };
  /** The range of the slab that belongs to the open batch and is not among its parts yet. */
  private start = 0;
  private end = 0;

  constructor(readonly pool: SlabPool) {}

  /** Returns the record's offset in `slab`. */
  add(kind: number, epoch: number, index: number, payload: Uint8Array, offset = 0, length = payload.length): number {
    const size = RECORD_HEADER_BYTES + length;
    if (this.end + size > this.slab.bytes.length) {
      this.closePart();
      const doubled = Math.max(2 * this.slab.bytes.length, MIN_SLAB_BYTES, size);
      const isPooled = doubled >= FULL_SLAB_BYTES && size <= FULL_SLAB_BYTES;
      this.slab = isPooled ? this.pool.take() : slabOf(new Uint8Array(doubled < FULL_SLAB_BYTES ? doubled : size));
      this.start = this.end = 0;
    }
    const at = this.end;
    writeRecordHeader(this.slab.view, at, kind, length, epoch, index);
    const bytes = length === payload.length ? payload : payload.subarray(offset, offset + length);
    this.slab.bytes.set(bytes, at + RECORD_HEADER_BYTES);
    this.end += size;
    this.open.length += size;
    this.bytes += size;
    this.sequence++;
    return at;
  }

  get isOpenBatchFull(): boolean {
    return this.open.length >= BLOCK_BYTES;
  }

  closeBatch(checkpoint: Checkpoint, committed: number): void {
    this.closePart();
    const { parts, length } = this.open;
    this.batches.push({
      parts,
      length,
      checkpoint,
      committed,
      sequence: this.sequence,
      lastIndex: checkpoint.last.index,
    });
    this.open = { parts: [], length: 0 };
  }

  /** The first batch is durable. */
  shift(): void {
    this.bytes -= this.batches.shift()!.length;
    invariant(this.bytes >= this.open.length, 'each batch is written once', this.bytes, this.open.length);
  }

  clear(): void {
    this.batches.length = this.open.parts.length = this.open.length = this.bytes = 0;
    this.start = this.end;
  }

  private closePart(): void {
    if (this.end > this.start) this.open.parts.push(this.slab.bytes.subarray(this.start, this.end));
    this.start = this.end;
  }
}
