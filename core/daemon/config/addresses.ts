import { BlockList, isIP, SocketAddress } from 'node:net';
import { clusterIdOf } from '../../base/cluster-id.js';
import type { LocalAddress, NumericAddress } from './environment.js';
import type { IpVersion } from './model.js';

/** 4 or 6 for a numeric address, otherwise undefined. */
export function familyOf(text: string): 4 | 6 | undefined {
  const family = isIP(text);
  return family === 4 || family === 6 ? family : undefined;
}

/** The canonical form of a numeric address, so that equal addresses are equal strings. A zone is kept. */
export function canonicalAddress(address: string): string {
  const [bare, zone] = address.split('%');
  if (isIP(bare!) !== 6) return address;
  const canonical = new SocketAddress({ address: bare!, family: 'ipv6' }).address;
  return zone === undefined ? canonical : `${canonical}%${zone}`;
}

/** The canonical address without its zone, for comparison with the addresses of interfaces. */
export function withoutZone(address: string): string {
  return canonicalAddress(address).replace(/%.*$/, '');
}

const FAMILIES = { ipv4: [4], ipv6: [6], 'ipv4-6': [4, 6], 'ipv6-4': [6, 4] } as const;

/** Selects the address that `ipVersion` prefers from a name's addresses, which are in the resolver's order. */
export function chooseAddress(addresses: readonly NumericAddress[], ipVersion: IpVersion): NumericAddress | undefined {
  return FAMILIES[ipVersion].flatMap((wanted) => addresses.filter(({ family }) => family === wanted))[0];
}

/** An IPv4 address as a number, its first octet the most significant. */
export function ipv4Number(address: string): number {
  return address.split('.').reduce((number, octet) => number * 256 + Number(octet), 0);
}

/** The scope of an address. Multicast, broadcast and wildcard addresses are unassignable. */
export type AddressScope = 'loopback' | 'link-local' | 'global' | 'unassignable';

const SCOPES: readonly (readonly [AddressScope, BlockList])[] = [
  ['loopback', networks(['127.0.0.0', 8], ['::1', 128])],
  ['link-local', networks(['169.254.0.0', 16], ['fe80::', 10])],
  ['unassignable', networks(['0.0.0.0', 8], ['224.0.0.0', 4], ['255.255.255.255', 32], ['::', 128], ['ff00::', 8])],
];

function networks(...list: readonly (readonly [string, number])[]): BlockList {
  const all = new BlockList();
  for (const [network, prefix] of list) all.addSubnet(network, prefix, network.includes(':') ? 'ipv6' : 'ipv4');
  return all;
}

export function scopeOf(address: string): AddressScope {
  const bare = withoutZone(address);
  const family = familyOf(bare) === 6 ? 'ipv6' : 'ipv4';
  return SCOPES.find(([, list]) => list.check(bare, family))?.[0] ?? 'global';
}

/** Whether `address` is the broadcast address of the subnet of `local`. */
export function isBroadcastOf(address: string, local: LocalAddress): boolean {
  if (familyOf(address) !== 4 || local.family !== 4 || local.netmask === undefined) return false;
  const hosts = ~ipv4Number(local.netmask) >>> 0;
  return hosts > 1 && ipv4Number(address) === (ipv4Number(local.address) | hosts) >>> 0;
}

export function isMulticast(address: string): boolean {
  if (familyOf(address) === 4) return ipv4Number(address) >>> 28 === 0xe;
  return /^ff[0-9a-f]{2}:/.test(canonicalAddress(address));
}

/**
 * The multicast address that udp derives from the cluster name: a 16-bit hash in 239.192.0.0/16 or ff15::/16. Bytes above 127 are
 * signed, as in Corosync on x86.
 */
export function multicastAddressFor(clusterName: string | Uint8Array, linkNumber: number, family: 4 | 6): string {
  return multicastAddressOf((clusterIdOf(clusterName) + linkNumber) & 0xffff, family);
}

/** The multicast address for a cluster id. The modulus is Corosync's. */
export function multicastAddressOf(id: number, family: 4 | 6): string {
  return family === 4 ? `239.192.${id >> 8}.${id % 0xff}` : canonicalAddress(`ff15::${id.toString(16)}`);
}

/** @param network an address, as in 10.9.0.0/16 */
export function isInNetwork(address: string, network: string, prefix: number): boolean {
  const [bare, base] = [withoutZone(address), withoutZone(network)];
  const type = familyOf(base) === 4 ? 'ipv4' : 'ipv6';
  const subnet = new BlockList();
  subnet.addSubnet(base, prefix, type);
  return familyOf(bare) === familyOf(base) && subnet.check(bare, type);
}

export function isOnNetworkOf(address: string, { address: own, netmask, family }: LocalAddress): boolean {
  if (netmask === undefined) return false;
  const bits = netmask.split(/[.:]/).map((group) => parseInt(group || '0', family === 4 ? 10 : 16).toString(2));
  return isInNetwork(address, own, bits.join('').replaceAll('0', '').length);
}

export const isHostName = (text: string): boolean => /^(?![\d.]+$)[\w.-]+$/.test(text);
