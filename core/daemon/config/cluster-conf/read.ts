import { section, type Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import { eventQueueKeys } from '../event-queue.js';
import { checkClusterId } from './cluster-id.js';
import { copied, keyed } from './copies.js';
import { documentSections } from './document.js';
import { childrenOf, clusterNodesOf, withTrimmedValues, type ClusterElement } from './element.js';
import { LOG_DIRECTORY, loggingSections } from './logging.js';
import { nodelistSection } from './nodes.js';
import { override } from './overrides.js';
import { preferDiskToTwoNode, quorumSection } from './quorum.js';
import { warnOfSchemaViolations } from './schema-warnings.js';
import { serviceSections } from './services.js';
import { totemSection } from './totem.js';

/**
 * Translates a cluster.conf into corosync.conf sections by cman's rules and with this host's overrides, keeping the origin of each value.
 * The whole document is also stored for clients under `cluster.document`.
 */
export async function clusterSectionsOn(host: Environment, written: ClusterElement, report: Report): Promise<Section> {
  await override(written, host, report);
  preferDiskToTwoNode(written, report);
  const cluster = withTrimmedValues(written);
  const { origin } = cluster;
  checkRoot(cluster, report);
  const services = await serviceSections(cluster, host, report);
  warnOfSchemaViolations(cluster, services, report);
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
    ...loggingSections(cluster, services, host.hasDirectory(LOG_DIRECTORY)),
    ...childrenOf(cluster, 'uidgid').map(uidGidSection),
    ...childrenOf(cluster, 'system').map((element) => copied(element)),
    ...childrenOf(cluster, 'ais').map((element) => copied(element)),
    ...services,
    ...eventQueueSections(cluster),
    ...documentSections(written, cluster, report),
  ]);
}

function checkRoot({ name, origin }: ClusterElement, report: Report): void {
  if (name === 'cluster') return;
  report.problem('parse', { origin, key: '' }, `a cluster.conf is one <cluster>, but this is <${name}>`);
  report.throwIfFailed();
}

function eventQueueSections(cluster: ClusterElement): Section[] {
  const size = childrenOf(cluster, 'event')[0]?.attributes.get('delivery_queue_size');
  return size === undefined ? [] : [section('evt', size.origin, eventQueueKeys(size))];
}

function uidGidSection({ origin, attributes }: ClusterElement): Section {
  const ids = ['uid', 'gid'].flatMap((key) => keyed(key, attributes.get(key)));
  return section('uidgid', origin, ids);
}
