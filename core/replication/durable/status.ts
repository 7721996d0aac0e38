import { withWarnings, type Condition } from '../../base/conditions.js';
import { nodeList, withName } from '../../base/node-list.js';
import type { DurabilityStatus } from '../../host/contract/durability.js';
import { REPLICATION } from '../conditions.js';
import type { Availability } from './availability.js';
import type { DirectCounters } from './direct/counters.js';
import type { Divergence } from './divergence.js';
import type { Epoch } from './epoch.js';
import type { LocalCopy } from './local-copy.js';
import { DISKS_FAIL } from './requests.js';
import { EPOCH_STEP } from './wire.js';

export interface StatusSources<S> {
  readonly epoch: Epoch<S> | undefined;
  readonly availability: Availability;
  /** Some member's state has had a change. */
  readonly isUsed: boolean;
  /** Empty if the other members count. */
  readonly faultsOfOthers: string;
  readonly counters: DirectCounters;
}

/** Whether the operator has to act. The loss of quorum has its own warning, and a service that nobody has used is not missed. */
export function needsOperator({ state, reason }: Availability, isUsed: boolean): boolean {
  return state === 'unavailable' && reason !== 'no-quorum' && isUsed;
}

function codeOf({ state, reason, awaitsChanges, awaitsLog }: Availability) {
  if (state !== 'unavailable') return undefined;
  if (awaitsChanges || awaitsLog) return 'durable-awaits-absent-node';
  return reason === 'conflict' ? 'durable-states-conflict' : 'durable-unavailable';
}

export function statusOf<S>(
  copy: LocalCopy<S>,
  divergence: Divergence<S>,
  sources: StatusSources<S>,
): DurabilityStatus {
  const { epoch, availability, isUsed, faultsOfOthers } = sources;
  const { name } = copy.service;
  const { nodeId } = copy.context;
  const node = withName(nodeId, copy.context.log);
  const { log, machine, damage } = copy;
  const { health, sizes } = log;
  const voters = machine.start?.voters;
  const { stoppedNodes, dispute, remedy } = divergence;
  const { doubt } = copy.replay;
  const code = codeOf(availability);
  const warnings: Condition[] = [];
  if (stoppedNodes.length > 0)
    warnings.push(REPLICATION.raise('durable-diverged', { name, nodes: nodeList(stoppedNodes, copy.context.log) }));
  if (dispute !== undefined)
    warnings.push(REPLICATION.raise('durable-states-differ', { name, difference: dispute.cause, remedy }));
  if (doubt !== undefined) warnings.push(REPLICATION.raise('durable-replay-differs', { name, doubt }));
  const isExplained = dispute !== undefined && availability.text === divergence.refusal?.text;
  if (needsOperator(availability, isUsed) && !isExplained)
    warnings.push(REPLICATION.raise(code!, { name, cause: availability.text }));
  else if (epoch?.canCommit === false && isUsed)
    warnings.push(REPLICATION.raise('durable-refuses-changes', { name, cause: DISKS_FAIL }));
  if (damage !== undefined) warnings.push(REPLICATION.raise('durable-state-damaged', { name, node, damage }));
  if (health.state !== 'ok') {
    const problem = health.problem === undefined ? '' : ` (${health.problem})`;
    warnings.push(REPLICATION.raise('durable-disk-failing', { name, node, state: health.state + problem }));
  }
  if (isUsed && faultsOfOthers !== '')
    warnings.push(REPLICATION.raise('durable-member-not-counting', { name, cause: faultsOfOthers }));
  if (log.space.isLow) warnings.push(REPLICATION.raise('durable-disk-nearly-full', { name, node }));
  return {
    state: availability.state,
    text: availability.text,
    isUsed,
    epoch: Math.floor(log.last.epoch / EPOCH_STEP),
    revision: machine.revision,
    unsynced: log.lastIndex - log.durableIndex,
    voters: voters?.nodes.filter((_, at) => voters.votes[at]! > 0) ?? [],
    unanimous: voters?.unanimous ?? false,
    counts: health.state === 'ok' && epoch?.durable.has(nodeId) === true && voters?.nodes.includes(nodeId) === true,
    canCommit: epoch?.canCommit ?? true,
    disk: health.state,
    logBytes: sizes.entries,
    snapshotBytes: sizes.snapshot,
    diverged: divergence.isSuspect,
    checkedRevision: copy.metadata.checkpoint?.revision ?? 0,
    direct: { leader: epoch?.direct?.leader ?? 0, ...sources.counters },
    ...(code !== undefined && { code }),
    ...withWarnings(warnings),
  };
}
