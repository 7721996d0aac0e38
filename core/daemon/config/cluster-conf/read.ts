import { impliedAisServices, serviceSection } from '../ais-services.js';
import { section, type Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import { checkClusterId } from './cluster-id.js';
import { copied, keyed } from './copies.js';
import { documentSections } from './document.js';
import { childrenOf, clusterNodesOf, descendant, withTrimmedValues, type ClusterElement } from './element.js';
import { LOG_DIRECTORY, loggingSections } from './logging.js';
import { nodelistSection } from './nodes.js';
import { override } from './overrides.js';
import { quorumSection } from './quorum.js';
import { warnOfSchemaViolations } from './schema-warnings.js';
import { totemSection } from './totem.js';

/** Built-in engines, which cman's files list nevertheless. */
const BUILT_IN = /^corosync_/;

/**
 * Translates a cluster.conf into corosync.conf sections by cman's rules and with this host's overrides, keeping the origin of each value.
 * The whole document is also stored for clients under `cluster.document`.
 */
export async function clusterSectionsOn(host: Environment, written: ClusterElement, report: Report): Promise<Section> {
  await override(written, host, report);
  const cluster = withTrimmedValues(written);
  const { origin } = cluster;
  checkRoot(cluster, report);
  warnOfSchemaViolations(cluster, report);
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
    ...childrenOf(cluster, 'ais').map((element) => copied(element)),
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

function serviceSections(cluster: ClusterElement, host: Environment): Section[] {
  const { origin } = descendant(cluster, 'cman') ?? cluster;
  const nameOf = ({ attributes }: ClusterElement): string => attributes.get('name')?.value ?? '';
  const own = childrenOf(cluster, 'service').filter((element) => !BUILT_IN.test(nameOf(element)));
  const names = own.map(nameOf);
  return [
    ...(names.includes('chorale/cman') ? [] : [serviceSection('chorale/cman', origin)]),
    ...own.map((element) => copied(element)),
    ...(loadsOpenais(cluster, host) ? impliedAisServices(names, origin) : []),
  ];
}

/** cman_tool passes a chain of modules, from which `-A` omits the one that loads the SA Forum services. */
function loadsOpenais(cluster: ClusterElement, { variables }: Environment): boolean {
  const chain = variables?.['COROSYNC_DEFAULT_CONFIG_IFACE'];
  if (chain && !/(?:^|:)openaisserviceenable/.test(chain)) return false;
  return /^(?:0*|no|off|false)$/i.test(descendant(cluster, 'cman')?.attributes.get('disable_openais')?.value ?? '');
}
