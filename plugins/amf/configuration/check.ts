import { finishSteps } from 'chorale/sdk/engine';
import type {
  ApplicationConfiguration,
  ClusterConfiguration,
  GroupConfiguration,
  InstanceConfiguration,
  NodeConfiguration,
  UnitConfiguration,
} from './types.js';
import { CLUSTER } from './directives.js';
import { levelsInSteps } from './levels.js';
import { MAX_COMPONENTS, MAX_EXPANDED_BYTES, expandedSize, tooManyComponents } from './limits.js';

/** Throws a configuration error. `names` is the path of the entity, outermost first. */
export type Reject = (names: readonly string[], problem: string) => never;

/** Resolves references between entities, and rejects inconsistent ones. */
export function checked(cluster: ClusterConfiguration, reject: Reject): ClusterConfiguration {
  const units = cluster.applications.flatMap(({ groups }) => groups.flatMap((group) => group.units));
  const count = units.reduce((sum, { components }) => sum + components.length, 0);
  if (count > MAX_COMPONENTS) reject([cluster.applications[0]!.name], tooManyComponents(count));
  const size = expandedSize(cluster);
  if (size > MAX_EXPANDED_BYTES) {
    const what = `with its defaults, and each component once for each node, it has ${size} bytes`;
    reject([cluster.name], `${what}, and the limit is ${MAX_EXPANDED_BYTES}: move long settings into files`);
  }
  const applications = cluster.applications.map((one) => withGroups(one, reject));
  const given = cluster.nodes.map((node) => ({ ...node, host: node.host || node.name }));
  // If no nodes are configured, the SUs' node names define them.
  const nodes = given.length > 0 ? given : [...new Set(units.map(({ node }) => node))].filter(Boolean).map(plainNode);
  const known = new Set(nodes.map(({ name }) => name));
  for (const { name, groups } of applications) {
    for (const group of groups) {
      for (const unit of group.units) {
        if (known.has(unit.node)) continue;
        const what = unit.node === '' ? 'it has no node' : `there is no node "${unit.node}"`;
        reject([name, group.name, unit.name], `${what}; there are ${[...known].join(', ') || 'none'}`);
      }
    }
  }
  checkApart(applications, reject);
  return { ...cluster, nodes, applications };
}

function checkApart(applications: readonly ApplicationConfiguration[], reject: Reject): void {
  const othersOf = ({ groups }: ApplicationConfiguration): string[] => groups.flatMap((one) => one.apartFrom ?? []);
  const byName = new Map(applications.map((one) => [one.name, one]));
  for (const application of applications) {
    for (const name of othersOf(application)) {
      const other =
        byName.get(name) ?? reject([application.name], `apartFrom names "${name}", which is no application`);
      const units = [...application.groups, ...other.groups].flatMap((group) => group.units);
      if (units.some(({ components }) => components.some(({ category }) => category !== 'local')))
        reject(
          [application.name],
          `apartFrom needs only local components here and in ${name}: give them different nodes instead`,
        );
    }
  }
  const { cyclic } = finishSteps(levelsInSteps(applications, othersOf));
  if (cyclic !== undefined)
    reject([cyclic], 'apartFrom leads back to it: write it only in the application that gives way');
}

/** Rejects a `proxyWork` that names no CSI. */
export function checkProxies({ applications }: ClusterConfiguration, reject: Reject): void {
  const names = new Set(['']);
  for (const application of applications) {
    for (const instance of application.instances) {
      for (const { name } of instance.work) {
        const inApplication = `${name},safSi=${instance.name}`;
        names.add(name).add(inApplication).add(`safCsi=${inApplication},safApp=${application.name}`);
      }
    }
  }
  for (const application of applications) {
    for (const group of application.groups) {
      for (const unit of group.units) {
        const bad = unit.components.find(({ category, proxyWork }) => category === 'proxied' && !names.has(proxyWork));
        if (bad === undefined) continue;
        const problem = `proxyWork "${bad.proxyWork}" names no CSI: write NAME or safCsi=NAME,safSi=SI,safApp=APPLICATION`;
        reject([application.name, group.name, unit.name, bad.name], problem);
      }
    }
  }
}

function plainNode(name: string): NodeConfiguration {
  const of = CLUSTER.children.find((child) => child.name === 'node')!;
  const settings = Object.fromEntries(of.directives.map(({ key, initial }) => [key, initial]));
  return { ...settings, name, host: name } as unknown as NodeConfiguration;
}

function withGroups(application: ApplicationConfiguration, reject: Reject): ApplicationConfiguration {
  const { name, groups } = application;
  const indexes = new Map(groups.map((group) => [group.name, indexOf(group)]));
  const instances = application.instances.map((instance) => {
    const only = groups.length === 1 ? groups[0]!.name : '';
    const group = instance.group || only;
    if (group === '')
      reject([name, instance.name], 'there are several groups: set "group" to the SG that protects this SI');
    const index = indexes.get(group) ?? reject([name, instance.name], `there is no group "${group}"`);
    index.instances++;
    const work = instance.work.map((one) => ({ ...one, type: one.type || one.name }));
    const full = { ...instance, group, work };
    checkInstance([name, instance.name], full, index, reject);
    return full;
  });
  checkDependencies(
    instances,
    ({ dependencies }) => dependencies.map((one) => one.name),
    (other) => `it depends on "${other}", which does not exist`,
    (instance, problem) => reject([name, instance], problem),
  );
  for (const index of indexes.values()) checkGroup(name, index, reject);
  return { name, groups, instances };
}

/** The data of an SG that the checks of its SIs need. */
interface GroupIndex {
  readonly group: GroupConfiguration;
  /** By SU: the CS types that it supports. */
  readonly units: ReadonlyMap<string, ReadonlySet<string>>;
  /** CS types already known to be supported by all SUs. */
  readonly commonTypes: Set<string>;
  instances: number;
}

function indexOf(group: GroupConfiguration): GroupIndex {
  const units = new Map(
    group.units.map(({ name, components }) => [name, new Set(components.flatMap(({ types }) => types))]),
  );
  return { group, units, commonTypes: new Set(), instances: 0 };
}

function checkInstance(
  names: readonly string[],
  { preferred, work }: InstanceConfiguration,
  { units, commonTypes }: GroupIndex,
  reject: Reject,
): void {
  for (const { name } of preferred) if (!units.has(name)) reject(names, `its group has no unit "${name}"`);
  checkDependencies(
    work,
    ({ dependencies }) => dependencies,
    (other) => `there is no CSI "${other}"`,
    (name, problem) => reject([...names, name], problem),
  );
  for (const { name, type } of work) {
    if (commonTypes.has(type)) continue;
    for (const [unit, types] of units) {
      if (!types.has(type)) reject([...names, name], `unit "${unit}" has no component for CSIs of type "${type}"`);
    }
    commonTypes.add(type);
  }
}

function checkDependencies<T extends { readonly name: string }>(
  all: readonly T[],
  dependenciesOf: (one: T) => readonly string[],
  missing: (other: string) => string,
  reject: (name: string, problem: string) => never,
): void {
  const names = new Set(all.map(({ name }) => name));
  for (const one of all) {
    for (const other of dependenciesOf(one)) if (!names.has(other)) reject(one.name, missing(other));
  }
  const { cyclic } = finishSteps(levelsInSteps(all, dependenciesOf));
  if (cyclic !== undefined) reject(cyclic, 'it depends on itself');
}

function checkGroup(application: string, { group, instances }: GroupIndex, reject: Reject): void {
  const { name, model, active, maxActive, units } = group;
  const needed = Math.ceil(instances / Math.max(1, maxActive));
  if (model === 'nplusm' && active < needed) {
    reject([application, name], `${instances} SIs need ${needed} active SUs, and it has ${active}`);
  }
  for (const unit of units) checkComponents([application, name], model, unit, reject);
}

function checkComponents(names: readonly string[], model: string, unit: UnitConfiguration, reject: Reject): void {
  for (const component of unit.components) {
    const { name, category, command, instantiate, capability } = component;
    const own = [...names, unit.name, name];
    if (category !== 'proxied' && command.length + instantiate.length === 0) {
      reject(own, 'nothing starts it: give a command, or instantiate');
    }
    if (command.length > 0 && instantiate.length > 0) reject(own, 'it has a command and instantiate: keep one');
    const isSaAware = category === 'sa_aware' || category === 'proxy';
    if (isSaAware && model === 'nway' && capability !== 'x_active_and_y_standby') {
      reject(own, `in the model nway it needs the capability x_active_and_y_standby, not ${capability}`);
    }
  }
}
