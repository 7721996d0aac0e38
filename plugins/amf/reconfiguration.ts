import type { Steps } from 'chorale/sdk/engine';
import type {
  ApplicationConfiguration,
  ClusterConfiguration,
  ComponentConfiguration,
  GroupConfiguration,
  InstanceConfiguration,
  UnitConfiguration,
} from './configuration/types.js';
import type { Group, Instance, Unit } from './model/entities.js';
import { isFailed } from './model/life-cycle.js';
import type { AmfModel } from './model/index.js';
import { HaState, Presence } from './states.js';

/** Settings whose change requires a restart of the component. */
const RESTART_SETTINGS = [
  'name',
  'category',
  'capability',
  'types',
  'command',
  'instantiate',
  'environment',
  'directory',
  'user',
  'openFiles',
  'proxyWork',
] as const satisfies readonly (keyof ComponentConfiguration)[];

/** The part of the next configuration that can be applied now, and what the rest waits for. */
export interface Step {
  readonly configuration: ClusterConfiguration;
  /** The SUs and SIs that must be drained first. */
  readonly leaving: ReadonlySet<string>;
  /** The SUs whose state is reset. */
  readonly renewed: ReadonlySet<string>;
}

/**
 * Changes the configuration while the applications run. Settings that need no restart apply at once. SUs that need one restart one at
 * a time in each SG, standbys first. Removed entities shut down gracefully.
 */
export class Reconfiguration {
  private readonly leaving = new Set<string>();
  private readonly renewed = new Set<string>();
  private readonly groups: ReadonlyMap<GroupConfiguration, Group>;
  private readonly units: ReadonlyMap<UnitConfiguration, Unit>;

  constructor(
    private readonly model: AmfModel,
    private readonly next: ClusterConfiguration,
  ) {
    this.groups = new Map(model.cluster.groups.map((group) => [group.configuration, group]));
    this.units = new Map(model.cluster.units.map((unit) => [unit.configuration, unit]));
  }

  *step(): Steps<Step> {
    const { applications } = this.model.cluster.configuration;
    const mixed: ApplicationConfiguration[] = [];
    for (const pair of pairsOf(applications, this.next.applications)) mixed.push(...(yield* this.application(...pair)));
    const hosts = new Set(mixed.flatMap(({ groups }) => groups.flatMap(({ units }) => units.map(({ node }) => node))));
    for (const { name } of this.next.nodes) hosts.delete(name);
    const gone = this.model.cluster.configuration.nodes.filter(({ name }) => hosts.has(name));
    const configuration = { ...this.next, nodes: [...this.next.nodes, ...gone], applications: mixed };
    return { configuration, leaving: this.leaving, renewed: this.renewed };
  }

  private *application(
    before: ApplicationConfiguration | undefined,
    next: ApplicationConfiguration | undefined,
  ): Steps<ApplicationConfiguration[]> {
    if (before === undefined) return [next!];
    const { name } = before;
    const groups = yield* flatMapInSteps(pairsOf(before.groups, next?.groups), (pair) => this.group(...pair));
    const instances = yield* flatMapInSteps(pairsOf(before.instances, next?.instances), (pair) =>
      this.instance(name, ...pair),
    );
    return groups.length + instances.length === 0 && next === undefined ? [] : [{ name, groups, instances }];
  }

  private group(before: GroupConfiguration | undefined, next: GroupConfiguration | undefined): GroupConfiguration[] {
    if (before === undefined) return [next!];
    const group = this.groups.get(before)!;
    // Another redundancy model assigns by other rules, so the SG must be drained first.
    const isOther = next !== undefined && next.model !== before.model;
    const isEmpty = group.units.every(isIdle);
    if (isOther && isEmpty) return [next];
    const pairs = pairsOf(before.units, next?.units);
    const units = pairs.flatMap(([old, fresh]) => this.unit(old, fresh, isOther));
    this.restartNext(group, pairs);
    if (units.length === 0 && next === undefined) return [];
    return [{ ...(isOther ? before : (next ?? before)), units }];
  }

  private unit(
    before: UnitConfiguration | undefined,
    next: UnitConfiguration | undefined,
    isOtherModel: boolean,
  ): UnitConfiguration[] {
    if (before === undefined) return isOtherModel ? [] : [next!];
    const unit = this.units.get(before)!;
    if (next === undefined || isOtherModel) {
      if (next === undefined && isIdle(unit)) return [];
      this.leaving.add(unit.name);
      return [before];
    }
    if (canKeepRunning(before, next)) return [next];
    if (!isIdle(unit)) return [before];
    this.renewed.add(unit.name);
    return [next];
  }

  /** Picks one SU at a time to restart, when the SG is stable. */
  private restartNext(group: Group, pairs: readonly Pair<UnitConfiguration>[]): void {
    const differing = pairs.filter(([before, next]) => before && next && !canKeepRunning(before, next));
    const changed = differing.map(([before]) => this.units.get(before!)!).filter((unit) => !isIdle(unit));
    if (changed.length === 0) return;
    const begun = changed.find(({ state }) => state.leaves);
    const isActive = ({ assignments }: Unit): boolean => assignments.some(([, { ha }]) => ha === HaState.ACTIVE);
    const chosen = begun ?? changed.find((unit) => !isActive(unit)) ?? changed[0]!;
    const isWell = this.model.isStable(group) && !group.units.some(({ name }) => this.renewed.has(name));
    if (begun !== undefined || isWell) this.leaving.add(chosen.name);
  }

  private instance(
    application: string,
    before: InstanceConfiguration | undefined,
    next: InstanceConfiguration | undefined,
  ): InstanceConfiguration[] {
    if (before === undefined) return [next!];
    const instance = this.model.cluster.instances.get(`safSi=${before.name},safApp=${application}`)!;
    const isSame = next !== undefined && next.group === before.group && isSameJson(next.work, before.work);
    if (isSame) return [next];
    if (isUnassigned(instance)) return next === undefined ? [] : [next];
    this.leaving.add(instance.name);
    return [before];
  }
}

/** Describes the effects of a new configuration for the operator. */
export function* planOf(model: AmfModel, next: ClusterConfiguration): Steps<string[]> {
  const { configuration } = model.cluster;
  const lines: string[] = [];
  const [units, instances] = yield* entitiesOf(configuration);
  const [after, later] = yield* entitiesOf(next);
  const ending = new Set<string>();
  for (const [name, unit] of after) {
    yield;
    const known = units.get(name);
    if (known === undefined) lines.push(`${name} is new`);
    else if (!canKeepRunning(known, unit)) {
      lines.push(`${name} is restarted with its new settings, when its SG is stable`);
      ending.add(name);
    }
  }
  for (const name of units.keys()) {
    if (after.has(name)) continue;
    lines.push(`${name} ends`);
    ending.add(name);
  }
  for (const [name, instance] of later) {
    yield;
    const known = instances.get(name);
    if (known === undefined) lines.push(`${name} is new`);
    else if (!isSameJson(known.work, instance.work)) lines.push(`${name} is briefly unassigned, then reassigned`);
  }
  for (const name of instances.keys()) if (!later.has(name)) lines.push(`${name} ends`);
  const moving = yield* flatMapInSteps([...model.cluster.instances.values()], (one) =>
    later.has(one.name) && one.holders(HaState.ACTIVE).some((unit) => ending.has(unit.name)) ? [one] : [],
  );
  if (moving.length > 0) lines.push(`${moving.length} instance${moving.length === 1 ? '' : 's'} will move`);
  if (lines.length > 0) return lines;
  if (yield* isSameInSteps(configuration, next)) return ['nothing changes'];
  return ['settings change; nothing is restarted, and no SI moves'];
}

/** The SUs and the SIs, by distinguished name. */
function* entitiesOf({
  applications,
}: ClusterConfiguration): Steps<readonly [Map<string, UnitConfiguration>, Map<string, InstanceConfiguration>]> {
  const [sus, sis] = [new Map<string, UnitConfiguration>(), new Map<string, InstanceConfiguration>()];
  for (const { name, groups, instances } of applications) {
    for (const sg of groups) for (const su of sg.units) sus.set(`safSu=${su.name},safSg=${sg.name},safApp=${name}`, su);
    for (const si of instances) sis.set(`safSi=${si.name},safApp=${name}`, si);
    yield;
  }
  return [sus, sis] as const;
}

/** An entity in the current and the next configuration; undefined if it is absent. */
type Pair<T> = readonly [before: T | undefined, next: T | undefined];

/** Pairs the entities of both configurations by name: those of the next one first, in its order. */
function pairsOf<T extends { readonly name: string }>(before: readonly T[], next: readonly T[] = []): Pair<T>[] {
  const unpaired = new Map(before.map((one) => [one.name, one]));
  const pairs = next.map((one): Pair<T> => [unpaired.get(one.name), one]);
  for (const { name } of next) unpaired.delete(name);
  for (const one of unpaired.values()) pairs.push([one, undefined]);
  return pairs;
}

/** Whether two values are the same as JSON, in which the order of keys counts. Parts that both share are not read. */
export function isSameJson(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false;
  if (Array.isArray(one) && Array.isArray(other)) {
    return one.length === other.length && one.every((item, at) => isSameJson(item, other[at]));
  }
  const keys = Object.keys(other);
  let at = 0;
  for (const key in one) if (key !== keys[at++] || !isSameJson(one[key as never], other[key as never])) return false;
  return at === keys.length;
}

/** `isSameJson` for whole configurations, with one step for each component, which is at the default depth. */
export function* isSameInSteps(one: unknown, other: unknown, depth = 8): Steps<boolean> {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false;
  yield;
  if (depth === 0) return isSameJson(one, other);
  const keys = Object.keys(one);
  if (!isSameJson(keys, Object.keys(other))) return false;
  for (const key of keys as never[])
    if (one[key] !== other[key] && !(yield* isSameInSteps(one[key], other[key], depth - 1))) return false;
  return true;
}

function* flatMapInSteps<T, R>(items: readonly T[], map: (item: T) => R[]): Steps<R[]> {
  const results: R[] = [];
  for (const item of items) {
    results.push(...map(item));
    yield;
  }
  return results;
}

function canKeepRunning(before: UnitConfiguration, next: UnitConfiguration): boolean {
  if (before === next) return true;
  if (before.node !== next.node || before.components.length !== next.components.length) return false;
  return !before.components.some((one, at) => needsRestart(one, next.components[at]!));
}

export function needsRestart(before: ComponentConfiguration, next: ComponentConfiguration): boolean {
  return !RESTART_SETTINGS.every((key) => isSameJson(before[key], next[key]));
}

/** The SU has no assignments and no running components. */
function isIdle({ assignments, components }: Unit): boolean {
  return (
    assignments.length === 0 &&
    components.every(
      (one) => one.state.order === undefined && (one.state.presence === Presence.UNINSTANTIATED || isFailed(one)),
    )
  );
}

function isUnassigned({ group, name }: Instance): boolean {
  return group.units.every(({ state }) => state.assignments[name] === undefined);
}
