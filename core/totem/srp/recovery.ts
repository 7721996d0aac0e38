import { sameRing } from '../../base/ring.js';
import { byteOrderOf, Encapsulation, FrameType, frameTypeOf } from '../wire/header.js';
import {
  MCAST_HEADER_BYTES,
  isEncapsulated,
  mcastGuarantee,
  mcastIsOf,
  mcastOriginator,
  mcastSeq,
  setMcastGuarantee,
  writeMcastHeader,
} from '../wire/mcast.js';
import type { CommitToken } from '../wire/membership.js';
import type { OrfToken } from '../wire/orf-token.js';
import { checkFrame } from './invariants.js';
import type { RingState } from './ring-state.js';
import { before, distance, earlier, later, next, notAfter } from './sequence.js';
import { WINDOW } from './sort-queue.js';

/** Consecutive visits with retrans_flg clear (my_retrans_flg_count) after which install_seq is set, and then is final. */
const QUIET_TO_INSTALL = 2;
const QUIET_TO_FINISH = 3;
const ROTATIONS_TO_FINISH = 2;
/** Marks a recovery message from its sender's obligation set, in the guarantee field, which Corosync writes as 0 and never reads. */
const OWED = 2;

/**
 * The RECOVERY state: members from the same old ring retransmit the messages that some of them lack, encapsulated in messages of the
 * new ring. When every member has all of them, the new ring becomes operational.
 */
export class Recovery {
  /** Old messages still to be retransmitted: sequence numbers after `originated` up to `originateTo`, and how many this node has. */
  private originated = 0;
  private originateTo = 0;
  private waitingCount = 0;
  /** Old messages that another member multicasts in this attempt, so this node need not. */
  private readonly restored = new Set<number>();
  /** Old messages that another transitional member has marked as OWED. */
  private readonly owedByPeers = new Set<number>();
  private setRetransFlag = false;
  private quietVisits = 0;
  private rotations = 0;
  private installSeq = 0;
  /** Messages of the new ring up to this one are recovery messages whose contents are already in the old order. */
  restoredThrough = 0;
  /**
   * One of those is an ordinary message, which this node could never deliver. Its sender has installed the ring too early, as Corosync
   * does after a failed recovery, whose count of rotations it keeps. That installation resets the count.
   */
  hasSkippedMessage = false;
  /** The highest old message that a transitional member delivered. The others may deliver it in the old configuration too. */
  private deliveredByPeers = 0;

  constructor(private readonly ring: RingState) {}

  /** Prepares for the ring that `token`, back from its first rotation, describes. */
  enter(token: CommitToken): void {
    const { ring } = this;
    const { order } = ring;
    ring.forming.reset(token.ringId, ring.firstSeq);
    const peers = token.members
      .map((node, i) => ({ node, entry: token.entries[i]! }))
      .filter(({ node, entry }) => ring.members.includes(node) && sameRing(entry.ringId, order.ringId));
    ring.transitional = peers.map(({ node }) => node);
    this.setRetransFlag = this.hasSkippedMessage = false;
    this.quietVisits = this.rotations = 0;
    this.installSeq = this.restoredThrough = ring.firstSeq;
    this.originated = this.originateTo = order.highSeq;
    this.waitingCount = 0;
    this.restored.clear();
    this.owedByPeers.clear();
    this.deliveredByPeers = order.highDelivered;
    for (const { entry } of peers) {
      this.deliveredByPeers = later(this.deliveredByPeers, entry.highDelivered);
    }
    if (peers.every(({ entry }) => entry.receivedFlag !== 0)) return;

    ring.deliverMembers = new Set(ring.transitional);
    const low = lowestAru(
      peers.map(({ entry }) => entry.aru),
      order.highSeq,
    );
    this.originated = later(low, order.queue.lastReleased);
    const best = peers.reduce((a, b) => (before(a.entry.aru, b.entry.aru) ? b : a));
    for (let seq = this.originated; seq !== this.originateTo;) {
      seq = next(seq);
      if (this.isLeftToOther(seq, best.node, best.entry.aru)) this.restored.add(seq);
      else if (order.queue.has(seq)) this.waitingCount++;
    }
    ring.logger.log(
      'debug',
      `Recovering ring ${order.ringId.representative}.${order.ringId.seq.toString(16)}: ` +
        `${this.waitingCount} messages after ${low.toString(16)} to retransmit.`,
    );
  }

  /** The number of old messages still to be retransmitted. */
  get waiting(): number {
    return this.waitingCount;
  }

  /** Sends up to `allowed` old messages as messages of the new ring. Returns how many. */
  sendOldMessages(token: OrfToken, allowed: number): number {
    const { ring } = this;
    const { queue } = ring.order;
    let sent = 0;
    while (sent < allowed && this.waitingCount > 0) {
      const old = next(this.originated);
      if (!queue.has(old) || this.restored.has(old)) {
        this.originated = old;
        continue;
      }
      checkFrame(ring, ring.order, old);
      const bytes = queue.bytesAt(old);
      const frame = ring.frames.allocate(bytes + MCAST_HEADER_BYTES);
      if (frame < 0) {
        ring.statistics.noFrames++;
        break;
      }
      const offset = ring.frames.offsetOf(frame);
      token.seq = next(token.seq);
      writeMcastHeader(
        ring.view,
        offset,
        Encapsulation.RECOVERY,
        ring.nodeId,
        token.seq,
        ring.statistics.messagesSent++ | 0,
        ring.ringId,
        ring.littleEndian,
      );
      setMcastGuarantee(ring.view, offset, ring.owed.has(old) ? OWED : 0, ring.littleEndian);
      const source = queue.offsetAt(old);
      ring.frames.bytes.copyWithin(offset + MCAST_HEADER_BYTES, source, source + bytes);
      ring.forming.insertOwn(token.seq, frame, bytes + MCAST_HEADER_BYTES);
      const isQuiet = ring.isWaiting || (ring.isSilenced && ring.formingMembers.length === 1);
      if (!isQuiet) ring.transport.multicast(frame, bytes + MCAST_HEADER_BYTES, false);
      this.originated = old;
      this.waitingCount--;
      sent++;
    }
    return sent;
  }

  /** Sets retrans_flg in the new ring's first token if the representative has old messages to retransmit. */
  markInitialToken(token: OrfToken): void {
    if (this.waitingCount > 0) {
      token.retransFlag = 1;
      this.setRetransFlag = true;
    }
  }

  /** Updates the token's retrans_flg. Returns true when every member has every message and the ring can be installed. */
  visit(token: OrfToken): boolean {
    if (this.waitingCount > 0) {
      if (token.retransFlag === 0) {
        token.retransFlag = 1;
        this.setRetransFlag = true;
      }
    } else if (token.retransFlag === 1 && this.setRetransFlag) {
      token.retransFlag = 0;
      this.setRetransFlag = false;
    }
    this.quietVisits = token.retransFlag === 0 ? this.quietVisits + 1 : 0;
    if (this.quietVisits === QUIET_TO_INSTALL) this.installSeq = token.seq;
    const all = this.quietVisits >= QUIET_TO_FINISH && notAfter(this.installSeq, token.aru);
    this.rotations = all ? this.rotations + 1 : 0;
    if (this.rotations === 1) this.takeObligations();
    return this.rotations === ROTATIONS_TO_FINISH;
  }

  /**
   * Every member has the new ring's messages up to `through`: moves their contents into the old order and frees their frames. Each
   * transitional member retransmits everything that any other may lack, so the frames of a whole recovery could exceed a node's memory
   * or the sort queue's window.
   */
  release(through: number): void {
    const { aru, queue } = this.ring.forming;
    // The token's aru is not trusted beyond this node's own.
    const received = earlier(through, aru);
    if (!before(queue.lastReleased, received)) return;
    this.restore(received);
    queue.releaseTo(received);
  }

  /** Moves the old messages encapsulated in the new ring's messages up to `through` into the old ring's order. */
  restoreOldMessages(through: number): void {
    const { ring } = this;
    const { order, forming } = ring;
    for (let seq = forming.queue.lastReleased; before(seq, through);) {
      seq = next(seq);
      if (!forming.queue.has(seq)) continue;
      const inner = forming.queue.offsetAt(seq) + MCAST_HEADER_BYTES;
      const bytes = forming.queue.bytesAt(seq) - MCAST_HEADER_BYTES;
      if (!this.isOldMessage(forming.queue.offsetAt(seq), inner, bytes)) continue;
      const oldSeq = mcastSeq(ring.view, inner, byteOrderOf(ring.view, inner, bytes)!);
      const outer = forming.queue.offsetAt(seq);
      const isOwed = mcastGuarantee(ring.view, outer, byteOrderOf(ring.view, outer, MCAST_HEADER_BYTES)!) === OWED;
      if (isOwed) this.owedByPeers.add(oldSeq);
      if (order.lacks(oldSeq)) {
        order.insert(oldSeq, forming.queue.take(seq), MCAST_HEADER_BYTES, bytes);
        this.restored.add(oldSeq);
      }
    }
    order.advanceAru();
  }

  /** Safe messages that a transitional member has delivered are delivered in the old configuration on this node too. */
  adoptPeerDeliveries(): void {
    const { order } = this.ring;
    order.safeThrough = later(order.safeThrough, this.deliveredByPeers);
  }

  /** An old message is retransmitted by its originator, or else by the member with the highest aru if that covers it, or else by all. */
  private isLeftToOther(seq: number, best: number, bestAru: number): boolean {
    const { parameters, owed, order, view, deliverMembers, nodeId } = this.ring;
    if (parameters.sharesRecovery !== true || owed.has(seq) || !order.queue.has(seq)) return false;
    const offset = order.queue.offsetAt(seq);
    const originator = mcastOriginator(view, offset, byteOrderOf(view, offset, MCAST_HEADER_BYTES)!);
    return deliverMembers.has(originator) ? originator !== nodeId : best !== nodeId && notAfter(seq, bestAru);
  }

  private restore(through: number): void {
    const { forming, view } = this.ring;
    for (let seq = this.restoredThrough; before(seq, through);) {
      seq = next(seq);
      this.hasSkippedMessage ||= forming.queue.has(seq) && !isEncapsulated(view, forming.queue.offsetAt(seq));
    }
    this.restoreOldMessages(through);
    this.restoredThrough = later(this.restoredThrough, through);
  }

  /**
   * Every member has every message. From now on one member may install the ring and deliver messages, even after a gap, while another
   * fails to install it. That member must deliver them after a later attempt, even if their senders have left by then, because a safe
   * message may have been delivered (Totem's obligation set).
   */
  private takeObligations(): void {
    const { ring } = this;
    const { order, deliverMembers, owed, view } = ring;
    this.restore(earlier(this.installSeq, ring.forming.aru));
    for (const seq of this.owedByPeers) owed.add(seq);
    for (let seq = order.aru; seq !== order.highSeq;) {
      seq = next(seq);
      if (!order.queue.has(seq)) continue;
      const offset = order.queue.offsetAt(seq);
      const from = mcastOriginator(view, offset, byteOrderOf(view, offset, MCAST_HEADER_BYTES)!);
      if (deliverMembers.has(from)) owed.add(seq);
    }
  }

  private isOldMessage(outer: number, inner: number, bytes: number): boolean {
    const { view, order } = this.ring;
    if (!isEncapsulated(view, outer)) return false;
    const littleEndian = byteOrderOf(view, inner, bytes);
    if (littleEndian === undefined || bytes < MCAST_HEADER_BYTES || frameTypeOf(view, inner) !== FrameType.MCAST) {
      this.ring.statistics.malformed++;
      return false;
    }
    return mcastIsOf(view, inner, order.ringId, littleEndian);
  }
}

/**
 * The lowest of `arus` that is at or before `high`. Valid values are within a window of it. Values beyond that come from a corrupt
 * token and are ignored, because iterating from them would cover the whole sequence space.
 */
function lowestAru(arus: readonly number[], high: number): number {
  const behind = arus.map((aru) => distance(aru, high)).filter((steps) => steps < WINDOW);
  return (high - Math.max(0, ...behind)) >>> 0;
}
