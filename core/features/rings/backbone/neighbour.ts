import { mix } from '../wide/wire.js';
import type { Applicant } from './admission.js';
import type { RingIdentity } from './announcement.proto.js';
import type { Heard } from './datagram.js';
import type { Refusal } from './identity.js';

/** A node that has not replied for this long no longer counts as reachable. */
export const ALIVE_MS = 12_000;
/** After this silence another address of the node is tried. */
export const DOUBT_MS = 7000;
/** Longer than a member needs to probe the gateways of 31 rings in turns, so that all know it when it becomes a gateway. */
export const REMEMBER_MS = 600_000;
const FORGET_MS = 30_000;
/** A reply names this many gateways, others each time, so that it fits in one packet. */
export const MAX_NAMED = 16;
const SMOOTHING = 0.25;

export function ringKeyOf({ clusterName, name, nodeIds, addressTags, satelliteIds }: RingIdentity): string {
  return JSON.stringify([clusterName, name, nodeIds, addressTags, satelliteIds]);
}

/** Nodes compare fingerprints, so this must stay as it is when `RingIdentity` gets another field. */
function fingerprintOf({ incarnation, ring }: Heard): number {
  const text = `${incarnation} ${ringKeyOf(ring)} ${ring.wide} ${ring.votes} ${ring.acceptsOtherLists}`;
  let digest = 0;
  for (let at = 0; at < text.length; at++) digest = mix(digest, text.charCodeAt(at));
  return digest;
}

/** One run of another daemon, as its authentic announcements describe it. */
export class Neighbour implements Applicant {
  ringKey: string;
  /** A digest of its run and its configuration. */
  fingerprint: number;
  startedAt = 0;
  /** The last reply that was new. Until the first one, all announcements may be recorded ones. */
  repliedAt = -Infinity;
  probedAt = -Infinity;
  /** When this node sent the last probe that was answered. */
  informedAt = -Infinity;
  /** When it last got a summary from this node. */
  askedAt = -Infinity;
  /** Set by `ConfirmedGateways`. It counts as a reply. */
  confirmation: { readonly at: number } = { at: -Infinity };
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
    readonly isOfOwnRing: boolean,
  ) {
    this.ringKey = ringKeyOf(last.ring);
    this.fingerprint = fingerprintOf(last);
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

  /** The last sign that it runs. */
  get seenAt(): number {
    return Math.max(this.heardAt, this.confirmation.at);
  }

  get expiresAt(): number {
    return this.seenAt + (this.isVerified ? REMEMBER_MS : FORGET_MS);
  }

  isAlive(now: number): boolean {
    return now - Math.max(this.repliedAt, this.confirmation.at) < ALIVE_MS;
  }

  /** It has not even been heard for as long as a reply counts. */
  isLost(now: number): boolean {
    return now - this.seenAt >= ALIVE_MS;
  }

  isInDoubt(now: number): boolean {
    return now - Math.max(this.repliedAt, this.confirmation.at) >= DOUBT_MS;
  }

  /** Whether `other` may be an earlier run of this node. A host with several networks may be heard at another address after a restart. */
  succeeds(other: Neighbour): boolean {
    return other.nodeId === this.nodeId && other.ringKey === this.ringKey && other.seenAt < this.startedAt;
  }

  /** Returns whether the neighbour's role or configuration has changed. */
  heard(announcement: Heard, now: number): boolean {
    const { last } = this;
    this.last = announcement;
    this.heardAt = now;
    if (JSON.stringify(last.ring) === JSON.stringify(announcement.ring))
      return last.isGateway !== announcement.isGateway;
    this.ringKey = ringKeyOf(announcement.ring);
    this.fingerprint = fingerprintOf(announcement);
    return true;
  }

  /** Handles a reply to a probe of `roundTripMs` ago. Returns whether more than the round trip has changed. */
  replied({ echoMs, uptimeMs, refusal }: Heard, from: string, roundTripMs: number, now: number): boolean {
    if (echoMs <= this.lastEchoMs) return false;
    const moves = from !== this.address;
    if (moves && from !== this.proposed && !this.isInDoubt(now)) return false;
    const hasChanged = moves || !this.isAlive(now) || refusal !== this.objection;
    // A busy process only ever lengthens a round trip, so a shorter one is believed sooner. So is a rare sample.
    const smoothing = now - this.repliedAt < ALIVE_MS ? SMOOTHING : 2 * SMOOTHING;
    const weight = !this.isVerified || moves ? 1 : roundTripMs < this.roundTripMs ? 2 * smoothing : smoothing / 2;
    this.roundTripMs += weight * (roundTripMs - this.roundTripMs);
    this.startedAt = now - roundTripMs / 2 - uptimeMs;
    this.address = from;
    if (from === this.proposed) this.proposed = undefined;
    this.objection = refusal;
    this.lastEchoMs = echoMs;
    this.repliedAt = now;
    // The echo is a difference of times, whose rounding must not date it before the probe.
    this.informedAt = now - roundTripMs + 0.001;
    return hasChanged;
  }
}
