import { isIPv4 } from 'node:net';
import { reachOf } from '../../config/addresses.js';
import type { ClusterConfig } from '../../config/model.js';
import type { Peer, Transport } from '../../net/transport.js';
import { MAX_MEMBERS } from '../../totem/wire/header.js';
import { peersOf } from '../node-options.js';
import { ListeningTransport } from './listening-transport.js';

/**
 * Nodes that take part though no nodelist names them: where the configuration does not block them, and their ids say their
 * addresses, as those of nodes without a number of their own do.
 */
export class Strangers {
  readonly met: Peer[] = [];

  /** @param changed the peers are others now */
  constructor(private readonly changed: () => void) {}

  /** The configured nodes, and those that were met. */
  beside(config: ClusterConfig): Peer[] {
    const peers = peersOf(config);
    return [...peers, ...this.met.filter(({ nodeId }) => !peers.some((peer) => peer.nodeId === nodeId))];
  }

  /** The transport that the node gets. */
  on(transport: Transport, config: ClusterConfig): Transport {
    const { totem, localNode } = config;
    if (totem.transport !== 'udp' || totem.blockUnlistedIps || !isIPv4(localNode.address)) return transport;
    return new ListeningTransport(transport, (nodeId) => this.meet(nodeId, config));
  }

  private meet(nodeId: number, config: ClusterConfig): void {
    const address = [24, 16, 8, 0].map((bits) => (nodeId >>> bits) & 0xff).join('.');
    const peers = this.beside(config);
    const isPeer = peers.some((peer) => peer.nodeId === nodeId);
    if (isPeer || reachOf(address) === 'nowhere' || peers.length >= MAX_MEMBERS) return;
    this.met.push({ nodeId, address });
    // The frames that tell of it are with the ring still, which hears it again soon.
    setImmediate(this.changed);
  }
}
