/**
 * The API for service engines: `import ... from 'chorale/sdk/engine'`. This part of `chorale/sdk` does not load the ring protocol, so
 * a package can export its engine beside its client library.
 *
 * @packageDocumentation
 */

// Plugins
export { SDK_VERSION, definePlugin } from '../../host/contract/plugin.js';
export { defineModule, engineModule, optional } from '../../host/contract/engine-module.js';
export type { Dependencies, EngineDefinition, Injected, LateDependency } from '../../host/contract/engine-module.js';
export type { ClientHandling } from '../../host/contract/client-handling.js';
export type { QuorumProvider } from '../../host/contract/quorum-provider.js';
export type { Engine } from '../../host/contract/service-engine.js';
export type { Workloads } from '../../host/contract/workloads.js';
export { moduleFile } from '../../base/module-file.js';
export type {
  CheckedPlugin,
  Plugin,
  PluginContext,
  PluginManifest,
  PluginSettings,
  QuorumView,
} from '../../host/contract/plugin.js';
export { capability, tokens } from '../../host/contract/tokens.js';
export { FIRST_OWN_SERVICE_ID, SERVICE_ID_LIMIT } from '../../host/contract/service-engine.js';
export { ringExtension } from '../../host/contract/service-ring.js';
export type { Client, RequestHandler } from '../../host/contract/client-handling.js';
export type { RingExtensionName, ServiceRing, ServiceRingExtensions } from '../../host/contract/service-ring.js';
export type { ServiceEngine } from '../../host/contract/service-engine.js';
export type { Synchronous } from '../../base/synchronous.js';
export type { Departure, DepartureAnswer } from '../../host/contract/departure.js';
export type { Losses, NextSettings } from '../../host/contract/losses.js';
export type { NodeReference, NodeReferences } from '../../host/contract/node-references.js';
export { PluginError } from '../../host/contract/errors.js';
export type { PluginErrorCode } from '../../host/contract/errors.js';
export type { SyncParticipant } from '../../host/sync/participant.js';
export type { PluginMachine } from '../../host/contract/plugin-machine.js';
export type {
  HttpOperation,
  ListCell,
  OperationContext,
  OperationRequest,
  PluginEvent,
  PluginList,
  PluginMetric,
  PluginMonitoring,
  StatusSection,
} from '../../host/contract/plugin-monitoring.js';
export { defineConditions, withWarnings } from '../../base/conditions.js';
export type { Condition, ConditionDefinition, ConditionSeverity, ConditionTable } from '../../base/conditions.js';
export type { Workload, WorkloadOutage } from '../../host/contract/workload.js';
export type { ListedProcess } from '../../client/protocol/lists.js';

// Replicated state
export { latestGeneration, rulesOf } from '../../replication/rules.js';
export type { Rules } from '../../replication/rules.js';
export { LATER, ReplicatedEngine, mayLive, speaksFor } from '../../replication/replicated-engine.js';
export type { Activation, EngineIdentity, OrderedContext, ReplyTo } from '../../replication/replicated-engine.js';
export { DurableEngine } from '../../replication/durable/durable-engine.js';
export type { Availability, UnavailableReason } from '../../replication/durable/availability.js';
export { authorityOf } from '../../host/authority/authority.js';
export type { Authority, HolderLease } from '../../host/authority/authority.js';
export { LeasedQuorum } from '../../replication/durable/leased-quorum.js';
export type { ClusterView, DeviceVote, QuorumRules } from '../../host/contract/durability.js';
export type { Branch, Participant } from '../../replication/state-transfer.js';
export type { LazyRecord, SnapshotRecord } from '../../replication/snapshot-blocks.js';
export { collectRecords } from '../../replication/records.js';
export { nodeOfOwner, openKey, runOfOwner } from '../../replication/owner.js';
export type { OwnerId } from '../../replication/owner.js';
export { assertFromNode, assertPrivileged, isFromNode, isPrivileged } from '../../replication/access.js';
export type { SendOutcome } from '../../replication/direct-messages/direct-messages.js';
export { Expiries } from '../../replication/expiries.js';

// Long work
export { jsonInSteps } from '../../base/json-in-steps.js';
export { finishSteps } from '../../base/turns.js';
export type { Steps, TurnQueue, TurnTask, Turns } from '../../base/turns.js';
export { turnsOf } from '../../host/turns/scheduler.js';

// The ring
export { Guarantee, formatRingId, sameRing } from '../../base/ring.js';
export type { Configuration, MessageReceiver, RingContact, RingId } from '../../base/ring.js';

// Dependencies of an engine
export { clusterIdOf } from '../../base/cluster-id.js';
export { first } from '../../base/first.js';
export { ipBytes } from '../../base/ip-bytes.js';
export type { Clock, Timer } from '../../base/clock.js';
export type { Entropy } from '../../base/entropy.js';
export type { Ballot } from '../../base/leases.js';
export { silentLogger } from '../../base/logger.js';
export type { Logger, LoggerOf, Severity } from '../../base/logger.js';
export type { DiskFile, DiskRequest, DiskResult, ServiceDisk } from '../../base/service-disk.js';
export type { Store } from '../../base/store.js';

// Supervision of programs
export { ProgramSupervisor, processEndText } from '../supervision/program-supervisor.js';
export type { ActionDone, SupervisedProgram } from '../supervision/program-supervisor.js';
export { QuorumGate } from '../supervision/quorum-gate.js';
export type { QuorumGateOptions } from '../supervision/quorum-gate.js';

// corosync.conf
export {
  directiveWord,
  itemsBelow,
  parseConfig,
  sectionsAt,
  valueIn,
  wordIn,
} from '../../daemon/config/syntax/tree.js';
export type { ParsedConfig } from '../../daemon/config/syntax/tree.js';
export type { ConfigLine, ConfigSection, ParsedLine, ParsedSection } from '../../base/config-tree.js';
export type { DirectivePath } from '../../base/directives/index.js';

// cluster.conf
export { isSecretParameter, maskedValue, secretsIn, withoutSecrets } from '../../base/passwords.js';
export {
  CLUSTER_DOCUMENT_KEY,
  CLUSTER_LINES_KEY,
  FENCING_DOCUMENT_KEY,
  childrenOf,
  parseClusterDocument,
} from '../../base/cluster-document.js';
export type { ClusterConf, ClusterElement } from '../../base/cluster-document.js';

// Capabilities that a plugin can require
export type { ClusterPorts } from '../../base/cluster-ports.js';
export type { ConfigurationView } from '../../base/configuration.js';
export type { FenceState, Fencing, LocalWork } from '../../base/fencing.js';
export type { Files } from '../../base/files.js';
export type { Machine } from '../../base/machine.js';
export type { Arming, Power, Watchdog } from '../../base/power.js';
export type {
  ProcessCommand,
  ProcessEnd,
  ProcessEvent,
  Processes,
  RunningProcess,
  WatchedEnd,
} from '../../base/processes.js';
export { listenForRequests } from '../../base/request-socket.js';
export type { RequestServer, SocketPeer } from '../../base/request-socket.js';
export { peerUserOf } from '../../base/sockets.js';
export type { ListenOptions, ListeningSocket, SocketEvent, Sockets } from '../../base/sockets.js';
export type { WorkerResult, Workers, WorkerTask } from '../../base/workers.js';
export type { NextConfiguration, NodeControl, ReloadOrder } from '../../base/node-control.js';
export type { QuorumReport, QuorumSeat } from '../../base/quorum-report.js';
export type { Capabilities, CapabilityUser } from '../../host/contract/capabilities.js';
export { allows } from '../../base/grant.js';
export type { AccessRule, Grant, NameRight } from '../../base/grant.js';
