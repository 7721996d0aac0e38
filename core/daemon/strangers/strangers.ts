import { isIPv4 } from 'node:net';
import { reachOf } from '../../config/addresses.js';
import type { ClusterConfig } from '../../config/model.js';
import type { Peer, Transport } from '../../net/transport.js';
import { MAX_MEMBERS } from '../../totem/wire/header.js';
import { peersOf } from '../node-options.js';
import { ListeningTransport } from './listening-transport.js';

/**
 * Members that are not in the nodelist. They are accepted if the configuration does not block them; their address is derived from
 * their node id, as for automatically generated ids.
 */
export class Strangers {
  readonly met: Peer[] = [];

  /** @param changed called when the set of peers has changed */
  constructor(private readonly changed: () => void) {}

  /** The configured nodes and the discovered ones. */
  beside(config: ClusterConfig): Peer[] {
    const peers = peersOf(config);
    return [...peers, ...this.met.filter(({ nodeId }) => !peers.some((peer) => peer.nodeId === nodeId))];
  }

  /** Wraps the transport if unlisted nodes are allowed. */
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
    // Deferred because the ring is still handling this batch of frames. The node will send again soon.
    setImmediate(this.changed);
  }
}
