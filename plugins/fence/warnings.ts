import type { FenceNodeStatus, FenceStatus } from './status.js';

/** A node's state in a few words. */
export function stateText({ state, victim, isOnRing, hasService }: FenceNodeStatus, { nodes }: FenceStatus): string {
  if (state === 'outside') return isOnRing ? (hasService ? 'has left the domain' : 'has no fence service') : 'down';
  if (victim === undefined) return state;
  const { stage, waitMs, executor } = victim;
  if (stage === 'quorum') return 'lost; fencing waits for quorum';
  if (stage === 'fencing') return `being fenced by ${nodes.find(({ nodeId }) => nodeId === executor)?.name}`;
  return waitMs === undefined ? 'lost; the delay has no end' : `lost; next attempt in ${Math.ceil(waitMs / 1000)} s`;
}

/** The conditions that need an operator. */
export function warningsOf(status: FenceStatus): string[] {
  const { nodes, devices, problems, unfenceError } = status;
  const namesOf = (wanted: (node: FenceNodeStatus) => boolean): string =>
    nodes
      .filter(wanted)
      .map(({ name }) => name)
      .join(', ');
  const unprotected = namesOf(({ methods }) => methods.length === 0);
  const outside = namesOf(({ state, isOnRing }) => isOnRing && state === 'outside');
  return [
    ...nodes.flatMap((node) => nodeWarnings(node, status)),
    ...(unfenceError === '' ? [] : [`this node cannot unfence itself, and takes no work: ${unfenceError}`]),
    ...devices.flatMap(({ name, error }) => (error === '' ? [] : `fence device ${name} fails: ${error}`)),
    ...problems.map((problem) => `fencing is misconfigured: ${problem}`),
    ...(unprotected === ''
      ? []
      : [`no fence method for ${unprotected}: after a failure, work waits for "chorale fence ack"`]),
    ...(outside === '' ? [] : [`not in the fence domain: ${outside}; load chorale/fence there`]),
  ];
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
    `fencing of ${name} is stuck after ${victim.failures} attempts: ${victim.lastError}. ` +
      `Repair the device, or switch the node off and run "chorale fence ack ${name}"`,
  ];
}
