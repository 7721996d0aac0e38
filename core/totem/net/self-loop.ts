import type { FrameMemory } from './frame-memory.js';
import type { LoopBack } from './loop-back.js';
import type { FrameBatch } from './transport.js';

function emptyBatch(entries: number): FrameBatch {
  return { count: 0, frames: new Int32Array(entries), lengths: new Int32Array(entries) };
}

function grown({ count, frames, lengths }: FrameBatch): FrameBatch {
  const batch = emptyBatch(2 * count);
  batch.count = count;
  batch.frames.set(frames);
  batch.lengths.set(lengths);
  return batch;
}

/**
 * The loopback of a node's frames to itself: each is copied to a new frame, and delivered in order on a later turn of the event loop.
 * It needs no network, so it works while the interface is down.
 */
export class SelfLoop implements LoopBack {
  /** Filled by `add`. */
  private waiting = emptyBatch(64);
  /** Being delivered. */
  private leaving = emptyBatch(64);
  private turn: NodeJS.Immediate | undefined;
  private readonly onTurn = (): void => {
    this.turn = undefined;
    this.deliver();
  };

  constructor(
    private readonly frames: FrameMemory,
    private readonly deliverBatch: (batch: FrameBatch) => void,
  ) {}

  add(frame: number, length: number): boolean {
    const copy = this.frames.allocate(length);
    if (copy === -1) return false;
    const from = this.frames.offsetOf(frame);
    this.frames.bytes.copyWithin(this.frames.offsetOf(copy), from, from + length);
    if (this.waiting.count === this.waiting.frames.length) this.waiting = grown(this.waiting);
    const queue = this.waiting;
    queue.frames[queue.count] = copy;
    queue.lengths[queue.count] = length;
    queue.count++;
    return true;
  }

  schedule(): void {
    if (this.waiting.count > 0) this.turn ??= setImmediate(this.onTurn);
  }

  deliver(): void {
    if (this.waiting.count === 0) return;
    const batch = this.waiting;
    this.waiting = this.leaving;
    this.leaving = batch;
    this.waiting.count = 0;
    this.deliverBatch(batch);
  }

  discard(): number {
    const count = this.waiting.count;
    for (let i = 0; i < count; i++) this.frames.release(this.waiting.frames[i]!);
    this.waiting.count = 0;
    clearImmediate(this.turn);
    this.turn = undefined;
    return count;
  }
}
