import type { Timer } from '../../base/clock.js';
import { OrfToken } from '../wire/orf-token.js';
import { deliverInOrder } from './delivery.js';
import { checkOrder } from './invariants.js';
import { NewMessages } from './new-messages.js';
import type { Recovery } from './recovery.js';
import { Retransmission } from './retransmission.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { before, distance, earlier, next, notAfter } from './sequence.js';
import { WINDOW } from './sort-queue.js';
import type { ReceiveStall } from './receive-stall.js';

/** Token events that the rest of the state machine acts on. */
export interface TokenVisitListener {
  /** Recovery is complete: the ring becomes operational, before the token is passed on. */
  install(): void;
  /** This node has failed to receive and leaves the ring. */
  failedToReceive(order: RingOrder): void;
  /** The ring's next token has arrived. */
  tokenArrived(now: number): void;
  /** The token was handled: start the timers that wait for its next visit. */
  tokenAccepted(): void;
  /** The rotation carried no message: a MERGE may be needed for two rings to find each other. */
  ringIsIdle(): void;
  ringIsBusy(): void;
  /** The token was forwarded: run the token listeners. */
  tokenPassed(): void;
  /** The token arrived after the token timeout. */
  tokenLost(): void;
}

/** Rotations without a message after which the transport stops polling for the token. */
const QUIET_ROTATIONS = 4;
const ROTATION_SMOOTHING = 0.1;
/** One in this many visits is measured. */
const WORKLOAD_SAMPLES = 16;

/** Handles the ORF token, which orders the ring's messages. */
export class TokenVisit {
  private readonly token = new OrfToken();
  private myTokenSeq = 0;
  /** The `seq` of the stored token. */
  private passedSeq = 0;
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
    this.retransmission = new Retransmission(ring, this.token);
    this.newMessages = new NewMessages(ring, this.token);
  }

  /** Prepares for the tokens of a new ring. */
  reset(): void {
    this.myTokenSeq = (this.ring.firstTokenSeq - 1) >>> 0;
    this.stall.reset();
    this.retransmission.reset();
    this.ring.seqUnchanged = 0;
    this.ring.statistics.lastTokenAt = 0;
    this.holdTimer.stop();
  }

  stopTimers(): void {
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
    if (this.isTooLate(now)) {
      ring.statistics.stale++;
      this.listener.tokenLost();
      return;
    }
    this.noteRotation(now);
    this.listener.tokenArrived(now);
    this.noteIdleness();
    const forward = !(ring.tokenHeld && ring.isRepresentative);

    const everywhere = earlier(token.aru, order.lastAru);
    if (ring.phase === 'operational') {
      ring.installedEverywhere = true;
      const releasable = earlier(everywhere, order.highDelivered);
      if (before(order.queue.lastReleased, releasable)) order.queue.releaseTo(releasable);
    } else this.recovery.release(everywhere);
    ring.listener.tokenReceived();
    order.safeThrough = everywhere;
    const lastAru = order.lastAru;
    order.lastAru = token.aru;
    order.numbered = token.seq;

    const passOn = this.sendAndRequest(order, forward);
    if (ring.stopped || ring.discardTokens) return;
    this.updateAru(order, lastAru);
    if (this.stall.hasTimedOut && token.aruAddr === ring.nodeId) {
      ring.transport.flush();
      this.listener.failedToReceive(order);
      return;
    }
    checkOrder(ring, order, token);
    this.myTokenSeq = token.tokenSeq;
    token.tokenSeq = next(token.tokenSeq);
    if (ring.phase === 'recovery' && this.recovery.visit(token)) this.listener.install();
    if (ring.stopped) return;
    this.pass(passOn);
    this.noteWorkload();
    if (ring.phase === 'operational') deliverInOrder(ring, ring.order);
    // A delivered message may have stopped this node or started a new ring.
    if (ring.stopped || ring.discardTokens) return;
    this.listener.tokenAccepted();
    if (ring.isRepresentative && ring.tokenHeld) this.holdTimer.start(ring.holdMs);
    this.listener.tokenPassed();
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
    token.backlog = token.fcc = token.retransFlag = token.requests = 0;
    this.recovery.markInitialToken(token);
    ring.statistics.tokensOriginated++;
    this.pass(true);
  }

  /** A member has numbered a message after this node's last visit, so the successor has received the token. */
  get hasMovedOn(): boolean {
    const { phase, order } = this.ring;
    return phase === 'operational' && before(this.passedSeq, order.highSeq);
  }

  /** Retransmits the stored token (an ORF or a commit token). */
  resend(): void {
    const { ring } = this;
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
    // aru trails seq by less than a window. A corrupt aru half the sequence space away would release messages up to it.
    if (
      before(token.seq, order.highSeq) ||
      distance(order.aru, token.seq) >= WINDOW ||
      distance(token.aru, token.seq) >= WINDOW
    ) {
      ring.statistics.malformed++;
      return false;
    }
    return true;
  }

  /**
   * After a pause the process reads the token from its socket before its token timer fires. The others have failed it by then, and may
   * be operational without it.
   */
  private isTooLate(now: number): boolean {
    const { phase, statistics, parameters } = this.ring;
    return phase === 'operational' && statistics.lastTokenAt > 0 && now - statistics.lastTokenAt > parameters.tokenMs;
  }

  private noteRotation(now: number): void {
    const { ring } = this;
    const { statistics } = ring;
    statistics.tokensReceived++;
    if (statistics.lastTokenAt > 0 && !ring.tokenHeld) {
      statistics.rotationMs += ROTATION_SMOOTHING * (now - statistics.lastTokenAt - statistics.rotationMs);
    }
    statistics.lastTokenAt = now;
  }

  /** Samples only some visits: reading the clock costs as much as a small message. */
  private noteWorkload(): void {
    const { statistics, clock } = this.ring;
    if (statistics.tokensReceived % WORKLOAD_SAMPLES !== 0) return;
    statistics.workloadMs += ROTATION_SMOOTHING * (clock.now() - statistics.lastTokenAt - statistics.workloadMs);
  }

  /** Counts rotations without a message: after enough of them the representative holds the token. */
  private noteIdleness(): void {
    const { ring, token } = this;
    const isIdle = token.seq === ring.seqAtLastVisit;
    if (isIdle) ring.seqUnchanged++;
    else {
      ring.seqUnchanged = 0;
      this.holdTimer.stop();
      this.listener.ringIsBusy();
    }
    ring.seqAtLastVisit = token.seq;
    const { seqnoUnchangedConst } = ring.parameters;
    ring.tokenHeld = ring.isRepresentative
      ? ring.seqUnchanged > seqnoUnchangedConst
      : ring.seqUnchanged >= seqnoUnchangedConst;
    if (isIdle) this.listener.ringIsIdle();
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
    return forward;
  }

  /** Lowers the token's aru to this node's, or raises it if this node had lowered it, and tracks whether it is stalled. */
  private updateAru(order: RingOrder, lastAru: number): void {
    const { ring, token } = this;
    if (before(order.aru, token.aru) || token.aruAddr === ring.nodeId || token.aruAddr === 0) {
      token.aru = order.aru;
      token.aruAddr = token.aru === token.seq ? 0 : ring.nodeId;
    }
    this.stall.visit(token.aruAddr, token.aru === lastAru && token.aruAddr !== 0);
  }

  /** Stores the token and, unless it is held here, forwards it after the messages of this visit. */
  private pass(forward: boolean): void {
    const { ring, token } = this;
    token.sender = ring.nodeId;
    token.target = 0;
    this.passedSeq = token.seq;
    ring.storedTokenBytes = token.write(ring.view, ring.frames.offsetOf(ring.storedToken), ring.littleEndian);
    if (forward) {
      ring.statistics.tokensSent++;
      ring.transport.unicast(ring.storedToken, ring.storedTokenBytes, ring.tokenTarget);
    }
    ring.transport.flush();
  }

  private holdExpired(): void {
    if (this.ring.phase === 'operational' || this.ring.phase === 'recovery') this.resend();
  }
}
