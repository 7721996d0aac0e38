import { assignment, section } from '../directive-tree.js';
import type { Section } from '../directive-tree.js';
import type { Report } from '../errors.js';
import { CONFIGURED_VALUE_LIMIT } from '../../services/cmap/configuration.js';
import { clusterNumberOf, isUpgrading } from './cluster-id.js';
import type { ClusterElement } from './element.js';

/** The elements of cluster.conf that are translated into the daemon's own settings. */
export const SETTINGS_ELEMENTS = ['cman', 'totem', 'logging', 'uidgid', 'service', 'system'];

/** An element as programs get it: its name, its attributes and its children, in the order they are written. */
export type DocumentNode = [name: string, attributes: Record<string, string>, children: DocumentNode[]];

/** An attribute of a child of the root that cman sets; `keeps`: only where the file does not say it. */
type Addition = readonly [element: string, attribute: string, value: string, keeps?: 'keeps'];

/** What cman writes into the configuration by itself, for programs to find. */
export function addedByCman(cluster: ClusterElement): readonly Addition[] {
  const number: Addition = ['cman', 'cluster_id', `${clusterNumberOf(cluster).number}`];
  if (!isUpgrading(cluster)) return [number];
  return [
    number,
    ['cman', 'disallowed', '1', 'keeps'],
    ['group', 'groupd_compat', '1', 'keeps'],
    ['clvmd', 'interface', 'cman', 'keeps'],
  ];
}

/** The whole configuration as JSON, for programs that look for what is theirs in it. */
export function documentSections(cluster: ClusterElement, additions: readonly Addition[], report: Report): Section[] {
  const { origin } = cluster;
  const document = nodeOf(cluster);
  for (const addition of additions) add(document, addition);
  const text = JSON.stringify(document);
  const size = Buffer.byteLength(text);
  if (size >= CONFIGURED_VALUE_LIMIT) {
    const why =
      `is ${size} bytes long as JSON, in which programs read it, and cmap has room for ${CONFIGURED_VALUE_LIMIT}: without it fencing ` +
      'and services would find no settings; make it shorter';
    report.problem('totem', { origin, key: 'cluster' }, why);
  }
  return [section('cluster', origin, [assignment('document', text, origin)])];
}

function add([, , children]: DocumentNode, [element, attribute, value, keeps]: Addition): void {
  let child = children.find(([name]) => name === element);
  if (child === undefined) children.push((child = [element, {}, []]));
  const [, attributes] = child;
  if (keeps === undefined || attributes[attribute] === undefined) attributes[attribute] = value;
}

function nodeOf({ name, attributes, children }: ClusterElement): DocumentNode {
  return [name, Object.fromEntries([...attributes].map(([key, { value }]) => [key, value])), children.map(nodeOf)];
}
