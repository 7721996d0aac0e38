import type {
  ApplicationConfiguration,
  ClusterConfiguration,
  GroupConfiguration,
  InstanceConfiguration,
  NodeConfiguration,
  UnitConfiguration,
} from './types.js';
import { CLUSTER } from './directives.js';

/** What is wrong with a thing of the configuration: its names from the outside in, and the problem. */
export type Complaint = (names: readonly string[], problem: string) => never;

/** Ten times what is usual. More would keep the ring waiting while all nodes think of what follows. */
const MOST_COMPONENTS = 5000;

/** Fills in what things tell of each other, and refuses what does not fit together. */
export function checked(cluster: ClusterConfiguration, complain: Complaint): ClusterConfiguration {
  const applications = cluster.applications.map((one) => withGroups(one, complain));
  const units = applications.flatMap(({ groups }) => groups.flatMap((group) => group.units));
  const count = units.reduce((sum, { components }) => sum + components.length, 0);
  if (count > MOST_COMPONENTS) {
    complain([applications[0]!.name], `there are ${count} components on all nodes; ${MOST_COMPONENTS} are the most`);
  }
  const given = cluster.nodes.map((node) => ({ ...node, host: node.host || node.name }));
  // Without nodes the units name those of the cluster.
  const nodes = given.length > 0 ? given : [...new Set(units.map(({ node }) => node))].filter(Boolean).map(plainNode);
  const known = new Set(nodes.map(({ name }) => name));
  for (const { name, groups } of applications) {
    for (const group of groups) {
      for (const unit of group.units) {
        if (known.has(unit.node)) continue;
        const what = unit.node === '' ? 'it has no node' : `there is no node "${unit.node}"`;
        complain([name, group.name, unit.name], `${what}; there are ${[...known].join(', ') || 'none'}`);
      }
    }
  }
  return { ...cluster, nodes, applications };
}

function plainNode(name: string): NodeConfiguration {
  const of = CLUSTER.children.find((child) => child.name === 'node')!;
  const settings = Object.fromEntries(of.directives.map(({ key, initial }) => [key, initial]));
  return { ...settings, name, host: name } as unknown as NodeConfiguration;
}

function withGroups(application: ApplicationConfiguration, complain: Complaint): ApplicationConfiguration {
  const { name, groups } = application;
  const instances = application.instances.map((instance) => {
    const only = groups.length === 1 ? groups[0]!.name : '';
    const group = instance.group || only;
    if (group === '') complain([name, instance.name], 'there are several groups: say which one does it');
    const found = groups.find((one) => one.name === group);
    if (found === undefined) complain([name, instance.name], `there is no group "${group}"`);
    const work = instance.work.map((one) => ({ ...one, type: one.type || one.name }));
    return checkedInstance(name, { ...instance, group, work }, found!, application, complain);
  });
  for (const group of groups)
    checkGroup(
      name,
      group,
      instances.filter((one) => one.group === group.name),
      complain,
    );
  return { name, groups, instances };
}

function checkedInstance(
  application: string,
  instance: InstanceConfiguration,
  group: GroupConfiguration,
  { instances }: ApplicationConfiguration,
  complain: Complaint,
): InstanceConfiguration {
  const names = [application, instance.name];
  for (const { name } of instance.dependencies) {
    if (!instances.some((one) => one.name === name)) complain(names, `it depends on "${name}", which there is not`);
  }
  if (
    comesBack(instance.name, (name) => instances.find((one) => one.name === name)?.dependencies.map((one) => one.name))
  ) {
    complain(names, 'it depends on itself');
  }
  for (const { name } of instance.preferred) {
    if (!group.units.some((unit) => unit.name === name)) complain(names, `its group has no unit "${name}"`);
  }
  for (const { name, type, dependencies } of instance.work) {
    for (const other of dependencies) {
      if (!instance.work.some((one) => one.name === other)) complain([...names, name], `there is no work "${other}"`);
    }
    if (comesBack(name, (one) => instance.work.find((work) => work.name === one)?.dependencies)) {
      complain([...names, name], 'it depends on itself');
    }
    const unable = group.units.find((unit) => !typesOf(unit).has(type));
    if (unable !== undefined)
      complain([...names, name], `unit "${unable.name}" has no component for work of type "${type}"`);
  }
  return instance;
}

const TYPES = new WeakMap<UnitConfiguration, ReadonlySet<string>>();

/** The kinds of work that a unit can do. */
function typesOf(unit: UnitConfiguration): ReadonlySet<string> {
  if (!TYPES.has(unit)) TYPES.set(unit, new Set(unit.components.flatMap(({ types }) => types)));
  return TYPES.get(unit)!;
}

function comesBack(name: string, next: (name: string) => readonly string[] | undefined): boolean {
  const seen = new Set<string>();
  const ways = [...(next(name) ?? [])];
  for (let one = ways.pop(); one !== undefined; one = ways.pop()) {
    if (one === name) return true;
    if (seen.has(one)) continue;
    seen.add(one);
    ways.push(...(next(one) ?? []));
  }
  return false;
}

function checkGroup(
  application: string,
  group: GroupConfiguration,
  instances: readonly InstanceConfiguration[],
  complain: Complaint,
): void {
  const { name, model, active, maxActive, units } = group;
  const needed = Math.ceil(instances.length / Math.max(1, maxActive));
  if (model === 'nplusm' && active < needed) {
    complain([application, name], `${instances.length} instances need ${needed} active units, and it has ${active}`);
  }
  for (const unit of units) checkComponents([application, name], group, unit, complain);
}

function checkComponents(
  names: readonly string[],
  { model }: GroupConfiguration,
  unit: UnitConfiguration,
  complain: Complaint,
): void {
  for (const component of unit.components) {
    const { name, category, command, instantiate, capability } = component;
    const own = [...names, unit.name, name];
    if (category !== 'proxied' && command.length + instantiate.length === 0) {
      complain(own, 'nothing starts it: give a command, or instantiate');
    }
    if (command.length > 0 && instantiate.length > 0) complain(own, 'it has a command and instantiate: keep one');
    const isSaAware = category === 'sa_aware' || category === 'proxy';
    if (isSaAware && model === 'nway' && capability !== 'x_active_and_y_standby') {
      complain(own, `in the model nway it needs the capability x_active_and_y_standby, not ${capability}`);
    }
  }
}
