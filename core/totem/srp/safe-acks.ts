import { Guarantee } from '../../base/ring.js';
import { Streak } from '../../base/streak.js';
import { byteOrderOf } from '../wire/header.js';
import { MCAST_HEADER_BYTES, mcastGuarantee, mcastOriginator } from '../wire/mcast.js';
import { SequencerKind } from '../wire/sequencer-frame.js';
import { ALL } from './numbering.js';
import type { RingState } from './ring-state.js';
import { before, earlier, later, next } from './sequence.js';
import { ACKNOWLEDGE_MS, STREAK } from './token-demand.js';

/** Makes frames safe without the token: members acknowledge them to their sender, which announces the result. */
export class SafeAcks {
  /** The guarantee of the latest frame, which predicts that of the next. */
  isLatestSafe = false;
  /** By position in the ring: the highest aru that the member has acknowledged. */
  private arus = new Uint32Array(0);
  /** The frames up to this one have been acknowledged, if they needed it. */
  private scanned = 0;
  /** This node's latest safe frame. */
  private own = 0;
  /** This node has found frames to be safe, and has not told the others. */
  private hasNews = false;
  /** This node's consecutive safe frames that each followed the previous one's delivery at once. */
  private readonly streak = new Streak(STREAK);
  private safeAt = -Infinity;
  private sentAt = -Infinity;

  constructor(private readonly ring: RingState) {}

  reset(): void {
    const { formingMembers, firstSeq } = this.ring;
    this.arus = new Uint32Array(formingMembers.length).fill(firstSeq);
    this.scanned = this.own = firstSeq;
    this.hasNews = false;
    this.streak.reset();
  }

  /** Keeps all numbers recent. An old one would seem to be ahead after half the sequence space. */
  refresh(): void {
    const { arus } = this;
    const { safeThrough } = this.ring.order;
    for (let i = 0; i < arus.length; i++) arus[i] = later(arus[i]!, safeThrough);
    this.scanned = later(this.scanned, safeThrough);
    this.own = later(this.own, safeThrough);
  }

  acknowledged(member: number, aru: number): void {
    const position = this.ring.members.indexOf(member);
    this.arus[position] = later(this.arus[position]!, aru);
  }

  /** This node has multicast a frame, which carries its news. */
  sent(now: number): void {
    this.hasNews = false;
    // The token leaves this long after a frame, and a later one may have waited for that.
    if (now - Math.min(this.safeAt, this.sentAt) < ACKNOWLEDGE_MS) this.streak.extend();
    else this.streak.end();
    this.sentAt = now;
  }

  /** Acknowledges the safe frames that the aru has passed, and finds out which of its own are safe. */
  review(): void {
    const { order, view, nodeId, numbering } = this.ring;
    let told = 0;
    this.scanned = later(this.scanned, order.highDelivered);
    while (before(this.scanned, order.aru)) {
      const offset = order.queue.offsetAt((this.scanned = next(this.scanned)));
      const littleEndian = byteOrderOf(view, offset, MCAST_HEADER_BYTES)!;
      const sender = mcastOriginator(view, offset, littleEndian);
      if (sender !== nodeId) this.streak.end();
      this.isLatestSafe = mcastGuarantee(view, offset, littleEndian) === Guarantee.SAFE;
      if (!this.isLatestSafe) continue;
      if (sender === nodeId) this.own = this.scanned;
      else if (sender !== told) numbering.send((told = sender), SequencerKind.ACK, order.aru);
    }
    if (before(order.safeThrough, this.own)) this.count();
  }

  /** In a row on a LAN, waking all members for the announcement would cost more than waiting for the next message does. */
  announceUnlessInRow(): void {
    if (!this.hasNews) return;
    const { numbering, roundTrips } = this.ring;
    if (!this.streak.expectsMore || !numbering.isHere || roundTrips.longestMs > ACKNOWLEDGE_MS) this.announce();
  }

  announce(): void {
    if (this.hasNews) this.ring.numbering.send(ALL, SequencerKind.ANNOUNCEMENT);
    this.hasNews = false;
  }

  private count(): void {
    const { order, members, nodeId, clock } = this.ring;
    let lowest = order.aru;
    for (let i = 0; i < members.length; i++) if (members[i] !== nodeId) lowest = earlier(lowest, this.arus[i]!);
    if (!before(order.safeThrough, lowest)) return;
    order.safeThrough = lowest;
    this.hasNews = true;
    this.safeAt = clock.now();
  }
}
