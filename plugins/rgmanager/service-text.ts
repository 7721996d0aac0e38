import type { ManagerStatus, ServiceStatus } from './types.js';

export function nodeNameOf({ nodes }: Pick<ManagerStatus, 'nodes'>, id: number): string {
  return nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
}

/** The state with its flags: `started, frozen`. */
export function stateText({ state, frozen, partial, programState }: ServiceStatus): string {
  return [
    state,
    ...(frozen ? ['frozen'] : []),
    ...(partial ? ['partial'] : []),
    ...(programState === 'process ended' ? [programState] : []),
  ].join(', ');
}

/** The state with the owner: `started on n1, frozen`. */
export function placeText(service: ServiceStatus, status: Pick<ManagerStatus, 'nodes'>): string {
  const { state, owner, programState } = service;
  const note = programState === 'not monitored' ? ` (${programState})` : '';
  return `${stateText(service)}${note}`.replace(state, () =>
    owner === undefined ? state : `${state} on ${nodeNameOf(status, owner)}`,
  );
}
