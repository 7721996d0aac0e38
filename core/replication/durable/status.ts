import { nodeList } from '../../base/node-list.js';
import type { DurabilityStatus } from '../../host/durability.js';
import type { Availability } from './availability.js';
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
  readonly isTwoNode: boolean;
  /** Empty if the other members count. */
  readonly faultsOfOthers: string;
}

/** Whether the operator has to act. The loss of quorum has its own warning, and a service that nobody has used is not missed. */
export function needsOperator({ state, reason }: Availability, isUsed: boolean): boolean {
  return state === 'unavailable' && reason !== 'no-quorum' && isUsed;
}

export function statusOf<S>(
  copy: LocalCopy<S>,
  divergence: Divergence<S>,
  sources: StatusSources<S>,
): DurabilityStatus {
  const { epoch, availability, isUsed, isTwoNode, faultsOfOthers } = sources;
  const { name } = copy.service;
  const { nodeId } = copy.context;
  const { log, machine, damage } = copy;
  const { health, sizes } = log;
  const voters = machine.start?.voters;
  const { stoppedNodes, difference } = divergence;
  const { doubt } = copy.replay;
  const warnings = [];
  if (stoppedNodes.length > 0)
    warnings.push(
      `service ${name} has diverged on ${nodeList(stoppedNodes)}; run there: chorale plugin repair ${name}`,
    );
  if (difference !== undefined)
    warnings.push(
      `service ${name} has diverged, since ${difference}; choose one, and run on the others: chorale plugin repair ${name} --from NODE`,
    );
  if (doubt !== undefined)
    warnings.push(
      `service ${name} may have diverged, since ${doubt}; restore the previous code, or run: chorale plugin repair ${name} --keep`,
    );
  if (needsOperator(availability, isUsed)) warnings.push(`service ${name} is unavailable: ${availability.text}`);
  else if (epoch?.canCommit === false && isUsed) warnings.push(`service ${name} refuses changes: ${DISKS_FAIL}`);
  if (isUsed && !isTwoNode && availability.state === 'serving' && voters?.unanimous && voters.tieRule === undefined)
    warnings.push(`service ${name} can lose changes in a partition under this quorum rule: finish the rolling upgrade`);
  if (damage !== undefined)
    warnings.push(`the stored state of service ${name} on node ${nodeId} is damaged: ${damage}; check the disk`);
  if (health.state !== 'ok') {
    const problem = health.problem === undefined ? '' : ` (${health.problem})`;
    warnings.push(
      `the disk of service ${name} on node ${nodeId} is ${health.state}${problem}, so the node does not count towards commits; free space or check the disk`,
    );
  }
  if (isUsed && faultsOfOthers !== '')
    warnings.push(`a member does not count for service ${name}: ${faultsOfOthers}; see the status there`);
  if (log.space.isLow)
    warnings.push(`the state of service ${name} nearly fills the disk of node ${nodeId}; delete data or add space`);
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
    warnings,
  };
}
