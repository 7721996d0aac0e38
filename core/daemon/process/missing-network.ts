/** Tells a network that is not up yet from a wrong file. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { attempt } from '../../base/errors.js';
import { familyOf, isOnNetworkOf, scopeOf, withoutZone } from '../config/addresses.js';
import type { LocalAddress } from '../config/environment.js';
import type { ConfigError } from '../config/errors.js';
import type { ClusterConfig } from '../config/model.js';
import { interfaceEntries } from '../../platform/interfaces.js';
import { loadNative } from '../../platform/native.js';
import { readOwner } from '../state/owner.js';

/** The wait of a host that has a network, and has never been a node of the file. */
export const DOUBT_MS = 60_000;

/** The time that a start waits for this error to pass: 0, `DOUBT_MS` or Infinity. */
export function patienceFor(
  { problems, partial }: ConfigError,
  local: readonly LocalAddress[],
  expects: typeof expectsAddress = expectsAddress,
): number {
  if (!problems.every(({ mayPass }) => mayPass)) return 0;
  // An interface often gets its IPv6 address from the router before DHCP has answered.
  const families = partial?.unmatched?.addresses.map((address) => familyOf(withoutZone(address))) ?? [];
  const isUseful = (address: string): boolean =>
    scopeOf(address) === 'global' && (families.length === 0 || families.includes(familyOf(address)));
  const global = local.filter(({ address }) => isUseful(address));
  if (global.length === 0) return Infinity;
  if (partial === undefined) return DOUBT_MS;
  if (partial.unmatched === undefined) return Infinity;
  const { cluster, nodes, addresses, hasUnresolved } = partial.unmatched;
  for (const { nodeId, name } of nodes) {
    const owner = attempt(() => readOwner(partial.system.stateDir, nodeId));
    if (typeof owner === 'object' && owner.cluster === cluster && owner.name === (name ?? '')) return Infinity;
  }
  const isNeighbour = global.some((own) => addresses.some((address) => isOnNetworkOf(address, own)));
  return hasUnresolved || (!isNeighbour && expects(isUseful)) ? DOUBT_MS : 0;
}

/** Whether an interface is up, and has no useful address yet. The ports of a bridge or a bond never get one. */
function expectsAddress(isUseful: (address: string) => boolean): boolean {
  const entries = interfaceEntries();
  const served = entries.filter(
    ({ address }) => address !== undefined && (isUseful(address) || scopeOf(address) === 'loopback'),
  );
  return entries.some(
    ({ name, isUp }) =>
      isUp && !served.some((one) => one.name === name) && !existsSync(`/sys/class/net/${name}/master`),
  );
}

/** An address without which the transport cannot open. knet binds to absent ones, unless they are link-local. */
export async function missingAddress({ totem, localNode, satellite }: ClusterConfig): Promise<string | undefined> {
  // The start reports a missing addon.
  if (satellite !== undefined || attempt(loadNative) === undefined) return undefined;
  // Undefined if the interface of the zone does not exist.
  const interfaceOf = (address: string) => attempt(() => loadNative().interfaceOf(address));
  const lacksScope = (address: string): boolean =>
    address.includes('%')
      ? interfaceOf(address) === undefined
      : familyOf(address) === 6 && scopeOf(address) === 'link-local' && !interfaceOf(address);
  if (totem.links !== undefined) return totem.links.map(({ bindAddress }) => bindAddress).find(lacksScope);
  const { address } = localNode;
  const found = interfaceOf(address);
  return !found || (await isTentative(withoutZone(address), found.name)) ? address : undefined;
}

/** An IPv6 address cannot be bound until duplicate address detection has ended, which needs a carrier. */
async function isTentative(address: string, zone: string): Promise<boolean> {
  if (familyOf(address) !== 6) return false;
  const socket = createSocket('udp6');
  socket.bind(0, scopeOf(address) === 'link-local' ? `${address}%${zone}` : address);
  return once(socket, 'listening')
    .then(
      () => false,
      (error: NodeJS.ErrnoException) => error.code === 'EADDRNOTAVAIL',
    )
    .finally(() => socket.close());
}
