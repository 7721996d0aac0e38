import type { RingId } from '../../base/ring.js';

/** A position in the ring's total order: just after all messages that end in a frame. It is the same on all members. */
export interface Place {
  readonly ringId: RingId;
  /** Totem's sequence number, which wraps around. */
  readonly frame: number;
}

/** The position of a reader that has received nothing. */
export const NOWHERE: Place = { ringId: { representative: 0, seq: 0 }, frame: 0 };

export function beginOf(ringId: RingId): Place {
  return { ringId, frame: 0 };
}

/** Serial number comparison of two frames of one ring. Correct while they are less than 2^31 apart. */
export function isAfter(frame: number, other: number): boolean {
  return ((frame - other) | 0) > 0;
}

export function isNowhere({ ringId }: Place): boolean {
  return ringId.seq === 0 && ringId.representative === 0;
}
