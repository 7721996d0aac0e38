import { stateText } from './state-text.js';
import type { FenceNodeStatus, FenceStatus } from './status.js';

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
  return [
    ...nodes.flatMap((node) => nodeWarnings(node, status)),
    ...(unfenceError === '' ? [] : [`this node cannot unfence itself, and takes no work: ${unfenceError}`]),
    ...watchdogWarnings(watchdog),
    ...devices.flatMap(({ name, error }) => (error === '' ? [] : `fence device ${name} fails: ${error}`)),
    ...problems.map((problem) => `fencing is misconfigured: ${problem}`),
    ...(unprotected === ''
      ? []
      : [`no fence method for ${unprotected}: after a failure, work waits for "chorale fence ack"`]),
    ...(outside === '' ? [] : [`not in the fence domain: ${outside}; load chorale/fence there`]),
    ...(fenced === '' ? [] : [`the original fenced runs on ${fenced}: stop it, or a failed node is fenced twice`]),
    ...(pacemaker === ''
      ? []
      : [
          `Pacemaker's fencer runs on ${pacemaker}: give the devices to only one of the two, or a failed node is fenced twice`,
        ]),
  ];
}

/** A node that is down and no victim gets the configured watchdog when it starts. */
export function isUnprotected(
  { methods, watchdogMs, isOnRing, state }: FenceNodeStatus,
  { watchdog }: FenceStatus,
): boolean {
  const willArm = !isOnRing && state !== 'victim' && watchdog.state === 'armed';
  return methods.length === 0 && watchdogMs === 0 && !willArm;
}

function watchdogWarnings({ state, error }: FenceStatus['watchdog']): string[] {
  if (state === 'failed') return [`this node cannot arm its watchdog, and takes no work: ${error}`];
  if (state === 'unsafe')
    return [`the watchdog is not used, because both sides of a partition could be quorate: ${error}`];
  return state === 'expiring' ? ['this node no longer feeds its watchdog, and is about to be reset'] : [];
}

function nodeWarnings(node: FenceNodeStatus, status: FenceStatus): string[] {
  const { name, state, victim, isOnRing } = node;
  if (state === 'fenced' && isOnRing)
    return [
      `${name} is fenced but still on the ring, and takes no work: restart it, or run "chorale fence unfence" on it`,
    ];
  if (victim === undefined) return [];
  if (victim.failures === 0) return [`${name} is not fenced yet, and its work waits: ${stateText(node, status)}`];
  return [
    `fencing of ${name} is stuck after attempt ${victim.failures}: ${victim.lastError}. ` +
      `Repair the device, or switch the node off and run "chorale fence ack ${name}"`,
  ];
}
