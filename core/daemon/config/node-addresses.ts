import { familyOf, isBroadcastOf, scopeOf, withoutZone } from './addresses.js';
import type { Environment } from './environment.js';
import type { Place, Report } from './errors.js';
import type { NodeConfig } from './model.js';
import type { NameResolver } from './resolve.js';
import type { ConfigStore } from './store.js';

/** A node's address on one link, with its origin. */
export interface PlacedAddress {
  readonly nodeId: number;
  /** Numeric, or a name that resolves only on other hosts; see `Environment.anyHost`. */
  readonly address: string;
  /** The name or address as written. */
  readonly written: string;
  readonly at: Place;
  /** Whether this is the local node. */
  readonly isOwn: boolean;
}

const isolating = (at: Place): Place => ({ ...at, code: 'isolating-address' });

/** The subject for messages: "it", or the resolved address. */
const subjectOf = ({ address, written }: PlacedAddress): string => (address === written ? 'it' : address);

/**
 * Checks the nodes' addresses on one link against each other and against this host's. A fault that prevents any ring is an error. One
 * that excludes only some nodes is a warning, because the others still form a cluster, as with Corosync.
 * @param isStrict a local address that other nodes cannot reach is an error too
 */
export async function checkAddresses(
  placed: readonly PlacedAddress[],
  isStrict: boolean,
  environment: Environment,
  resolver: NameResolver,
  report: Report,
): Promise<void> {
  const nodes = placed.filter(({ address }) => familyOf(withoutZone(address)) !== undefined);
  const own = nodes.find(({ isOwn }) => isOwn);
  const before = report.problems.length;
  if (own !== undefined) checkFamilies(nodes, own, report);
  checkDuplicates(placed, report);
  for (const node of nodes) checkUsable(node, environment, report);
  if (own === undefined || report.problems.length > before) return;
  checkScopes(nodes, own, isStrict, report);
  // Only a warning, because the address may appear before the sockets are bound.
  if (!isLocalAddress(own.address, environment)) {
    const text = `this is the local node, but ${subjectOf(own)} is on no interface of this machine that is up; bring it up, or correct the address`;
    report.warn(own.at, text);
  }
  for (const node of nodes) await checkAmbiguousName(node, resolver, report);
}

/** Two links on one address give no redundancy. */
export function checkOwnLinks({ position, addresses = [] }: NodeConfig, store: ConfigStore, report: Report): void {
  for (const [link, address] of addresses.entries()) {
    const earlier = addresses.indexOf(address);
    if (address === undefined || earlier === link) continue;
    const text = `is this node's address on link ${earlier} already; each link needs one of its own, on another network`;
    report.problem('totem', store.placeOf(`nodelist.node.${position}.ring${link}_addr`), text);
  }
}

function checkFamilies(nodes: readonly PlacedAddress[], own: PlacedAddress, report: Report): void {
  const family = familyOf(withoutZone(own.address));
  for (const { address, at } of nodes) {
    const other = familyOf(withoutZone(address));
    if (other === family) continue;
    const text = `${address} is IPv${other}, but the local node's ${own.address} is IPv${family}; all must be of one family: set totem.ip_version to ipv4 or ipv6, or write addresses of one`;
    report.problem('totem', at, text);
  }
}

function checkDuplicates(nodes: readonly PlacedAddress[], report: Report): void {
  for (const [index, { address, at }] of nodes.entries()) {
    const same = nodes.slice(0, index).find((earlier) => earlier.address === address);
    if (same === undefined) continue;
    const text = `address ${address} is that of node id ${same.nodeId} already; each node needs its own`;
    report.problem('totem', at, text);
  }
}

/** Reports multicast, broadcast and wildcard addresses. */
function checkUsable(node: PlacedAddress, environment: Environment, report: Report): void {
  const { nodeId, address, at, isOwn } = node;
  const broadcast = environment.localAddresses().some((local) => isBroadcastOf(address, local));
  if (!broadcast && scopeOf(address) !== 'unassignable') return;
  const text = `${subjectOf(node)} is a multicast, broadcast or wildcard address; write the node's own address`;
  if (isOwn) report.problem('totem', at, text);
  else report.warn(isolating(at), `node ${nodeId} cannot be reached: ${text}`);
}

/** Loopback addresses are valid only if all nodes are on one host. */
function checkScopes(nodes: readonly PlacedAddress[], own: PlacedAddress, isStrict: boolean, report: Report): void {
  const ownScope = scopeOf(own.address);
  const elsewhere = nodes.find(({ address }) => scopeOf(address) === 'global');
  if (elsewhere === undefined) return;
  const further = `node ${elsewhere.nodeId} has ${elsewhere.address}`;
  if (ownScope === 'loopback') {
    const text = `this node will be isolated: ${subjectOf(own)} is a loopback address, and ${further}; ${advice(own)}`;
    if (isStrict) report.problem('totem', own.at, text);
    else report.warn(isolating(own.at), text);
    return;
  }
  for (const node of nodes) {
    const { nodeId, address, at } = node;
    const scope = scopeOf(address);
    if (scope === 'loopback') {
      const text = `node ${nodeId} cannot be reached: ${subjectOf(node)} is a loopback address, and ${further}; ${advice(node)}`;
      report.warn(isolating(at), text);
    } else if (scope === 'link-local' && familyOf(address) === 4) {
      const text = `${subjectOf(node)} is link-local, which usually means an unconfigured interface, and ${further}; ${advice(node)}`;
      report.warn(at, text);
    }
  }
}

/** A name usually resolves to such an address through /etc/hosts: Debian maps the host's own name to 127.0.1.1. */
function advice({ address, written }: PlacedAddress): string {
  return address === written
    ? "write the node's address in the network"
    : `correct "${written}" in /etc/hosts, or write the node's address in the network`;
}

/** Whether this host has the address on an interface that is up, with or without a carrier. All of 127/8 is local. */
export function isLocalAddress(address: string, environment: Environment): boolean {
  const bare = withoutZone(address);
  if (familyOf(bare) === 4 && scopeOf(bare) === 'loopback') return true;
  return environment.localAddresses().some((local) => local.state !== 'down' && withoutZone(local.address) === bare);
}

/** For a name with several addresses, each host uses the first that its resolver returns, so hosts may disagree. */
async function checkAmbiguousName(
  { address: used, written, at }: PlacedAddress,
  resolver: NameResolver,
  report: Report,
): Promise<void> {
  const family = familyOf(withoutZone(used));
  const all = (await resolver.shared(written)).filter((one) => one.family === family);
  const addresses = [...new Set(all.map(({ address }) => address))];
  if (addresses.length < 2) return;
  const text = `has several IPv${family} addresses, ${addresses.join(', ')}; ${used} is used, but other nodes may choose differently: write the intended address`;
  report.warn(at, text);
}
