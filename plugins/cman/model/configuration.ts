import { childrenOf, type ConfigurationView } from 'chorale/sdk/engine';
import { digestOf, documentOf } from './document-of.js';

export interface ConfiguredNode {
  readonly id: number;
  readonly name: string;
  readonly votes: number;
}

/** cman's settings, from any configuration format. */
export interface CmanConfiguration {
  readonly clusterName: string;
  readonly clusterId: number;
  readonly version: number;
  /** See `digestOf`. */
  readonly digest: string;
  readonly nodes: readonly ConfiguredNode[];
  /** `nodes` has only this node, which accepts any other, as after a join without a configuration. */
  readonly discoversNodes?: boolean;
  readonly expectedVotes: number;
  readonly twoNode: boolean;
  /** Nodes that may have diverged state (dirty nodes) are disallowed. */
  readonly refusesDirty: boolean;
  /** The quorum device loses its votes when it has not polled for this long. */
  readonly devicePollMs: number;
  /** The votes of the quorum disk, whether or not its program runs. Missing if none is configured. */
  readonly diskVotes?: number;
  /** The time that clients have to veto a shutdown. */
  readonly shutdownTimeoutMs: number;
  /** The interval between attempts to load a newer configuration. */
  readonly reloadRetryMs: number;
}

/** The settings that must be identical on all nodes, as a comparable string. */
export function commonPartOf(configuration: CmanConfiguration): string {
  const { clusterName, clusterId, version, nodes, expectedVotes, twoNode, refusesDirty } = configuration;
  return JSON.stringify({ clusterName, clusterId, version, nodes, expectedVotes, twoNode, refusesDirty });
}

/**
 * Reads the keys of cmap, or of a configuration that is not in use yet. Throws an Error with the remedy. `tokenMs` is the token
 * timeout.
 */
export function readConfiguration(view: Pick<ConfigurationView, 'get' | 'keys'>, tokenMs: number): CmanConfiguration {
  const document = documentOf(view);
  const [, cluster] = document;
  const cman = childrenOf([document], 'cman')[0]?.[1] ?? {};
  const nodes = childrenOf(childrenOf([document], 'clusternodes'), 'clusternode').map(([, node]) => ({
    id: number(node, 'nodeid', 'clusternode', 0),
    name: node['name'] ?? '',
    votes: number(node, 'votes', 'clusternode', 1),
  }));
  const disk = childrenOf([document], 'quorumd')[0]?.[1];
  const name = cluster['name'] ?? '';
  const acceptsUnlisted = view.get('totem.transport') === 'udp' && view.get('totem.block_unlisted_ips') === 'no';
  const version = number(cluster, 'config_version', 'cluster', 0);
  const configuration = {
    clusterName: name,
    clusterId: number(cman, 'cluster_id', 'cman', 0),
    version,
    // Without a version, each node reloads its file by itself.
    digest: version === 0 ? '' : digestOf(view),
    nodes,
    ...(nodes.length === 1 && acceptsUnlisted && { discoversNodes: true }),
    expectedVotes: number(cman, 'expected_votes', 'cman', 0) || nodes.reduce((sum, { votes }) => sum + votes, 0),
    twoNode: number(cman, 'two_node', 'cman', 0) !== 0,
    refusesDirty: cman['disallowed'] === '1',
    devicePollMs: number(cman, 'quorum_dev_poll', 'cman', tokenMs),
    // The disk's program reports a wrong value.
    ...(disk && { diskVotes: Number(disk['votes'] ?? nodes.length - 1) || 0 }),
    shutdownTimeoutMs: number(cman, 'shutdown_timeout', 'cman', 5000),
    reloadRetryMs: number(cman, 'ccsd_poll', 'cman', 1000),
  };
  checkTwoNode(configuration);
  return configuration;
}

function checkTwoNode({ twoNode, nodes }: CmanConfiguration): void {
  if (!twoNode) return;
  if (nodes.length !== 2) throw new Error(`two_node is set, but there are ${nodes.length} nodes: remove it`);
  if (nodes.some(({ votes }) => votes !== 1)) throw new Error('two_node is set: give each of the two nodes one vote');
}

function number(attributes: Readonly<Record<string, string>>, name: string, of: string, missing: number): number {
  const text = attributes[name]?.trim();
  if (text === undefined || text === '') return missing;
  if (!/^\d{1,10}$/.test(text)) throw new Error(`${of}/@${name} is "${text}": give a whole number`);
  return Number(text);
}
