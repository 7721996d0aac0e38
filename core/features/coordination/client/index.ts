/**
 * The client for applications: `import { connect } from 'chorale'`.
 *
 * @packageDocumentation
 */
export { ClusterError } from '../../../client/protocol/cluster-error.js';
export type { ClusterErrorCode } from '../../../client/protocol/cluster-error.js';
export type { EmbeddedNode } from '../../../client/embedded/embedded-node.js';
export type { EmbeddedOptions, NodeAddress, StartNodeOptions } from '../../../client/embedded/options.js';
export { startNode } from './start-node.js';
export type { EmbeddedCluster } from './start-node.js';
export type { SessionBindings, SessionOptions } from '../../../client/session/session-client.js';
export type { CloseOptions, Cluster, ClusterEvents } from './cluster.js';
export { connect } from './connect.js';
export type { ConnectOptions } from './connect.js';
export type {
  DurableMap,
  MapCondition,
  MapEntry,
  MapLifetime,
  MapReadOptions,
  MapStep,
  MapWatchOptions,
} from './map.js';
export type { Member, Members } from './members.js';
export type { Message, Subscription, Topic } from './topics.js';
export type { Candidate, Election, Hold, Leader, Lock, LockOptions, LockStatus, Work } from './locks.js';
export type { WaitOptions } from './options.js';
export type { AddOptions, FailedJob, Queue, QueueStats, RetryOptions, TakeOptions } from './queue.js';
export type { Job } from './workers.js';
export type { JsonValue, Value } from '../protocol/values.js';
export type { ServiceClient } from './services.js';
export type { FailedTimer, FailedTimers } from './failed-timers.js';
