import type { Timer } from '../../base/clock.js';
import { encodeHoldCancel, HOLD_CANCEL_BYTES } from '../wire/membership.js';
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
    this.retransmit.start(this.delays.accepted());
    const { heartbeatFailuresAllowed, tokenRetransmitMs, maxNetworkDelayMs, tokenMs } = ring.parameters;
    if (heartbeatFailuresAllowed === 0) return;
    const heartbeatMs = heartbeatFailuresAllowed * tokenRetransmitMs + maxNetworkDelayMs;
    const kept = ring.tokenHeld && ring.isRepresentative;
    if (heartbeatMs < tokenMs && !kept) this.heartbeat.start(heartbeatMs);
    else this.heartbeat.stop();
  }

  /** While the token is held, a MERGE may follow it at once: the members are awake then. */
  ringIsIdle(): void {
    const { parameters, tokenHeld, holdMs } = this.ring;
    const { mergeMs } = parameters;
    if (!this.merge.running) this.merge.start(mergeMs, Math.min(mergeMs, tokenHeld ? holdMs : 0));
  }

  ringIsBusy(): void {
    this.merge.stop();
  }

  /** Asks the representative for the token that it holds. */
  callToken(): void {
    this.cancelsHold = true;
    this.sendHoldCancel();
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

  private tokenIsLate(): void {
    const { ring } = this;
    if (ring.phase !== 'operational') return;
    const late = Math.round(ring.clock.now() - ring.statistics.lastTokenAt);
    ring.logger.log('notice', `Token has not been received in ${late} ms`);
  }

  private retransmitToken(): void {
    if (this.ring.phase === 'gather') return;
    this.ring.statistics.tokensLate++;
    const delayMs = this.delays.again();
    // Otherwise a rotation that load has lengthened would make every member retransmit, and wake its successor, many times.
    if (this.visit.hasMovedOn) return;
    if (this.cancelsHold) this.sendHoldCancel();
    this.visit.resend();
    this.retransmit.start(delayMs);
  }
}
