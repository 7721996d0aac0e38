import { isIPv4 } from 'node:net';
import { scopeOf } from '../../config/addresses.js';
import type { ClusterConfig } from '../../config/model.js';
import type { Peer, Transport } from '../../net/transport.js';
import { MAX_MEMBERS } from '../../totem/wire/header.js';
import { peersOf } from '../node-options.js';
import { ListeningTransport } from './listening-transport.js';

/**
 * Members that are not in the nodelist. They are accepted if the configuration does not block them; their address is derived from
 * their node id, as for automatically generated ids.
 */
export class UnlistedNodes {
  readonly discovered: Peer[] = [];

  /** @param changed called when the set of peers has changed */
  constructor(private readonly changed: () => void) {}

  /** The configured nodes and the discovered ones. */
  peersWith(config: ClusterConfig): Peer[] {
    const peers = peersOf(config);
    return [...peers, ...this.discovered.filter(({ nodeId }) => !peers.some((peer) => peer.nodeId === nodeId))];
  }

  /** Wraps the transport if unlisted nodes are allowed. */
  wrap(transport: Transport, config: ClusterConfig): Transport {
    const { totem, localNode } = config;
    if (totem.transport !== 'udp' || totem.blockUnlistedIps || !isIPv4(localNode.address)) return transport;
    return new ListeningTransport(transport, (nodeId) => this.discover(nodeId, config));
  }

  private discover(nodeId: number, config: ClusterConfig): void {
    const address = [24, 16, 8, 0].map((bits) => (nodeId >>> bits) & 0xff).join('.');
    const peers = this.peersWith(config);
    const isPeer = peers.some((peer) => peer.nodeId === nodeId);
    if (isPeer || scopeOf(address) === 'unassignable' || peers.length >= MAX_MEMBERS) return;
    this.discovered.push({ nodeId, address });
    // Deferred because the ring is still handling this batch of frames. The node will send again soon.
    setImmediate(this.changed);
  }
}
