import { withWarnings, type Condition } from 'chorale/sdk/engine';
import { FENCE } from './conditions.js';
import { bootWait, peerWait, stateText } from './state-text.js';
import type { FenceNodeStatus, FenceStatus } from './status.js';

export const unusedWatchdog = (obstacle: string): Condition => FENCE.raise('fence-watchdog-unused', { obstacle });

/** The conditions that need an operator. */
export function conditionsOf(status: FenceStatus): Condition[] {
  const { nodes, devices, problems, unfenceError, watchdog } = status;
  const namesOf = (wanted: (node: FenceNodeStatus) => boolean): string =>
    nodes
      .filter(wanted)
      .map(({ name }) => name)
      .join(', ');
  const unprotected = namesOf((node) =>
    isUnprotected({ ...node, methods: node.methods.filter(({ evidence }) => evidence !== 'none') }, status),
  );
  const outside = namesOf(({ state, isOnRing }) => isOnRing && state === 'outside');
  const fenced = namesOf(({ nodeId }) => status.otherFencers.fenced.includes(nodeId));
  const pacemaker = namesOf(({ nodeId }) => status.otherFencers.pacemaker.includes(nodeId));
  const warnings = nodes.flatMap((node) => nodeWarnings(node, status));
  const warn = (condition: Condition): number => warnings.push(condition);
  if (unfenceError) warn(FENCE.raise('fence-unfencing-failed', { error: unfenceError }));
  else if (status.isPortClosed) warn(FENCE.raise('fence-port-closed'));
  if (watchdog.state === 'failed') warn(FENCE.raise('fence-watchdog-failed', { error: watchdog.error }));
  if (watchdog.state === 'unsafe') warn(unusedWatchdog(watchdog.error));
  if (watchdog.state === 'expiring') warn(FENCE.raise('fence-watchdog-expiring'));
  for (const { name, error } of devices) if (error) warn(FENCE.raise('fence-device-failing', { name, error }));
  for (const problem of problems) warn(FENCE.raise('fence-misconfigured', { problem }));
  warnings.push(...(status.quorumWarnings ?? []));
  if (unprotected) warn(FENCE.raise('fence-method-missing', { nodes: unprotected }));
  if (outside) warn(FENCE.raise('fence-service-missing', { nodes: outside }));
  if (fenced) warn(FENCE.raise('fence-beside-fenced', { nodes: fenced }));
  if (pacemaker) warn(FENCE.raise('fence-beside-pacemaker', { nodes: pacemaker }));
  return warnings;
}

/** The texts of `conditionsOf`, the most severe first. */
export function warningsOf(status: FenceStatus): string[] {
  return withWarnings(conditionsOf(status)).warnings;
}

/** A node that is down and no victim gets the configured watchdog when it starts. */
export function isUnprotected(
  { methods, watchdogMs, isOnRing, state }: FenceNodeStatus,
  { watchdog }: FenceStatus,
): boolean {
  const willArm = !isOnRing && state !== 'victim' && watchdog.state === 'armed';
  return methods.length === 0 && watchdogMs === 0 && !willArm;
}

function nodeWarnings(node: FenceNodeStatus, status: FenceStatus): Condition[] {
  const { name, state, victim, isOnRing } = node;
  if (state === 'fenced' && isOnRing) return [FENCE.raise('fence-victim-on-ring', { name })];
  if (victim === undefined) return [];
  if (victim.awaitsPeer) return [peerWait(name)];
  if (victim.awaitsBoot) return [bootWait(name, victim.waitMs)];
  if (victim.failures === 0) return [FENCE.raise('fence-pending', { name, state: stateText(node, status) })];
  return [FENCE.raise('fence-stuck', { name, attempt: victim.failures, error: victim.lastError })];
}
