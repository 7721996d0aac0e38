import type { Applicant } from './admission.js';
import type { RingIdentity } from './announcement.proto.js';
import type { Heard } from './datagram.js';
import type { Refusal } from './identity.js';

/** A node that has not replied for this long no longer counts as reachable. */
export const ALIVE_MS = 12_000;
/** After this silence another address of the node is tried. */
const DOUBT_MS = 7000;
const SMOOTHING = 0.25;

export function ringKeyOf({ clusterName, name, nodeIds, addressTags, satelliteIds }: RingIdentity): string {
  return JSON.stringify([clusterName, name, nodeIds, addressTags, satelliteIds]);
}

/** One run of another daemon, as its authentic announcements describe it. */
export class Neighbour implements Applicant {
  ringKey: string;
  startedAt = 0;
  /** The last reply that was new. Until the first one, all announcements may be recorded ones. */
  repliedAt = -Infinity;
  probedAt = -Infinity;
  roundTripMs = 0;
  /** Why this node refuses the neighbour. */
  refusal: Refusal | undefined;
  /** Why the neighbour refuses this node; empty if it does not. */
  objection = '';
  /** Another address of the neighbour, which replaces `address` when a reply comes from it. */
  proposed: string | undefined;
  private lastEchoMs = -Infinity;

  constructor(
    public last: Heard,
    public address: string,
    public heardAt: number,
  ) {
    this.ringKey = ringKeyOf(last.ring);
  }

  get ring(): RingIdentity {
    return this.last.ring;
  }

  get nodeId(): number {
    return this.last.nodeId;
  }

  get isEstablished(): boolean {
    return this.last.isEstablished;
  }

  get isVerified(): boolean {
    return this.repliedAt > -Infinity;
  }

  get isAccepted(): boolean {
    return this.isVerified && this.refusal === undefined && this.objection === '';
  }

  isAlive(now: number): boolean {
    return now - this.repliedAt < ALIVE_MS;
  }

  isInDoubt(now: number): boolean {
    return now - this.repliedAt >= DOUBT_MS;
  }

  /** Whether `other` may be an earlier run of this node. A host with several networks may be heard at another address after a restart. */
  succeeds(other: Neighbour): boolean {
    return other.nodeId === this.nodeId && other.ringKey === this.ringKey && other.heardAt < this.startedAt;
  }

  /** Returns whether the neighbour's role or configuration has changed. */
  heard(announcement: Heard, now: number): boolean {
    const { last, ringKey } = this;
    this.last = announcement;
    this.heardAt = now;
    this.ringKey = ringKeyOf(announcement.ring);
    return ringKey !== this.ringKey || last.isGateway !== announcement.isGateway;
  }

  /** Handles a reply to a probe of `roundTripMs` ago. Returns whether more than the round trip has changed. */
  replied({ echoMs, uptimeMs, refusal }: Heard, from: string, roundTripMs: number, now: number): boolean {
    if (echoMs <= this.lastEchoMs) return false;
    const moves = from !== this.address;
    if (moves && from !== this.proposed && !this.isInDoubt(now)) return false;
    const hasChanged = moves || !this.isAlive(now) || refusal !== this.objection;
    // A busy process only ever lengthens a round trip, so a shorter one is believed sooner.
    const weight = !this.isVerified || moves ? 1 : roundTripMs < this.roundTripMs ? 2 * SMOOTHING : SMOOTHING / 2;
    this.roundTripMs += weight * (roundTripMs - this.roundTripMs);
    this.startedAt = now - roundTripMs / 2 - uptimeMs;
    this.address = from;
    if (from === this.proposed) this.proposed = undefined;
    this.objection = refusal;
    this.lastEchoMs = echoMs;
    this.repliedAt = now;
    return hasChanged;
  }
}
