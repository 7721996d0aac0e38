import { assignment, section } from '../directive-tree.js';
import type { Section } from '../directive-tree.js';
import type { Report } from '../errors.js';
import { checkClusterId } from './cluster-id.js';
import { copied, keyed } from './copies.js';
import { addedByCman, documentSections } from './document.js';
import { childrenOf, clusterNodesOf, descendant, withTrimmedValues } from './element.js';
import type { ClusterElement } from './element.js';
import { loggingSections } from './logging.js';
import { nodelistSection } from './nodes.js';
import { quorumSection } from './quorum.js';
import { warnOfMisspelt } from './schema.js';
import { totemSection } from './totem.js';

/** Built-in engines, which cman's files list nevertheless. */
const BUILT_IN = /^corosync_/;

/** Host-specific inputs for a start under cman; see overrides.ts for the others. */
export interface ClusterHost {
  /** Whether cman's log directory exists. */
  readonly hasLogDirectory: boolean;
  /** Service engines to load besides those that the configuration names. */
  readonly services: readonly string[];
}

/**
 * Translates a cluster.conf into corosync.conf sections by cman's rules, keeping the origin of each value. The whole document is also
 * stored for clients under `cluster.document`.
 */
export function clusterSections(written: ClusterElement, host: ClusterHost, report: Report): Section {
  const cluster = withTrimmedValues(written);
  const { origin } = cluster;
  checkRoot(cluster, report);
  warnOfMisspelt(cluster, report);
  checkClusterId(cluster, report);
  const nodes = clusterNodesOf(cluster);
  if (nodes.length === 0) {
    const text = 'there are no nodes; add <clusternodes> with <clusternode name="HOST" nodeid="NUMBER"/> for each';
    report.missing('totem', 'nodelist.node', { origin, key: 'clusternodes' }, text);
    report.setUnusable('nodelist.node');
  }
  return section('', { file: origin.file, line: 0 }, [
    totemSection(cluster, nodes, report),
    ...(nodes.length === 0 ? [] : [nodelistSection(cluster, nodes, report)]),
    quorumSection(cluster, nodes, report),
    ...loggingSections(cluster, host.hasLogDirectory),
    ...childrenOf(cluster, 'uidgid').map(uidGidSection),
    ...childrenOf(cluster, 'system').map((element) => copied(element)),
    ...serviceSections(cluster, host.services),
    ...documentSections(written, addedByCman(cluster), report),
  ]);
}

function checkRoot({ name, origin }: ClusterElement, report: Report): void {
  if (name === 'cluster') return;
  report.problem('parse', { origin, key: '' }, `a cluster.conf is one <cluster>, but this is <${name}>`);
  report.throwIfFailed();
}

function uidGidSection({ origin, attributes }: ClusterElement): Section {
  const ids = ['uid', 'gid'].flatMap((key) => keyed(key, attributes.get(key)));
  return section('uidgid', origin, ids);
}

function serviceSections(cluster: ClusterElement, added: readonly string[]): Section[] {
  const { origin } = descendant(cluster, 'cman') ?? cluster;
  const own = childrenOf(cluster, 'service').filter(
    ({ attributes }) => !BUILT_IN.test(attributes.get('name')?.value ?? ''),
  );
  const named = new Set(own.map(({ attributes }) => attributes.get('name')?.value));
  const service = (name: string): Section =>
    section('service', origin, [assignment('name', name, origin), assignment('ver', 0, origin)]);
  return [
    ...['chorale/cman', ...added].filter((name) => !named.has(name)).map(service),
    ...own.map((element) => copied(element)),
  ];
}
