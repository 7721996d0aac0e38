/**
 * The tokens through which the core and the bundled plugins find each other's services. An engine has a role if its module lists the
 * token in `provides`, so a new feature adds a role here and leaves `ServiceEngine` as it is.
 */
import type { ClusterPorts } from '../../base/cluster-ports.js';
import type { QuorumReport } from '../../base/quorum-report.js';
import type { RequestMerging } from '../../client/protocol/list.js';
import type { Departure, DepartureAnswer, ServiceAnswer } from './departure.js';
import type { QuorumView } from './plugin.js';
import type { Client } from './client-handling.js';
import { capability, role } from './tokens.js';
import type { Upgrade } from './durability.js';

/** The quorum service, which has the provider's last decision. */
export interface QuorumService extends QuorumView {
  /** Without a provider every partition is quorate. */
  readonly hasProvider: boolean;
  /** Returns the function that ends the subscription. */
  onReport(listener: (report: QuorumReport) => void): () => void;
}
export const QUORUM = capability<QuorumService>('quorum');

/** The cfg service, which stops nodes. */
export interface NodeStopper {
  evict(nodeId: number, reason: string): void;
  exit(exitCode: number, reason: string): void;
}
export const NODE_STOPPER = role<NodeStopper>('NodeStopper');

/** The process groups of the ring, by which a node sees whether Pacemaker, DLM or fenced run. */
export interface ProcessGroups {
  nodesOf(group: string): number[];
}
export const PROCESS_GROUPS = role<ProcessGroups>('ProcessGroups');

/** A durable service whose epochs store the voters for the node's authority. */
export const VOTER_STORE = role<object>('VoterStore');

/** The other nodes, as a stopping node sees them. */
export interface StopPeers {
  announceStop(hasHandedOver: boolean): void;
  /** Gets one service's answers from the members that stay. */
  askRemaining(departure: Departure, service: string, done: (answers: readonly ServiceAnswer[]) => void): void;
  /** The other members that stop, and those of them that still have workloads. */
  readonly stopping: readonly number[];
  readonly handingOver: readonly number[];
  /** The members that stop or are drained. */
  readonly gone: readonly number[];
  /** The members whose stop has not been delivered, at first including this node. */
  readonly running: readonly number[];
  /** `token` + `consensus`. */
  readonly ringTimeoutMs: number;
  /** False while a ring forms or synchronizes. */
  readonly isStable: boolean;
  /** An obstacle may end within seconds: a ring is forming, an absent node runs, or none is absent and one stays. */
  mayImprove(): boolean;
}
export const STOP_COORDINATOR = role<{ readonly stopPeers: StopPeers }>('StopCoordinator');

/** A quorum provider that can tell whether the other nodes keep their quorum. */
export interface QuorumForecast {
  checkDeparture(departure: Departure): DepartureAnswer;
}
export const QUORUM_PROVIDER = role<QuorumForecast>('QuorumProvider');

export interface DeviceVotes {
  /** The remaining members need a vote that each knows only for itself, so this node's answer says nothing about them. */
  needsDeviceVotes(departure: Departure): boolean;
}
export const DEVICE_VOTES = role<DeviceVotes>('DeviceVotes');

export const CLUSTER_PORTS = role<ClusterPorts>('ClusterPorts');

export interface Administered {
  /** By id: the names of the requests that the host logs with the caller's uid and pid. */
  readonly administrativeRequests: Readonly<Record<number, string>>;
}
export const ADMINISTERED = role<Administered>('Administered');

export interface ReplicatedRequests {
  /** By id: see `ClientService.isReplicated`. */
  readonly replicated: ReadonlySet<number>;
}
export const REPLICATED_REQUESTS = role<ReplicatedRequests>('ReplicatedRequests');

/** A service whose clients send and receive streams of messages. */
export interface MessageStreams {
  /** Lets the transport hand over a client's consecutive `unanswered` requests of one kind as one list request. */
  readonly merging?: RequestMerging | undefined;
  /** A client that gets shared events has a new ReaderState. */
  clientBacklog(client: Client, state: number): void;
  /** The client has closed its connection, and its last requests still wait. */
  clientExiting(client: Client): void;
}
export const MESSAGE_STREAMS = role<MessageStreams>('MessageStreams');

export interface ProgramUsers {
  /** The users, by name or number, as whom the service runs programs on this node. Each is granted the service, and writing below the prefix. */
  programUsers(): readonly (readonly [user: string, prefix: string])[];
}
export const PROGRAM_USERS = role<ProgramUsers>('ProgramUsers');

/** A service that stores its state itself. */
export interface MissedChanges {
  /** Carries out `chorale accept-loss`. Returns the reason if it refuses. */
  acceptMissedChanges(): string | undefined;
}
export const MISSED_CHANGES = role<MissedChanges>('MissedChanges');

export interface UnloadGuard {
  /** The reason why no operator, reload or push may remove this service now, with the remedy. */
  readonly obstacleToUnload: string | undefined;
}
export const UNLOAD_GUARD = role<UnloadGuard>('UnloadGuard');

export interface RejoinGuard {
  /** No node that works again may be kept outside the ring, because it would be switched off meanwhile. */
  readonly mustRejoinAtOnce: boolean;
}
export const REJOIN_GUARD = role<RejoinGuard>('RejoinGuard');

export interface LeaseGuard {
  /** The reason why this node must offer no leases. */
  readonly obstacleToLeases: string | undefined;
}
export const LEASE_GUARD = role<LeaseGuard>('LeaseGuard');

/** The service that stores deployments. A user's plugin may have its name, so the name does not identify it. */
export const DEPLOYMENT_STORE = role<{ readonly deployedNames: readonly string[] }>('DeploymentStore');

/** The service that serves `connect()`. The statistics show its leader, and operators accept a loss under its name. */
export const COORDINATION_PROVIDER = role<object>('CoordinationProvider');

/** The engine of a defined service. It has no token, because its manifest belongs to a user and has no module. */
export interface Upgradable {
  readonly upgrade: Upgrade;
}

/** A service whose state a program may protect with a lock of another service. */
export interface LockedWrites {
  /** The process of this client has lost a lock, so its present clients of this service may no longer write. */
  refuseWritesOfProcess(holder: Client): void;
}
export const LOCKED_WRITES = role<LockedWrites>('LockedWrites');

/** A service that supervised programs call. A program that waits for it must not fail its health check. */
export interface DelayedCalls {
  /** Requests wait, because the service transfers its state. */
  readonly isTransferring: boolean;
}
export const DELAYED_CALLS = role<DelayedCalls>('DelayedCalls');

/** A service whose dump fills a table of the status page, with one entry for each name. */
export interface PageTable {
  dump(maxEntries: number): unknown;
}
export const LOCK_TABLE = role<PageTable>('LockTable');
export const CHECKPOINT_TABLE = role<PageTable>('CheckpointTable');
