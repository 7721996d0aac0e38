import { assignment, section, type Section } from '../directive-tree.js';
import type { Report } from '../errors.js';
import { CONFIGURED_VALUE_LIMIT } from '../../../services/cmap/configuration.js';
import { effectiveClusterId, isUpgrading } from './cluster-id.js';
import { childrenOf, type ClusterElement } from './element.js';

/** The elements of cluster.conf that are translated into the daemon's own settings. */
export const SETTINGS_ELEMENTS = ['cman', 'totem', 'logging', 'uidgid', 'service', 'system', 'ais'];

/** An element as clients receive it: name, attributes and children, in document order. */
export type DocumentNode = [name: string, attributes: Record<string, string>, children: DocumentNode[]];

/** Adds the attributes that cman sets for its clients. Except for the id, a value in the file takes precedence. */
function addCmanAttributes([, , children]: DocumentNode, cluster: ClusterElement): void {
  const attributesOf = (element: string): Record<string, string> => {
    let child = children.find(([name]) => name === element);
    if (child === undefined) children.push((child = [element, {}, []]));
    return child[1];
  };
  attributesOf('cman')['cluster_id'] = `${effectiveClusterId(cluster).number}`;
  if (!isUpgrading(cluster)) return;
  attributesOf('cman')['disallowed'] ??= '1';
  attributesOf('group')['groupd_compat'] ??= '1';
  attributesOf('clvmd')['interface'] ??= 'cman';
}

/** The whole configuration as JSON, from which other programs read their settings. */
export function documentSections(cluster: ClusterElement, trimmed: ClusterElement, report: Report): Section[] {
  const { origin } = cluster;
  const document = nodeOf(cluster);
  addCmanAttributes(document, trimmed);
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

export function nodeOf({ name, attributes, children }: ClusterElement): DocumentNode {
  return [name, Object.fromEntries([...attributes].map(([key, { value }]) => [key, value])), children.map(nodeOf)];
}
