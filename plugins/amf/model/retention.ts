import { resourcesDigestOf } from '../configuration/agents.js';
import { HaState, Presence } from '../states.js';
import type { Unit } from './entities.js';
import type { ComponentRecord, UnitRecord } from './records.js';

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

/** The records of a frozen SU that runs. A model that has lost the SU with its node gets them back. */
export interface FrozenUnit {
  /** Of the SG's resources. */
  readonly digest: string | undefined;
  readonly assignments: UnitRecord['assignments'];
  readonly components: Readonly<Record<string, ComponentRecord>>;
}

/** The SU's records as JSON. */
export function frozenUnitOf({ group, state, components }: Unit): string {
  return JSON.stringify({
    digest: resourcesDigestOf(group.configuration),
    assignments: state.assignments,
    components: Object.fromEntries(components.map((one) => [one.name, one.state])),
  } satisfies FrozenUnit);
}

/** Whether the cluster has neither changed the SU nor given its work to another since its node was lost. */
export function mayAdopt({ node, group, components }: Unit, frozen: FrozenUnit): boolean {
  const names = Object.keys(frozen.components);
  const isFree = (name: string): boolean => {
    const instance = group.instances.find((one) => one.name === name);
    const limit = group.configuration.model === 'nwayactive' ? instance?.configuration.active : 1;
    return instance !== undefined && instance.holders(HaState.ACTIVE).length < limit!;
  };
  return (
    !node.isUp &&
    group.application.isFrozen &&
    frozen.digest === resourcesDigestOf(group.configuration) &&
    names.length === components.length &&
    components.every(({ name }) => names.includes(name)) &&
    Object.entries(frozen.assignments).every(([name, { ha }]) => ha !== HaState.ACTIVE || isFree(name))
  );
}

export function adopt({ state, components }: Unit, frozen: FrozenUnit): void {
  state.assignments = frozen.assignments;
  state.admitted = true;
  for (const one of components) one.state = frozen.components[one.name]!;
}
