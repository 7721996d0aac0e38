import { PACKET_BYTES } from './byte-window.js';
import { awaitsSafety } from './delivery.js';
import type { RingState } from './ring-state.js';
import { ACKNOWLEDGE_MS } from './token-demand.js';

/** A frame that overlaps another counts as this much work. It is CPU time, so it does not depend on distances. */
const FRAME_MS = 1;
/** A safe frame takes this many packets for each member: itself, the acknowledgement and the announcement. */
const SAFE_PACKETS = 3;
/** The ring is loaded beyond a burst of this many frames, and one of each member. */
const BURST_FRAMES = 64;
/** With the token, frames count double, so that a steady rate does not switch back and forth. */
const HYSTERESIS = 2;

/** A leaky bucket of the frames that one rotation would carry together, with fewer packets than a grant for each takes. */
export class RingLoad {
  emptyAt = -Infinity;

  constructor(private readonly ring: RingState) {}

  /** Adds the frames of a request, all but the last of which are full. Returns false if the bucket overflows. */
  admits(count: number, overlaps: boolean, isSafe: boolean, now: number): boolean {
    const frames =
      (count - 1) * Math.ceil(this.ring.payloadBytes / PACKET_BYTES) + (overlaps ? this.weightOf(isSafe) : 0);
    this.emptyAt = Math.max(this.emptyAt, now) + frames * FRAME_MS;
    return this.emptyAt <= now + this.capacityMs;
  }

  /** Adds the frames that the token has numbered between two visits. */
  rotated(frames: number, from: number, now: number): void {
    if (frames < 2) return;
    const weight = this.weightOf(awaitsSafety(this.ring, this.ring.order));
    const emptyAt = Math.max(this.emptyAt, from) + HYSTERESIS * (frames - 1) * weight * FRAME_MS;
    this.emptyAt = Math.min(emptyAt, now + this.capacityMs);
  }

  fill(now: number): void {
    this.emptyAt = now + this.capacityMs;
  }

  /** Beyond a LAN, the rotations of a safe frame would cost more than its packets do. */
  private weightOf(isSafe: boolean): number {
    return isSafe && this.ring.roundTrips.longestMs <= ACKNOWLEDGE_MS ? SAFE_PACKETS : 1;
  }

  private get capacityMs(): number {
    return (BURST_FRAMES + this.ring.members.length) * FRAME_MS;
  }
}
