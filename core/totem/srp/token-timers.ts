import type { Timer } from '../../base/clock.js';
import { encodeHoldCancel, HOLD_CANCEL_BYTES, TOKEN_REQUEST_BYTES } from '../wire/membership.js';
import type { RingState } from './ring-state.js';
import { TokenRetransmit } from './token-retransmit.js';
import type { TokenVisit } from './token-visit.js';

export interface TokenTimersListener {
  tokenLost(): void;
  /** The ring has been idle for `merge` milliseconds. */
  mergeDue(): void;
}

/** The timers that run between two visits of a token, and the HOLD CANCEL that calls a held one. */
export class TokenTimers {
  private readonly loss: Timer;
  private readonly warning: Timer;
  private readonly retransmit: Timer;
  private readonly merge: Timer;
  private readonly heartbeat: Timer;
  private readonly delays: TokenRetransmit;
  /** This node has sent a HOLD CANCEL, and the token has not arrived yet. */
  private cancelsHold = false;
  /** A HOLD CANCEL was received: the token is on its way. */
  private isTokenDue = false;

  constructor(
    private readonly ring: RingState,
    private readonly visit: TokenVisit,
    listener: TokenTimersListener,
  ) {
    this.delays = new TokenRetransmit(ring);
    this.loss = ring.clock.timer(() => listener.tokenLost());
    this.warning = ring.clock.timer(() => this.tokenIsLate());
    this.retransmit = ring.clock.timer(() => this.retransmitToken());
    this.merge = ring.clock.timer(() => listener.mergeDue());
    this.heartbeat = ring.clock.timer(() => listener.tokenLost());
  }

  awaitToken(): void {
    const { tokenMs, tokenWarningPercent } = this.ring.parameters;
    this.loss.start(tokenMs);
    if (tokenWarningPercent > 0) this.warning.start(tokenMs * (tokenWarningPercent / 100));
  }

  /** This node sends a commit token, or a ring's first token. */
  formingTokenSent(): void {
    this.awaitToken();
    this.retransmit.start(this.ring.parameters.tokenRetransmitMs);
  }

  tokenAccepted(): void {
    const { ring } = this;
    this.cancelsHold = this.isTokenDue = false;
    this.awaitToken();
    const { demand, rotationMs } = this.visit;
    const delayMs = this.delays.accepted(rotationMs);
    this.retransmit.start(demand.hasReleased && !demand.isResting ? this.delays.delayMs : delayMs);
    const { heartbeatFailuresAllowed, tokenRetransmitMs, maxNetworkDelayMs, tokenMs } = ring.parameters;
    if (heartbeatFailuresAllowed === 0) return;
    const heartbeatMs = heartbeatFailuresAllowed * tokenRetransmitMs + maxNetworkDelayMs;
    const kept = ring.isOnDemand ? demand.isResting : ring.tokenHeld && ring.isRepresentative;
    if (heartbeatMs < tokenMs && !kept) this.heartbeat.start(heartbeatMs);
    else this.heartbeat.stop();
  }

  /** The token has rested at this node, and begins a rotation. */
  tokenReleased(): void {
    this.retransmit.start(this.delays.delayMs);
  }

  /** While the token is held, a MERGE may follow it at once: the members are awake then. */
  ringIsIdle(isHeld: boolean): void {
    const { parameters, holdMs, isOnDemand, isRepresentative } = this.ring;
    if (isOnDemand && !isRepresentative) return;
    const { mergeMs } = parameters;
    if (!this.merge.running) this.merge.start(mergeMs, Math.min(mergeMs, isHeld ? holdMs : 0));
  }

  ringIsBusy(): void {
    const { isOnDemand, isRepresentative, parameters } = this.ring;
    // On demand, no idle rotation follows the last message.
    if (isOnDemand && isRepresentative) this.merge.start(parameters.mergeMs);
    else this.merge.stop();
  }

  /** Asks for the held token. */
  callToken(): void {
    if (this.ring.isOnDemand) {
      this.sendRequest(this.visit.demand.lastSender);
      return this.retransmit.start(this.delays.delayMs);
    }
    this.cancelsHold = true;
    this.sendHoldCancel();
  }

  /** The successor asks for the token in its turn. */
  callSuccessor(): void {
    this.sendRequest(this.ring.tokenTarget);
  }

  /** A HOLD CANCEL of this ring has arrived. */
  holdCancelled(): void {
    if (this.isTokenDue) return;
    this.isTokenDue = true;
    if (this.ring.isRepresentative) this.visit.resend();
    this.retransmit.start(this.delays.delayMs);
  }

  stop(): void {
    for (const timer of [this.loss, this.warning, this.retransmit, this.merge, this.heartbeat]) timer.stop();
    this.visit.stopTimers();
  }

  private sendHoldCancel(): void {
    const { ring } = this;
    ring.statistics.holdCancelsSent++;
    const cancel = { sender: ring.nodeId, target: 0, ringId: ring.ringId };
    ring.multicastControl(HOLD_CANCEL_BYTES, (offset) =>
      encodeHoldCancel(ring.view, offset, cancel, ring.littleEndian),
    );
  }

  private sendRequest(to: number): void {
    const { ring } = this;
    ring.statistics.holdCancelsSent++;
    ring.sendControl(to, TOKEN_REQUEST_BYTES, this.encodeRequest);
  }

  private readonly encodeRequest = (offset: number): number => {
    const { view, nodeId, ringId, littleEndian } = this.ring;
    return encodeHoldCancel(
      view,
      offset,
      { sender: nodeId, target: 0, ringId, request: this.visit.demand },
      littleEndian,
    );
  };

  /** Only the node that released the token knows that it does not rest, so it tells the others to retransmit theirs. */
  private callAgain(): void {
    const { tokenTarget } = this.ring;
    const { lastSender, hasReleased } = this.visit.demand;
    if (hasReleased) return this.sendHoldCancel();
    this.sendRequest(lastSender);
    // A ring works without the path to the last sender: the successor then asks in its turn.
    if (this.delays.isBackingOff && tokenTarget !== lastSender) this.sendRequest(tokenTarget);
  }

  private tokenIsLate(): void {
    const { ring } = this;
    if (ring.phase !== 'operational') return;
    const late = Math.round(ring.clock.now() - ring.statistics.lastTokenAt);
    ring.logger.log('notice', `Token has not been received in ${late} ms`);
  }

  private retransmitToken(): void {
    if (this.ring.phase === 'gather' || this.visit.demand.isResting) return;
    if (this.ring.isOnDemand && this.visit.hasMovedOn) return;
    this.ring.statistics.tokensLate++;
    const delayMs = this.delays.again();
    // Otherwise a rotation that load has lengthened would make every member retransmit, and wake its successor, many times.
    if (this.visit.hasMovedOn) return;
    if (!this.ring.isOnDemand) {
      if (this.cancelsHold) this.sendHoldCancel();
    } else if (this.ring.statistics.lastTokenAt > 0) this.callAgain();
    this.visit.resend();
    this.retransmit.start(delayMs);
  }
}
