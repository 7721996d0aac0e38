import { Fifo } from '../../../base/fifo.js';
import type { RingId } from '../../../base/ring.js';
import { OrderLog, type OrderChunk } from '../../../replication/order-log/order-log.js';
import { BATCH_COST, LOG_BYTES, PIECE_BYTES } from './limits.js';
import { POSITION_BYTES, mix, samePosition, type WidePosition } from './wire.js';

const BLOCK_BYTES = 512 << 10;
const NO_ENTRIES = new Uint32Array(0);
const NOBODY: readonly number[] = [];

/** One batch or one Update. It is delivered as a whole, so it lists no entries. */
export interface WideChunk extends OrderChunk {
  /** The kind of message that takes it to a ring. */
  readonly kind: number;
  readonly from: WidePosition;
  readonly to: WidePosition;
  /** The log's totals before this chunk. */
  readonly bytesBefore: number;
  readonly leavesBefore: number;
}

/** A gateway's copy of the latest part of the wide order. */
export class WideLog {
  readonly chunks = new OrderLog<WideChunk>(LOG_BYTES);
  private bytes = 0;
  private leaves = 0;
  /** The chunks' bytes. Blocks are reused, because V8 runs a full collection for every few megabytes of long-lived buffers. */
  private block = new Uint8Array(BLOCK_BYTES);
  private used = 0;
  /** `end` is the number after a block's last chunk. */
  private readonly full = new Fifo<{ readonly block: Uint8Array<ArrayBuffer>; readonly end: number }>();

  constructor(public head: WidePosition) {
    this.chunks.passed(head);
  }

  /** The position after one more chunk, whose content `values` identify. */
  after(...values: readonly number[]): WidePosition {
    const { ringId, frame, digest } = this.head;
    return { ringId, frame: (frame + 1) >>> 0, digest: values.reduce(mix, digest) };
  }

  /** Copies `bytes`, unless they are longer than a piece. `leaves` counts the nodes that leave with the chunk. */
  add(kind: number, bytes: Uint8Array, to: WidePosition, leaves = 0): void {
    const ringId: RingId = to.ringId;
    this.chunks.add({
      sections: [{ ringId, first: 0 }],
      isStep: ringId !== this.head.ringId,
      unheard: NOBODY,
      through: to.frame,
      frames: NO_ENTRIES,
      ends: NO_ENTRIES,
      bytes: this.store(bytes),
      kind,
      from: this.head,
      to,
      bytesBefore: this.bytes,
      leavesBefore: this.leaves,
    });
    this.head = to;
    this.bytes += bytes.length + BATCH_COST;
    this.leaves += leaves;
  }

  /** The number of the chunk that continues a position; undefined if this log does not pass through it. */
  find(position: WidePosition): number | undefined {
    const { chunks } = this;
    const next = chunks.find(position, 0);
    if (next === undefined) return undefined;
    return samePosition(position, next === chunks.end ? this.head : chunks.at(next).from) ? next : undefined;
  }

  /** The size of the log from a chunk on. */
  bytesFrom(next: number): number {
    return next === this.chunks.end ? 0 : this.bytes - this.chunks.at(next).bytesBefore;
  }

  /** The nodes that leave from a chunk on. */
  leavesFrom(next: number): number {
    return next === this.chunks.end ? 0 : this.leaves - this.chunks.at(next).leavesBefore;
  }

  /** The bytes that were ever added. */
  get total(): number {
    return this.bytes;
  }

  private store(bytes: Uint8Array): Uint8Array {
    const { chunks, full } = this;
    let free: Uint8Array<ArrayBuffer> | undefined;
    // A channel holds a chunk of several pieces until its ring takes the last, even if the log has dropped it by then.
    const isLong = 2 * POSITION_BYTES + bytes.length > PIECE_BYTES;
    const isFull = this.used + bytes.length > BLOCK_BYTES;
    if (isLong || isFull) while (full.length > 0 && full.at(0)!.end <= chunks.first) free = full.shift()!.block;
    if (isLong) return bytes.length > PIECE_BYTES ? bytes : new Uint8Array(bytes);
    if (isFull) {
      full.push({ block: this.block, end: chunks.end });
      this.block = free ?? new Uint8Array(BLOCK_BYTES);
      this.used = 0;
    }
    this.block.set(bytes, this.used);
    return this.block.subarray(this.used, (this.used += bytes.length));
  }
}
