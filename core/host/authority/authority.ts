import type { PluginContext, QuorumView } from '../contract/plugin.js';

/** @internal The service that stores the voters on a node without the coordination service. */
export const VOTER_RECORD = 'authority';
/** @internal The services that can store the voters. */
export const VOTER_SERVICES: readonly string[] = ['coordination', VOTER_RECORD];

/**
 * Whether this node may act. The rule: **its ring has a majority of the voters, or half of them and proof that the other half does not
 * act.** It holds with any quorum provider, and with none. The provider's flag alone does not show that: two rings can have it.
 */
export interface Authority {
  /** This node may go on with the work and the locks that it has. */
  readonly mayAct: boolean;
  /** Besides, the current ring is synchronized and has established that no other ring goes on, so it may change shared state. */
  readonly mayDecide: boolean;
  /** Besides, the leases of all absent nodes ended at least `delayMs` ago, so their work may start here. */
  mayTakeOver(delayMs?: number): boolean;
  /** Whether an absent node has been fenced since it left, or an operator has said on this node that it is off. It has no event. */
  isFenced(nodeId: number): boolean;
  /** The time for which no other node takes this node's work over. */
  readonly lease: HolderLease;
  /** Whether the last synchronized ring has had `mayDecide`. This ranks its state when partitions merge. */
  readonly hasDecided: boolean;
  /** The reason why this node waits, and the remedy. Undefined with `mayDecide`, and during a wait that ends by itself. */
  readonly obstacle: string | undefined;
  /** For a pair without fencing: the failures after which the survivor will have to wait, and for what. */
  readonly caveat: string | undefined;
  /** @internal Two rings can be quorate, and too few nodes can record the voters, as beside Corosync. Only the provider decides then. */
  readonly isUnprotected?: boolean;
  /**
   * @internal The wall clock, in milliseconds, when an operator last let this daemon's ring go on without nodes that may have gone on
   * alone. The members of that ring have the same value. Undefined where all quorums share a node.
   */
  readonly lossAcceptedAt?: number | undefined;
  /** Calls `listener` when `mayAct`, `mayDecide` or `obstacle` has changed, until the engine stops. The end of a lease has no event. */
  follow(listener: () => void): void;
  /** The quorum provider's own flag, which Corosync's libraries report. Always set without a provider. */
  readonly provider: QuorumView;
}

/** All times are on this node's clock. */
export interface HolderLease {
  /** The latest time at which no ring without this node had authority; -Infinity if this node has never had it. */
  readonly confirmedAt: number;
  /** The work of this node must have ended so long after `confirmedAt`. */
  readonly lengthMs: number;
  /** The time at which the leases of all absent nodes have ended; Infinity until this ring has established their absence. */
  readonly exclusiveAt: number;
}

/** The node's authority. In a context that a test has built without one, it follows `context.quorum`. */
export function authorityOf(context: PluginContext): Authority {
  return context.authority ?? authorityOfFlag(context);
}

/** @internal The context in which `quorum` is the provider's own flag, for an engine that establishes its authority itself. */
export function withProviderQuorum(context: PluginContext): PluginContext {
  return { ...context, quorum: authorityOf(context).provider };
}

function authorityOfFlag({ quorum, clock, cluster }: PluginContext): Authority {
  return {
    get mayAct() {
      return quorum.quorate;
    },
    get mayDecide() {
      return quorum.quorate;
    },
    mayTakeOver: () => quorum.quorate,
    isFenced: () => false,
    get lease() {
      return { confirmedAt: clock.now(), lengthMs: Infinity, exclusiveAt: quorum.quorate ? -Infinity : Infinity };
    },
    get hasDecided() {
      return quorum.wasQuorate ?? quorum.quorate;
    },
    obstacle: undefined,
    caveat: undefined,
    follow: (listener) => cluster?.followQuorum(listener),
    provider: quorum,
  };
}
