import {
  authorityOf,
  ringExtension,
  type Authority,
  type DirectivePath,
  type Fencing,
  type PluginContext,
  type QuorumView,
} from 'chorale/sdk/engine';

const REQUIRE_QUORUM: DirectivePath = 'ais.require_quorum';

/** AMF's view of the node's authority. With `require_quorum: no`, only the quorum provider decides, as in openais. */
export class Permission implements QuorumView {
  readonly authority: Authority;
  /** The time at which the process helper kills the components. */
  deadlineMs = Infinity;

  constructor(
    private readonly context: PluginContext,
    private readonly fencing: () => Fencing | undefined,
  ) {
    this.authority = authorityOf(context);
  }

  /** This node may run components. */
  get quorate(): boolean {
    const { authority, deadlineMs } = this;
    if (this.isWaived) return authority.provider.quorate;
    return authority.mayAct && this.context.clock.now() < deadlineMs;
  }

  /** The side that may have done work wins a merge. */
  get wasQuorate(): boolean {
    const { provider, hasDecided } = this.authority;
    return this.isWaived ? (provider.wasQuorate ?? provider.quorate) : hasDecided;
  }

  /** A side that has only waited for its startup fencing has done none. */
  get isProvisional(): boolean {
    return this.fencing()?.isProvisional === true;
  }

  /** This node may begin to serve, and may activate work that no absent node has had. */
  get mayDecide(): boolean {
    return this.quorate && (this.isWaived || this.authority.mayDecide);
  }

  /** The leases of all absent nodes have ended, at least `delayMs` ago. */
  mayTakeOver(delayMs = 0): boolean {
    return this.mayDecide && (this.isWaived || this.authority.mayTakeOver(delayMs));
  }

  /** Why a node that the provider calls quorate may not decide. */
  get obstacle(): string | undefined {
    return this.isWaived || !this.authority.provider.quorate ? undefined : this.authority.obstacle;
  }

  /**
   * The process helper of each member follows its ring lease, which expires before the others form a ring. Unlike the holder lease,
   * that is renewed while the daemon is busy.
   */
  get hasRingLeases(): boolean {
    const { ring, cluster } = this.context;
    return ringExtension(ring, 'contact').leaseMs > 0 && cluster?.rules().lacksProvider !== true;
  }

  /** The time by which the components must have ended, unless the holder lease is renewed. */
  get leaseEndMs(): number {
    const isOnlyNode = this.context.cluster?.rules().votes.size === 1;
    if (this.isWaived || isOnlyNode || this.hasRingLeases) return Infinity;
    const { confirmedAt, lengthMs } = this.authority.lease;
    return confirmedAt + lengthMs;
  }

  /** An operator has declared that this absent node is off. */
  isAcknowledged(node: number): boolean {
    return this.authority.isFenced(node);
  }

  /** `require_quorum: no` is written. */
  get isWaived(): boolean {
    return this.context.configuration?.get(REQUIRE_QUORUM) === 'no';
  }
}
