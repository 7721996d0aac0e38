import type { ClusterElement } from '../cluster-conf/element.js';
import { ELEMENT_CLASSES, hasAttributeType } from './classes.js';
import { DIGEST, digestOf } from './digest.js';
import { ATTRIBUTE, ELEMENT, ENTRY_CLASS, POSITION, ldapNameOf } from './names.js';

export type Line = readonly [type: string, value: string];

/** A server compares such names by their lower case, and they need no escapes in a distinguished name. */
const PLAIN_NAME = /^[\w.:/@-]{1,64}$/;

export interface NewEntry {
  readonly dn: string;
  readonly lines: readonly Line[];
}

/** The entries of a cluster.conf, parents first, with the root `name=ROOT` below `base`. tree.ts reads the same tree back. */
export function entriesOfCluster(cluster: ClusterElement, base: string, root = 'cluster'): NewEntry[] {
  return entriesOf(cluster, ['name', root], base, [[ATTRIBUTE, `${DIGEST}=${digestOf(cluster)}`]]);
}

function entriesOf(element: ClusterElement, naming: Line, parent: string, more: readonly Line[]): NewEntry[] {
  const { name, attributes, children } = element;
  const settings = [...attributes].flatMap(([key, { value }]): Line[] => {
    const repeatsNaming = key === 'name' && naming[0] === key && value.trim().toLowerCase() === naming[1].toLowerCase();
    if (repeatsNaming && value === naming[1]) return [];
    // The suite's attribute types hold only ASCII, and not every server accepts an empty value.
    const isTyped = !repeatsNaming && hasAttributeType(name, key) && /^[ -~]+$/.test(value);
    return [isTyped ? [ldapNameOf(key), value] : [ATTRIBUTE, `${key}=${value}`]];
  });
  const dn = `${naming.join('=')},${parent}`;
  const objectClass = ELEMENT_CLASSES.has(name) ? ldapNameOf(name) : ENTRY_CLASS;
  return [entry(dn, objectClass, [naming, ...settings, ...more]), ...childEntries(children, dn)];
}

function childEntries(children: readonly ClusterElement[], parent: string): NewEntry[] {
  const layouts = layoutsOf(children);
  const containers = new Set<string>();
  return children.flatMap((child, index) => {
    const { name, attributes } = child;
    const position: Line[] = children.length > 1 ? [[POSITION, `${index + 1}`]] : [];
    const layout = layouts.get(name.toLowerCase());
    if (layout === 'single') return entriesOf(child, ['cn', name], parent, position);
    if (layout === 'numbered') {
      // No element has a space in its name, so this one is free.
      const label = `${PLAIN_NAME.test(name) ? name : 'element'} ${index + 1}`;
      return entriesOf(child, ['cn', label], parent, [[ELEMENT, name], ...position]);
    }
    const dn = `cn=${name},${parent}`;
    const container = containers.has(name) ? [] : [entry(dn, 'nsContainer', [['cn', name]])];
    containers.add(name);
    return [...container, ...entriesOf(child, ['name', attributes.get('name')!.value], dn, position)];
  });
}

/** The suite's two layouts need a single element or distinct names. Two heuristics, or two uses of a fence device, have neither. */
type Layout = 'single' | 'named' | 'numbered';

function layoutsOf(children: readonly ClusterElement[]): Map<string, Layout> {
  const groups = new Map(children.map(({ name }) => [name.toLowerCase(), [] as ClusterElement[]]));
  for (const child of children) groups.get(child.name.toLowerCase())!.push(child);
  return new Map([...groups].map(([name, group]) => [name, layoutOf(group)]));
}

function layoutOf(group: readonly ClusterElement[]): Layout {
  if (group.some(({ name }) => name !== group[0]!.name || !PLAIN_NAME.test(name))) return 'numbered';
  const names = group
    .map(({ attributes }) => attributes.get('name')?.value ?? '')
    .filter((name) => PLAIN_NAME.test(name));
  if (new Set(names.map((name) => name.toLowerCase())).size === group.length) return 'named';
  return group.length === 1 ? 'single' : 'numbered';
}

function entry(dn: string, objectClass: string, lines: readonly Line[]): NewEntry {
  return { dn, lines: [['objectClass', objectClass], ...lines] };
}

/** The values of each type, as an LDAP request has them. */
export function attributesOf(lines: readonly Line[]): Record<string, string[]> {
  const attributes: Record<string, string[]> = {};
  for (const [type, value] of lines) (attributes[type] ??= []).push(value);
  return attributes;
}
