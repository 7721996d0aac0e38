import { Presence } from '../states.js';
import type { Unit } from './entities.js';

/** Whether the SU may outlast a loss of quorum: its application relies on fencing, as those from `amf add` do. */
export function isRetainable({ group }: Unit): boolean {
  return group.isIndependent && group.configuration.fenceOnStopFailure === true;
}

/** The id of the SU's latest start on this member. Undefined unless all its components run, and none has an order. */
export function steadyLifeOf({ node, components }: Unit, member: number): number | undefined {
  const isSteady = components.every(({ state }) => state.presence === Presence.INSTANTIATED && !state.order);
  if (node.state.member !== member || !isSteady) return undefined;
  return Math.max(...components.map(({ state }) => state.life ?? 0));
}
