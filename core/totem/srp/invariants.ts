import { invariant } from '../../base/invariant.js';
import { sameRing } from '../../base/ring.js';
import { byteOrderOf } from '../wire/header.js';
import { MCAST_HEADER_BYTES, mcastSeq } from '../wire/mcast.js';
import type { OrfToken } from '../wire/orf-token.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { notAfter } from './sequence.js';

/** Runs before the token is forwarded: with wrong counters, the token would make other members release or skip messages. */
export function checkOrder(ring: RingState, order: RingOrder, token: OrfToken): void {
  const { aru, highSeq, highDelivered } = order;
  const { lastReleased } = order.queue;
  invariant(sameRing(order.ringId, ring.ringId), 'the order belongs to the ring', order.ringId.seq, ring.ringId.seq);
  // RECOVERY releases messages without delivering them.
  if (ring.phase === 'operational') {
    invariant(notAfter(lastReleased, highDelivered), 'released <= delivered', lastReleased, highDelivered);
    invariant(notAfter(highDelivered, aru), 'delivered <= aru', highDelivered, aru);
  }
  invariant(notAfter(aru, highSeq), 'aru <= highest received', aru, highSeq);
  invariant(notAfter(highSeq, token.seq), 'highest received <= token seq', highSeq, token.seq);
  invariant(ring.frames.isWhole, 'a frame is released only once');
}

/** Runs before a stored message is delivered or retransmitted. It fails if the frame was overwritten, as after a use-after-free. */
export function checkFrame({ view }: RingState, order: RingOrder, seq: number): void {
  const offset = order.queue.offsetAt(seq);
  checkHeader(view, offset, byteOrderOf(view, offset, MCAST_HEADER_BYTES), seq);
}

/** `checkFrame` for a caller that has already located the frame and read its byte order. */
export function checkHeader(view: DataView, offset: number, littleEndian: boolean | undefined, seq: number): void {
  const isIntact = littleEndian !== undefined && mcastSeq(view, offset, littleEndian) === seq;
  invariant(isIntact, 'a stored frame holds its own sequence number', seq);
}
