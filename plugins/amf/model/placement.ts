import { HaState } from '../states.js';
import type { Group, Instance, Unit } from './entities.js';

const { ACTIVE, STANDBY } = HaState;

/** The target assignments of an SG. */
export class Placement {
  private readonly units = new Map<Unit, Map<Instance, HaState>>();
  /** The standbys of each SI, in takeover order. */
  private readonly ranks = new Map<Instance, Unit[]>();

  give(unit: Unit, instance: Instance, ha: HaState): void {
    const own = this.units.get(unit) ?? new Map<Instance, HaState>();
    this.units.set(unit, own.set(instance, ha));
    if (ha === STANDBY) this.ranks.set(instance, [...(this.ranks.get(instance) ?? []), unit]);
  }

  of(unit: Unit, instance: Instance): HaState | undefined {
    return this.units.get(unit)?.get(instance);
  }

  rank(unit: Unit, instance: Instance): number {
    return 1 + (this.ranks.get(instance)?.indexOf(unit) ?? 0);
  }

  count(unit: Unit, ha: HaState): number {
    return [...(this.units.get(unit)?.values() ?? [])].filter((one) => one === ha).length;
  }

  holders(instance: Instance, ha: HaState): Unit[] {
    return [...this.units].filter(([, own]) => own.get(instance) === ha).map(([unit]) => unit);
  }

  isFree(unit: Unit): boolean {
    return !this.units.has(unit);
  }

  hasRoom(unit: Unit, ha: HaState): boolean {
    return this.count(unit, ha) < unit.room(ha);
  }
}

/**
 * Computes the target assignments from the current ones, so that no SI moves without a reason. `units` are the in-service SUs, best
 * first; `instances` are the assignable SIs, most important first. With `adjusts`, the current assignments are ignored.
 */
export function place(
  group: Group,
  units: readonly Unit[],
  instances: readonly Instance[],
  adjusts = group.state.adjusts === true,
): Placement {
  const placement = new Placement();
  const place = { '2n': twoN, nplusm: nPlusM, nway: nWay, nwayactive: nWayActive, noredundancy: noRedundancy };
  place[group.configuration.model](new PlacementInput(group, units, instances, placement, adjusts));
  return placement;
}

/** The input of the redundancy models. */
class PlacementInput {
  constructor(
    readonly group: Group,
    readonly units: readonly Unit[],
    readonly instances: readonly Instance[],
    readonly placement: Placement,
    private readonly adjusts: boolean,
  ) {}

  /** The SUs of an SI swap. The swap is dropped if either of them fails. */
  get swap(): Group['state']['swap'] {
    const { swap } = this.group.state;
    const isThere = (name: string | undefined): boolean => this.units.some((unit) => unit.name === name);
    return isThere(swap?.active) && isThere(swap?.standby) ? swap : undefined;
  }

  /** The SUs that now hold an SI in this HA state, by rank, without those being removed. */
  holders(instance: Instance, ha: HaState): Unit[] {
    // An adjustment assigns from scratch.
    if (this.adjusts) return [];
    const rankOf = ({ state }: Unit): number => state.assignments[instance.name]!.rank;
    const holders = instance.holders(ha).filter((unit) => this.units.includes(unit));
    return holders.sort((a, b) => rankOf(a) - rankOf(b));
  }

  has(unit: Unit, ha: HaState): boolean {
    return this.instances.some((instance) => this.holders(instance, ha).includes(unit));
  }

  /** Whether the SU has neither current nor target assignments. */
  isFree(unit: Unit): boolean {
    return this.placement.isFree(unit) && !this.has(unit, ACTIVE) && !this.has(unit, STANDBY);
  }
}

/** 2N: one active and one standby SU for all SIs. */
function twoN(input: PlacementInput): void {
  const { units, instances, placement, swap } = input;
  const active =
    units.find(({ name }) => name === swap?.active) ??
    units.find((unit) => input.has(unit, ACTIVE)) ??
    units.find((unit) => input.has(unit, STANDBY)) ??
    units.find((unit) => input.isFree(unit));
  if (active === undefined) return;
  const others = units.filter((unit) => unit !== active);
  const standby =
    others.find(({ name }) => name === swap?.standby) ??
    others.find((unit) => input.has(unit, STANDBY)) ??
    others.find((unit) => input.isFree(unit));
  for (const instance of instances.slice(0, active.room(ACTIVE))) placement.give(active, instance, ACTIVE);
  if (standby === undefined) return;
  for (const instance of instances.slice(0, Math.min(active.room(ACTIVE), standby.room(STANDBY)))) {
    placement.give(standby, instance, STANDBY);
  }
}

/** Divides the available SUs into active and standby ones. */
function nPlusMUnits({ configuration }: Group, units: number, instances: number): { active: number; standby: number } {
  const { active, standby, maxActive, maxStandby } = configuration;
  const minActive = Math.ceil(instances / Math.max(1, maxActive));
  const minStandby = Math.ceil(instances / Math.max(1, maxStandby));
  if (units < minActive) return { active: units, standby: 0 };
  if (units < minActive + minStandby) return { active: minActive, standby: units - minActive };
  if (units < active + minStandby) return { active: units - minStandby, standby: minStandby };
  if (units < active + standby) return { active, standby: units - active };
  return { active, standby };
}

/** N+M: N active SUs share M standby SUs. */
function nPlusM(input: PlacementInput): void {
  const { units, instances, placement, group, swap } = input;
  const wanted = nPlusMUnits(group, units.length, instances.length);
  const waiting: Instance[] = [];
  for (const instance of instances) {
    const holder = input.holders(instance, ACTIVE)[0];
    const active = holder?.name === swap?.standby ? units.find(({ name }) => name === swap?.active) : holder;
    if (active === undefined) waiting.push(instance);
    else placement.give(active, instance, ACTIVE);
  }
  const orphans = takenOver(input, waiting);
  const working = (): Unit[] => units.filter((unit) => placement.count(unit, ACTIVE) > 0);
  const fresh = units.filter((unit) => input.isFree(unit)).slice(0, Math.max(0, wanted.active - working().length));
  const isStart = working().length === 0;
  if (isStart) spread(orphans, fresh, placement, ACTIVE);
  for (const instance of orphans) {
    if (placement.holders(instance, ACTIVE).length > 0) continue;
    const able = [...working(), ...fresh].filter((unit) => placement.hasRoom(unit, ACTIVE));
    const unit = fewest(able, (one) => placement.count(one, ACTIVE));
    if (unit !== undefined) placement.give(unit, instance, ACTIVE);
  }
  standbys(input, wanted.standby);
}

/** Fails SIs without an active SU over to their standbys. Returns the SIs that remain. */
function takenOver(input: PlacementInput, waiting: readonly Instance[]): Instance[] {
  const { placement } = input;
  let left = [...waiting];
  for (;;) {
    const standbyOf = (instance: Instance): Unit | undefined =>
      input.holders(instance, STANDBY).find((unit) => placement.count(unit, ACTIVE) === 0);
    const candidates = [...new Set(left.map(standbyOf))].filter((unit) => unit !== undefined);
    if (candidates.length === 0) return left;
    const own = (unit: Unit): number => left.filter((instance) => standbyOf(instance) === unit).length;
    const isOnlyTheirs = (unit: Unit): boolean =>
      unit.assignments.every(([name]) => left.some((instance) => instance.name === name));
    const unit = candidates.find(isOnlyTheirs) ?? fewest(candidates, (one) => -own(one))!;
    const taken = left.filter((instance) => standbyOf(instance) === unit).slice(0, unit.room(ACTIVE));
    for (const instance of taken) placement.give(unit, instance, ACTIVE);
    left = left.filter((instance) => !taken.includes(instance));
  }
}

/** Distributes SIs in order, as evenly as possible. */
function spread(instances: readonly Instance[], units: readonly Unit[], placement: Placement, ha: HaState): void {
  let next = 0;
  units.forEach((unit, place) => {
    const share = Math.min(unit.room(ha), Math.ceil((instances.length - next) / (units.length - place)));
    for (const instance of instances.slice(next, next + share)) placement.give(unit, instance, ha);
    next += share;
  });
}

function standbys(input: PlacementInput, max: number): void {
  const { units, instances, placement, swap } = input;
  const able = units.filter((unit) => placement.count(unit, ACTIVE) === 0);
  const had = able.filter((unit) => unit.name === swap?.standby || input.has(unit, STANDBY));
  const chosen = [...had, ...able.filter((unit) => !had.includes(unit))].slice(0, max);
  const served = instances.filter((instance) => placement.holders(instance, ACTIVE).length > 0);
  for (const instance of served) {
    const [unit] = input.holders(instance, STANDBY);
    if (unit !== undefined && chosen.includes(unit) && placement.hasRoom(unit, STANDBY)) {
      placement.give(unit, instance, STANDBY);
    }
  }
  for (const instance of served) {
    if (placement.holders(instance, STANDBY).length > 0) continue;
    const [active] = placement.holders(instance, ACTIVE);
    const free = chosen.filter((unit) => placement.hasRoom(unit, STANDBY));
    // SIs that share an active SU also share a standby SU.
    const same = free.find((unit) =>
      served.some((other) => placement.of(active!, other) === ACTIVE && placement.of(unit, other) === STANDBY),
    );
    const unit = same ?? fewest(free, (one) => placement.count(one, STANDBY));
    if (unit !== undefined) placement.give(unit, instance, STANDBY);
  }
}

/** N-way: each SI has one active SU and ranked standbys. */
function nWay(input: PlacementInput): void {
  const { instances, placement, swap } = input;
  for (const instance of instances) {
    const swapped = swap?.instance === instance.name ? input.units.find(({ name }) => name === swap.active) : undefined;
    const active = swapped ?? input.holders(instance, ACTIVE)[0];
    if (active !== undefined) placement.give(active, instance, ACTIVE);
  }
  for (const instance of instances) {
    if (placement.holders(instance, ACTIVE).length > 0) continue;
    const standbys = input.holders(instance, STANDBY);
    const unit = standbys.find((one) => placement.hasRoom(one, ACTIVE));
    // If all its standbys are full, their assignments are removed before the SI is reassigned.
    const chosen = standbys.length > 0 ? unit : next(input, instance, ACTIVE);
    if (chosen !== undefined) placement.give(chosen, instance, ACTIVE);
  }
  for (const instance of instances) {
    if (placement.holders(instance, ACTIVE).length === 0) continue;
    const able = (unit: Unit): boolean =>
      placement.of(unit, instance) === undefined && placement.hasRoom(unit, STANDBY);
    const swapped = swap?.instance === instance.name ? input.units.filter(({ name }) => name === swap.standby) : [];
    const kept = [...new Set([...swapped, ...input.holders(instance, STANDBY)])].filter(able);
    for (const unit of kept.slice(0, instance.configuration.standby)) placement.give(unit, instance, STANDBY);
  }
  for (const instance of instances) {
    if (placement.holders(instance, ACTIVE).length === 0) continue;
    fill(input, instance, STANDBY, instance.configuration.standby);
  }
}

/** N-way active: each SI has several active SUs and no standby. */
function nWayActive(input: PlacementInput): void {
  const { instances, placement } = input;
  const shares = sharesOf(input);
  for (const instance of instances) {
    for (const unit of input.holders(instance, ACTIVE).slice(0, shares.get(instance))) {
      placement.give(unit, instance, ACTIVE);
    }
  }
  for (const instance of instances) fill(input, instance, ACTIVE, shares.get(instance)!);
}

/** The number of active SUs per SI. No SI gets several while a less important one has none. */
function sharesOf({ units, instances, group }: PlacementInput): Map<Instance, number> {
  const rooms = units.slice(0, group.configuration.assigned).map((unit) => unit.room(ACTIVE));
  let room = rooms.reduce((sum, own) => sum + own, 0);
  const shares = new Map<Instance, number>();
  instances.forEach((instance, place) => {
    const behind = instances.length - place - 1;
    const share = Math.min(instance.configuration.active, rooms.length, Math.max(room - behind, Math.min(1, room)));
    shares.set(instance, share);
    room -= share;
  });
  return shares;
}

/** No redundancy: each SI has its own SU. */
function noRedundancy(input: PlacementInput): void {
  const { instances, placement, units } = input;
  for (const instance of instances) {
    const [active] = input.holders(instance, ACTIVE);
    if (active !== undefined) placement.give(active, instance, ACTIVE);
  }
  for (const instance of instances) {
    if (placement.holders(instance, ACTIVE).length > 0) continue;
    const unit = units.find((one) => input.isFree(one));
    if (unit !== undefined) placement.give(unit, instance, ACTIVE);
  }
}

/** Adds SUs until the SI has `count` in this HA state, or none is left. */
function fill(input: PlacementInput, instance: Instance, ha: HaState, count: number): void {
  while (input.placement.holders(instance, ha).length < count) {
    const unit = next(input, instance, ha);
    if (unit === undefined) return;
    input.placement.give(unit, instance, ha);
  }
}

/** Picks an additional SU for an SI: a preferred one, or else the least loaded. */
function next(input: PlacementInput, instance: Instance, ha: HaState): Unit | undefined {
  const { units, placement, group } = input;
  const used = units.filter((unit) => !placement.isFree(unit));
  const able = units.filter(
    (unit) =>
      placement.of(unit, instance) === undefined &&
      placement.hasRoom(unit, ha) &&
      (used.includes(unit) || used.length < group.configuration.assigned),
  );
  const preferred = [...instance.configuration.preferred]
    .sort((a, b) => a.rank - b.rank)
    .map(({ name }) => able.find((unit) => unit.configuration.name === name));
  return preferred.find(Boolean) ?? fewest(able, (unit) => placement.count(unit, ha));
}

/** The first SU with the lowest count. */
function fewest(units: readonly Unit[], count: (unit: Unit) => number): Unit | undefined {
  return units.toSorted((a, b) => count(a) - count(b))[0];
}
