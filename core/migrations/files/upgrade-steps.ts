/** The steps of the changelog from 0.7.0 to 0.8.0 that a configuration decides, for `choraled -t`. No stored data depends on this file. */
import { isAbsolute } from 'node:path';
import {
  CLUSTER_DOCUMENT_KEY,
  FENCING_DOCUMENT_KEY,
  childrenOf,
  parseClusterDocument,
  type ClusterElement,
} from '../../base/cluster-document.js';
import { attempt } from '../../base/errors.js';
import { bundledNameOf } from '../../base/service-table.js';
import { runsClusterConf } from '../../daemon/config/cluster-conf/in-use.js';
import { exposureOf } from '../../daemon/config/exposure.js';
import type { ClusterConfig } from '../../daemon/config/model.js';
import { readOwner } from '../../daemon/state/owner.js';
import { namesIn } from './state-location.js';

interface Step {
  readonly applies: (config: ClusterConfig) => boolean;
  /** Matches a warning of the validator that makes this step needless. */
  readonly unlessWarned?: RegExp;
  readonly text: string;
}

const SERVERS = /^(apache|mysql|postgres-8|named|openldap|samba|smb|tomcat-[56])$/;

/** The validator itself reports a quorum disk beside `two_node`, an `async` handler, an old SDK or glibc, and a file's encoding. */
const STEPS: readonly Step[] = [
  {
    applies: (config) => exposureOf(config) !== undefined,
    text:
      'without encryption, the ring now refuses changes of AMF, deployments, and pushes with secrets or commands: to keep them, ' +
      'turn encryption on, or write "secauth: off" in totem (<totem secauth="off"/> in a cluster.conf), on every node',
  },
  {
    applies: (config) => readsClusterConfFile(config) && exposureOf(config) !== undefined,
    text:
      "a node that has missed a reload now has no quorum while its cluster.conf differs from the majority's, and cannot fetch " +
      'theirs on this ring: make the files of all nodes equal before the upgrade',
  },
  {
    applies: ({ system }) => system.stateDir === system.standardDirs?.corosync,
    unlessWarned: /the node keeps its data in/,
    text:
      'without system.state_dir, the next start moves the data from /var/lib/corosync to /var/lib/chorale: do not purge the ' +
      'package corosync before that, and change mounts, scripts and your own units to the new path',
  },
  {
    applies: ({ system }) => !system.coordination && system.clusterMap,
    text:
      'with system.coordination off, cmap now refuses the "cluster." keys: write "coordination: yes" in system, or ' +
      '"cluster_map: no" to keep them local',
  },
  {
    applies: ({ totem }) => totem.transport === 'udp',
    text:
      'the transport udp now drops the frames of other clusters and of unlisted addresses: give all nodes the same cluster_name, ' +
      'and if NAT changes the source address of a member, write "block_unlisted_ips: no" in totem',
  },
  {
    applies: ({ totem }) => totem.transport === 'udpu' && !totem.blockUnlistedIps,
    text: 'without block_unlisted_ips, the transport udpu now drops the frames of other clusters: give all nodes the same cluster_name',
  },
  {
    applies: ({ totem }) => totem.transport === 'iba',
    text:
      'the transport iba now stays in the InfiniBand partition of its interface: if that is one like ib0.8001, stop all nodes ' +
      'for the upgrade',
  },
  {
    applies: (config) =>
      loads(config, 'fence') &&
      elementsAt(config, 'clusternodes', 'clusternode', 'unfence', 'device').length > 0 &&
      !elementsAt(config, 'fence_daemon').some(([, settings]) => 'quorum_loss_delay' in settings),
    text:
      'a node with a fabric fence device now stops its applications as soon as it loses quorum: if they have no addresses, ' +
      'write "quorum_loss_delay: 10" in fencing (<fence_daemon> in a cluster.conf) to keep the old delay',
  },
  {
    applies: ({ access }) => access !== undefined,
    text:
      'access sections now also confine users of primary group 0, and limit the names of SA Forum objects: add those names to ' +
      '"read" and "write", and write "uidgid { gid: 0 }" if such users need their old rights',
  },
  {
    applies: ({ satellites }) => satellites !== undefined,
    text:
      'a satellite on a line of 100 Mbit/s or less no longer slows the senders down: raise satellites.tail if a burst can leave ' +
      'one further behind than that',
  },
  {
    applies: ({ satellite }) => satellite?.prefers === false,
    text: 'a satellite now goes to the parent with the fewest satellites: write "prefer: yes" in satellite to keep the parent of this file',
  },
  {
    applies: ({ nodes, quorum }) => nodes.length === 2 && (quorum.twoNode || quorum.provider === 'none'),
    unlessWarned: /chorale fence ack/,
    text:
      "on a pair, Chorale's own services now wait until a lost node is fenced, and for both nodes after a power cut of both: " +
      'keep fencing enabled, and run "chorale fence ack" for a node that stays off',
  },
  {
    applies: (config) => isImplied(config, 'fence'),
    text: 'the fence devices of a cluster.conf now work without a <service> element: if no node may be fenced, remove the <fence> methods',
  },
  {
    applies: (config) => isImplied(config, 'rgmanager'),
    text: 'the services of a cluster.conf now run without a <service> element: if none may start, write <rm disabled="1">',
  },
  {
    applies: (config) => elementsAt(config, 'quorumd').length > 0,
    text:
      'the daemon now runs the quorum disk, which can reset this machine: unless qdiskd or "chorale qdisk run" has run it so far, ' +
      'try its heuristics first, or remove <quorumd>',
  },
  {
    applies: ({ file }) => /^ldap[si]?:/i.test(file),
    text:
      'polling now reloads only an LDAP tree with a digest: after an edit of single entries, raise the version and run ' +
      '"chorale reload", and if the URL asks for StartTLS, change the password, which a reload has sent in the clear',
  },
  {
    applies: (config) => loads(config, 'rgmanager') && elementsAt(config, 'rm').some(hasServer),
    text:
      'a service that was ignored for <apache>, <mysql> or another server now starts: install the package of that server, or ' +
      'write autostart="0" in the service',
  },
  {
    applies: (config) => readsClusterConfFile(config) && exposureOf(config) === undefined,
    text: "a node that joins with an older cluster.conf now replaces it with the members' file: keep the files of all nodes equal",
  },
  {
    applies: (config) => elementsAt(config, 'totem', 'interface', 'member').length > 0,
    text:
      'the name of the cluster and the node ids now come from the cluster section, and not from the member sections: to keep ' +
      'the old ids, run "chorale config convert" of 0.7.0 first',
  },
  {
    applies: (config) => loads(config, 'amf') && !loads(config, 'fence'),
    text:
      'an AMF application with agents now moves from a lost node only after a fencing or "chorale fence ack": set up fencing, ' +
      'or write "fencing": false in its definition if a second copy does no harm',
  },
  {
    applies: hasServedInMinority,
    text:
      'the SA Forum services now wait in a minority: to let every partition serve, write "require_quorum: no" in ais ' +
      '(<ais require_quorum="no"/> in a cluster.conf)',
  },
  {
    applies: ({ services }) => services.some(({ name }) => !bundledNameOf(name).startsWith('chorale/')),
    text:
      'the nodes now compare the code and the state of your own plugins: run their tests with this release, install the same ' +
      'build on every host, and take the steps for "Authors of plugins" in CHANGELOG.md',
  },
  {
    applies: ({ system: { http } }) => http !== undefined && (http.tokenFile ?? http.tls?.caFile) === undefined,
    text:
      "only root, the daemon's user and each uid of uidgid can now read the status page and the metrics with names: for other " +
      'readers, such as Prometheus, write http_token_file in system',
  },
  {
    applies: ({ logging }) => [logging, ...logging.subsystems.values()].some(({ toLogfile }) => toLogfile),
    text: 'log files are now closed to other users: if one reads them, give the files the group of that user',
  },
  {
    applies: ({ system, serviceSettings, entries }) =>
      system.manageConfig &&
      (serviceSettings !== undefined || entries.some(({ path }) => /^(amf|fencing)\./.test(path))),
    text:
      'a push now gives a file with a service_settings, fencing or amf section the mode 0600: run the scripts that read it as ' +
      'its owner',
  },
];

/**
 * The lines for a node that last ran 0.7.0 or earlier, and none for any other.
 * @param warnings those that the validator gives for this configuration
 */
export function upgradeSteps(config: ClusterConfig, warnings: readonly string[]): string[] {
  // The validator reports a state directory that cannot be read.
  if (attempt(() => lastRanEarlierRelease(config)) !== true) return [];
  const steps = STEPS.filter(
    ({ applies, unlessWarned }) => applies(config) && !warnings.some((warning) => unlessWarned?.test(warning)),
  );
  return [
    'this node last ran 0.7.0 or earlier: drain it and stop its daemon before you install the package, and see CHANGELOG.md for ' +
      'the steps that its file cannot show, as for programs and scripts',
    ...steps.map(({ text }) => text),
  ].map((line) => `upgrade: ${line}`);
}

/** Each release rewrites an owner's record that differs from its own, so after a downgrade the record has no `format` again. */
function lastRanEarlierRelease({ system: { stateDir }, localNode }: ClusterConfig): boolean {
  const names = namesIn(stateDir);
  const recorded = names.flatMap((name) => /^owner_(\d+)$/.exec(name)?.[1] ?? []).map(Number);
  // One of the steps changes a node's id.
  const nodeId = recorded.includes(localNode.nodeId) ? localNode.nodeId : recorded[0];
  // 0.2 and 0.3 recorded no owner. 0.1 left only the files that Corosync leaves too.
  if (nodeId === undefined) return names.some((name) => /^clustermap\.(?!.*(\.replaced-|\.bak$))/.test(name));
  const owner = readOwner(stateDir, nodeId);
  return typeof owner === 'object' && owner.format === undefined;
}

/** By default, 0.7.0 required quorum only for a cluster.conf. Without a provider, it had quorum in every partition. */
function hasServedInMinority(config: ClusterConfig): boolean {
  const written = config.entries.find(({ path }) => path === 'ais.require_quorum')?.value;
  const setting = written ?? (runsClusterConf(config) ? 'yes' : 'at_start');
  const hasData = loads(config, 'ckpt', 'evt', 'lck', 'msg');
  if (config.quorum.provider === 'none') return setting !== 'no' && (hasData || loads(config, 'amf'));
  return setting === 'at_start' && hasData;
}

function readsClusterConfFile(config: ClusterConfig): boolean {
  return runsClusterConf(config) && isAbsolute(config.file);
}

function loads({ services }: ClusterConfig, ...plugins: string[]): boolean {
  return services.some(({ name }) => plugins.some((plugin) => bundledNameOf(name) === `chorale/${plugin}`));
}

function isImplied(config: ClusterConfig, plugin: string): boolean {
  return loads({ ...config, services: config.services.filter((service) => service.isImplied) }, plugin);
}

/** The elements of a cluster.conf, or their equivalents in a `fencing` section. */
function elementsAt({ entries }: ClusterConfig, ...names: string[]): readonly ClusterElement[] {
  const documents = entries.filter(({ path }) => path === CLUSTER_DOCUMENT_KEY || path === FENCING_DOCUMENT_KEY);
  return names.reduce<readonly ClusterElement[]>(
    childrenOf,
    // A corosync.conf can give these keys any value.
    documents.map(({ value }) => attempt(() => parseClusterDocument(String(value))) ?? ['cluster', {}, []]),
  );
}

function hasServer([name, , children]: ClusterElement): boolean {
  return SERVERS.test(name) || children.some(hasServer);
}
