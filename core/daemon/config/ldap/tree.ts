import type { Attribute, ClusterElement } from '../cluster-conf/element.js';
import { partsOf, sameNameKey, type NamePart } from './distinguished-name.js';
import { ATTRIBUTE, ELEMENT, POSITION, settingOf } from './names.js';

export interface DirectoryEntry {
  readonly dn: string;
  readonly attributes: ReadonlyMap<string, readonly string[]>;
}

interface PlacedEntry extends DirectoryEntry {
  readonly parts: readonly NamePart[];
}

/**
 * Builds the cluster.conf tree from LDAP entries, whose root is the cluster's entry. An entry `name=n1` below `cn=clusternode` becomes
 * a `clusternode` element; the container only gives the element's name.
 * @param place formats an entry's name for messages
 */
export function clusterOfEntries(
  entries: readonly DirectoryEntry[],
  place: (distinguishedName: string) => string,
): ClusterElement {
  const placed = entries.map((entry): PlacedEntry => ({ ...entry, parts: partsOf(entry.dn) }));
  const [root, ...others] = placed.sort((a, b) => a.parts.length - b.parts.length);
  const kinds = new Set(
    others.filter(({ parts }) => parts[0]!.attribute === 'name').map(({ parts }) => sameNameKey(parts.slice(1))),
  );
  const elements = new Map<string, ClusterElement>();
  const positions = new Map<ClusterElement, number>();
  const add = (entry: PlacedEntry, label: string, parent: readonly NamePart[]): ClusterElement => {
    const origin = { file: place(entry.dn), line: 0 };
    const name = entry.attributes.get(ELEMENT)?.[0] ?? label;
    const element = { name, origin, attributes: attributesOf(entry, origin.file), children: [] };
    positions.set(element, Number(entry.attributes.get(POSITION)?.[0] ?? Number.MAX_SAFE_INTEGER));
    elements.set(sameNameKey(entry.parts), element);
    elements.get(sameNameKey(parent))?.children.push(element);
    return element;
  };
  const cluster = add(root!, 'cluster', []);
  for (const entry of others) {
    const [own, kind] = entry.parts;
    if (own!.attribute === 'name') add(entry, kind!.value, entry.parts.slice(2));
    else if (!kinds.has(sameNameKey(entry.parts))) add(entry, own!.value, entry.parts.slice(1));
  }
  for (const { children } of elements.values()) children.sort((a, b) => positions.get(a)! - positions.get(b)!);
  return cluster;
}

function attributesOf({ attributes, parts: [own] }: PlacedEntry, file: string): Map<string, Attribute> {
  const found = new Map<string, Attribute>();
  for (const [written, values] of attributes) {
    const name = settingOf(written);
    if (['objectClass', 'cn', POSITION, ELEMENT, ATTRIBUTE].includes(name)) continue;
    // An entry named `name=cluster` has the real cluster name as a second value.
    const value = values.find((one) => name !== own!.attribute || one !== own!.value) ?? values[0];
    if (value !== undefined) found.set(name, { value, origin: { file, line: 0 } });
  }
  for (const pair of attributes.get(ATTRIBUTE) ?? []) {
    const [name, ...value] = pair.split('=');
    found.set(name!, { value: value.join('='), origin: { file, line: 0 } });
  }
  return found;
}
