import { Encapsulation, senderOf } from '../wire/header.js';
import {
  FILLER,
  MCAST_HEADER_BYTES,
  setMcastGuarantee,
  setMcastName,
  setMcastSafeThrough,
  writeMcastHeader,
} from '../wire/mcast.js';
import type { OrfToken } from '../wire/orf-token.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { before, later, next } from './sequence.js';

/** The frames that this node sends with the token's numbers, or with granted ones. */
export class NewMessages {
  constructor(
    private readonly ring: RingState,
    private readonly token: OrfToken,
  ) {}

  /** Assigns sequence numbers to up to `allowed` queued frames and passes them to the transport. Returns their count. */
  number(order: RingOrder, allowed: number): number {
    const { ring, token } = this;
    const queue = ring.queueInUse;
    const count = ring.sendingPaused || ring.isSequenced ? 0 : Math.min(allowed, queue.length);
    for (let sent = 0; sent < count; sent++) {
      token.seq = next(token.seq);
      this.sendQueued(order, token.seq);
    }
    return count;
  }

  /** Sends a frame for each granted number that has none yet. Returns how many of them came from the queue. */
  fill(first: number, count: number): number {
    const { ring } = this;
    const { order } = ring;
    ring.listener.tokenReceived();
    let sent = 0;
    for (let i = 0, seq = first; i < count; i++, seq = next(seq)) {
      if (!order.lacks(seq)) continue;
      if (before(order.lastUsed, seq) && ring.queueInUse.length > 0 && !ring.sendingPaused) {
        this.sendQueued(order, seq);
        sent++;
      } else this.sendEmpty(order, seq);
    }
    order.advanceAru();
    ring.transport.flush();
    return sent;
  }

  private sendQueued(order: RingOrder, seq: number): void {
    const queue = this.ring.queueInUse;
    const bytes = queue.firstBytes;
    order.lastUsed = seq;
    this.send(order, seq, queue.shift(), bytes);
  }

  /** Without memory the number stays unfilled, and the token brings its grant again. */
  private sendEmpty(order: RingOrder, seq: number): void {
    const { frames, view, nodeId, littleEndian } = this.ring;
    const frame = frames.allocate(MCAST_HEADER_BYTES);
    if (frame < 0) return;
    setMcastName(view, frames.offsetOf(frame), nodeId, littleEndian);
    setMcastGuarantee(view, frames.offsetOf(frame), FILLER, littleEndian);
    order.lastUsed = later(order.lastUsed, seq);
    this.send(order, seq, frame, MCAST_HEADER_BYTES);
  }

  private send(order: RingOrder, seq: number, frame: number, bytes: number): void {
    const { ring } = this;
    const offset = ring.frames.offsetOf(frame);
    writeMcastHeader(
      ring.view,
      offset,
      Encapsulation.NORMAL,
      ring.nodeId,
      seq,
      ring.statistics.messagesSent++ | 0,
      ring.ringId,
      ring.littleEndian,
      senderOf(ring.view, offset, ring.littleEndian),
    );
    if (ring.hasSequencer) setMcastSafeThrough(ring.view, offset, order.safeThrough, ring.littleEndian);
    order.insertOwn(seq, frame, bytes);
    if (!ring.isSilenced) ring.transport.multicast(frame, bytes, false);
  }
}
