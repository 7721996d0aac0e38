import { bootWaitText, stateText } from './state-text.js';
import type { FenceNodeStatus, FenceStatus } from './status.js';

export const unusedWatchdogText = (obstacle: string): string =>
  `the watchdog is not used, because both sides of a partition could be quorate: ${obstacle}`;

/** The conditions that need an operator. */
export function warningsOf(status: FenceStatus): string[] {
  const { nodes, devices, problems, unfenceError, watchdog } = status;
  const namesOf = (wanted: (node: FenceNodeStatus) => boolean): string =>
    nodes
      .filter(wanted)
      .map(({ name }) => name)
      .join(', ');
  const unprotected = namesOf((node) => isUnprotected(node, status));
  const outside = namesOf(({ state, isOnRing }) => isOnRing && state === 'outside');
  const fenced = namesOf(({ nodeId }) => status.otherFencers.fenced.includes(nodeId));
  const pacemaker = namesOf(({ nodeId }) => status.otherFencers.pacemaker.includes(nodeId));
  const warnings = nodes.flatMap((node) => nodeWarnings(node, status));
  const warn = (text: string): number => warnings.push(text);
  const twice = 'or a failed node is fenced twice';
  if (unfenceError) warn(`this node cannot unfence itself, and takes no work: ${unfenceError}`);
  else if (status.isPortClosed)
    warn("this node's fabric port is closed, and stays so while it has no quorum, or has work, lockspaces or mounts");
  if (watchdog.state === 'failed') warn(`this node cannot arm its watchdog, and takes no work: ${watchdog.error}`);
  if (watchdog.state === 'unsafe') warn(unusedWatchdogText(watchdog.error));
  if (watchdog.state === 'expiring') warn('this node no longer feeds its watchdog, and is about to be reset');
  for (const { name, error } of devices) if (error) warn(`fence device ${name} fails: ${error}`);
  for (const problem of problems) warn(`fencing is misconfigured: ${problem}`);
  for (const text of status.quorumWarnings ?? []) warn(text);
  if (unprotected) warn(`no fence method for ${unprotected}: after a failure, work waits for "chorale fence ack"`);
  if (outside) warn(`not in the fence domain: ${outside}; load chorale/fence there`);
  if (fenced) warn(`the original fenced runs on ${fenced}: stop it, ${twice}`);
  if (pacemaker) warn(`Pacemaker's fencer runs on ${pacemaker}: give the devices to only one of the two, ${twice}`);
  return warnings;
}

/** A node that is down and no victim gets the configured watchdog when it starts. */
export function isUnprotected(
  { methods, watchdogMs, isOnRing, state }: FenceNodeStatus,
  { watchdog }: FenceStatus,
): boolean {
  const willArm = !isOnRing && state !== 'victim' && watchdog.state === 'armed';
  return methods.length === 0 && watchdogMs === 0 && !willArm;
}

function nodeWarnings(node: FenceNodeStatus, status: FenceStatus): string[] {
  const { name, state, victim, isOnRing } = node;
  if (state === 'fenced' && isOnRing)
    return [
      `${name} is fenced but still on the ring, and takes no work: restart it, or run "chorale fence unfence" on it`,
    ];
  if (victim === undefined) return [];
  if (victim.awaitsBoot) return [bootWaitText(name, victim.waitMs)];
  if (victim.failures === 0) return [`${name} is not fenced yet, and its work waits: ${stateText(node, status)}`];
  return [
    `fencing of ${name} is stuck after attempt ${victim.failures}: ${victim.lastError}. ` +
      `Repair the device, or switch the node off and run "chorale fence ack ${name}"`,
  ];
}
