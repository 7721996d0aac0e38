import { isIPv6 } from 'node:net';
import type { ClusterConfig, NodeConfig, TotemConfig } from '../config/model.js';
import type { NodeOptions } from '../node/node-options.js';
import { OWN_CIPHER_BYTES } from './encryption/key-ring.js';
import { IPV6_EXTRA_BYTES, type TransportOptions } from '../net/options.js';
import type { Peer } from '../net/transport.js';
import type { FailureDetectorOptions } from '../net/failure-detector/options.js';
import { DEFAULT_RING_PARAMETERS } from '../totem/srp/parameters.js';
import type { RingParameters } from '../totem/srp/parameters.js';
import { MCAST_OVERHEAD } from '../totem/wire/mcast.js';

/** What the transport of the configured node is opened with. */
export function transportOptionsOf(config: ClusterConfig): TransportOptions {
  const { totem, localNode } = config;
  const link = totem.interface;
  if (totem.transport === 'knet') throw new Error('the links of knet are opened by KnetDriver');
  return {
    transport: totem.transport,
    nodeId: localNode.nodeId,
    localAddress: link.bindAddress,
    port: link.mcastPort,
    peers: peersOf(config),
    blockUnlistedIps: totem.blockUnlistedIps,
    netmtu: totem.netMtu,
    downcheck: totem.downcheckMs,
    busyPoll: config.system.busyPoll,
    dscp: totem.ipDscp,
    ...(link.mcastAddress === undefined ? {} : { mcastAddress: link.mcastAddress }),
    ttl: link.ttl,
    broadcast: link.broadcast,
  };
}

/** What the configured node runs with. `packetMost`: see Transport. */
export function nodeOptionsOf(config: ClusterConfig, packetMost?: number): NodeOptions {
  return {
    nodeId: config.localNode.nodeId,
    ...(config.localNode.name === undefined ? {} : { name: config.localNode.name }),
    peers: peersOf(config),
    parameters: ringParametersOf(config.totem),
    netmtu: netmtuOf(config, packetMost),
  };
}

/**
 * What frames are measured by: Corosync's, for IPv4. The longest of an IPv6 ring are as much shorter as its header is longer;
 * else each would leave in two pieces. Peers take shorter frames as they come, and this node takes their longer ones.
 */
function netmtuOf({ totem }: ClusterConfig, packetMost = Infinity): number {
  if (totem.transport === 'knet') return totem.netMtu;
  const sealing = totem.keySource === undefined ? 0 : OWN_CIPHER_BYTES;
  if (totem.transport === 'iba') return Math.min(totem.netMtu, packetMost) - sealing;
  return totem.netMtu - sealing - (isIPv6(totem.interface.bindAddress) ? IPV6_EXTRA_BYTES : 0);
}

/** The configured nodes, in file order. */
export function peersOf(config: ClusterConfig): Peer[] {
  return config.nodes.map(({ nodeId, address }) => ({ nodeId, address }));
}

/**
 * Where the other daemons are, on every link.
 * @param strangers nodes that no nodelist names
 */
export function witnessOptionsOf(
  { totem, nodes, localNode }: ClusterConfig,
  strangers: readonly Peer[] = [],
): FailureDetectorOptions {
  const links = totem.links ?? [{ ...totem.interface, link: 0 }];
  return {
    links: links.map(({ bindAddress, mcastPort }) => ({
      localAddress: bindAddress,
      port: mcastPort,
      dscp: totem.ipDscp,
    })),
    peers: [...nodes, ...strangers]
      .filter(({ nodeId }) => nodeId !== localNode.nodeId)
      .map(({ nodeId, address, addresses = [address] }: Peer & Pick<NodeConfig, 'addresses'>) => ({
        nodeId,
        addresses: links.map(({ link }) => addresses[link]),
      })),
  };
}

/** What the ring protocol is tuned with. */
export function ringParametersOf(totem: TotemConfig): RingParameters {
  const all: Readonly<Record<string, unknown>> = { ...totem, failRecvConst: totem.failToReceiveConst };
  const names = [...Object.keys(DEFAULT_RING_PARAMETERS), 'hostTimeoutMs', 'detectsExits'];
  return Object.fromEntries(names.map((name) => [name, all[name]])) as unknown as RingParameters;
}

/** Bytes of payload in a frame: what tools show as a link's mtu. */
export function payloadBytesOf(config: ClusterConfig): number {
  return netmtuOf(config) - MCAST_OVERHEAD;
}
