import type { Explanation, ManagerStatus, ServiceStatus } from '../types.js';

/* The resource manager in rgmanager's terms, for its socket and for Chorale's own clustat and clusvcadm. */

export function flagBitsOf({ frozen, partial }: ServiceStatus): number {
  return (frozen ? 1 : 0) | (partial ? 2 : 0);
}

/** The ids of the nodes on which the resource manager runs. */
export function managerNodesOf({ nodes }: ManagerStatus): number[] {
  return nodes.filter(({ state }) => ['ready', 'probing', 'leaving'].includes(state)).map(({ nodeId }) => nodeId);
}

/** `clusvcadm -e` without `-F` starts a service on the local node, if it may run there. */
export function localTargetOf({ nodeId }: ManagerStatus, explanation: Explanation | undefined): number | undefined {
  return explanation?.nodes.find((node) => node.nodeId === nodeId && node.eligible)?.nodeId;
}
