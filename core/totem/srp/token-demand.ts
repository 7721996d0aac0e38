import type { OrfToken } from '../wire/orf-token.js';
import { awaitsSafety } from './delivery.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { before, distance } from './sequence.js';

const SEVERAL = -1;
/** A resting token follows a message after this time, like a delayed acknowledgement: one rotation serves all messages until then. */
export const ACKNOWLEDGE_MS = 2;
/** After this many safe messages in quick succession, another is expected. */
export const STREAK = 4;

/** Decides whether the token of a ring with `Feature.TOKEN_ON_DEMAND` moves on. core/totem/README.md has the rules. */
export class TokenDemand {
  /** The token is at this node, and stays until a member needs it. */
  isResting = false;
  /** The last sender and the token_seq of the token that this node forwarded last. A request names both. */
  lastSender = 0;
  forwardedSeq = 0;
  /** The `seq` of that token. */
  seqAtDeparture = 0;
  /** This node forwarded the token as its last sender, or became that by sending. */
  hasReleased = false;
  /** The member that has requested the token, 0 if none has, or `SEVERAL`. */
  private requester = 0;
  /** The start of the current rotation; NaN if it may include a rest. */
  private rotationAt = NaN;
  /** The number of this node's latest frames, and the time at which they became safe here; NaN until then. */
  private sentSeq = 0;
  private safeAt = NaN;
  /** Consecutive visits with a safe message that followed this node's previous one quickly, with no other member's between them. */
  private streak = 0;

  constructor(
    private readonly ring: RingState,
    private readonly token: OrfToken,
  ) {}

  reset(): void {
    this.isResting = this.hasReleased = false;
    this.requester = 0;
    this.forwardedSeq = this.ring.firstTokenSeq;
    this.seqAtDeparture = this.ring.firstSeq;
    this.rotationAt = this.safeAt = NaN;
    this.streak = 0;
  }

  /** Returns the time of the latest rotation. A member that cannot tell it from a rest takes it from the token. */
  arrived(now: number): number {
    const { ring, token } = this;
    // A damaged token would never rest.
    if (!ring.formingMembers.includes(token.lastSender)) token.lastSender = ring.nodeId;
    if (!Number.isNaN(this.rotationAt)) token.rotationUs = Math.ceil(1000 * (now - this.rotationAt));
    return token.rotationUs / 1000;
  }

  /** Records a request, which may overtake the token. Returns false if the token has left for that member since. */
  requested(sender: number, tokenSeq: number): boolean {
    if (!before(this.forwardedSeq, tokenSeq)) return false;
    this.requester = this.requester === 0 ? sender : SEVERAL;
    return true;
  }

  /** This node has sent `sent` new frames. Completes the token, and returns whether to forward it. */
  forwards(order: RingOrder, sent: number, now: number, isDue = false): boolean {
    const { ring, token } = this;
    if (ring.isSequenced) return this.forwardsBesideSequencer(order, now, isDue);
    const isLastSender = token.lastSender === ring.nodeId;
    this.countStreak(order, sent, now);
    // A burst is acknowledged at once, so that flow control paces it. So is a message that the members could not deliver yet.
    const isAcknowledged = sent > (token.defersSafety ? 0 : 1);
    const mayRest = isLastSender && !isDue && !isAcknowledged && !token.isWanted && !this.needsVisit(order);
    ring.tokenHeld = this.isResting = mayRest && this.requester === 0;
    if (this.isResting) return false;
    this.hasReleased = isLastSender || sent > 0;
    if (this.hasReleased) {
      ring.tokenHeld = mayRest && sent === 0 && this.requester !== SEVERAL;
      token.lastSender = ring.tokenHeld ? this.requester : ring.nodeId;
      token.isWanted = false;
      token.defersSafety = sent > 0 && this.streak >= STREAK;
    } else {
      token.isWanted ||= this.needsVisit(order, token.defersSafety);
      ring.tokenHeld = !token.isWanted;
    }
    return this.departs(now);
  }

  /** The token rests only at the sequencer. It hurries only for a frame that has been waited for since its previous visit. */
  private forwardsBesideSequencer(order: RingOrder, now: number, isDue: boolean): boolean {
    const { ring, token } = this;
    token.isWanted ||= this.needsRepair(order);
    if (!ring.numbering.isHere) {
      token.defersSafety ||= !ring.isStagnant && (order.aru !== token.seq || awaitsSafety(ring, order));
      this.hasReleased = this.isResting;
      this.isResting = false;
      ring.tokenHeld = !token.isWanted;
      return this.departs(now);
    }
    // After a new number, another rotation follows anyway.
    const isAwaited =
      token.isWanted || this.requester !== 0 || (token.defersSafety && token.seq === this.seqAtDeparture);
    ring.tokenHeld = this.isResting = !isDue && !isAwaited && token.lastSender === ring.nodeId;
    if (this.isResting) return false;
    this.hasReleased = true;
    token.lastSender = ring.nodeId;
    token.isWanted = token.defersSafety = false;
    return this.departs(now);
  }

  private needsRepair(order: RingOrder): boolean {
    const { ring, seqAtDeparture } = this;
    const isBehind = before(order.aru, seqAtDeparture);
    if (ring.isStagnant) return isBehind && ring.parameters.cancelTokenHoldOnRetransmit;
    if (ring.waitingTransitionalAck || ring.sendingPaused || !ring.parameters.tokenOnDemand) return true;
    return isBehind || awaitsSafety(ring, order, seqAtDeparture);
  }

  private departs(now: number): true {
    const { ring, token } = this;
    this.requester = 0;
    this.seqAtDeparture = token.seq;
    this.lastSender = token.lastSender;
    this.forwardedSeq = token.tokenSeq;
    this.rotationAt = ring.tokenHeld ? NaN : now;
    return true;
  }

  private countStreak(order: RingOrder, sent: number, now: number): void {
    const { ring, token } = this;
    if (Number.isNaN(this.safeAt) && !before(order.safeThrough, this.sentSeq)) this.safeAt = now;
    if (sent === 0) return;
    const follows = distance(this.sentSeq, token.seq) === sent && now - this.safeAt < ACKNOWLEDGE_MS;
    this.streak = follows && awaitsSafety(ring, order) ? this.streak + 1 : 0;
    this.sentSeq = token.seq;
    this.safeAt = NaN;
  }

  private needsVisit(order: RingOrder, isSafetyDeferred = false): boolean {
    const { ring, token } = this;
    const lacksMessages = order.aru !== token.seq;
    if (ring.isStagnant) return lacksMessages && ring.parameters.cancelTokenHoldOnRetransmit;
    // A reload may have brought a `seqno_unchanged_const`.
    if (ring.phase !== 'operational' || ring.waitingTransitionalAck || !ring.parameters.tokenOnDemand) return true;
    return lacksMessages || ring.queueInUse.length > 0 || (!isSafetyDeferred && awaitsSafety(ring, order));
  }
}
