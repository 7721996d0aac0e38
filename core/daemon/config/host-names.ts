import { familyOf, withoutZone } from './addresses.js';
import type { ClusterConfig, NodeConfig } from './model.js';

/** A node's address on one link. */
export interface LinkAddress {
  readonly nodeId: number;
  readonly link: number;
  /** Missing while the node's host name has none. */
  readonly address?: string | undefined;
}

export interface NamedAddress extends LinkAddress {
  readonly name: string;
}

export function addressOn({ address, addresses = [address] }: NodeConfig, link: number): string | undefined {
  return addresses[link] || undefined;
}

/** The addresses in use that the nodelist gives as host names. */
export function namedAddresses({ nodes, totem, entries }: ClusterConfig): NamedAddress[] {
  const written = new Map(entries.map(({ path, value }) => [path, value]));
  return nodes.flatMap((node) =>
    (totem.links ?? [{ link: 0 }]).flatMap(({ link }) => {
      const name = written.get(`nodelist.node.${node.position}.ring${link}_addr`);
      if (typeof name !== 'string' || familyOf(withoutZone(name)) !== undefined) return [];
      return { nodeId: node.nodeId, link, name, address: addressOn(node, link) };
    }),
  );
}

/** The configuration after one address has changed. The local node always has one. */
export function withAddress(config: ClusterConfig, { nodeId, link, address }: LinkAddress): ClusterConfig {
  const { totem } = config;
  const isFirst = link === (totem.links?.[0]?.link ?? 0);
  const moved = (node: NodeConfig): NodeConfig => ({
    ...node,
    ...(isFirst && { address: address ?? '' }),
    ...(node.addresses && { addresses: Object.assign([...node.addresses], { [link]: address }) }),
  });
  const nodes = config.nodes.map((node) => (node.nodeId === nodeId ? moved(node) : node));
  if (nodeId !== config.localNode.nodeId) return { ...config, nodes };
  const bound = { bindAddress: address!, bindNetAddr: address! };
  return {
    ...config,
    nodes,
    localNode: nodes.find((node) => node.nodeId === nodeId)!,
    totem: {
      ...totem,
      ...(isFirst && { interface: { ...totem.interface, ...bound } }),
      ...(totem.links && { links: totem.links.map((one) => (one.link === link ? { ...one, ...bound } : one)) }),
    },
  };
}

/** A reload leaves the address of an unchanged host name alone: the running node follows those by itself. */
export function withAddressesInUse(next: ClusterConfig, current: ClusterConfig): ClusterConfig {
  const key = ({ nodeId, link, name }: NamedAddress): string => `${nodeId} ${link} ${name}`;
  const loaded = new Map(namedAddresses(next).map((one) => [key(one), one.address]));
  return namedAddresses(current)
    .filter((one) => loaded.has(key(one)) && loaded.get(key(one)) !== one.address)
    .reduce(withAddress, next);
}
