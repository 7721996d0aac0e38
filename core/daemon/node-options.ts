import { isIPv6 } from 'node:net';
import type { ClusterConfig, NodeConfig, TotemConfig } from './config/model.js';
import type { NodeOptions } from './node/node-options.js';
import { OWN_CIPHER_BYTES } from './encryption/key-ring.js';
import { IPV6_EXTRA_BYTES, type TransportOptions } from '../totem/net/options.js';
import type { Peer } from '../totem/net/transport.js';
import type { FailureDetectorOptions } from '../totem/net/failure-detector/options.js';
import { DEFAULT_RING_PARAMETERS, type RingParameters } from '../totem/srp/parameters.js';
import { MCAST_OVERHEAD } from '../totem/wire/mcast.js';

export function transportOptionsOf(config: ClusterConfig): TransportOptions {
  const { totem, localNode } = config;
  const link = totem.interface;
  if (totem.transport === 'knet') throw new Error('the links of knet are opened by openKnet');
  return {
    transport: totem.transport,
    nodeId: localNode.nodeId,
    localAddress: link.bindAddress,
    port: link.mcastPort,
    peers: peersOf(config),
    blockUnlistedIps: totem.blockUnlistedIps,
    netmtu: totem.netMtu,
    downcheck: totem.downcheckMs,
    dscp: totem.ipDscp,
    ...(link.mcastAddress === undefined ? {} : { mcastAddress: link.mcastAddress }),
    ttl: link.ttl,
    broadcast: link.broadcast,
  };
}

export function nodeOptionsOf(config: ClusterConfig, maxPacketBytes?: number): NodeOptions {
  return {
    nodeId: config.localNode.nodeId,
    ...(config.localNode.name === undefined ? {} : { name: config.localNode.name }),
    peers: peersOf(config),
    parameters: ringParametersOf(config.totem),
    netmtu: netmtuOf(config, maxPacketBytes),
  };
}

/**
 * The MTU that limits frames. It is Corosync's for IPv4. For IPv6 it is reduced by the longer header, or every full frame would be
 * fragmented. Peers accept the shorter frames, and this node accepts their longer ones.
 */
function netmtuOf({ totem }: ClusterConfig, maxPacketBytes = Infinity): number {
  if (totem.transport === 'knet') return totem.netMtu;
  const sealing = totem.keySource === undefined ? 0 : OWN_CIPHER_BYTES;
  if (totem.transport === 'iba') return Math.min(totem.netMtu, maxPacketBytes) - sealing;
  return totem.netMtu - sealing - (isIPv6(totem.interface.bindAddress) ? IPV6_EXTRA_BYTES : 0);
}

/** The configured nodes, in file order. */
export function peersOf(config: ClusterConfig): Peer[] {
  return config.nodes.map(({ nodeId, address }) => ({ nodeId, address }));
}

/**
 * The addresses of the other daemons on every link.
 * @param unlisted nodes that are not in the nodelist
 */
export function failureDetectorOptionsOf(
  { totem, nodes, localNode }: ClusterConfig,
  unlisted: readonly Peer[] = [],
): FailureDetectorOptions {
  const links = totem.links ?? [{ ...totem.interface, link: 0 }];
  return {
    links: links.map(({ bindAddress, mcastPort }) => ({
      localAddress: bindAddress,
      port: mcastPort,
      dscp: totem.ipDscp,
    })),
    peers: [...nodes, ...unlisted]
      .filter(({ nodeId }) => nodeId !== localNode.nodeId)
      .map(({ nodeId, address, addresses = [address] }: Peer & Pick<NodeConfig, 'addresses'>) => ({
        nodeId,
        addresses: links.map(({ link }) => addresses[link] || undefined),
      })),
  };
}

export function ringParametersOf(totem: TotemConfig): RingParameters {
  const all: Readonly<Record<string, unknown>> = { ...totem, failRecvConst: totem.failToReceiveConst, sequencer: true };
  const names = [...Object.keys(DEFAULT_RING_PARAMETERS), 'hostTimeoutMs', 'detectsExits'];
  return Object.fromEntries(names.map((name) => [name, all[name]])) as unknown as RingParameters;
}

/** Payload bytes per frame, which tools show as the link's MTU. */
export function payloadBytesOf(config: ClusterConfig): number {
  return netmtuOf(config) - MCAST_OVERHEAD;
}
