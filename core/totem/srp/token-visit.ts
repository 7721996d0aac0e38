import type { Timer } from '../../base/clock.js';
import { OrfToken } from '../wire/orf-token.js';
import { checkOrder } from './invariants.js';
import { NewMessages } from './new-messages.js';
import type { Recovery } from './recovery.js';
import { Retransmission } from './retransmission.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { before, distance, earlier, later, next, notAfter } from './sequence.js';
import { Sequencer, type SequencerListener } from './sequencer.js';
import { WINDOW } from './sort-queue.js';
import { ACKNOWLEDGE_MS, TokenDemand } from './token-demand.js';
import type { ReceiveStall } from './receive-stall.js';

/** Token events that the rest of the state machine acts on. */
export interface TokenVisitListener extends Pick<SequencerListener, 'callTokenAlongRing' | 'framesSent'> {
  /** Recovery is complete: the ring becomes operational, before the token is passed on. */
  install(): void;
  /** Another member has installed the forming ring too early: see `Recovery.hasSkippedMessage`. */
  installedTooEarly(): void;
  /** This node has failed to receive and leaves the ring. */
  failedToReceive(order: RingOrder): void;
  /** The ring's next token has arrived. */
  tokenArrived(now: number): void;
  /** The token was handled: start the timers that wait for its next visit. */
  tokenAccepted(): void;
  /** The rotation carried no message: a MERGE may be needed for two rings to find each other. */
  ringIsIdle(isHeld: boolean): void;
  ringIsBusy(): void;
  /** The token was forwarded: run the token listeners. */
  tokenPassed(): void;
  /** The token arrived after the token timeout. */
  tokenLost(): void;
  /** The token has rested here, and was forwarded. */
  tokenReleased(): void;
  /** Leaves the ring if this node's lease has expired. */
  checkLease(): void;
  /** Whether a token listener is waiting. */
  awaitsVisit(): boolean;
}

/** Rotations without a message after which the transport no longer expects the token. */
const QUIET_ROTATIONS = 4;
/** After this many answers in a row, another is expected. The exchanges of a membership change are shorter. */
const ANSWER_STREAK = 16;
const ROTATION_SMOOTHING = 0.1;
/** One in this many visits is measured. */
const WORKLOAD_SAMPLES = 16;

/** Handles the ORF token, which orders the ring's messages. */
export class TokenVisit {
  private readonly token = new OrfToken();
  readonly demand: TokenDemand;
  readonly sequencer: Sequencer;
  /** The time of the latest rotation; 0 if it is unknown. */
  rotationMs = 0;
  private myTokenSeq = 0;
  /** The new frames of the current visit, and how many flow control allows. */
  private sent = 0;
  private allowed = 0;
  /** Created on first use, because recordings number the timers. */
  private resumeTimer: Timer | undefined;
  /** The `seq` of the stored token. */
  private passedSeq = 0;
  /** The token rests for the acknowledgement delay only. */
  private isAcknowledging = false;
  /** The consecutive deliveries that made this node send. After a streak it delivers before a visit, whose frames can carry the answer. */
  private answers = 0;
  private hasQueued = false;
  private readonly holdTimer: Timer;
  private readonly retransmission: Retransmission;
  private readonly newMessages: NewMessages;

  constructor(
    private readonly ring: RingState,
    private readonly recovery: Recovery,
    private readonly stall: ReceiveStall,
    private readonly listener: TokenVisitListener,
  ) {
    this.holdTimer = ring.clock.timer(() => this.holdExpired());
    this.demand = new TokenDemand(ring, this.token);
    this.retransmission = new Retransmission(ring, this.token);
    this.newMessages = new NewMessages(ring, this.token);
    this.sequencer = new Sequencer(ring, this.token, this.demand, this.newMessages, {
      ...listener,
      rotate: (isUrgent) => (isUrgent ? this.resume(true) : this.acknowledgeSoon()),
      allAcknowledged: () => void (this.isAcknowledging = false),
    });
  }

  /** Prepares for the tokens of a new ring. */
  reset(): void {
    this.myTokenSeq = (this.ring.firstTokenSeq - 1) >>> 0;
    this.stall.reset();
    this.retransmission.reset();
    this.ring.seqUnchanged = this.answers = 0;
    this.ring.statistics.lastTokenAt = 0;
    this.token.hasTrailer = this.ring.isOnDemand;
    this.token.hasSequencerTrailer = this.ring.hasSequencer;
    this.token.sequencer = 0;
    this.sequencer.reset();
    this.stopTimers();
  }

  stopTimers(): void {
    this.demand.reset();
    this.sequencer.requests.reset();
    this.holdTimer.stop();
  }

  /** Records a message of this ring that was already received or released. */
  repeated(order: RingOrder, seq: number): void {
    this.ring.statistics.duplicates++;
    this.retransmission.repeated(order, seq);
  }

  /** Handles the token in the frame at `offset`. */
  receive(offset: number, length: number, littleEndian: boolean): void {
    const { ring, token } = this;
    if (!token.read(ring.view, offset, length, littleEndian)) {
      ring.statistics.malformed++;
      return;
    }
    if (ring.discardTokens || (ring.phase !== 'operational' && ring.phase !== 'recovery')) {
      ring.statistics.unexpected++;
      return;
    }
    const order = ring.phase === 'recovery' ? ring.forming : ring.order;
    if (!this.isNext(order)) return;
    const now = ring.clock.now();
    if (ring.isTokenTooLate(now)) {
      ring.statistics.stale++;
      this.listener.tokenLost();
      return;
    }
    const gapMs = now - ring.statistics.lastTokenAt;
    this.noteRotation(now);
    this.listener.tokenArrived(now);
    const hasSequencer = ring.hasSequencer && ring.phase === 'operational';
    if (hasSequencer) this.sequencer.tokenArrived(now, gapMs);
    this.noteIdleness(gapMs);
    const forward = !(ring.tokenHeld && ring.isRepresentative);

    const everywhere = earlier(token.aru, order.lastAru);
    if (ring.phase === 'operational') {
      ring.installedEverywhere = true;
      const releasable = earlier(everywhere, order.highDelivered);
      if (before(order.queue.lastReleased, releasable)) order.queue.releaseTo(releasable);
    } else this.recovery.release(everywhere);
    if (hasSequencer) order.learnSafe(everywhere);
    else order.safeThrough = everywhere;
    if (this.answers >= ANSWER_STREAK && ring.isOnDemand && ring.phase === 'operational') {
      this.deliver();
      if (ring.stopped || ring.discardTokens) return;
    }
    ring.listener.tokenReceived();
    const lastAru = order.lastAru;
    order.lastAru = token.aru;
    order.numbered = token.seq;

    const passOn = this.sendAndRequest(order, forward);
    if (ring.stopped || ring.discardTokens) return;
    this.updateAru(order);
    this.stall.visit(token.aruAddr, token.aru === lastAru && token.aruAddr !== 0);
    if (this.stall.hasTimedOut && token.aruAddr === ring.nodeId) {
      ring.transport.flush();
      this.listener.failedToReceive(order);
      return;
    }
    checkOrder(ring, order, token);
    this.myTokenSeq = token.tokenSeq;
    token.tokenSeq = next(token.tokenSeq);
    if (ring.phase === 'recovery') {
      const isComplete = this.recovery.visit(token);
      if (this.recovery.hasSkippedMessage) {
        ring.transport.flush();
        return this.listener.installedTooEarly();
      }
      if (isComplete) this.listener.install();
    }
    if (ring.stopped) return;
    if (hasSequencer) this.sequencer.endVisit(this.sent, now);
    this.pass(ring.isOnDemand ? this.demand.finishVisit(order, this.sent, now) === 'forward' : passOn);
    this.noteWorkload();
    if (ring.phase === 'operational') this.deliver();
    // A delivered message may have stopped this node or started a new ring.
    if (ring.stopped || ring.discardTokens) return;
    this.listener.tokenAccepted();
    if (hasSequencer) ring.roundTrips.tokenPassed();
    this.isAcknowledging = false;
    if (this.demand.isResting) this.rest(now);
    else if (!ring.isOnDemand && ring.isRepresentative && ring.tokenHeld) this.holdTimer.start(ring.holdMs);
    this.listener.tokenPassed();
  }

  private rest(now: number): void {
    const { ring, token, demand } = this;
    if (ring.isSequenced)
      return token.seq === demand.seqAtDeparture ? this.holdTimer.start(ring.holdMs) : this.acknowledgeSoon();
    // A token that was handed over has not made a whole rotation.
    const isStable = this.sent === 0 && demand.lastSender === ring.nodeId && !token.defersSafety;
    // The visit that ends the rest takes the right to number out of the token.
    const loadMs = this.sequencer.load.emptyAt - now;
    const holdMs = loadMs > 0 ? Math.min(loadMs + ACKNOWLEDGE_MS, ring.holdMs) : ring.holdMs;
    this.holdTimer.start(isStable ? holdMs : ACKNOWLEDGE_MS);
  }

  /** Ends the rest when the latest numbers have had the time to be filled, but within `hold`, on which the leases rely. */
  private acknowledgeSoon(): void {
    if (!this.demand.isResting || this.isAcknowledging) return;
    const { roundTrips, statistics, holdMs, clock } = this.ring;
    const leftMs = Math.max(0, statistics.lastTokenAt + holdMs - clock.now());
    this.isAcknowledging = true;
    this.holdTimer.start(Math.min(Math.max(ACKNOWLEDGE_MS, roundTrips.longestMs), leftMs));
  }

  /** This node has queued a message. */
  messageQueued(): void {
    this.hasQueued = true;
  }

  /** Delivers what a visit has made safe, and notes whether this node answers other members' messages. */
  private deliver(): void {
    const { order } = this.ring;
    const { highDelivered } = order;
    this.hasQueued = false;
    this.sequencer.deliver();
    if (this.hasQueued) this.answers++;
    else if (order.highDelivered !== highDelivered && !this.demand.hasReleased) this.answers = 0;
  }

  /** Resumes at the end of this turn: its messages share a frame, and none is delivered inside the call that sends it. */
  resumeSoon(): void {
    (this.resumeTimer ??= this.ring.clock.timer(() => this.resume())).start(0);
  }

  /** Continues the visit of a token that rests here: sends the queued messages, and forwards the token if it `isDue` or wanted. */
  resume(isDue = false): void {
    const { ring, token, demand, listener } = this;
    if (demand.isResting) listener.checkLease();
    if (!demand.isResting) return;
    const now = ring.clock.now();
    if (ring.isTokenTooLate(now)) return listener.tokenLost();
    // A duplicate may have been read since.
    token.read(ring.view, ring.frames.offsetOf(ring.storedToken), ring.storedTokenBytes, ring.littleEndian);
    const isOperational = ring.phase === 'operational';
    const hasSequencer = isOperational && ring.hasSequencer;
    if (hasSequencer) this.sequencer.beginVisit(now);
    const sent = isOperational ? this.sendAtRest() : 0;
    if (hasSequencer) this.sequencer.endVisit(sent, now);
    const mustLeave = isDue || !isOperational || listener.awaitsVisit();
    const forward = demand.finishVisit(ring.order, sent, now, mustLeave) === 'forward';
    this.pass(forward);
    if (forward) listener.tokenReleased();
    else if (sent > 0 && this.sent === sent) this.holdTimer.start(ACKNOWLEDGE_MS);
    if (isOperational) this.sequencer.deliver();
    // A bulk sender refills the queue during the rotation. Otherwise the token would find it empty, and rest again for each burst.
    if (forward && sent > 0 && !ring.stopped) listener.tokenPassed();
  }

  private sendAtRest(): number {
    const { ring, token } = this;
    const { order } = ring;
    ring.tokenHeld = false;
    ring.listener.tokenReceived();
    // The numbers that a sequencer has given out during the rest count against this visit.
    this.allowed = Math.max(this.sent, this.allowed - distance(this.passedSeq, token.seq));
    const sent = this.newMessages.number(order, this.allowed - this.sent);
    this.sent += sent;
    order.advanceAru();
    ring.flow.add(token, sent);
    this.updateAru(order);
    checkOrder(ring, order, token);
    return sent;
  }

  /** The first token of a ring whose members all confirmed it; its representative sends it. */
  sendInitial(): void {
    const { ring, token } = this;
    token.sender = ring.nodeId;
    token.target = 0;
    token.seq = ring.firstSeq;
    token.tokenSeq = ring.firstTokenSeq;
    token.aru = (ring.firstSeq - 1) >>> 0;
    token.aruAddr = ring.nodeId;
    token.representative = ring.ringId.representative;
    token.ringSeq = ring.ringId.seq;
    token.backlog = token.fcc = token.retransFlag = token.requests = token.rotationUs = 0;
    token.lastSender = ring.nodeId;
    token.isWanted = true;
    token.defersSafety = token.isUnanswered = false;
    token.term = ring.numbering.term;
    token.sequencer = token.grantee = 0;
    this.recovery.markInitialToken(token);
    ring.statistics.tokensOriginated++;
    this.pass(true);
  }

  /** The token has numbered a message after this node's last visit, so the successor has received the token. */
  get hasMovedOn(): boolean {
    const { phase, order, isSequenced } = this.ring;
    return phase === 'operational' && !isSequenced && before(this.passedSeq, order.highSeq);
  }

  /** Retransmits the stored token (an ORF or a commit token). */
  resend(): void {
    const { ring } = this;
    // This node may yet change a resting token, and two versions would number different messages alike.
    if (this.demand.isResting) return;
    ring.transport.unicast(ring.storedToken, ring.storedTokenBytes, ring.tokenTarget);
    ring.transport.flush();
  }

  /** Whether this is the ring's next token, with plausible sequence numbers. */
  private isNext(order: RingOrder): boolean {
    const { ring, token } = this;
    if (token.representative !== ring.ringId.representative || token.ringSeq !== ring.ringId.seq) {
      ring.statistics.stale++;
      return false;
    }
    if (notAfter(token.tokenSeq, this.myTokenSeq)) {
      ring.statistics.duplicates++;
      return false;
    }
    // A sequencer goes on numbering while the token travels.
    const seq = token.sequencer !== 0 && ring.phase === 'operational' ? later(token.seq, order.highSeq) : token.seq;
    // aru trails seq by less than a window. A corrupt aru half the sequence space away would release messages up to it.
    if (before(seq, order.highSeq) || distance(order.aru, seq) >= WINDOW || distance(token.aru, token.seq) >= WINDOW) {
      ring.statistics.malformed++;
      return false;
    }
    return true;
  }

  private noteRotation(now: number): void {
    const { ring } = this;
    const { statistics } = ring;
    statistics.tokensReceived++;
    const isMeasured = statistics.lastTokenAt > 0 && (ring.isOnDemand || !ring.tokenHeld);
    this.rotationMs = ring.isOnDemand ? this.demand.beginVisit(now) : isMeasured ? now - statistics.lastTokenAt : 0;
    if (isMeasured) statistics.rotationMs += ROTATION_SMOOTHING * (this.rotationMs - statistics.rotationMs);
    statistics.lastTokenAt = now;
  }

  /** Samples only some visits: reading the clock costs as much as a small message. */
  private noteWorkload(): void {
    const { statistics, clock } = this.ring;
    if (statistics.tokensReceived % WORKLOAD_SAMPLES !== 0) return;
    statistics.workloadMs += ROTATION_SMOOTHING * (clock.now() - statistics.lastTokenAt - statistics.workloadMs);
  }

  /** Counts rotations without a message: after enough of them the representative holds the token. */
  private noteIdleness(gapMs: number): void {
    const { ring, token } = this;
    const isIdle = token.seq === ring.seqAtLastVisit;
    if (isIdle) ring.seqUnchanged++;
    else {
      ring.seqUnchanged = 0;
      this.holdTimer.stop();
      this.listener.ringIsBusy();
    }
    ring.seqAtLastVisit = token.seq;
    const isHeld = ring.isRepresentative ? ring.seqUnchanged > ring.parameters.seqnoUnchangedConst : ring.isStagnant;
    ring.tokenHeld = isHeld && !ring.isOnDemand;
    if (isIdle) this.listener.ringIsIdle(ring.isOnDemand ? gapMs > ring.holdMs / 2 : isHeld);
    const isBusy = ring.seqUnchanged < QUIET_ROTATIONS || ring.queueInUse.length > 0;
    ring.transport.expect?.(isBusy ? ring.members.length : 0);
  }

  /** Retransmissions, requests and new messages, within what flow control allows. Returns whether to pass the token on. */
  private sendAndRequest(order: RingOrder, forward: boolean): boolean {
    const { ring, token, recovery } = this;
    const { parameters, flow } = ring;
    const waiting = ring.phase === 'recovery' ? recovery.waiting : ring.queueInUse.length;
    ring.statistics.backlog += ROTATION_SMOOTHING * (waiting - ring.statistics.backlog);
    let allowed = flow.allowed(token, waiting, parameters);
    const { pacing } = ring.transport;
    if (pacing !== undefined) allowed = pacing.allowance(ring.statistics.lastTokenAt);
    const retransmitted = this.retransmission.answer(order, allowed);
    allowed -= retransmitted;
    this.retransmission.request(order);
    if (parameters.cancelTokenHoldOnRetransmit && ring.tokenHeld && (token.requests > 0 || retransmitted > 0)) {
      ring.tokenHeld = false;
      forward = true;
    }
    allowed = flow.withinWindow(allowed, token, order.queue.lastReleased, parameters);
    const sent =
      ring.phase === 'recovery' ? recovery.sendOldMessages(token, allowed) : this.newMessages.number(order, allowed);
    order.advanceAru();
    flow.update(token, retransmitted + sent);
    this.sent = sent;
    this.allowed = allowed;
    return forward;
  }

  /** Lowers the token's aru to this node's, or raises it if this node had lowered it. */
  private updateAru(order: RingOrder): void {
    const { ring, token } = this;
    if (before(order.aru, token.aru) || token.aruAddr === ring.nodeId || token.aruAddr === 0) {
      token.aru = order.aru;
      token.aruAddr = token.aru === token.seq ? 0 : ring.nodeId;
    }
    // An aru that returns undiminished has passed every member, so a message is safe one rotation sooner than by Corosync's count.
    if (ring.isOnDemand && ring.phase === 'operational') order.lastAru = token.aru;
  }

  /** Stores the token and, unless it is held here, forwards it after the messages of this visit. */
  private pass(forward: boolean): void {
    const { ring, token } = this;
    token.sender = ring.nodeId;
    token.target = 0;
    this.passedSeq = token.seq;
    ring.storedTokenBytes = token.write(ring.view, ring.frames.offsetOf(ring.storedToken), ring.littleEndian);
    if (forward) {
      if (ring.isSequenced) this.sequencer.acks.announce();
      ring.statistics.tokensSent++;
      ring.transport.unicast(ring.storedToken, ring.storedTokenBytes, ring.tokenTarget);
    }
    ring.transport.flush();
  }

  private holdExpired(): void {
    if (this.ring.isOnDemand) this.resume(true);
    else if (this.ring.phase === 'operational' || this.ring.phase === 'recovery') this.resend();
  }
}
