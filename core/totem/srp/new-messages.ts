import { Encapsulation, senderOf } from '../wire/header.js';
import { writeMcastHeader } from '../wire/mcast.js';
import type { OrfToken } from '../wire/orf-token.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { next } from './sequence.js';

/** The frames that this node sends at a token visit. */
export class NewMessages {
  constructor(
    private readonly ring: RingState,
    private readonly token: OrfToken,
  ) {}

  /** Assigns sequence numbers to up to `allowed` queued frames and passes them to the transport. Returns their count. */
  number(order: RingOrder, allowed: number): number {
    const { ring, token } = this;
    const queue = ring.queueInUse;
    const count = ring.sendingPaused ? 0 : Math.min(allowed, queue.length);
    for (let sent = 0; sent < count; sent++) {
      const bytes = queue.firstBytes;
      const frame = queue.shift();
      const offset = ring.frames.offsetOf(frame);
      token.seq = next(token.seq);
      writeMcastHeader(
        ring.view,
        ring.frames.offsetOf(frame),
        Encapsulation.NORMAL,
        ring.nodeId,
        token.seq,
        ring.statistics.messagesSent++ | 0,
        ring.ringId,
        ring.littleEndian,
        senderOf(ring.view, offset, ring.littleEndian),
      );
      order.insertOwn(token.seq, frame, bytes);
      if (!ring.isSilenced) ring.transport.multicast(frame, bytes, false);
    }
    return count;
  }
}
