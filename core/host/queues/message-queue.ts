import { BlockPool } from './block-pool.js';

/** The total size of all clients' queues, and their shared memory pool. */
export class QueueBudget {
  bytes = 0;
  readonly blocks = new BlockPool();
}

/** Holds consecutively queued messages. */
interface Block {
  readonly bytes: Uint8Array;
  /** Offset for the next message. */
  end: number;
}

/** The initial capacity of `lengths`, and the largest that an empty queue keeps. */
const INITIAL_CAPACITY = 64;
const MAX_IDLE_CAPACITY = 4096;

/** A FIFO of messages for one client. Messages are copied into pooled blocks, so a temporarily slow client creates no garbage. */
export class MessageQueue {
  /** Total size of the queued messages. */
  bytes = 0;
  private blocks: Block[] = [];
  /** Offset of the first message in the first block. */
  private start = 0;
  /** A circular buffer of message lengths. */
  private lengths = new Int32Array(INITIAL_CAPACITY);
  private head = 0;
  private count = 0;

  constructor(private readonly budget: QueueBudget) {}

  get length(): number {
    return this.count;
  }

  push(parts: readonly Uint8Array[]): void {
    let length = 0;
    for (const part of parts) length += part.length;
    const block = this.blockFor(length);
    for (const part of parts) {
      block.bytes.set(part, block.end);
      block.end += part.length;
    }
    if (this.count === this.lengths.length) this.grow();
    this.lengths[(this.head + this.count) % this.lengths.length] = length;
    this.count++;
    this.account(length);
  }

  /** The first message of a non-empty queue, valid until `shift` or `clear`. */
  get first(): Uint8Array {
    const block = this.blockOfFirst();
    return block.bytes.subarray(this.start, this.start + this.lengths[this.head]!);
  }

  shift(): void {
    this.blockOfFirst();
    const length = this.lengths[this.head]!;
    this.start += length;
    this.head = (this.head + 1) % this.lengths.length;
    this.count--;
    this.account(-length);
    if (this.count === 0) this.clear();
  }

  clear(): void {
    this.account(-this.bytes);
    while (this.blocks.length > 0) this.dropFirstBlock();
    this.start = 0;
    if (this.lengths.length > MAX_IDLE_CAPACITY) this.lengths = new Int32Array(INITIAL_CAPACITY);
    this.head = this.count = 0;
  }

  private blockFor(length: number): Block {
    const last = this.blocks.at(-1);
    if (last !== undefined && last.bytes.length - last.end >= length) return last;
    const block = { bytes: this.budget.blocks.take(length), end: 0 };
    this.blocks.push(block);
    return block;
  }

  /** Releases consumed blocks only now, because an empty message may be the last one in its block. */
  private blockOfFirst(): Block {
    const length = this.lengths[this.head]!;
    while (length > 0 && this.start === this.blocks[0]!.end) this.dropFirstBlock();
    return this.blocks[0]!;
  }

  private dropFirstBlock(): void {
    this.budget.blocks.give(this.blocks.shift()!.bytes);
    this.start = 0;
  }

  private grow(): void {
    const lengths = new Int32Array(2 * this.lengths.length);
    for (let i = 0; i < this.count; i++) lengths[i] = this.lengths[(this.head + i) % this.lengths.length]!;
    this.lengths = lengths;
    this.head = 0;
  }

  private account(bytes: number): void {
    this.bytes += bytes;
    this.budget.bytes += bytes;
  }
}
