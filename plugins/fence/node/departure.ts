import type { Departure, DepartureAnswer } from 'chorale/sdk/engine';
import type { LocalNode } from './local-node.js';
import type { DomainState } from '../domain/state.js';
import type { FenceStatus } from '../status.js';

/** The managers would take a victim's work over if the service ended, although the victim may still run. */
export function obstacleToUnload({ nodes }: FenceStatus): string | undefined {
  const { name } = nodes.find(({ victim }) => victim !== undefined) ?? {};
  if (name === undefined) return undefined;
  const remedy = `Correct its device or agent with "chorale fence add", or switch it off and run "chorale fence ack ${name}"`;
  return `node ${name} has yet to be fenced, and its work could run twice. ${remedy}`;
}

/** No node departs while another waits to be fenced: its work is blocked, and a removal would take its fence methods away. */
export function checkFencing(
  departure: Departure,
  state: DomainState,
  local: LocalNode,
  self: number,
): DepartureAnswer {
  const isRemoved = (nodeId: number): boolean => departure.kind === 'removal' && departure.nodes.includes(nodeId);
  const nameOf = (id: number): string => local.configuration.nodes.find(({ nodeId }) => nodeId === id)?.name ?? `${id}`;
  // At a reboot the host unmounts before the daemon stops, but a removal stops the daemon at once.
  if (isRemoved(self) && local.work.hasKernelState) {
    const obstacle = `node ${nameOf(self)} has DLM lockspaces or GFS2 mounts, and would be fenced; release them first`;
    return { obstacle, isPermanent: true };
  }
  // An absent node outside the domain has no vote to lose, and no takeover waits for its request.
  const pending = state.cases.find(
    ([nodeId, { reason, before }]) =>
      reason !== 'requested' ||
      before !== 'outside' ||
      local.domain?.members.includes(nodeId) !== false ||
      isRemoved(nodeId),
  );
  if (pending === undefined) return {};
  const [victim, { failures }] = pending;
  const name = nameOf(victim);
  if (failures === 0) return { obstacle: `node ${name} has yet to be fenced` };
  return {
    obstacle: `the fencing of node ${name} fails; repair its device, or switch it off and run "chorale fence ack ${name}"`,
    isPermanent: isRemoved(victim) && local.domain?.watchdogMsOf(victim) === 0,
  };
}
