import { Streak } from '../../base/streak.js';
import type { OrfToken } from '../wire/orf-token.js';
import { awaitsSafety } from './delivery.js';
import type { RingOrder } from './ring-order.js';
import type { RingState } from './ring-state.js';
import { before, distance } from './sequence.js';

const NOBODY = 0;
const SEVERAL = -1;
/** A resting token follows a message after this time, like a delayed acknowledgement: one rotation serves all messages until then. */
export const ACKNOWLEDGE_MS = 2;
/** After this many safe messages in quick succession, another is expected. */
export const STREAK = 4;

/**
 * The token, as this node has left it at the end of its last visit. `finishVisit` makes every transition but the last.
 *
 * | from | event | to |
 * | --- | --- | --- |
 * | any | the token leaves its last sender or the sequencer, or a node that has sent or at which it has rested | released |
 * | any | the token leaves any other node | passed |
 * | released | the token arrives at its last sender, and no member needs it | resting after release |
 * | passed | the same | resting after pass |
 * | any | `reset`: the ring changes | passed |
 */
type State =
  /** Another member has begun the rotation, and that member reports a late token. */
  | 'passed'
  /** This node has begun the rotation. So it reports a late token, and calls back a token that it has handed over. */
  | 'released'
  /** The token is back at this node, and stays until a member needs it. The node may still send, so it must not retransmit the token. */
  | 'resting after release'
  /** The same rest at a node that has not begun the last rotation: usually, the last sender has handed it the token on request. */
  | 'resting after pass';

/** Whether the token goes to the successor now. */
type VisitOutcome = 'forward' | 'rest';

/** Decides whether the token of a ring with `Feature.TOKEN_ON_DEMAND` moves on. core/totem/README.md has the rules. */
export class TokenDemand {
  /** The last sender and the token_seq of the token that this node forwarded last. A request names both. */
  lastSender = 0;
  forwardedSeq = 0;
  /** The `seq` of that token. */
  seqAtDeparture = 0;
  private state: State = 'passed';
  /** The member that has requested the token, `NOBODY` or `SEVERAL`. */
  private requester = NOBODY;
  /** The start of the current rotation; NaN if it may include a rest. */
  private rotationAt = NaN;
  /** The number of this node's latest frames, and the time at which they became safe here; NaN until then. */
  private sentSeq = 0;
  private safeAt = NaN;
  /** Consecutive visits with a safe message that followed this node's previous one quickly, with no other member's between them. */
  private readonly streak = new Streak(STREAK);

  constructor(
    private readonly ring: RingState,
    private readonly token: OrfToken,
  ) {}

  get isResting(): boolean {
    return this.state === 'resting after release' || this.state === 'resting after pass';
  }

  /** The token's last departure from this node has begun a rotation. */
  get hasReleased(): boolean {
    return this.state === 'released' || this.state === 'resting after release';
  }

  reset(): void {
    this.state = 'passed';
    this.requester = NOBODY;
    this.forwardedSeq = this.ring.firstTokenSeq;
    this.seqAtDeparture = this.ring.firstSeq;
    this.rotationAt = this.safeAt = NaN;
    this.streak.reset();
  }

  /** Returns the time of the latest rotation. A member whose own measurement may include a rest takes that time from the token. */
  beginVisit(now: number): number {
    const { ring, token } = this;
    // Only the last sender may let the token rest. If a corrupt token names a non-member, this node takes that role.
    if (!ring.formingMembers.includes(token.lastSender)) token.lastSender = ring.nodeId;
    if (!Number.isNaN(this.rotationAt)) token.rotationUs = Math.ceil(1000 * (now - this.rotationAt));
    return token.rotationUs / 1000;
  }

  /** Records a request, which may overtake the token. Returns false if the token has left for that member since. */
  recordRequest(sender: number, tokenSeq: number): boolean {
    if (!before(this.forwardedSeq, tokenSeq)) return false;
    this.requester = this.requester === NOBODY ? sender : SEVERAL;
    return true;
  }

  /** Completes the token after this node has sent `sent` new frames. A token that `isDue` leaves even if no member needs it. */
  finishVisit(order: RingOrder, sent: number, now: number, isDue = false): VisitOutcome {
    const { ring, token } = this;
    if (ring.isSequenced) return this.finishSequencedVisit(order, now, isDue);
    const isLastSender = token.lastSender === ring.nodeId;
    this.countStreak(order, sent, now);
    // Flow control paces a sender by rotations, so the token follows a burst at once. It also follows a single message at once if
    // that waits behind a deferred safe one, because the members can deliver neither before the next rotation.
    const isAcknowledged = sent > (token.defersSafety ? 0 : 1);
    const mayRest = isLastSender && !isDue && !isAcknowledged && !token.isWanted && !this.needsVisit(order);
    if (mayRest && this.requester === NOBODY) return this.rest();
    if (isLastSender || sent > 0) {
      // A sole requester becomes the last sender, so that the token goes no further than it has to.
      ring.tokenHeld = mayRest && sent === 0 && this.requester !== SEVERAL;
      token.lastSender = ring.tokenHeld ? this.requester : ring.nodeId;
      token.isWanted = false;
      token.defersSafety = sent > 0 && this.streak.expectsMore;
      return this.depart('released', now);
    }
    token.isWanted ||= this.needsVisit(order, token.defersSafety);
    ring.tokenHeld = !token.isWanted;
    return this.depart('passed', now);
  }

  /** The token rests only at the sequencer. It hurries only for a frame that has been waited for since its previous visit. */
  private finishSequencedVisit(order: RingOrder, now: number, isDue: boolean): VisitOutcome {
    const { ring, token } = this;
    token.isWanted ||= this.needsRepair(order);
    if (!ring.numbering.isHere) {
      token.defersSafety ||= !ring.isStagnant && (order.aru !== token.seq || awaitsSafety(ring, order));
      ring.tokenHeld = !token.isWanted;
      // The token has rested here only if this node has just given up the sequencer's role.
      return this.depart(this.isResting ? 'released' : 'passed', now);
    }
    // A rotation follows each new number anyway, so a member that waits for safety hurries the token only if there is none.
    const isAwaited =
      token.isWanted || this.requester !== NOBODY || (token.defersSafety && token.seq === this.seqAtDeparture);
    if (!isDue && !isAwaited && token.lastSender === ring.nodeId) return this.rest();
    ring.tokenHeld = false;
    token.lastSender = ring.nodeId;
    token.isWanted = token.defersSafety = false;
    return this.depart('released', now);
  }

  private needsRepair(order: RingOrder): boolean {
    const { ring, seqAtDeparture } = this;
    const isBehind = before(order.aru, seqAtDeparture);
    if (ring.isStagnant) return isBehind && ring.parameters.cancelTokenHoldOnRetransmit;
    if (ring.waitingTransitionalAck || ring.sendingPaused || !ring.parameters.tokenOnDemand) return true;
    return isBehind || awaitsSafety(ring, order, seqAtDeparture);
  }

  private rest(): 'rest' {
    this.state = this.hasReleased ? 'resting after release' : 'resting after pass';
    this.ring.tokenHeld = true;
    return 'rest';
  }

  private depart(state: 'passed' | 'released', now: number): 'forward' {
    const { ring, token } = this;
    this.state = state;
    this.requester = NOBODY;
    this.seqAtDeparture = token.seq;
    this.lastSender = token.lastSender;
    this.forwardedSeq = token.tokenSeq;
    this.rotationAt = ring.tokenHeld ? NaN : now;
    return 'forward';
  }

  private countStreak(order: RingOrder, sent: number, now: number): void {
    const { ring, token } = this;
    if (Number.isNaN(this.safeAt) && !before(order.safeThrough, this.sentSeq)) this.safeAt = now;
    if (sent === 0) return;
    const follows = distance(this.sentSeq, token.seq) === sent && now - this.safeAt < ACKNOWLEDGE_MS;
    if (follows && awaitsSafety(ring, order)) this.streak.extend();
    else this.streak.end();
    this.sentSeq = token.seq;
    this.safeAt = NaN;
  }

  private needsVisit(order: RingOrder, isSafetyDeferred = false): boolean {
    const { ring, token } = this;
    const lacksMessages = order.aru !== token.seq;
    if (ring.isStagnant) return lacksMessages && ring.parameters.cancelTokenHoldOnRetransmit;
    // A reload that sets `seqno_unchanged_const` turns `tokenOnDemand` off. The ring keeps its feature, so this node keeps the token moving.
    if (ring.phase !== 'operational' || ring.waitingTransitionalAck || !ring.parameters.tokenOnDemand) return true;
    return lacksMessages || ring.queueInUse.length > 0 || (!isSafetyDeferred && awaitsSafety(ring, order));
  }
}
