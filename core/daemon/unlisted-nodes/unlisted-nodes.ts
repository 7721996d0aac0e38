import type { ClusterConfig } from '../config/model.js';
import type { Peer, Transport } from '../../totem/net/transport.js';
import { MAX_MEMBERS } from '../../totem/wire/header.js';
import { peersOf } from '../node-options.js';
import { ListeningTransport } from './listening-transport.js';

/** Members that are not in the nodelist. They are accepted if the configuration does not block them; their packets tell their addresses. */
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
    const { totem } = config;
    if (totem.transport !== 'udp' || totem.blockUnlistedIps) return transport;
    return new ListeningTransport(transport, (sender) => this.discover(sender, config));
  }

  private discover(sender: Peer, { nodes }: ClusterConfig): void {
    const { discovered } = this;
    const isSender = ({ nodeId }: Peer): boolean => nodeId === sender.nodeId;
    const known = discovered.findIndex(isSender);
    if (nodes.some(isSender) || discovered[known]?.address === sender.address) return;
    if (known >= 0) discovered[known] = sender;
    else if (nodes.length + discovered.length < MAX_MEMBERS) discovered.push(sender);
    else return;
    // Deferred because the ring is still handling this batch of frames. The node will send again soon.
    setImmediate(this.changed);
  }
}
