import type { FrameBatch } from './transport.js';

/** The loopback of a node's frames to itself: they are copied, and delivered in order on a later turn of the event loop. */
export interface LoopBack {
  /** Copies a frame; false if there is no memory for the copy. */
  add(frame: number, length: number): boolean;
  /** Schedules the delivery of the added frames for the next turn. */
  schedule(): void;
  /** Delivers the pending frames. Call it only from the event loop. */
  deliver(): void;
  /** Drops the pending frames; returns their count. */
  discard(): number;
}

export type MakeLoopBack = (deliverBatch: (batch: FrameBatch) => void) => LoopBack;
