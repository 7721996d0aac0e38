import type { Timer } from '../../base/clock.js';
import type { OrfToken } from '../wire/orf-token.js';
import { SequencerFrame, SequencerKind } from '../wire/sequencer-frame.js';
import { deliverInOrder } from './delivery.js';
import type { NewMessages } from './new-messages.js';
import { NumberRequests } from './number-requests.js';
import { ALL } from './numbering.js';
import { OpenGrants } from './open-grants.js';
import { RingLoad } from './ring-load.js';
import type { RingState } from './ring-state.js';
import { SafeAcks } from './safe-acks.js';
import { before, distance, later, next } from './sequence.js';
import { WINDOW } from './sort-queue.js';
import { ACKNOWLEDGE_MS, type TokenDemand } from './token-demand.js';

/** The right moves to a requester whose round trips to the senders are below this share of the sequencer's. */
const MOVE_SHARE = 2 / 3;
/** A sequencer whose token has been away for this many rotation times may be cut off. */
const OVERDUE_ROTATIONS = 10;

/** The sequencer's calls to the token's side of the protocol. */
export interface SequencerListener {
  /** A token that rests here has to leave: at once, or after the acknowledgement delay. */
  rotate(isUrgent: boolean): void;
  /** All members have all frames so far, so the next `rotate` restarts that delay. */
  allAcknowledged(): void;
  /** Fetches the token without the direct path to the sequencer. */
  callTokenAlongRing(): void;
  /** This node has had its turn to send. */
  framesSent(): void;
  checkLease(): void;
}

/** Numbers frames without the token while the load is light. core/totem/README.md has the rules and their argument. */
export class Sequencer {
  readonly requests: NumberRequests;
  readonly acks: SafeAcks;
  readonly load: RingLoad;
  private readonly grants: OpenGrants;
  private readonly frame = new SequencerFrame();
  /** Created on first use, because recordings number the timers. */
  private sendTimer: Timer | undefined;
  /** The partly filled frame is queued and sent in one step, and needs no further turn. */
  private isFilling = false;
  /** This node gives out no more numbers, and returns the right as soon as it has the token. */
  private isYielding = false;
  /** The numbers that it has given out since the token's last visit. */
  private spent = 0;
  /** The time at which it last had the token, or got the right. */
  private confirmedAt = 0;

  constructor(
    private readonly ring: RingState,
    private readonly token: OrfToken,
    private readonly demand: TokenDemand,
    private readonly messages: NewMessages,
    private readonly listener: SequencerListener,
  ) {
    this.requests = new NumberRequests(ring, () => listener.callTokenAlongRing());
    this.acks = new SafeAcks(ring);
    this.load = new RingLoad(ring);
    this.grants = new OpenGrants(ring);
  }

  /** Prepares for a new ring, which begins with the right in the token. */
  reset(): void {
    this.ring.numbering.reset();
    this.ring.roundTrips.reset();
    this.acks.reset();
    this.grants.clear();
    this.load.emptyAt = -Infinity;
    this.isYielding = false;
  }

  /** Sends at the end of this turn: its messages share a frame, and none is delivered inside the call that sends it. */
  sendSoon(): void {
    if (this.isFilling) return;
    this.sendTimer ??= this.ring.clock.timer(this.send);
    if (!this.sendTimer.running) this.sendTimer.start(0);
  }

  /** Handles the `SequencerFrame` at `offset`. */
  receive(offset: number, littleEndian: boolean): void {
    const { ring, frame } = this;
    const now = ring.clock.now();
    frame.read(ring.view, offset, littleEndian);
    if (ring.phase !== 'operational' || ring.isTokenTooLate(now) || frame.sender === ring.nodeId) {
      ring.statistics.unexpected++;
      return;
    }
    if (!ring.members.includes(frame.sender) || !this.learn(frame.term, frame.sequencer, frame.numbered, now)) {
      ring.statistics.malformed++;
      return;
    }
    ring.order.learnSafe(frame.safeThrough);
    switch (frame.kind) {
      case SequencerKind.REQUEST:
        return this.requested(frame, now);
      case SequencerKind.GRANT:
        if (frame.member === ring.nodeId && this.fill(frame.value, frame.count, now)) this.listener.framesSent();
        return;
      case SequencerKind.ACK:
        return this.acks.acknowledged(frame.sender, frame.value);
      case SequencerKind.PROBE:
        return ring.numbering.send(frame.sender, SequencerKind.ECHO, frame.value);
      case SequencerKind.ECHO:
        return ring.roundTrips.echoed(frame.sender, frame.value);
    }
  }

  /** Delivers what has become deliverable. Acknowledgements leave first, so that they do not wait for the services. */
  deliver(): void {
    const { ring, acks } = this;
    if (ring.isSequenced) acks.review();
    deliverInOrder(ring, ring.order);
    if (ring.isSequenced) acks.announceUnlessInRow();
  }

  /** The token has arrived, `gapMs` after its previous visit. */
  tokenArrived(now: number, gapMs: number): void {
    const { ring, token } = this;
    const { order } = ring;
    this.learn(token.term, token.sequencer, token.seq, now);
    if (!ring.isSequenced) this.load.rotated(distance(order.numbered, token.seq), now - gapMs, now);
    order.byteWindow.rotated(token.rotationUs / 1000, ring.isSequenced);
    if (token.grantee === ring.nodeId) {
      this.fill(token.grantFirst, token.grantCount, now);
      token.grantee = 0;
    }
    this.spent = 0;
    this.acks.refresh();
    order.lastUsed = later(order.lastUsed, order.aru);
    this.beginVisit(now);
  }

  /** Brings the token's `seq` up to date, and returns the right to it if that is due. A rest ends with another visit. */
  beginVisit(now: number): void {
    const { token } = this;
    const { numbering, order } = this.ring;
    token.seq = later(token.seq, later(numbering.numbered, order.highSeq));
    if (numbering.isHere && (this.isYielding || token.isUnanswered)) this.moveWithToken(0, now);
  }

  /** This node has sent `sent` frames with the token's numbers. Takes the right if the load is light, and completes the token. */
  endVisit(sent: number, now: number): void {
    const { ring, token } = this;
    const { numbering } = ring;
    numbering.numbered = token.seq;
    this.confirmedAt = now;
    if (!ring.isSequenced && (sent > 0 || token.lastSender === ring.nodeId) && this.isLight(now)) {
      this.moveWithToken(ring.nodeId, now);
      numbering.send(ALL, SequencerKind.ANNOUNCEMENT);
    }
    token.term = numbering.term;
    token.sequencer = numbering.sequencer;
    token.isUnanswered = ring.isSequenced && (token.isUnanswered || this.requests.isUnanswered);
    this.grants.entrust(token, this.demand.seqAtDeparture);
  }

  private isLight(now: number): boolean {
    const { ring, token } = this;
    if (ring.order.byteWindow.wasFull) return false;
    const isSettled = ring.installedEverywhere && !ring.waitingTransitionalAck;
    return now >= this.load.emptyAt && isSettled && ring.queueInUse.length === 0 && token.backlog <= token.fcc;
  }

  private readonly send = (): void => {
    const { ring, listener } = this;
    if (ring.isSequenced) listener.checkLease();
    if (!ring.isSequenced) return;
    if (!ring.numbering.isHere) return this.requests.update();
    const count = this.requests.waiting;
    if (count === 0) return;
    const now = ring.clock.now();
    if (!this.admits(count, now)) return listener.rotate(true);
    const first = this.take(count);
    this.fill(first, count, now);
    // Memory for an empty frame may have been short.
    if (ring.order.lacks(ring.numbering.numbered)) this.grants.add(ring.nodeId, first, count);
    this.deliver();
    listener.framesSent();
    listener.rotate(this.isHalfSpent);
  };

  private requested({ term, member, value: lastUsed, count: waiting, distanceUs }: SequencerFrame, now: number): void {
    const { ring, grants } = this;
    const { numbering } = ring;
    if (member === ring.nodeId || !ring.members.includes(member)) return;
    const count = waiting - grants.unused(member, lastUsed);
    if (count <= 0) return grants.repeat(member);
    if (!numbering.isHere) {
      // Without a sequencer, the token is on its way to the requester.
      if (ring.isSequenced && before(term, numbering.term))
        numbering.send(numbering.sequencer, SequencerKind.REQUEST, lastUsed, count, member, distanceUs);
      return;
    }
    if (!this.admits(count, now)) return this.listener.rotate(true);
    const first = this.take(count);
    grants.add(member, first, count);
    const moves = distanceUs / 1000 < MOVE_SHARE * ring.roundTrips.toSendersMs;
    if (moves) this.enterTerm(next(numbering.term), member, now);
    numbering.send(moves ? ALL : member, SequencerKind.GRANT, first, count, member);
    this.listener.rotate(moves || this.isHalfSpent);
  }

  /** Whether `count` more numbers may be given out. After one refusal the token takes over, and serves all who wait. */
  private admits(count: number, now: number): boolean {
    const { order, numbering, flow, parameters } = this.ring;
    const { windowSize, maxMessages } = flow.tuning ?? parameters;
    const overlaps = order.highDelivered !== numbering.numbered;
    const isSafe = this.acks.isLatestSafe;
    const fitsWindow = count <= maxMessages && this.spent + count <= windowSize && !order.byteWindow.isFull;
    const fitsMemory =
      distance(order.queue.lastReleased, numbering.numbered) + count < WINDOW / 2 && !this.grants.isFull;
    this.isYielding ||=
      !fitsWindow || !fitsMemory || this.isTokenOverdue(now) || !this.load.admits(count, overlaps, isSafe, now);
    return !this.isYielding;
  }

  private isTokenOverdue(now: number): boolean {
    const { ring } = this;
    const rotationMs = Math.max(ACKNOWLEDGE_MS, ring.statistics.rotationMs);
    return (
      ring.isTokenTooLate(now) || (!this.demand.isResting && now - this.confirmedAt > OVERDUE_ROTATIONS * rotationMs)
    );
  }

  /** The other half of the window lasts while the token makes the rotation that renews it. */
  private get isHalfSpent(): boolean {
    const { flow, parameters } = this.ring;
    return 2 * this.spent >= (flow.tuning ?? parameters).windowSize;
  }

  /** Returns the first of `count` new numbers. */
  private take(count: number): number {
    const { numbering, order } = this.ring;
    if (order.safeThrough === numbering.numbered) this.listener.allAcknowledged();
    const first = next(numbering.numbered);
    numbering.numbered = (numbering.numbered + count) >>> 0;
    this.spent += count;
    return first;
  }

  /** Returns whether a queued frame has left. */
  private fill(first: number, count: number, now: number): boolean {
    const { ring } = this;
    if (count >= WINDOW || before(ring.numbering.numbered, first + count - 1)) return false;
    this.isFilling = true;
    const sent = this.messages.fill(first, count);
    this.isFilling = false;
    if (this.requests.waiting > 0) this.sendSoon();
    if (sent === 0) return false;
    for (let i = 0; i < sent; i++) ring.roundTrips.countSender(ring.nodeId);
    this.requests.sent(sent);
    this.acks.sent(now);
    return true;
  }

  /** Adopts what another member knows of the right. Returns false if that is implausible. */
  private learn(term: number, sequencer: number, numbered: number, now: number): boolean {
    const { numbering, members, order } = this.ring;
    if (sequencer !== 0 && !members.includes(sequencer)) return false;
    if (before(numbering.numbered, numbered)) {
      if (distance(order.aru, numbered) >= WINDOW && before(order.aru, numbered)) return false;
      numbering.numbered = numbered;
    }
    if (before(numbering.term, term)) this.enterTerm(term, sequencer, now);
    return true;
  }

  /** Moves the right into or out of the token, which then has to tell every member. */
  private moveWithToken(sequencer: number, now: number): void {
    this.enterTerm(next(this.ring.numbering.term), sequencer, now);
    this.token.lastSender = this.ring.nodeId;
    this.token.isWanted = true;
  }

  private enterTerm(term: number, sequencer: number, now: number): void {
    const { numbering } = this.ring;
    this.ring.statistics.sequencerChanges++;
    numbering.term = term;
    numbering.sequencer = this.ring.statistics.sequencer = sequencer;
    this.isYielding = false;
    this.confirmedAt = now;
    if (sequencer === 0 || numbering.isHere) this.requests.reset();
    if (sequencer === 0) this.load.fill(now);
    else if (this.requests.waiting > 0) this.sendSoon();
  }
}
