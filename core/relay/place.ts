import type { RingId } from '../base/ring.js';

/** A point of the ring's one order, by a name that all members know it by: behind everything that ends in a frame. */
export interface Place {
  readonly ringId: RingId;
  /** Totem's sequence number, which wraps around. */
  readonly frame: number;
}

/** Whoever has seen nothing is here. */
export const NOWHERE: Place = { ringId: { representative: 0, seq: 0 }, frame: 0 };

/** Where a ring begins. */
export function beginOf(ringId: RingId): Place {
  return { ringId, frame: 0 };
}

/** Whether a frame comes after another on the same ring. Right as long as less than half of all numbers lie between them. */
export function isAfter(frame: number, other: number): boolean {
  return ((frame - other) | 0) > 0;
}

export function isNowhere({ ringId }: Place): boolean {
  return ringId.seq === 0 && ringId.representative === 0;
}
