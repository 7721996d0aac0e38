/**
 * Runs OCF resource agents, init scripts and systemd units from an engine: `import ... from 'chorale/sdk/agents'`.
 *
 * @packageDocumentation
 */

export type { RecordDisk, RecordRequest, RecordResult, StoredRecord } from '../base/record-disk.js';
export { CarrierWatch } from '../supervision/carrier.js';
export type { CarrierReport, Reachable } from '../supervision/carrier.js';
export { countFailure, faultOn, forgetFault, noteInability, noteSuccess, penaltyOf } from '../supervision/faults.js';
export type { Failure, FaultRecord } from '../supervision/faults.js';
export { History } from '../supervision/history.js';
export { deadLinkOf, floatingAddressOf, readLinks } from '../supervision/links.js';
export type { FloatingAddress } from '../supervision/links.js';
export { frozenObstacle, supervisionWarnings } from '../supervision/warnings.js';
export type { Supervised } from '../supervision/warnings.js';
export { RETRY_MEMORY_MS, StopFailureFencing, retryPauseMs } from '../supervision/recovery.js';
export type { StopFailureFencingOptions } from '../supervision/recovery.js';
export { StartRecords } from '../supervision/start-records.js';
export type { StartRecordsOptions } from '../supervision/start-records.js';
export { TakeoverGate, clearanceOf } from '../supervision/takeover.js';

export { OCF_ROOT, OcfCode, agentName, ocfCodeText, parseResourceAgent } from '../supervision/agents/agent.js';
export type { ActionResult, ResourceAction, ResourceAgent } from '../supervision/agents/agent.js';
export { AgentAdvice, SYSTEMD_TIMEOUTS, advisedTimeoutOf, readAgentMetadata } from '../supervision/agents/advice.js';
export type { AdvisedTimeouts } from '../supervision/agents/advice.js';
export type { GuardEvents, StopGuard } from '../supervision/agents/guard.js';
export { parseAgentMetadata } from '../supervision/agents/metadata.js';
export type { AdvisedAction, AgentMetadata, AgentParameter } from '../supervision/agents/metadata.js';
export { hasSucceeded, resourceStateOf } from '../supervision/agents/results.js';
export type { ResourceState, ResultCode } from '../supervision/agents/results.js';
export { AgentRunner } from '../supervision/agents/runner.js';
export type { RunningAction } from '../supervision/agents/runner.js';
