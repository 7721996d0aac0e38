import type { Condition } from '../../base/conditions.js';
import type { Fencing } from '../../base/fencing.js';
import { durabilityOf, hasDisjointQuorums, type AuthorityLease, type Durability } from '../../host/durability.js';
import type { PluginContext, QuorumView } from '../../host/plugin.js';
import { REPLICATION } from '../conditions.js';

const UNPROTECTED = REPLICATION.raise('partitions-unprotected');

/**
 * Quorum for work that must not run twice. Where two quorate rings need not share a node and nothing fences, a node also needs the lease
 * of the coordination service, as the holder of a lock does. Its expiry has no event, so poll at least every 100 ms, as `QuorumGate` does.
 */
export class LeasedQuorum implements QuorumView {
  constructor(
    private readonly context: PluginContext,
    private readonly hasFencing: () => boolean,
  ) {}

  get quorate(): boolean {
    return this.context.quorum.quorate && this.lease?.isHeld !== false;
  }

  get wasQuorate(): boolean {
    const { quorum } = this.context;
    return (quorum.wasQuorate ?? quorum.quorate) && this.lease?.isHeld !== false;
  }

  /** @internal */
  get isProvisional(): boolean {
    return this.context.service?.<Fencing>('fence')?.isProvisional === true;
  }

  /** @internal No other ring has gone on in place of this one, although the leases of absent nodes may still run. */
  get hasAuthority(): boolean {
    return this.quorate && (this.lease ?? this.expectedLease)?.exclusiveAt !== Infinity;
  }

  /** Why a node that the provider calls quorate has no authority. */
  get obstacle(): string | undefined {
    if (!this.context.quorum.quorate || this.lease?.exclusiveAt !== Infinity) return undefined;
    const { state, text } = this.durability!.status;
    return state === 'unavailable' ? `another partition may be active: ${text}` : undefined;
  }

  /** Set if the lease is needed and cannot be had, so that only the provider decides. */
  get condition(): Condition | undefined {
    return this.isNeeded && this.lease === undefined ? UNPROTECTED : undefined;
  }

  /** The text of `condition`. */
  get warning(): string | undefined {
    return this.condition?.text;
  }

  /** Whether work may start: the leases of all absent nodes have ended, at least `delayMs` ago. */
  isExclusive(delayMs = 0): boolean {
    const lease = this.lease ?? this.expectedLease;
    return lease === undefined || this.context.clock.now() >= lease.exclusiveAt + delayMs;
  }

  /**
   * The context for a `ReplicatedEngine`, so that the side that may have done work wins a merge: the one with the lease, and not one
   * that has only waited for its startup fencing.
   */
  inContext(): PluginContext {
    return Object.create(this.context, { quorum: { value: this } }) as PluginContext;
  }

  private get isNeeded(): boolean {
    return hasDisjointQuorums(this.context.cluster?.rules()) && !this.hasFencing();
  }

  private get durability(): Durability | undefined {
    return durabilityOf(this.context.service?.<object>('coordination') ?? {});
  }

  /** Work that began without it would end as soon as this node's quorum device registers. */
  private get expectedLease(): AuthorityLease | undefined {
    const lease = this.durability?.lease;
    return lease?.isInUse === true && !this.hasFencing() ? lease : undefined;
  }

  private get lease(): AuthorityLease | undefined {
    const lease = this.isNeeded ? this.durability?.lease : undefined;
    return lease?.isSupported === true ? lease : undefined;
  }
}
