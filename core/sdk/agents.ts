/**
 * Runs OCF resource agents, init scripts and systemd units from an engine: `import ... from 'chorale/sdk/agents'`.
 *
 * @packageDocumentation
 */

export type { RecordDisk, RecordRequest, RecordResult, StoredRecord } from '../base/record-disk.js';
export { StartRecords } from './supervision/start-records.js';
export type { StartRecordsOptions } from './supervision/start-records.js';

export { OCF_ROOT, OcfCode, agentName, ocfCodeText, parseResourceAgent } from './supervision/agents/agent.js';
export type { ActionResult, ResourceAction, ResourceAgent } from './supervision/agents/agent.js';
export type { GuardEvents, StopGuard } from './supervision/agents/guard.js';
export { parseAgentMetadata } from './supervision/agents/metadata.js';
export type { AdvisedAction, AgentMetadata, AgentParameter } from './supervision/agents/metadata.js';
export { hasSucceeded, resourceStateOf } from './supervision/agents/results.js';
export type { ResourceState, ResultCode } from './supervision/agents/results.js';
export { AgentRunner } from './supervision/agents/runner.js';
export type { RunningAction } from './supervision/agents/runner.js';
