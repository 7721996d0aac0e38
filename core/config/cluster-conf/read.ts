import { assignment, section } from '../directive-tree.js';
import type { Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import { checkClusterId } from './cluster-id.js';
import { assignmentsOf, copied, keyed } from './copies.js';
import { documentSections } from './document.js';
import { childrenOf, clusterNodesOf, descendant, withTrimmedValues } from './element.js';
import type { ClusterElement } from './element.js';
import { LOG_DIRECTORY, loggingSections } from './logging.js';
import { nodelistSection } from './nodes.js';
import { override } from './overrides.js';
import { quorumSection } from './quorum.js';
import { warnOfMisspelt } from './schema.js';
import { totemSection } from './totem.js';

/** Built-in engines, which cman's files list nevertheless. */
const BUILT_IN = /^corosync_/;

/** cman_tool requests the openais services with this entry in its module chain. */
const OPENAIS_CHAIN = /(?:^|:)openaisserviceenable/;
const OPENAIS = ['clm', 'evt', 'ckpt', 'msg', 'lck', 'tmr'].map((name) => `openais_${name}`);

/**
 * Translates a cluster.conf into corosync.conf sections by cman's rules and with this host's overrides, keeping the origin of each value.
 * The whole document is also stored for clients under `cluster.document`.
 */
export async function clusterSectionsOn(host: Environment, written: ClusterElement, report: Report): Promise<Section> {
  await override(written, host, report);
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
    ...loggingSections(cluster, host.hasDirectory(LOG_DIRECTORY)),
    ...childrenOf(cluster, 'uidgid').map(uidGidSection),
    ...childrenOf(cluster, 'system').map((element) => copied(element)),
    aisSection(cluster),
    ...serviceSections(cluster, host),
    ...documentSections(written, cluster, report),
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

/** Under cman, openais serves only with quorum. */
function aisSection(cluster: ClusterElement): Section {
  const { origin } = cluster;
  const written = childrenOf(cluster, 'ais').flatMap(({ attributes }) => [...attributes]);
  return section('ais', origin, assignmentsOf(new Map([['require_quorum', { value: 'yes', origin }], ...written])));
}

function serviceSections(cluster: ClusterElement, { variables }: Environment): Section[] {
  const added = OPENAIS_CHAIN.test(variables?.['COROSYNC_DEFAULT_CONFIG_IFACE'] ?? '') ? OPENAIS : [];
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
