import { Fifo } from '../../base/fifo.js';
import { invariant } from '../../base/invariant.js';
import type { FrameMemory } from '../net/frame-memory.js';
import type { RingId } from '../../base/ring.js';
import { ByteWindow } from './byte-window.js';
import { later, next, notAfter } from './sequence.js';
import { SortQueue } from './sort-queue.js';

/** This node's part of the total order of one ring's messages. */
export class RingOrder {
  readonly queue: SortQueue;
  readonly byteWindow = new ByteWindow();
  ringId: RingId = { representative: 0, seq: 0 };
  /** All messages up to this one have been received (my_aru). */
  aru = 0;
  /** The highest sequence number received (my_high_seq_received). */
  highSeq = 0;
  /** All messages up to this one have been delivered (my_high_delivered). */
  highDelivered = 0;
  /** The token's seq at the last visit. */
  numbered = 0;
  /** This node's next queued frame needs a higher number than this. */
  lastUsed = 0;
  /** The token's aru at the previous visit. */
  lastAru = 0;
  /** Every member has all messages up to this one: the token's aru covered it in two successive rotations, or all have acknowledged it. */
  safeThrough = 0;
  /** Listeners that wait for the delivery of a message, in its order. None is beyond aru, so even a ring that ends delivers it. */
  readonly barriers = new Fifo<{ readonly seq: number; readonly listener: () => void }>();

  constructor(frames: FrameMemory) {
    this.queue = new SortQueue(frames);
  }

  /** Forgets everything and starts the order of a new ring after `seq`. */
  reset(ringId: RingId, seq: number): void {
    this.ringId = ringId;
    this.queue.reset(seq);
    this.byteWindow.reset();
    this.aru = this.highSeq = this.highDelivered = this.numbered = this.lastAru = this.safeThrough = seq;
    this.lastUsed = seq;
  }

  /** Every member is reported to have all messages up to `seq`, which cannot be true beyond this node's aru. */
  learnSafe(seq: number): void {
    if (notAfter(seq, this.aru)) this.safeThrough = later(this.safeThrough, seq);
  }

  /** Whether a message is within the window and not yet received. */
  lacks(seq: number): boolean {
    return !notAfter(seq, this.aru) && this.queue.inRange(seq) && !this.queue.has(seq);
  }

  /** Takes ownership of a frame. Returns false, and the caller keeps the frame, unless the order lacks the message. */
  insert(seq: number, frame: number, start: number, bytes: number): boolean {
    if (!this.lacks(seq)) return false;
    this.queue.add(seq, frame, start, bytes);
    this.byteWindow.add(bytes);
    this.highSeq = later(this.highSeq, seq);
    return true;
  }

  /** Inserts a message that this node has numbered. It always fits: the token's seq was validated, and flow control bounds the window. */
  insertOwn(seq: number, frame: number, bytes: number): void {
    const isNew = this.insert(seq, frame, 0, bytes);
    invariant(isNew, 'a new sequence number is unused and within the window', seq, this.queue.lastReleased);
  }

  /** Moves aru over everything that follows it without a gap. */
  advanceAru(): void {
    while (this.aru !== this.highSeq && this.queue.has(next(this.aru))) this.aru = next(this.aru);
  }
}
