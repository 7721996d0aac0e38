import type { RingContact } from '../../base/ring.js';
import type { RingState } from '../srp/ring-state.js';
import type { Leases } from './leases.js';

/**
 * Implements `RingContact` from token visits and leases. A token that returns proves that every member was on this ring after the
 * previous visit. It follows that no member can have confirmed this ring later than this node's last visit.
 */
export class Contact implements RingContact {
  /** @internal Every member has passed the token on since this time. */
  tokenConfirmedAt = -Infinity;
  private visitAt = -Infinity;
  /** The ring of the last visit, which may not have been installed. */
  private visitRingSeq = -1;
  private visitMembers: readonly number[] = [];
  private mayHaveLeases = false;
  private readonly lastConfirmed = new Map<number, number>();
  /** With the answer of `hasEndedAsMember`. */
  private readonly ended = new Map<number, boolean>();
  private readonly tolerated = new Map<number, number>();

  constructor(
    private readonly ring: RingState,
    private readonly leases: Leases | undefined,
  ) {}

  get leaseMs(): number {
    return this.leases?.leaseMs ?? 0;
  }

  get timeoutMs(): number {
    return this.ring.parameters.tokenMs + this.ring.parameters.consensusMs;
  }

  confirmedAt(): number {
    return this.leases?.isHeld === true ? this.ring.clock.now() : this.tokenConfirmedAt;
  }

  lastConfirmedBy(node: number): number {
    return this.lastConfirmed.get(node) ?? Infinity;
  }

  hasEnded(node: number): boolean {
    return this.ended.has(node) && !this.ring.members.includes(node);
  }

  /** @internal */
  hasEndedAsMember(node: number): boolean {
    return this.ended.get(node) === true;
  }

  /** @internal */
  toleratedUntil(node: number): number | undefined {
    return this.tolerated.get(node);
  }

  /** @internal */
  roundTripMs(node?: number): number {
    return node === undefined ? this.ring.roundTrips.longestMs : this.ring.roundTrips.to(node);
  }

  tokenArrived(now: number): void {
    const { ring } = this;
    if (ring.ringId.seq !== this.visitRingSeq) {
      // A member with a lease confirms its ring without the token, but only until this node may commit to a ring without it.
      for (const node of this.visitMembers) this.lastConfirmed.set(node, this.mayHaveLeases ? now : this.visitAt);
      const until = this.visitAt + this.timeoutMs;
      // The members receive the token one after another, so the timeout of another one may expire slightly earlier.
      if (now + ring.parameters.joinMs < until) for (const node of this.visitMembers) this.tolerated.set(node, until);
      for (const node of ring.formingMembers) {
        this.tolerated.delete(node);
        this.lastConfirmed.delete(node);
        this.ended.delete(node);
      }
      this.visitRingSeq = ring.ringId.seq;
      this.visitMembers = ring.formingMembers;
      this.mayHaveLeases = this.leaseMs > 0 || this.leases?.isOffered === true;
    } else if (ring.phase === 'operational') this.tokenConfirmedAt = this.visitAt;
    this.visitAt = now;
  }

  processEnded(node: number): void {
    const { clock, parameters, members } = this.ring;
    // Without leases, a member that leaves a running node out sooner knows that from `toleratedUntil`.
    const isInTime = clock.now() < this.confirmedAt() + (this.leaseMs || parameters.tokenMs);
    if (!this.ended.has(node)) this.ended.set(node, isInTime && members.includes(node));
  }

  /** A node that comes from another ring may have been in contact with the departed nodes there. */
  installing(): void {
    const { formingMembers, transitional } = this.ring;
    if (formingMembers.length === transitional.length) return;
    this.lastConfirmed.clear();
    this.ended.clear();
  }
}
