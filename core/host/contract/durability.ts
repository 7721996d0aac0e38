import type { Condition } from '../../base/conditions.js';
import type { Fencing } from '../../base/fencing.js';
import type { MessageView } from '../../base/message-view.js';
import type { PeerStates } from '../../base/peer-states.js';
import type { Configuration } from '../../base/ring.js';
import type { LiveVoting } from '../../base/voting.js';
import type { Departure, DepartureAnswer } from './departure.js';

/** The votes that the configuration gives to the nodes, which decide when a durable change is committed. */
export interface QuorumRules {
  /** By node id. Empty if there is no nodelist. */
  readonly votes: ReadonlyMap<number, number>;
  readonly ownVotes: number;
  /** The votes of the whole cluster. It matters only without a nodelist. */
  readonly expectedVotes: number;
  /** Two quorate rings need not share a node, as with `two_node`, a quorum device or a tie breaker. */
  readonly disjoint: boolean;
  /** @internal No quorum provider runs, so every ring is quorate. */
  readonly lacksProvider?: boolean;
  /** With `disjoint`: what decides between two halves of the voters. Default: the node with the lowest id. */
  readonly tieBreaker?: TieBreaker;
  /** @internal With `disjoint`: the fewest votes of nodes with which this node can stay quorate when other members leave. Default: any. */
  readonly quorumVotes?: number;
  /** @internal The same after a restart of this node. */
  readonly restartQuorumVotes?: number;
  /** @internal Whether a fencer has told the provider that it has fenced this absent node. */
  readonly isFenced?: (nodeId: number) => boolean;
  /** @internal The rule in detail. */
  readonly voting?: () => LiveVoting;
}

/** Whether two sides can be quorate at once under rules that do not rely on fencing to end one of them. */
export function hasDisjointQuorums(rules: QuorumRules | undefined): boolean {
  return rules?.disjoint === true && rules.tieBreaker?.by !== 'fencing';
}

/** @internal Whether the nodes are a pair, each half of which is quorate, or can become one because no nodelist says otherwise. */
export function mayBePair({ tieBreaker, lacksProvider, votes }: QuorumRules): boolean {
  return tieBreaker?.by === 'fencing' || (lacksProvider === true && (votes.size === 0 || votes.size === 2));
}

/** @internal Who says that an absent node has stopped. */
export type StopProof = 'fencing' | 'operator';

/** @internal This node's knowledge of the nodes that are not on its ring. */
export interface AbsentNodes {
  /** Something fences the nodes: the fence service with a method or a watchdog, Pacemaker, or fenced. */
  readonly hasFencer: boolean;
  /** A fencing of this node ends its programs, and does not just close its ports. */
  readonly endsWithFencing: boolean;
  proofOf(nodeId: number): StopProof | undefined;
}

export interface TieBreaker {
  /** With `fencing` both halves stay quorate, as with `two_node`. */
  readonly by: 'node' | 'device' | 'fencing';
  /** The voter with the lowest rank, a u32, breaks ties; among equal ranks, the one with the lowest id. */
  readonly rankOf?: (nodeId: number) => number;
  readonly device?: DeviceVote;
  /**
   * @internal For a device whose vote can count on both sides of a partition for a while: whether it has chosen this ring. Missing
   * unless this ring and the absent nodes would each be quorate with that vote.
   */
  readonly verdict?: 'pending' | 'won' | undefined;
}

/** The vote of a quorum device that withdraws it from one side before the other side can use it. */
export interface DeviceVote {
  /** The time since which the device has voted for this node without a break; Infinity if it does not. */
  readonly votesSince: number;
  /** The vote was given for the current ring, and is not left over from an earlier one. */
  readonly isForThisRing: boolean;
  /** The longest time from a node's failure to that vote, if the new ring takes `ringMs` to form. */
  maxDelayMs(ringMs: number): number;
}

/** The time for which no other ring takes over this node's work. All times are on this node's clock. */
export interface AuthorityLease {
  /** The latest time at which no ring without this node had committed an epoch; -Infinity before this node's first one. */
  readonly confirmedAt: number;
  readonly lengthMs: number;
  readonly isHeld: boolean;
  /** The time at which the leases of all absent nodes have ended; Infinity until this ring has committed their absence. */
  readonly exclusiveAt: number;
  /** False if the cluster has never had an epoch, because too few of its nodes run the service. */
  readonly isSupported: boolean;
  /** @internal See `Authority.lossAcceptedAt`. */
  readonly lossAcceptedAt?: number | undefined;
  /** @internal This node can tell by itself that no other ring has succeeded its last epoch. */
  readonly isUncontested?: boolean;
  /** @internal The last round's rule relies on leases. This node's own may differ until its quorum device has registered. */
  readonly isInUse?: boolean;
}

/** The cluster as a durable engine sees it. */
export interface ClusterView {
  /** The quorum provider's rules. Without a provider, every node of the cluster has one vote. */
  rules(): QuorumRules;
  /** Calls `listener` whenever `context.quorum` may have changed, until the engine stops. */
  followQuorum(listener: () => void): void;
  /** @internal */
  readonly absent?: AbsentNodes;
  /** @internal The present `tokens.Fencing`, for the base classes of engines, which have no module of their own. */
  fencing?(): Fencing | undefined;
  /** @internal Tells the node's authority that a replica's lease or availability may have changed. */
  leaseChanged?(): void;
  /** @internal The members that have not announced a planned stop. Undefined without the maintenance service. */
  runningMembers?(): readonly number[] | undefined;
  /** Missing on a node without a network. */
  readonly peerStates?: PeerStates | undefined;
  /** @internal See `ClusterIdentity` in sessions.proto. Missing on a node without a configuration. */
  readonly label?: (() => { readonly name: string; readonly configuration: string }) | undefined;
}

export interface DurabilityStatus {
  readonly state: 'serving' | 'recovering' | 'unavailable';
  /** Why the service is not serving. */
  readonly text: string;
  /** The state has had a change. */
  readonly isUsed: boolean;
  /** Counts the elections. */
  readonly epoch: number;
  /** The revision of this node's state. */
  readonly revision: number;
  /** The entries of the log that are not on this node's disk yet. */
  readonly unsynced: number;
  readonly voters: readonly number[];
  /** A commit needs all voters, not a majority. */
  readonly unanimous: boolean;
  /** This node's disk counts towards commits. */
  readonly counts: boolean;
  /** False while the disks of too many members fail. */
  readonly canCommit?: boolean;
  readonly disk: 'ok' | 'slow' | 'failing';
  readonly logBytes: number;
  readonly snapshotBytes: number;
  /** This node's state is known or suspected to differ from that of other members, or from what it was before a restart. */
  readonly diverged?: boolean;
  /** The revision of this node's last stored digest. */
  readonly checkedRevision?: number;
  /** @internal The member that orders the changes, or 0 for the ring, and the `DirectCounters`. */
  readonly direct?: Readonly<Record<'leader' | 'leaderChanges' | 'repairs' | 'multicasts', number>>;
  /** While the service is unavailable: the code of that condition. */
  readonly code?: string;
  readonly conditions: readonly Condition[];
  /** The texts of the conditions. */
  readonly warnings: readonly string[];
}

export interface RepairOptions {
  /** The node whose state is taken. Default: one of the majority. */
  readonly from?: number;
  /** This node's state is accepted as it is. */
  readonly keep?: boolean;
}

/** The part of a replica that still works after an entry of the log has isolated its engine. Its changes affect the next engine. */
export interface EntryFailures {
  /** Undefined unless an entry has failed. */
  readonly remedy: string | undefined;
  inherit(previous: EntryFailures): void;
  /** These two return the reason if they refuse. */
  skip(revision: number): string | undefined;
  discardState(): string | undefined;
  /** Reads a message for the isolated engine. Returns true if another node skips the failed entry. */
  observe(fn: number, message: MessageView): boolean;
}

/** The replica of a durable engine. The host calls it directly, so that no method of a subclass can hide an event from it. */
export interface Durability {
  readonly status: DurabilityStatus;
  /** The log index of the last change that this node has applied. */
  readonly applied: number;
  /** The service serves, and its committed voters are those of this node's configuration. */
  readonly isSettled: boolean;
  /** Calls `done` when this node has applied every change that was committed before, or with the reason why it cannot tell. */
  barrier(done: (error?: string) => void): void;
  /**
   * Lets a waiting ring go on with the latest state of its members, or discards this node's state if the ring serves without it.
   *
   * @param keep among states of different clusters, none of which can serve, chooses that of this node
   */
  acceptLoss(done: (error?: string) => void, keep?: boolean): void;
  readonly lease: AuthorityLease;
  /** @internal The reason why a quorate node has no lease, unless that passes by itself. */
  readonly obstacle?: string | undefined;
  prepareStop(done: () => void): void;
  /** @internal */
  checkDeparture(departure: Departure): DepartureAnswer;
  readonly failures: EntryFailures;
  /** @internal The state is empty or in the middle of the replay, so nothing may show it. */
  readonly isLoading?: boolean;
  /** @internal */
  readonly causal?: { readonly isStarting?: boolean } | undefined;
  /** Stores a digest of the state, against which the next engine checks its replay. */
  checkpoint(done: () => void): void;
  /** Ends a divergence of this node's state. */
  repair(options: RepairOptions, done: (error?: string) => void): void;
  /** @param version of the plugin */
  start(version?: string): void;
  /** @internal See `HostedService.startOnRing`. */
  startOnRing(configuration: Configuration): void;
  configurationChanged(configuration: Configuration): void;
  ringLeft(survivors: readonly number[]): void;
}

/** The key of a durable engine's `Durability`. `Symbol.for`, so that two copies of the SDK agree. */
export const DURABILITY = Symbol.for('chorale:durability');

/** Undefined unless the engine is durable. */
export function durabilityOf(engine: object): Durability | undefined {
  return (engine as { readonly [DURABILITY]?: Durability })[DURABILITY];
}

/** The upgrade status of a defined service: its installed version against that of its state. */
export interface Upgrade {
  readonly isMigrating: boolean;
  /** The state has a higher version. */
  readonly isOutdated: boolean;
  /** Why this version cannot serve without the operator's help. */
  readonly problem: string | undefined;
  /** A shortcoming with which this version serves nevertheless. */
  readonly warning?: string | undefined;
}
