import {
  sectionsAt,
  type ConfigLine,
  type ConfigSection,
  type NodeReference,
  type NodeReferences,
} from 'chorale/sdk/engine';

interface Entity {
  readonly name: string;
  readonly section: ConfigSection;
}

/** The SUs of a removed node in the `amf` section. An SG keeps its last one, so that its components stay defined. */
export const nodeReferences: NodeReferences = (file, { name: host }) =>
  sectionsAt(file, 'amf').flatMap((amf) => {
    const declared = entitiesOf(amf, 'node', 'nodes');
    const own = declared.filter(({ name, section }) => (settingOf(section, 'host') ?? name) === host);
    const isRemoved = (node?: string): boolean =>
      node !== undefined && (declared.length === 0 ? node === host : own.some(({ name }) => name === node));
    const groups = entitiesOf(amf, 'application', 'applications').flatMap((application) =>
      [application, ...entitiesOf(application.section, 'group', 'groups')].map((group) =>
        ofGroup(application.section, group, isRemoved),
      ),
    );
    const declarations = groups.includes(undefined) ? [] : own.map(({ section }) => ({ item: section }));
    return [...declarations, ...groups.flatMap((references) => references ?? [])];
  });

/** Undefined if the SG has SUs on no other node. */
function ofGroup(
  application: ConfigSection,
  group: Entity,
  isRemoved: (node?: string) => boolean,
): NodeReference[] | undefined {
  const list = lineOf(group.section, 'nodes');
  const listed = list?.value.split(/[\s,]+/).filter(Boolean) ?? [];
  const units = entitiesOf(group.section, 'unit', 'units');
  const removed = units.filter(({ section }) => isRemoved(settingOf(section, 'node')));
  const names = [...listed.filter(isRemoved), ...removed.map(({ name }) => name)];
  if (names.length === 0) return [];
  if (names.length === listed.length + units.length) return undefined;
  const preferred = entitiesOf(application, 'instance', 'instances')
    .filter(({ section }) => (settingOf(section, 'group') ?? group.name) === group.name)
    .flatMap(({ section }) => entitiesOf(section, 'preferred', 'preferred'))
    .filter(({ name }) => names.includes(name));
  const sections = [...removed, ...preferred].map(({ section }) => ({ item: section }));
  const kept = listed.filter((node) => !isRemoved(node));
  return kept.length === listed.length ? sections : [...sections, { item: list!, value: kept.join(' ') }];
}

/** Reads both `unit { name: a }` and `units { a { } }`. */
function entitiesOf(parent: ConfigSection, singular: string, plural: string): Entity[] {
  const sections = sectionsAt(parent, '*').filter(({ name }) => name === singular || name === plural);
  return sections.flatMap((section) => {
    const name = settingOf(section, 'name');
    if (name !== undefined) return { name, section };
    return section.items.flatMap((item) => (item.kind === 'section' ? { name: item.name, section: item } : []));
  });
}

function settingOf(section: ConfigSection, key: string): string | undefined {
  return lineOf(section, key)?.value.trim();
}

function lineOf({ items }: ConfigSection, key: string): ConfigLine | undefined {
  return items.find((item): item is ConfigLine => item.kind === 'assignment' && item.key === key);
}
