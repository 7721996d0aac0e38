import { familyOf, withoutZone } from './addresses.js';
import { addressOn } from './host-names.js';
import { checkAddresses, checkOwnLinks } from './node-addresses.js';
import { deriveNodeId, findLocalNode, type NameResolver } from './resolve.js';
import type { Environment } from './environment.js';
import type { Origin, Report, UnmatchedNodes } from './errors.js';
import type { ClusterConfig, IpVersion, NodeConfig, TransportName } from './model.js';
import type { ConfigStore } from './store.js';

/** Corosync's PROCESSOR_COUNT_MAX; the message formats have room for no more. */
const MAX_NODES = 384;
const LINKS = [0, 1, 2, 3, 4, 5, 6, 7];
/** knet packets carry 16-bit node ids. */
const MAX_KNET_NODE_ID = 65_535;

/** The nodelist, resolved. */
export interface NodeList {
  readonly nodes: readonly NodeConfig[];
  readonly localNode: NodeConfig;
  readonly family: 4 | 6;
  /** Numbers of the links that this node is on. */
  readonly links: readonly number[];
  /** The file has no nodelist, so `nodes` is only the local node, and tells nothing about the cluster's votes. */
  readonly isImplied?: boolean;
}

/** The inputs for reading the nodelist and the interface sections. */
export interface RingReading {
  readonly store: ConfigStore;
  readonly report: Report;
  readonly transport: TransportName;
  readonly ipVersion: IpVersion;
  readonly environment: Environment;
  readonly resolver: NameResolver;
  readonly file: Origin;
}

interface NamedNode {
  readonly position: number;
  readonly origin: Origin;
  /** On the first link. */
  readonly ring0Address: string;
  /** By number of the link, as written. */
  readonly written: readonly (string | undefined)[];
  readonly name: string | undefined;
}

/** Reads, resolves and checks the nodelist. Returns undefined after reporting a problem. */
export async function nodeListOf(
  reading: RingReading,
  origins: readonly Origin[],
  isImplied = false,
): Promise<NodeList | undefined> {
  const { store, report, transport, ipVersion, environment, resolver, file } = reading;
  const named = namedNodes(reading, origins);
  if (named === undefined) return undefined;
  await resolver.prepare(named.flatMap(({ written }) => written.filter((one) => one !== undefined)));
  const position = (await findLocalNode(named, environment, resolver)) ?? firstNode(reading, named[0]!);
  const links =
    position === undefined
      ? [named[0]!.written.findIndex(Boolean)]
      : LINKS.filter((link) => named[position]!.written[link] !== undefined);
  const nodes: NodeConfig[] = [];
  for (const node of named) {
    const isPeer = position !== undefined && node.position !== position;
    const resolved = await resolveNode(reading, node, isPeer, links);
    if (resolved !== undefined) nodes.push(resolved);
  }
  if (position === undefined) report.unmatched = await unmatchedOf(reading, named, nodes);
  // A node whose address cannot be read may be this one.
  if (position === undefined && !report.problems.some(({ key }) => /^nodelist\.node\.ring\d_addr$/.test(key))) {
    const text = `no node of the nodelist is this host: none has the name "${environment.instance ?? environment.hostname}" or an address of its interfaces (${addressList(environment)}); add it, or correct ring0_addr`;
    report.problem('totem', { origin: file, key: 'nodelist', code: 'address' }, text, true);
  }
  const localNode = nodes.find((node) => node.position === position);
  if (nodes.length < named.length || localNode === undefined) return undefined;
  const before = report.problems.length;
  checkIdentities(nodes, origins, report);
  for (const link of links) {
    const resolved = nodes.filter((node) => addressOn(node, link) !== undefined);
    const placed = resolved.map((node) => ({
      nodeId: node.nodeId,
      address: addressOn(node, link)!,
      written: named[node.position]!.written[link]!,
      at: store.placeOf(`nodelist.node.${node.position}.ring${link}_addr`),
      isOwn: node === localNode,
    }));
    // The address comes from this host's interfaces, or stands for a network of another host.
    if (isImplied) continue;
    await checkAddresses(placed, transport === 'knet', environment, resolver, report);
  }
  if (transport === 'knet') checkOwnLinks(localNode, store, report);
  const family = familyOf(withoutZone(localNode.address)) ?? (ipVersion === 'ipv6' ? 6 : 4);
  return report.problems.length === before ? { nodes, localNode, family, links, isImplied } : undefined;
}

async function unmatchedOf(
  { store, resolver }: RingReading,
  named: readonly NamedNode[],
  resolved: readonly NodeConfig[],
): Promise<UnmatchedNodes> {
  const found = await Promise.all(
    named.flatMap(({ written }) => written.flatMap((one) => (one ? [resolver.all(one)] : []))),
  );
  const idAt = (position: number): number =>
    resolved.find((node) => node.position === position)?.nodeId ??
    store.number(`nodelist.node.${position}.nodeid`) ??
    0;
  return {
    cluster: store.string('totem.cluster_name') ?? '',
    nodes: named.map(({ position, name }) => ({ nodeId: idAt(position), name })),
    addresses: found.flat().map(({ address }) => address),
    hasUnresolved: found.some((addresses) => addresses.length === 0),
  };
}

/** Assumes the first node when checking another host's file. */
function firstNode({ environment, file, report }: RingReading, first: NamedNode): number | undefined {
  if (environment.anyHost !== true || environment.instance !== undefined) return undefined;
  const text = `no node is this host; the file is read as "${first.ring0Address}" would`;
  report.warn({ origin: file, key: 'nodelist' }, text);
  return first.position;
}

function addressList(environment: Environment): string {
  const addresses = environment.localAddresses().map(({ address }) => address);
  return addresses.length === 0 ? 'none is up' : addresses.join(', ');
}

function namedNodes(
  { store, report, transport, file }: RingReading,
  origins: readonly Origin[],
): NamedNode[] | undefined {
  if (origins.length === 0) {
    const text =
      'there are no nodes; add "nodelist { node { ring0_addr: ADDRESS } }" with a node section for each node';
    report.missing('totem', 'nodelist.node', { origin: file, key: 'nodelist', code: 'address' }, text);
    return undefined;
  }
  if (origins.length > MAX_NODES) {
    const text = `there are ${origins.length} nodes; a ring has at most ${MAX_NODES}`;
    report.problem('totem', { origin: file, key: 'nodelist' }, text);
    return undefined;
  }
  const nodes: NamedNode[] = [];
  for (const [position, origin] of origins.entries()) {
    const written = LINKS.map((link) => store.string(`nodelist.node.${position}.ring${link}_addr`) || undefined);
    const further = transport === 'knet' ? -1 : written.splice(1).findIndex((address) => address !== undefined);
    if (further >= 0) {
      const text = `${transport} has one link only; remove it, bond the networks, or set "transport: knet" on every node`;
      report.problem('totem', store.placeOf(`nodelist.node.${position}.ring${further + 1}_addr`), text);
    }
    const ring0Address = written.find((address) => address !== undefined);
    const name = store.string(`nodelist.node.${position}.name`);
    if (ring0Address === undefined) {
      const path = `nodelist.node.${position}.ring0_addr`;
      report.missing(
        'totem',
        path,
        { origin, key: 'nodelist.node', code: 'address' },
        'the node needs "ring0_addr: ADDRESS"',
      );
    } else nodes.push({ position, origin, ring0Address, written, name });
  }
  return nodes.length === origins.length ? nodes : undefined;
}

async function resolveNode(
  { store, report, transport, ipVersion, resolver }: RingReading,
  node: NamedNode,
  isPeer: boolean,
  links: readonly number[],
): Promise<NodeConfig | undefined> {
  const { position, ring0Address, written, name } = node;
  const path = `nodelist.node.${position}`;
  const given = store.number(`${path}.nodeid`);
  const addresses: (string | undefined)[] = [];
  for (const link of links) {
    const key = `nodelist.node.ring${link}_addr`;
    const value = written[link];
    if (value === undefined) {
      const text = `node ${store.number(`${path}.nodeid`) ?? `"${ring0Address}"`} has no address on link ${link}, which this node is on; add "ring${link}_addr: ADDRESS"`;
      report.missing('totem', `${path}.ring${link}_addr`, { origin: node.origin, key }, text);
      return undefined;
    }
    const origin = store.find(`${path}.ring${link}_addr`)?.origin ?? node.origin;
    if (await resolver.isForeign({ origin, key, value }, report)) {
      addresses[link] = value;
      continue;
    }
    if (isPeer && given && (await resolver.isPending({ origin, key, value }, report))) continue;
    const address = await resolver.one(value, ipVersion);
    if (address === undefined) {
      const text = `has no address that totem.ip_version (${ipVersion}) allows; check the name in DNS or /etc/hosts, or write an address`;
      report.problem('totem', { origin, key, value }, text, await resolver.mayResolveLater(value));
      return undefined;
    }
    if (/^fe[89ab][^%]*$/i.test(address.address)) {
      const text =
        'is link-local, which is ambiguous without an interface; use another address, or add the zone: "%eth0"';
      report.warn({ origin, key, value }, text);
    }
    addresses[link] = address.address;
  }
  if (given === 0) {
    report.warn(store.placeOf(`${path}.nodeid`), 'is not a valid node id; the one derived from the address is used');
  }
  if (transport === 'knet' && (!given || given > MAX_KNET_NODE_ID)) {
    const at = { origin: store.find(`${path}.nodeid`)?.origin ?? node.origin, key: 'nodelist.node.nodeid' };
    const text = `with "transport: knet" the node "${ring0Address}" needs "nodeid: NUMBER", from 1 to ${MAX_KNET_NODE_ID}`;
    report.missing('totem', `${path}.nodeid`, at, text);
    return undefined;
  }
  const clearHighBit = store.string('totem.clear_node_high_bit') === 'yes';
  const nodeId = given || (await deriveNodeId(ring0Address, clearHighBit, resolver));
  if (nodeId === undefined) {
    const at = { origin: node.origin, key: 'nodelist.node' };
    const text = `the node "${ring0Address}" has no usable IPv4 address, so it needs "nodeid: NUMBER"`;
    report.missing('totem', `${path}.nodeid`, at, text);
    return undefined;
  }
  const votes = store.number(`${path}.quorum_votes`) ?? 1;
  return {
    position,
    nodeId,
    ring0Address,
    address: addresses[links[0]!] ?? '',
    ...(transport === 'knet' && { addresses }),
    votes,
    ...(name === undefined ? {} : { name }),
  };
}

/** Node ids and names; see node-addresses.ts for the rest. */
function checkIdentities(nodes: readonly NodeConfig[], origins: readonly Origin[], report: Report): void {
  for (const [index, node] of nodes.entries()) {
    const at = { origin: origins[node.position]!, key: 'nodelist.node' };
    const earlier = nodes.slice(0, index);
    const sameId = earlier.find((other) => other.nodeId === node.nodeId);
    if (sameId !== undefined) {
      const text = `node id ${node.nodeId} is that of node "${sameId.ring0Address}" already; give each its own nodeid`;
      report.problem('totem', at, text);
    }
    if (node.name !== undefined && earlier.some((other) => other.name === node.name)) {
      report.warn(
        { ...at, value: node.name },
        'is the name of an earlier node too; lookups by name find the first one',
      );
    }
  }
}

/** Whether the node knows only itself, and accepts any node that it hears. */
export function discoversNodes({ nodes, totem }: Pick<ClusterConfig, 'nodes' | 'totem'>): boolean {
  return nodes.length === 1 && totem.transport === 'udp' && !totem.blockUnlistedIps;
}
