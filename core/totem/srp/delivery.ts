import { invariant } from '../../base/invariant.js';
import { Guarantee } from '../../base/ring.js';
import { byteOrderOf, senderOf } from '../wire/header.js';
import { FILLER, MCAST_HEADER_BYTES, isEncapsulated, mcastGuarantee, mcastOriginator } from '../wire/mcast.js';
import { checkHeader } from './invariants.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { before, later, next } from './sequence.js';

/**
 * Delivers messages in order up to the first gap, or the first safe message that a member may still lack. A message is safe when the
 * token's aru has covered it in two successive rotations, or all members have acknowledged it.
 */
export function deliverInOrder(ring: RingState, order: RingOrder): void {
  while (order.highDelivered !== order.highSeq && !ring.stopped) {
    const seq = next(order.highDelivered);
    if (!order.queue.has(seq)) {
      invariant(before(order.aru, seq), 'every undelivered message up to aru is stored', seq, order.aru);
      return;
    }
    const offset = order.queue.offsetAt(seq);
    const littleEndian = byteOrderOf(ring.view, offset, MCAST_HEADER_BYTES)!;
    if (mcastGuarantee(ring.view, offset, littleEndian) === Guarantee.SAFE && before(order.safeThrough, seq)) return;
    order.highDelivered = seq;
    deliver(ring, order, seq, offset, littleEndian);
  }
}

/** Whether a received message cannot be delivered before the token shows that every member has it. */
export function awaitsSafety({ view }: RingState, order: RingOrder, through = order.aru): boolean {
  for (let seq = later(order.highDelivered, order.safeThrough); before(seq, through);) {
    seq = next(seq);
    const offset = order.queue.offsetAt(seq);
    if (mcastGuarantee(view, offset, byteOrderOf(view, offset, MCAST_HEADER_BYTES)!) === Guarantee.SAFE) return true;
  }
  return false;
}

/**
 * Delivers the remaining messages of the old ring in the transitional configuration. After the first gap only messages from
 * `deliverMembers` and those in the obligation set are delivered, so that no message is delivered whose cause may be missing.
 */
export function deliverRest(ring: RingState, order: RingOrder): void {
  let gap = false;
  while (order.highDelivered !== order.highSeq && !ring.stopped) {
    const seq = next(order.highDelivered);
    order.highDelivered = seq;
    if (!order.queue.has(seq)) {
      gap = true;
      continue;
    }
    const offset = order.queue.offsetAt(seq);
    const littleEndian = byteOrderOf(ring.view, offset, MCAST_HEADER_BYTES)!;
    const isDue = ring.owed.has(seq) || ring.deliverMembers.has(mcastOriginator(ring.view, offset, littleEndian));
    if (gap && !isDue) continue;
    deliver(ring, order, seq, offset, littleEndian);
  }
}

function deliver(ring: RingState, order: RingOrder, seq: number, offset: number, littleEndian: boolean): void {
  checkHeader(ring.view, offset, littleEndian, seq);
  const isFiller =
    order.queue.bytesAt(seq) === MCAST_HEADER_BYTES && mcastGuarantee(ring.view, offset, littleEndian) === FILLER;
  if (!isEncapsulated(ring.view, offset) && !isFiller) {
    ring.statistics.messagesDelivered++;
    ring.listener.deliver(
      offset + MCAST_HEADER_BYTES,
      order.queue.bytesAt(seq) - MCAST_HEADER_BYTES,
      senderOf(ring.view, offset, littleEndian),
      littleEndian,
    );
  }
  const { barriers } = order;
  while (barriers.length > 0 && barriers.at(0)!.seq === seq) barriers.shift()!.listener();
}
