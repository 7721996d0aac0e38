import { setTimeout } from 'node:timers/promises';
import { familyOf, scopeOf, withoutZone } from './addresses.js';
import type { Environment, NumericAddress } from './environment.js';
import { namedAddresses } from './host-names.js';
import type { ClusterConfig, ResolvedName } from './model.js';

/** Bounds the delay that an unresponsive DNS server adds to a reload. */
const RESOLVE_TIMEOUT_MS = 1000;

/** The host environment for a start, which neither another node's name nor a grant may prevent. */
export function startingHost(host: Environment): Environment {
  return { ...host, isStarting: true, mayBeUnresolved: () => true, tolerates: () => true };
}

/**
 * The host environment for a reload. Values in use survive outages: the node's address counts as local while its link is down, and a
 * name that no longer resolves keeps its address.
 */
export function runningHost(host: Environment, current: ClusterConfig): Environment {
  const numeric = (address: string): NumericAddress => ({ address, family: familyOf(withoutZone(address))! });
  const named = namedAddresses(current);
  const listens = current.rings?.address;
  const own = [current.localNode.address, ...(listens && scopeOf(listens) !== 'unassignable' ? [listens] : [])];
  const nameInUse = (kind: string | undefined, name: string | undefined): ResolvedName | undefined =>
    current.resolvedNames?.find((one) => one.kind === kind && one.name === name);
  return {
    ...host,
    locateState: ({ chorale }) =>
      chorale === current.system.standardDirs?.chorale ? current.system.stateDir : chorale,
    userId: (name) => host.userId(name, nameInUse('uid', name)?.id),
    groupId: (name) => host.groupId(name, nameInUse('gid', name)?.id),
    localAddresses: () => [...host.localAddresses(), ...own.map(numeric)],
    // A new name that does not resolve is more likely a mistake, and the reload can be repeated.
    mayBeUnresolved: (name) => named.some((one) => one.name === name),
    // A deleted user loses its grant, and must not block the changes of others. A directory service may only be down.
    tolerates: (key, value) =>
      nameInUse(key.split('.')[1], value)?.isLocal === true ||
      current.grantFaults?.some((one) => one.key === key && one.value === value) === true,
    resolve: async (name) => {
      const node = named.find((one) => one.name === name);
      if (node === undefined) return host.resolve(name);
      const inUse = node.address === undefined ? [] : [numeric(node.address)];
      const found = await Promise.race([host.resolve(name), setTimeout(RESOLVE_TIMEOUT_MS, inUse, { ref: false })]);
      return found.length > 0 ? found : inUse;
    },
  };
}
