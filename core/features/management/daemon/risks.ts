import { differentSettings, effectiveSettings } from '../../../daemon/config/effective.js';
import { addressOn } from '../../../daemon/config/host-names.js';
import { thisHost } from '../../../daemon/config/host.js';
import type { ClusterConfig, NodeConfig } from '../../../daemon/config/model.js';
import { isLocalAddress } from '../../../daemon/config/node-addresses.js';

/** The settings that take effect at a start, and in which a node must agree with its peers. */
const SHARED_AT_START =
  /^(totem\.(transport|cluster_name|ip_version|netmtu|interface(\(\d\))?\.(mcastport|mcastaddr|ttl))|quorum\.provider|rings\.(name|port|multicast|mtu)|satellites\.port)$/;
/** The settings that turn built-in services with stored data on. */
const STORES = [
  ['coordination', 'coordination'],
  ['clusterMap', 'cluster_map'],
] as const;
/** Every IPv4 network carries packets of this size. */
const MIN_MTU = 576;

export interface Connectivity {
  readonly members: readonly number[];
  isUp(nodeId: number, link: number): boolean;
  pathMtu(nodeId: number, link: number): number;
}

const linksOf = ({ totem }: ClusterConfig): number[] => totem.links?.map(({ link }) => link) ?? [0];
const peersOf = ({ nodes, localNode }: ClusterConfig) => nodes.filter(({ nodeId }) => nodeId !== localNode.nodeId);
const joinsTooSlowly = ({ totem }: ClusterConfig): boolean => 2 * totem.sendJoinMs >= totem.consensusMs;

/** The links to a node on which neither end changes its address. */
function keptLinks(running: ClusterConfig, next: ClusterConfig, peer: NodeConfig): number[] {
  const keeps = (node: NodeConfig, link: number): boolean =>
    addressOn(node, link) === addressOn(next.nodes.find(({ nodeId }) => nodeId === node.nodeId) ?? node, link);
  return linksOf(running).filter((link) => keeps(running.localNode, link) && keeps(peer, link));
}

export function dropsLink(running: ClusterConfig, next: ClusterConfig): boolean {
  return running.nodes.some((node) => keptLinks(running, next, node).length < linksOf(running).length);
}

export function changesCipher({ totem: a }: ClusterConfig, { totem: b }: ClusterConfig): boolean {
  return a.cryptoCipher !== b.cryptoCipher || a.cryptoHash !== b.cryptoHash;
}

/** The reasons why a reload to `next` could separate this node from a listed one. */
export function risksNow(
  running: ClusterConfig,
  next: ClusterConfig,
  connectivity: Connectivity,
  host = thisHost(),
): string[] {
  const { members, isUp } = connectivity;
  const risks = [...mtuRisks(running, next, connectivity), ...deviceRisks(running, next, members)];
  // A trial need not form a new ring, so it would not notice this.
  if (joinsTooSlowly(next) && !joinsTooSlowly(running))
    risks.push('the next ring may not form: set totem.send_join below half of totem.consensus');
  for (const link of linksOf(next)) {
    const address = addressOn(next.localNode, link)!;
    if (address !== addressOn(running.localNode, link) && !isLocalAddress(address, host))
      risks.push(`the host does not have its ring${link}_addr, ${address}: correct it, or bring the interface up`);
  }
  for (const peer of peersOf(running)) {
    const { nodeId, name = `node ${nodeId}` } = peer;
    const kept = keptLinks(running, next, peer);
    const losesLink = kept.length < linksOf(running).length;
    if (!members.includes(nodeId) && (losesLink || changesCipher(running, next)))
      risks.push(
        `${name} is down, and may not get back with its old ${losesLink ? 'links' : 'cipher'}: start it first`,
      );
    else if (losesLink && !kept.some((link) => isUp(nodeId, link)))
      risks.push(
        `no working link to ${name} would remain: keep the old link until "chorale status" shows another as up`,
      );
  }
  return risks;
}

/** The small messages of a trial pass with a wrong fixed MTU, and the first large one then stops the ring. */
function mtuRisks(running: ClusterConfig, next: ClusterConfig, { pathMtu }: Connectivity): string[] {
  const [before, after] = [running.totem.knetMtu, next.totem.knetMtu];
  if (after === 0 || running.totem.transport !== 'knet') return [];
  if (after < MIN_MTU && after !== before)
    return [`totem.knet_mtu is too small for large messages: set at least ${MIN_MTU}`];
  return linksOf(next).flatMap((link) => {
    const sizeTo = (peer: NodeConfig): number =>
      keptLinks(running, next, peer).includes(link) ? before || pathMtu(peer.nodeId, link) : MIN_MTU;
    const known = Math.min(...peersOf(running).map(sizeTo));
    const remedy = 'lower it, or remove it so that the MTU is discovered';
    return after > known
      ? `totem.knet_mtu is ${after}, and link ${link} is only known to carry ${known} bytes: ${remedy}`
      : [];
  });
}

/** A new quorum device raises the expected votes before it can vote. */
function deviceRisks(running: ClusterConfig, { nodes, quorum }: ClusterConfig, members: readonly number[]): string[] {
  if (running.quorum.device.votes || !quorum.device.votes) return [];
  const present = nodes.reduce((sum, { nodeId, votes }) => sum + (members.includes(nodeId) ? votes : 0), 0);
  const expected = Math.max(quorum.expectedVotes, present + quorum.device.votes);
  if (2 * present > expected) return [];
  return [
    `the cluster would have ${present} of ${expected} votes until the quorum device votes: lower quorum.device.votes, or start all nodes`,
  ];
}

/**
 * The reasons why this node could be alone after its next start.
 * @param stored the file in use; a difference that it has already was accepted earlier
 */
export function risksAtStart(running: ClusterConfig, stored: ClusterConfig, next: ClusterConfig): string[] {
  const accepted = effectiveSettings(stored);
  const risks = differentSettings(effectiveSettings(running), effectiveSettings(next))
    .filter(({ key, after }) => SHARED_AT_START.test(key) && after !== accepted.get(key))
    // A link or a section that is added or removed has no value on one side.
    .filter(({ key, before, after }) => key === 'totem.cluster_name' || (before !== undefined && after !== undefined))
    .map(
      ({ key, before = '', after = '' }) =>
        `${key} changes from "${before}" to "${after}" at the next start, which can separate the node: all nodes must restart together`,
    );
  for (const [field, key] of STORES)
    if (stored.system[field] && !next.system[field])
      risks.push(`system.${key} is off after the next start, and no program could reach its data any more`);
  const { instance } = running.system;
  if (instance !== undefined && stored.localNode.name === instance && next.localNode.name !== instance)
    risks.push(`the daemon finds its node by the name ${instance}, and may not start again: keep that name`);
  return risks;
}
