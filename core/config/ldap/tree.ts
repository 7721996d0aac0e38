import type { Attribute, ClusterElement } from '../cluster-conf/element.js';
import { partsOf, sameNameKey } from './distinguished-name.js';
import type { NamePart } from './distinguished-name.js';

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
  const add = (entry: PlacedEntry, name: string, parent: readonly NamePart[]): ClusterElement => {
    const origin = { file: place(entry.dn), line: 0 };
    const element = { name, origin, attributes: attributesOf(entry, origin.file), children: [] };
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
  return cluster;
}

function attributesOf({ attributes, parts: [own] }: PlacedEntry, file: string): Map<string, Attribute> {
  const found = new Map<string, Attribute>();
  for (const [written, values] of attributes) {
    const name = settingOf(written);
    if (name === 'objectClass' || name === 'cn') continue;
    // An entry named `name=cluster` has the real cluster name as a second value.
    const value = values.find((one) => name !== own!.attribute || one !== own!.value) ?? values[0];
    if (value !== undefined) found.set(name, { value, origin: { file, line: 0 } });
  }
  return found;
}

/** `rhcsConfig-version` is `config_version`. */
function settingOf(attribute: string): string {
  return attribute.replace(/^rhcs(.)/i, (_all, first: string) => first.toLowerCase()).replaceAll('-', '_');
}
