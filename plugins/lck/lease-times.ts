import {
  authorityOf,
  ringExtension,
  type Authority,
  type Participant,
  type PluginContext,
  type RingContact,
} from 'chorale/sdk/engine';
import { MARGIN, NOTICE_MS, holderLeaseMs, isFixedMajority } from 'chorale/sdk/internal';

/** A satellite keeps a link that is silent for up to four heartbeats, however quickly the ring detects failures. */
const MIN_SATELLITE_LEASE_MS = 5000;
const MAX_GRACE_MS = 500;

/** The time that a library waits for a renewal after it has seen its lease run out, because it may have been paused with its daemon. */
export function graceOf(leaseMs: number): number {
  return Math.min(MAX_GRACE_MS, Math.ceil(leaseMs / 4));
}

/**
 * The times of the holder lease, on this node's clock. The invariant: a holder's library gives up before any node passes its locks on,
 * because both count from the time at which the holder's node was last sure of its ring.
 */
export class LeaseTimes {
  private readonly contact: RingContact;
  private readonly authority: Authority;
  /** The lease of each node as of its last synchronization, and this node's `timeoutMs` then. */
  private readonly announced = new Map<number, { readonly leaseMs: number; readonly timeoutMs: number }>();
  /** Members have left, and may have the authority. Until this node knows that it has, its new ring confirms nothing. */
  private doubt: { confirmedAt: number; isActivated: boolean } | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly requiresQuorum: () => boolean,
  ) {
    this.contact = ringExtension(context.ring, 'contact');
    this.authority = authorityOf(context);
    this.authority.follow(() => this.resolveDoubt());
  }

  /** The start of a lease that is given now. */
  get confirmedAt(): number {
    this.resolveDoubt();
    const confirmedAt = this.contact.confirmedAt();
    if (this.requiresQuorum()) return this.doubt?.confirmedAt ?? confirmedAt;
    // A node that serves in any partition keeps its holders, however long its next ring takes to form.
    return Math.max(confirmedAt, this.context.clock.now() - this.lengthMs(false) / 2);
  }

  /** Whether nodes outside this ring could get quorum, and promise exclusive locks. */
  get hasRivals(): boolean {
    return this.requiresQuorum() && this.context.cluster?.rules().votes.size !== 1;
  }

  lengthMs(isSatellite: boolean): number {
    const device = this.requiresQuorum() ? this.context.cluster?.rules().tieBreaker?.device : undefined;
    return Math.max(holderLeaseMs(this.contact, device), isSatellite ? MIN_SATELLITE_LEASE_MS : 0);
  }

  /** Adds this node's lease to the JSON object of its announcement. The next ring may have other timeouts. */
  announce(announcement: Uint8Array): Uint8Array {
    return new TextEncoder().encode(JSON.stringify({ ...fieldsOf(announcement), lease_ms: this.lengthMs(false) }));
  }

  membersLeft(survivors: readonly number[]): void {
    // The survivors have been on no other ring. If they are a majority, the holders need not outlast the synchronization unconfirmed.
    const rules = this.context.cluster?.rules();
    if (this.doubt === undefined && rules !== undefined && isFixedMajority(survivors, rules)) return;
    // An activated ring without quorum has no holders left.
    if (this.doubt?.isActivated !== false) this.doubt = { confirmedAt: this.contact.confirmedAt(), isActivated: false };
  }

  activated(participants: ReadonlyMap<number, Participant>): void {
    if (this.doubt !== undefined) this.doubt.isActivated = true;
    this.resolveDoubtWhenSynchronized();
    const { timeoutMs } = this.contact;
    for (const [node, { announcement }] of participants) {
      const { lease_ms: leaseMs } = fieldsOf(announcement);
      if (Number.isSafeInteger(leaseMs)) this.announced.set(node, { leaseMs: leaseMs as number, timeoutMs });
    }
  }

  /**
   * The time from now until a lost holder of `node` knows of its loss.
   * @param isDisconnected that node has closed the holder's connection, which a satellite may not notice
   */
  waitMs(node: number, isSatellite: boolean, isDisconnected: boolean): number {
    const { contact, context } = this;
    if (!isSatellite && (isDisconnected || contact.hasEnded(node))) return NOTICE_MS;
    const known = this.announced.get(node);
    // A reload can raise the timeouts without a synchronization.
    const ringMs = known ? known.leaseMs * Math.max(1, contact.timeoutMs / known.timeoutMs) : this.lengthMs(false);
    const leaseMs = Math.max(ringMs, isSatellite ? MIN_SATELLITE_LEASE_MS : 0);
    const elapsedMs = Math.max(0, context.clock.now() - contact.lastConfirmedBy(node));
    return Math.max(NOTICE_MS, MARGIN * (leaseMs + graceOf(leaseMs)) - elapsedMs);
  }

  private resolveDoubt(): void {
    const { doubt, authority } = this;
    if (doubt?.isActivated !== true || this.context.ring.synchronizing) return;
    if (authority.mayDecide) this.doubt = undefined;
    // Half of a pair keeps its holders for as long as it keeps its other work.
    else if (authority.mayAct) doubt.confirmedAt = Math.max(doubt.confirmedAt, authority.lease.confirmedAt);
  }

  /** A node without holders does not ask for `confirmedAt`, and its next grant may fall into a later synchronization. */
  private resolveDoubtWhenSynchronized(): void {
    const { ring } = this.context;
    if (this.doubt?.isActivated !== true || !this.requiresQuorum()) return;
    if (ring.synchronizing) ring.whenRoom(() => this.resolveDoubtWhenSynchronized());
    else this.resolveDoubt();
  }
}

function fieldsOf(announcement: Uint8Array): Record<string, unknown> {
  return JSON.parse(new TextDecoder().decode(announcement)) as Record<string, unknown>;
}
