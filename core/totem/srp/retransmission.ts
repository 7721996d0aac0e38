import { type OrfToken, MAX_RETRANSMIT_ENTRIES } from '../wire/orf-token.js';
import { FragmentCopies } from './fragment-copies.js';
import { checkFrame } from './invariants.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { before, next } from './sequence.js';

/** After this many consecutive failed retransmissions the loss is not random. */
const MAX_RANDOM_LOSSES = 4;
/** Visits for which this node keeps helping after another member's retransmissions have failed. */
const HELP_VISITS = 100;

/**
 * Retransmission: the token carries requests for missing messages, and a member that has one multicasts it again.
 *
 * If that fails repeatedly, the path from this member to the requester is broken, but other members may still reach it. This member
 * then leaves requests on the token until each of the others has had a turn. Corosync members always answer and remove the request, so
 * this node also retransmits, unrequested, the messages that they retransmit repeatedly.
 */
export class Retransmission {
  /** Visits of the token on this ring. */
  private visits = 0;
  /** Requests answered at the last visit, and the number of consecutive visits at which all answered requests came back. */
  private answered = 0;
  private failures = 0;
  /** Messages that others have retransmitted without success, and the visit until which a single repetition indicates that. */
  private readonly unrequested = new Uint32Array(MAX_RETRANSMIT_ENTRIES);
  private unrequestedCount = 0;
  private helpUntil = 0;
  /** With a paced transport: the aru that has not advanced since `stuckAt`, and the last frame that the transport has failed to deliver. */
  private stuckAru = NaN;
  private stuckAt = 0;
  private overdue: number | undefined;
  private readonly copies = new FragmentCopies();

  constructor(
    private readonly ring: RingState,
    private readonly token: OrfToken,
  ) {}

  reset(): void {
    this.visits = this.answered = this.failures = this.unrequestedCount = this.helpUntil = 0;
    this.copies.reset();
    this.stuckAru = NaN;
    this.overdue = undefined;
  }

  /** Records a duplicate of a message that this node has: another member has retransmitted it. */
  repeated(order: RingOrder, seq: number): void {
    if (!order.queue.has(seq)) return;
    const repeats = order.queue.repeat(seq);
    if (repeats <= (this.visits < this.helpUntil ? 1 : MAX_RANDOM_LOSSES)) return;
    this.helpUntil = this.visits + HELP_VISITS;
    if (this.unrequestedCount < this.unrequested.length) this.unrequested[this.unrequestedCount++] = seq;
  }

  /** Answers up to `allowed` retransmit requests. Returns the number of frames sent. */
  answer(order: RingOrder, allowed: number): number {
    const { ring, token } = this;
    this.visits++;
    let sent = 0;
    let cameBack = 0;
    for (let i = 0; i < token.requests && sent < allowed;) {
      const seq = token.requestSeq[i]!;
      if (!this.isOfThisRing(i) || !order.queue.has(seq)) {
        i++;
        continue;
      }
      if (order.queue.answeredAt(seq) === this.visits - 1) cameBack++;
      if (this.failures >= MAX_RANDOM_LOSSES && !this.isMyTurn(order, seq)) {
        i++;
        continue;
      }
      this.retransmit(order, seq);
      token.removeRequest(i);
      sent++;
    }
    if (this.answered > 0) this.failures = cameBack < this.answered ? 0 : this.failures + 1;
    this.answered = sent;
    sent += this.help(order, allowed - sent);
    ring.statistics.retransmitted += sent;
    return sent;
  }

  /** Retransmits the messages that others have retransmitted without success. */
  private help(order: RingOrder, allowed: number): number {
    let sent = 0;
    for (let i = 0; i < this.unrequestedCount && sent < allowed; i++) {
      const seq = this.unrequested[i]!;
      if (!order.queue.has(seq) || this.sentRecently(order, seq)) continue;
      this.retransmit(order, seq);
      sent++;
    }
    this.unrequestedCount = 0;
    return sent;
  }

  private retransmit(order: RingOrder, seq: number): void {
    const { queue } = order;
    checkFrame(this.ring, order, seq);
    const copies = this.copies.next(seq, queue.bytesAt(seq), this.visits);
    this.ring.transport.multicast(queue.frameAt(seq), queue.bytesAt(seq), false, copies);
    queue.answered(seq, this.visits);
  }

  /** Every other member gets a turn before this node retransmits the message, and between its retransmissions. */
  private isMyTurn(order: RingOrder, seq: number): boolean {
    const isNew = order.queue.answeredAt(seq) === 0;
    if (isNew) order.queue.answered(seq, this.visits);
    return !isNew && !this.sentRecently(order, seq);
  }

  /** Whether some other member has not had its turn since this node last retransmitted the message. */
  private sentRecently({ queue }: RingOrder, seq: number): boolean {
    const { phase, formingMembers, members } = this.ring;
    const others = (phase === 'recovery' ? formingMembers : members).length - 1;
    const last = queue.answeredAt(seq);
    return last > 0 && this.visits - last < others;
  }

  /** Requests messages that were missing at several visits; a message that is only late needs no request. */
  request(order: RingOrder): void {
    const { ring, token } = this;
    // A granted number may be filled after the token that counts it has passed.
    const missCountConst = Math.max(ring.parameters.missCountConst, ring.hasSequencer ? 2 : 0);
    const { pacing } = ring.transport;
    if (pacing !== undefined && !this.isOverdue(order, pacing.repairMs)) return;
    for (let seq = order.aru; before(seq, token.seq) && token.requests < MAX_RETRANSMIT_ENTRIES;) {
      seq = next(seq);
      if (!order.queue.inRange(seq)) return;
      if (order.queue.has(seq) || order.queue.miss(seq) < missCountConst || this.isRequested(seq)) continue;
      token.addRequest(ring.ringId.representative, ring.ringId.seq, seq);
      ring.statistics.retransmitRequests++;
    }
  }

  /** A frame that is missing is usually still in the queue of a paced transport, and a request would send it twice. */
  private isOverdue({ aru }: RingOrder, repairMs: number): boolean {
    const now = this.ring.statistics.lastTokenAt;
    if (aru !== this.stuckAru) {
      this.stuckAru = aru === this.token.seq ? NaN : aru;
      this.stuckAt = now;
    } else if (now - this.stuckAt > repairMs) this.overdue = this.token.seq;
    if (this.overdue !== undefined && !before(aru, this.overdue)) this.overdue = undefined;
    return this.overdue !== undefined;
  }

  /** Whether a request is for a message of this ring. Requests of other rings stay on the token. */
  private isOfThisRing(request: number): boolean {
    const { token } = this;
    const { representative, seq } = this.ring.ringId;
    return token.requestRepresentative[request] === representative && token.requestRingSeq[request] === seq;
  }

  private isRequested(seq: number): boolean {
    const { token } = this;
    for (let i = 0; i < token.requests; i++) {
      if (token.requestSeq[i] === seq && this.isOfThisRing(i)) return true;
    }
    return false;
  }
}
