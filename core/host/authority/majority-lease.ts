import type { Clock } from '../../base/clock.js';
import type { RingContact } from '../../base/ring.js';
import type { HolderLease } from './authority.js';
import { NOTICE_MS, holderLeaseMs, leaseEndOf } from './lease-times.js';

/** The holder lease where the voters are fixed. Any two majorities of them share a node, so nothing has to be stored. */
export class MajorityLease implements HolderLease {
  /** `confirmedAt` when the majority was lost. Undefined while the ring renews the lease. */
  private lastConfirmedAt: number | undefined = -Infinity;
  /** The members of the last ring with a majority. Undefined if another ring may have had one since. */
  private holders: readonly number[] | undefined;
  private hasLostHolder = false;
  /** By node: the end of its lease. */
  private readonly ends = new Map<number, number>();

  /** @param isUnopposed no majority can do without this node */
  constructor(
    private readonly clock: Clock,
    private readonly contact: RingContact,
    private readonly isUnopposed: () => boolean,
  ) {}

  get confirmedAt(): number {
    return this.lastConfirmedAt ?? (this.isUnopposed() ? this.clock.now() : this.contact.confirmedAt());
  }

  get lengthMs(): number {
    return holderLeaseMs(this.contact, undefined);
  }

  get isHeld(): boolean {
    return this.lastConfirmedAt === undefined && this.clock.now() < this.confirmedAt + this.lengthMs;
  }

  get exclusiveAt(): number {
    return this.holders === undefined || this.hasLostHolder ? Infinity : Math.max(...this.ends.values());
  }

  /** All other nodes may be on another ring. */
  keepOnly(nodes: readonly number[]): void {
    this.hasLostHolder ||= this.holders?.some((node) => !nodes.includes(node)) === true;
  }

  majorityLost(): void {
    this.lastConfirmedAt = this.confirmedAt;
    this.holders = undefined;
  }

  /** A synchronized ring has a majority. `others`: all nodes that may have been on another ring with one. */
  majorityFound(members: readonly number[], others: readonly number[]): void {
    const { ends, contact, lengthMs } = this;
    const now = this.clock.now();
    // A node that is back has learned of its loss, and only its programs may not have.
    for (const [node, end] of ends) if (members.includes(node)) ends.set(node, Math.min(end, now + NOTICE_MS));
    for (const node of this.holders ?? others) {
      if (members.includes(node)) continue;
      ends.set(node, Math.max(ends.get(node) ?? -Infinity, leaseEndOf(node, lengthMs, contact, now)));
    }
    this.holders = members;
    this.hasLostHolder = false;
    this.lastConfirmedAt = undefined;
  }
}
