import { assignment, section } from '../directive-tree.js';
import type { Section } from '../directive-tree.js';
import type { Report } from '../errors.js';
import { CONFIGURED_VALUE_LIMIT } from '../../services/cmap/configuration.js';
import { effectiveClusterId, isUpgrading } from './cluster-id.js';
import { childrenOf } from './element.js';
import type { ClusterElement } from './element.js';

/** The elements of cluster.conf that are translated into the daemon's own settings. */
export const SETTINGS_ELEMENTS = ['cman', 'totem', 'logging', 'uidgid', 'service', 'system'];

/** An element as clients receive it: name, attributes and children, in document order. */
export type DocumentNode = [name: string, attributes: Record<string, string>, children: DocumentNode[]];

/** An attribute that cman sets on a child of the root; with `keeps`, a value in the file takes precedence. */
type Addition = readonly [element: string, attribute: string, value: string, keeps?: 'keeps'];

/** The attributes that cman adds to the configuration for its clients. */
export function addedByCman(cluster: ClusterElement): readonly Addition[] {
  const number: Addition = ['cman', 'cluster_id', `${effectiveClusterId(cluster).number}`];
  if (!isUpgrading(cluster)) return [number];
  return [
    number,
    ['cman', 'disallowed', '1', 'keeps'],
    ['group', 'groupd_compat', '1', 'keeps'],
    ['clvmd', 'interface', 'cman', 'keeps'],
  ];
}

/** The whole configuration as JSON, from which other programs read their settings. */
export function documentSections(cluster: ClusterElement, additions: readonly Addition[], report: Report): Section[] {
  const { origin } = cluster;
  const document = nodeOf(cluster);
  for (const addition of additions) add(document, addition);
  const text = JSON.stringify(document);
  const size = Buffer.byteLength(text);
  if (size >= CONFIGURED_VALUE_LIMIT) {
    const why =
      `is ${size} bytes long as JSON, but cmap, where programs read it, holds at most ${CONFIGURED_VALUE_LIMIT}: without it fencing ` +
      'and services would find no settings; make it shorter';
    report.problem('totem', { origin, key: 'cluster' }, why);
  }
  const lines = resourceLines(cluster);
  const linesKey = lines.length > 1 ? [assignment('document_lines', lines.join(' '), origin)] : [];
  return [section('cluster', origin, [assignment('document', text, origin), ...linesKey])];
}

/** The line of `<rm>` and of each element in it, in document order. */
export function resourceLines(cluster: ClusterElement): number[] {
  const linesOf = ({ origin, children }: ClusterElement): number[] => [origin.line, ...children.flatMap(linesOf)];
  return childrenOf(cluster, 'rm').flatMap(linesOf);
}

function add([, , children]: DocumentNode, [element, attribute, value, keeps]: Addition): void {
  let child = children.find(([name]) => name === element);
  if (child === undefined) children.push((child = [element, {}, []]));
  const [, attributes] = child;
  if (keeps === undefined || attributes[attribute] === undefined) attributes[attribute] = value;
}

export function nodeOf({ name, attributes, children }: ClusterElement): DocumentNode {
  return [name, Object.fromEntries([...attributes].map(([key, { value }]) => [key, value])), children.map(nodeOf)];
}
