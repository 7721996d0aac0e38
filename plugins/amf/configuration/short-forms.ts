import { CLUSTER, type EntityClass } from './directives.js';
import { MAX_COMPONENTS, tooManyComponents } from './limits.js';
import { AmfConfigurationError, wordsOf, type Entry, type Value } from './tree.js';

/** As the only value of `nodes`: the nodes that the file declares, or else the cluster's. */
export const ALL_NODES = '*';

const APPLICATION = CLUSTER.children.find(({ name }) => name === 'application')!;
const GROUP = APPLICATION.children.find(({ name }) => name === 'group')!;

/**
 * Expands the shorthands of the plain formats. `components { a { } }` is a list of entities. An application with its own components is
 * one SG, an SG with `nodes` has an SU on each, and an application without SIs gets one for each SG.
 */
export function expandShorthands(entries: readonly Entry[], file: string, nodes: readonly string[]): Entry[] {
  const written = named(entries, CLUSTER);
  const declared = written.flatMap(({ key, name }) => (key === 'node' ? (name ?? []) : []));
  const short = written.map((entry) => withNodes(entry, declared.length > 0 ? declared : nodes));
  // Count before copying: a small file can expand to millions.
  const count = componentsIn(short.filter(({ key }) => key === 'application'));
  if (count > MAX_COMPONENTS) {
    const { name, line } = short.find(({ key }) => key === 'application')!;
    throw new AmfConfigurationError(file, line, `${name}: ${tooManyComponents(count)}`);
  }
  return short.map((entry) => (entry.key === 'application' ? application(entry) : entry));
}

function withNodes(entry: Entry, nodes: readonly string[]): Entry {
  const { key, value, entries } = entry;
  if (key === 'nodes' && value !== undefined && listOf(value).join() === ALL_NODES) return { ...entry, value: nodes };
  if ((key !== 'application' && key !== 'group') || entries === undefined) return entry;
  return { ...entry, entries: entries.map((one) => withNodes(one, nodes)) };
}

/** The number of components on all nodes after expansion. */
function componentsIn(entries: readonly Entry[]): number {
  const copies = listOf(entries.find(({ key }) => key === 'nodes')?.value ?? 'one').length;
  const countOf = ({ key, entries: inner = [] }: Entry): number => {
    if (key === 'component') return copies;
    return key === 'application' || key === 'group' || key === 'unit' ? componentsIn(inner) : 0;
  };
  return entries.reduce((sum, entry) => sum + countOf(entry), 0);
}

function listOf(value: Value): readonly string[] {
  return typeof value === 'object' ? value : wordsOf(String(value).replaceAll(',', ' '));
}

/** The names of the SIs and components, by application. Unlike `expandShorthands`, it copies no component. */
export function writtenNames(entries: readonly Entry[]): Map<string, Record<'SI' | 'component', Set<string>>> {
  const namesIn = (wanted: string, { key, name, entries: inner = [] }: Entry): string[] =>
    name === undefined ? [] : key === wanted ? [name] : inner.flatMap((one) => namesIn(wanted, one));
  const partsOf = (entry: Entry) => {
    const written = namesIn('instance', entry);
    const instances = written.length > 0 ? written : [entry.name!, ...namesIn('group', entry)];
    return { SI: new Set(instances), component: new Set(namesIn('component', entry)) };
  };
  const applications = named(entries, CLUSTER).filter(({ key, name }) => key === 'application' && name !== undefined);
  return new Map(applications.map((one) => [one.name!, partsOf(one)]));
}

/** Expands `plural { NAME { } }` into one entry per NAME, recursively. */
function named(entries: readonly Entry[], of: EntityClass): Entry[] {
  return entries.flatMap((entry) => {
    const child = of.children.find(({ name, plural }) => entry.key === plural || entry.key === name);
    if (child === undefined || (entry.entries === undefined && entry.name === undefined)) return [entry];
    const entities =
      entry.name !== undefined ? [entry] : entry.entries!.map(({ key, ...rest }) => ({ ...rest, key, name: key }));
    return entities.map((entity) => ({
      ...entity,
      key: child.name,
      ...(entity.entries && { entries: named(entity.entries, withShortForms(child)) }),
    }));
  });
}

/** Allows components directly in SGs and applications. */
function withShortForms(of: EntityClass): EntityClass {
  const [unit] = GROUP.children;
  if (of === GROUP) return { ...of, children: [...of.children, ...unit!.children] };
  return of === APPLICATION ? { ...of, children: [...of.children, ...unit!.children] } : of;
}

function application(entry: Entry): Entry {
  const { entries = [], line } = entry;
  const belongsToGroup = ({ key }: Entry): boolean =>
    key === 'nodes' || key === 'component' || (key !== 'path' && GROUP.directives.some((one) => one.key === key));
  const ofGroup = entries.filter(belongsToGroup);
  const rest = entries.filter((one) => !belongsToGroup(one));
  const own: Entry[] = ofGroup.length > 0 ? [{ key: 'group', name: entry.name!, line, entries: ofGroup }] : [];
  const all = [...rest, ...own].map((one) => (one.key === 'group' ? group(one) : one));
  const instances = all.some(({ key }) => key === 'instance')
    ? []
    : all.filter(({ key }) => key === 'group').map(instance);
  return { ...entry, entries: [...all, ...instances] };
}

function group(entry: Entry): Entry {
  const { entries = [] } = entry;
  const nodes = entries.find(({ key }) => key === 'nodes');
  const components = entries.filter(({ key }) => key === 'component');
  if (nodes?.value === undefined) return entry;
  const units = listOf(nodes.value).map((node): Entry => {
    const { line } = nodes;
    return { key: 'unit', name: node, line, entries: [{ key: 'node', line, value: node }, ...components] };
  });
  return { ...entry, entries: [...entries.filter((one) => one !== nodes && one.key !== 'component'), ...units] };
}

/** The default SI of an SG, with one CSI per component. In the N-way active model it is assigned to all SUs. */
function instance({ name, line, entries = [] }: Entry): Entry {
  const first = entries.find(({ key }) => key === 'unit');
  const work = (first?.entries ?? [])
    .filter(({ key }) => key === 'component')
    .flatMap((component): Entry[] => {
      const types = component.entries?.find(({ key }) => key === 'types')?.value ?? component.name!;
      const [type] = typeof types === 'object' ? types : wordsOf(String(types));
      return [{ key: 'work', name: component.name!, line, entries: [{ key: 'type', line, value: type! }] }];
    });
  const units = entries.filter(({ key }) => key === 'unit').length;
  const isEverywhere = entries.some(({ key, value }) => key === 'model' && value === 'nwayactive');
  const active = isEverywhere ? [{ key: 'active', line, value: `${units}` }] : [];
  return { key: 'instance', name: name!, line, entries: [{ key: 'group', line, value: name! }, ...active, ...work] };
}
