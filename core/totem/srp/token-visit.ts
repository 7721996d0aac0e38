import type { Timer } from '../../base/clock.js';
import { OrfToken } from '../wire/orf-token.js';
import { deliverInOrder } from './delivery.js';
import { checkInvariants } from './invariants.js';
import { NewMessages } from './new-messages.js';
import type { Recovery } from './recovery.js';
import { Retransmission } from './retransmission.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { before, distance, earlier, next, notAfter } from './sequence.js';
import { WINDOW } from './sort-queue.js';
import type { Standstill } from './standstill.js';
import { TokenStay } from './token-stay.js';

/** What a token visit sets off in the rest of the state machine. */
export interface TokenVisitListener {
  /** Recovery is complete: the ring becomes operational, before the token is passed on. */
  install(): void;
  /** This node cannot keep up: it leaves the others. */
  failedToReceive(order: RingOrder): void;
  /** The ring's next token has arrived. */
  tokenArrived(now: number): void;
  /** The token is at hand but not passed on yet: start the timers that wait for its next visit. */
  tokenAccepted(): void;
  /** An idle ring was seen again: two rings may have to find each other. */
  ringIsIdle(): void;
  ringIsBusy(): void;
  /** The token was passed on: run what waits for that. */
  tokenPassed(): void;
  /** It came after its time-out. */
  tokenLost(): void;
}

/** Rotations without a message after which nobody waits for the token any more. */
const QUIET_ROTATIONS = 4;
const ROTATION_SMOOTHING = 0.1;
/** One visit in so many is measured. */
const WORKLOAD_SAMPLES = 16;

/** Order of the ring's messages: what happens when the ORF token arrives. */
export class TokenVisit {
  private readonly token = new OrfToken();
  private myTokenSeq = 0;
  private readonly holdTimer: Timer;
  private readonly retransmission: Retransmission;
  private readonly newMessages: NewMessages;
  private readonly stay: TokenStay;

  constructor(
    private readonly ring: RingState,
    private readonly recovery: Recovery,
    private readonly standstill: Standstill,
    private readonly listener: TokenVisitListener,
  ) {
    this.holdTimer = ring.clock.timer(() => this.holdExpired());
    this.retransmission = new Retransmission(ring, this.token);
    this.newMessages = new NewMessages(ring, this.token);
    this.stay = new TokenStay(ring, this.newMessages);
  }

  /** A new ring's tokens are about to come. */
  reset(): void {
    this.myTokenSeq = (this.ring.firstTokenSeq - 1) >>> 0;
    this.standstill.reset();
    this.retransmission.reset();
    this.ring.seqUnchanged = 0;
    this.ring.statistics.lastTokenAt = 0;
    this.holdTimer.stop();
  }

  stopTimers(): void {
    this.holdTimer.stop();
  }

  /** A message of the ring came that is not wanted: it is here, or nobody needs it any more. */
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

    const passOn = this.sendAndRequest(order, forward);
    if (ring.stopped || ring.discardTokens) return;
    this.updateAru(order, lastAru);
    if (this.standstill.isHopeless && token.aruAddr === ring.nodeId) {
      ring.transport.flush();
      this.listener.failedToReceive(order);
      return;
    }
    if (ring.phase === 'operational') checkInvariants(ring);
    this.myTokenSeq = token.tokenSeq;
    token.tokenSeq = next(token.tokenSeq);
    if (ring.phase === 'recovery' && this.recovery.visit(token)) this.listener.install();
    if (ring.stopped) return;
    this.pass(passOn);
    this.noteWorkload();
    if (ring.phase === 'operational') deliverInOrder(ring, ring.order);
    // A message may have ended this node or have had the ring formed anew.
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

  /** Sends the stored token (an ORF or a commit token) again. */
  resend(): void {
    const { ring } = this;
    ring.transport.unicast(ring.storedToken, ring.storedTokenBytes, ring.tokenTarget);
    ring.transport.flush();
  }

  /** Whether this is the ring's next token, with numbers that can be. */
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
    // aru trails seq by less than a window; a false one half a circle away would be released to.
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
   * A process that stood still finds the token in its socket before its own time-out runs. The others have given it up, and
   * may serve without this node.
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
    this.stay.tokenCame(now);
  }

  /** Only at some visits: looking at the clock costs as much as a small message. */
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
    const retransmitted = this.retransmission.answer(order, allowed);
    allowed -= retransmitted;
    this.retransmission.request(order);
    if (parameters.cancelTokenHoldOnRetransmit && ring.tokenHeld && (token.requests > 0 || retransmitted > 0)) {
      ring.tokenHeld = false;
      forward = true;
    }
    allowed = flow.withinWindow(allowed, token, order.queue.lastReleased, parameters);
    let sent =
      ring.phase === 'recovery' ? recovery.sendOldMessages(token, allowed) : this.newMessages.number(order, allowed);
    order.advanceAru();
    if (sent > 0 && ring.phase === 'operational') sent += this.stay.sendAnswers(order, allowed - sent);
    flow.update(token, retransmitted + sent);
    return forward;
  }

  /** Lowers the token's aru to ours, or raises what we had lowered; notices when ours stands still. */
  private updateAru(order: RingOrder, lastAru: number): void {
    const { ring, token } = this;
    if (before(order.aru, token.aru) || token.aruAddr === ring.nodeId || token.aruAddr === 0) {
      token.aru = order.aru;
      token.aruAddr = token.aru === token.seq ? 0 : ring.nodeId;
    }
    this.standstill.visit(token.aruAddr, token.aru === lastAru && token.aruAddr !== 0);
  }

  /** Stores the token and, unless it is held here, sends it on behind the messages of this visit. */
  private pass(forward: boolean): void {
    const { ring, token } = this;
    token.sender = ring.nodeId;
    token.target = 0;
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
