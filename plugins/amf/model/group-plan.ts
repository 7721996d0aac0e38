import { AdminState, HaState, Presence } from '../states.js';
import type { Effects } from './effects.js';
import type { Group, Instance, Unit } from './entities.js';
import { isFailed } from './life-cycle.js';
import { place } from './placement.js';
import type { Placement } from './placement.js';
import { without } from './records.js';
import type { AssignmentRecord } from './records.js';
import { isSettled } from './work-state.js';

const { ACTIVE, STANDBY, QUIESCED, QUIESCING } = HaState;

interface Step {
  readonly unit: Unit;
  readonly instance: Instance;
  /** Undefined: it is taken away. */
  readonly ha: HaState | undefined;
}

/**
 * Moves the work of a group to where it should be, one step after the other: who works lets go, what is in the way is taken away, the
 * next one begins, then others stand by. A step begins when all have answered to the one before. So nobody begins what another
 * one may still do, whatever fails meanwhile: the next step follows from what is true then.
 */
export class GroupPlan {
  constructor(private readonly effects: Effects) {}

  /** Begins the next step if it is time. True: something has changed. */
  advance(group: Group): boolean {
    if (!group.state.begun && !this.begin(group)) return false;
    if (this.dropDead(group) || this.cutShort(group)) return true;
    if (group.units.some((unit) => isBeingCleaned(unit) || unit.node.state.lingers)) return false;
    const instances = group.instances.filter((instance) => !isBlocked(group, instance));
    if (!instances.every((instance) => group.units.every((unit) => isSettled(unit, instance)))) return false;
    if (this.conclude(group, instances)) return true;
    const units = group.units.filter((unit) => unit.isInService && unit.state.admitted);
    const placement = place(group, units, instances.filter(canBeDone));
    for (const phase of PHASES) {
      const steps = group.units.flatMap((unit) => phase(unit, instances, placement));
      const possible = steps.filter((step) => this.take(step, placement));
      if (possible.length > 0) return true;
    }
    return this.settle(group, units, placement);
  }

  /** Whether work would be elsewhere if all were given anew. */
  isMisplaced(group: Group): boolean {
    const units = group.units.filter((unit) => unit.isInService);
    const best = place(group, units, group.instances.filter(canBeDone), true);
    return units.some((unit) =>
      group.instances.some((one) => best.of(unit, one) === ACTIVE && unit.state.assignments[one.name]?.ha !== ACTIVE),
    );
  }

  /** Whether nothing is under way, and nothing is to be done. */
  isStable(group: Group, isExempt?: (unit: Unit) => boolean): boolean {
    const isQuiet = ({ state }: Unit['components'][number]): boolean =>
      state.order === undefined && state.calls.length === 0 && !state.waits;
    return group.units.every((unit) => !unit.node.isUp || isExempt?.(unit) || unit.components.every(isQuiet));
  }

  /** Work is given first when all units that are there have come up, so that the best get it. */
  private begin(group: Group): boolean {
    const isComing = (unit: Unit): boolean =>
      unit.node.isUp &&
      (unit.presence === Presence.INSTANTIATING || unit.components.some((one) => one.state.unclean && !isFailed(one)));
    if (group.units.some(isComing)) return false;
    group.state.begun = true;
    return true;
  }

  /** Where nobody is left who could let go, work is taken away without a word. */
  private dropDead(group: Group): boolean {
    let changed = false;
    for (const unit of group.units) {
      if (unit.isInService || unit.assignments.length === 0 || isBeingCleaned(unit)) continue;
      if (unit.components.some(({ state }) => state.presence === Presence.TERMINATION_FAILED)) continue;
      const isHeld = ([name]: readonly [string, unknown]): boolean =>
        unit.components.some(({ state }) =>
          [...Object.keys(state.held), ...state.calls.flatMap(({ works }) => works)].some((work) =>
            work.endsWith(`,${name}`),
          ),
        );
      // A program that takes no callbacks works from the moment it is started, before it is known to hold anything.
      const isStartingOn = ({ components }: AssignmentRecord): boolean =>
        !this.effects.hasOlderMembers?.() &&
        Object.values(components).some(
          (name) => !unit.component(name).isAware && unit.component(name).state.order !== undefined,
        );
      for (const assignment of unit.assignments.filter((one) => !isHeld(one) && !isStartingOn(one[1]))) {
        unit.state.assignments = without(unit.state.assignments, assignment[0]);
        changed = true;
      }
    }
    return changed;
  }

  /** A shutdown that became a lock is not waited for. */
  private cutShort(group: Group): boolean {
    let changed = false;
    for (const unit of group.units) {
      for (const [name, assignment] of unit.assignments) {
        if (assignment.ha !== QUIESCING) continue;
        const instance = group.instances.find((one) => one.name === name)!;
        if (isEnding(unit, instance)) continue;
        assignment.ha = unit.isInService && canBeDone(instance) ? ACTIVE : QUIESCED;
        changed = true;
      }
    }
    return changed;
  }

  /** Takes note of what has been done. */
  private conclude(group: Group, instances: readonly Instance[]): boolean {
    let changed = false;
    for (const unit of group.units) {
      for (const instance of instances) {
        const assignment = unit.state.assignments[instance.name];
        if (assignment?.ends) {
          unit.state.assignments = without(unit.state.assignments, instance.name);
          changed = true;
        } else if (assignment?.ha === QUIESCING) {
          assignment.ha = QUIESCED;
          changed = true;
        }
      }
    }
    return changed;
  }

  private take({ unit, instance, ha }: Step, placement: Placement): boolean {
    const { assignments } = unit.state;
    const present = assignments[instance.name];
    if (ha === undefined) {
      present!.ends = true;
      return true;
    }
    const components = present?.components ?? componentsFor(unit, instance);
    if (components === undefined) return false;
    assignments[instance.name] = { ha, components, rank: ha === STANDBY ? placement.rank(unit, instance) : 0 };
    const what = {
      [ACTIVE]: 'works on',
      [STANDBY]: 'stands by for',
      [QUIESCED]: 'lets go of',
      [QUIESCING]: 'finishes',
    }[ha];
    this.effects.log('notice', unit.node, `${unit.name} ${what} ${instance.name}`);
    return true;
  }

  /** Who stands by moves up in the line. It is told nothing: what it does is the same. */
  private rank(group: Group, placement: Placement): void {
    for (const unit of group.units) {
      for (const instance of group.instances) {
        const assignment = unit.state.assignments[instance.name];
        if (assignment?.ha === STANDBY && placement.of(unit, instance) === STANDBY) {
          assignment.rank = placement.rank(unit, instance);
        }
      }
    }
  }

  /** All is where it should be: units that have come meanwhile are looked at. */
  private settle(group: Group, units: readonly Unit[], placement: Placement): boolean {
    const { state } = group;
    let changed = state.swap !== undefined || state.adjusts !== undefined;
    delete state.swap;
    delete state.adjusts;
    this.rank(group, placement);
    for (const unit of group.units) {
      if (unit.isInService && !units.includes(unit)) {
        unit.state.admitted = true;
        changed = true;
      }
    }
    return changed;
  }
}

/** Its work is done somewhere, and cannot be taken from there. */
function isBlocked(group: Group, { name }: Instance): boolean {
  return group.units.some(
    (unit) =>
      unit.state.assignments[name]?.ha === ACTIVE &&
      unit.components.some(({ state }) => state.presence === Presence.TERMINATION_FAILED),
  );
}

/** A component has failed over, and is not gone yet. */
function isBeingCleaned(unit: Unit): boolean {
  return unit.assignments.length > 0 && unit.components.some(({ state }) => state.fails && state.order !== undefined);
}

/** Whether somebody may work on it at all. */
function canBeDone(instance: Instance): boolean {
  return instance.isUnlocked && instance.works.length > 0 && !instance.state.unsponsored;
}

/** Whether accepted work may be finished before it is taken away. */
function isEnding(unit: Unit, instance: Instance): boolean {
  return unit.isShuttingDown || instance.state.admin === AdminState.SHUTTING_DOWN;
}

type Phase = (unit: Unit, instances: readonly Instance[], placement: Placement) => Step[];

/** What is done before what. */
const PHASES: readonly Phase[] = [
  // Who works lets go.
  (unit, instances, placement) =>
    instances
      .filter((one) => unit.state.assignments[one.name]?.ha === ACTIVE && placement.of(unit, one) !== ACTIVE)
      .map((instance) => ({ unit, instance, ha: isEnding(unit, instance) ? QUIESCING : QUIESCED })),
  // Standbys in the way, and what nobody takes over, go.
  (unit, instances, placement) =>
    instances
      .filter((instance) => {
        const present = unit.state.assignments[instance.name];
        if (present === undefined || placement.of(unit, instance) !== undefined) return false;
        const isTakenOver = placement
          .holders(instance, ACTIVE)
          .some((other) => other.state.assignments[instance.name]?.ha === STANDBY);
        return present.ha === STANDBY || !isTakenOver;
      })
      .map((instance) => ({ unit, instance, ha: undefined })),
  // The next one begins.
  (unit, instances, placement) =>
    instances
      .filter((one) => placement.of(unit, one) === ACTIVE && unit.state.assignments[one.name]?.ha !== ACTIVE)
      .map((instance) => ({ unit, instance, ha: ACTIVE })),
  // Who let go is rid of it.
  (unit, instances, placement) =>
    instances
      .filter((one) => unit.state.assignments[one.name] !== undefined && placement.of(unit, one) === undefined)
      .map((instance) => ({ unit, instance, ha: undefined })),
  // Others stand by.
  (unit, instances, placement) =>
    instances
      .filter((one) => placement.of(unit, one) === STANDBY && unit.state.assignments[one.name]?.ha !== STANDBY)
      .map((instance) => ({ unit, instance, ha: STANDBY })),
];

/** By work: the component of a unit that does it, the one with the least to do. Undefined: nobody has room. */
function componentsFor(unit: Unit, instance: Instance): Record<string, string> | undefined {
  const load = new Map<string, number>();
  for (const [, { components }] of unit.assignments) {
    for (const name of Object.values(components)) load.set(name, (load.get(name) ?? 0) + 1);
  }
  const chosen: Record<string, string> = {};
  for (const { name, configuration } of instance.works) {
    const able = unit.components.filter(
      (one) =>
        one.configuration.types.includes(configuration.type) &&
        (load.get(one.configuration.name) ?? 0) < one.configuration.maxActive + one.configuration.maxStandby,
    );
    const loadOf = (one: Unit['components'][number]): number => load.get(one.configuration.name) ?? 0;
    const [best] = able.sort((a, b) => loadOf(a) - loadOf(b));
    if (best === undefined) return undefined;
    chosen[name] = best.configuration.name;
    load.set(best.configuration.name, loadOf(best) + 1);
  }
  return chosen;
}
