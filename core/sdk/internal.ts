/**
 * The code that the bundled plugins share with the core: `import ... from 'chorale/sdk/internal'`. Any release may change it.
 */
export { OVERHEAD_BYTES } from '../base/ais-limits.js';
export { fillWith, lengthOf, uninitialized } from '../base/bytes.js';
export { printedConditions } from '../base/conditions.js';
export { listsService } from '../base/configuration.js';
export { BELOW_WRAP, counterStart, nextNumber } from '../base/counters.js';
export type { FabricPort } from '../base/fencing.js';
export { KNOWN_GROUPS } from '../base/known-groups.js';
export { SEVERITIES as LOG_SEVERITIES } from '../base/logger.js';
export type { ProgramState } from '../base/processes.js';
export {
  basisOf,
  hasNodeMajority,
  indispensableNodesOf,
  overlapOf,
  runtimeOverlapOf,
  voterCountOf,
} from '../base/quorum-overlap.js';
export type { Overlap, QuorumBasis } from '../base/quorum-overlap.js';
export { withName, withNames, type NodeNames } from '../base/node-list.js';
export { withoutPasswords } from '../base/passwords.js';
export type { RecoveryPlan } from '../base/recovery-plan.js';
export { sortedJson } from '../base/sorted-json.js';
export { hashOfText, hashPairOf } from '../base/text-hash.js';
export { oneStep } from '../base/turns.js';
export type { LiveVoting, Voting, VotingDevice } from '../base/voting.js';
export { withoutUnknownValues } from '../daemon/config/cluster-conf/unknown-values.js';
export { withCallerStack } from '../client/ais/library.js';
export type { ChangeSource } from '../client/command/change-source.js';
export { MAX_CHANGES, boundedLines, reversalOf } from '../client/protocol/change-history.js';
export type { PastChange } from '../client/protocol/change-history.js';
export { stays } from '../host/contract/departure.js';
export { MISREAD_FILE, SharedFlagsImport, UpgradedFile } from '../migrations/files/plugins.js';
export { hasDisjointQuorums } from '../host/contract/durability.js';
export type { Spelling } from '../migrations/files/plugins.js';
export { isReleasedFailure } from '../migrations/log-rules/recorded-texts.js';
export { resultBuffer } from '../platform/buffer-collection.js';
export { AgreedLimits, defaultCapacity } from '../replication/agreed-limits.js';
export type { ServiceCapacity } from '../replication/agreed-limits.js';
export { isFixedMajority } from '../host/authority/fixed-majority.js';
export { MARGIN, NOTICE_MS, holderLeaseMs } from '../host/authority/lease-times.js';
export { DURABLE } from '../replication/durable/mode.js';
export { HandleRights, checkNameRight } from '../replication/name-rights.js';
export type { RejoinRules } from '../replication/quorum/rejoin.js';
export { configuredVoting } from '../services/votequorum/voting.js';
export { AbsenceRecord } from './supervision/absence-record.js';
export { AgentAdvice, SYSTEMD_TIMEOUTS, advisedTimeoutOf, readAgentMetadata } from './supervision/agents/advice.js';
export type { AdvisedTimeouts } from './supervision/agents/advice.js';
export { CarrierWatch } from './supervision/carrier.js';
export type { CarrierReport, Reachable } from './supervision/carrier.js';
export { FailureAges } from './supervision/failure-ages.js';
export { countFailure, faultOn, forgetFault, noteInability, noteSuccess, penaltyOf } from './supervision/faults.js';
export type { Failure, FaultRecord } from './supervision/faults.js';
export { History } from './supervision/history.js';
export { deadLinkOf, floatingAddressOf, readLinks } from './supervision/links.js';
export type { FloatingAddress } from './supervision/links.js';
export { OutputLines } from './supervision/output-lines.js';
export { doubtOf } from './supervision/program-doubt.js';
export type { ProgramDoubt } from './supervision/program-doubt.js';
export { RETRY_MEMORY_MS, StopFailureFencing, retryPauseMs } from './supervision/recovery.js';
export { TakeoverGate, clearanceOf } from './supervision/takeover.js';
export { frozenObstacle, supervisionWarnings } from './supervision/warnings.js';
export type { Supervised } from './supervision/warnings.js';
export type { BundledHostCheck } from '../host/contract/plugin.js';
export { outageCondition } from '../host/contract/workload.js';
export { decodeText } from '../base/text-encoding.js';
export { nearest } from '../base/nearest.js';
export { every } from '../host/contract/engine-module.js';
export {
  ADMINISTERED,
  CHECKPOINT_TABLE,
  CLUSTER_PORTS,
  DELAYED_CALLS,
  DEVICE_VOTES,
  LEASE_GUARD,
  LOCKED_WRITES,
  LOCK_TABLE,
  MISSED_CHANGES,
  PROCESS_GROUPS,
  PROGRAM_USERS,
  QUORUM,
  QUORUM_PROVIDER,
  REJOIN_GUARD,
  UNLOAD_GUARD,
} from '../host/contract/roles.js';
export type {
  DelayedCalls,
  LockedWrites,
  ProcessGroups,
  QuorumForecast,
  QuorumService,
} from '../host/contract/roles.js';
export { role } from '../host/contract/tokens.js';
export type { CmapEngine } from '../services/cmap/engine.js';
export { CMAP } from '../services/tokens.js';
