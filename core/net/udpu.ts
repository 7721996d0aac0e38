import type { NativeDestination, NativeSocketOptions, NativeUdpEndpoints } from '../platform/native.js';
import { ALL_DESTINATIONS } from '../platform/native.js';
import type { SendingSockets } from './carrier.js';
import { SOCKET_PRIORITY, type TransportOptions } from './options.js';
import type { Peer } from './transport.js';
import type { Addressing } from './udp-carrier.js';

/** The size that Corosync requests on this transport. */
const SEND_BUFFER = 2179072;

/**
 * Transport `udpu`: a multicast is one datagram for each peer, from a port of its own; tokens and everything received go
 * through the socket at address:port. One queue for both keeps a token behind the multicasts sent before it.
 */
export class UdpuAddressing implements Addressing {
  readonly multicastTo = ALL_DESTINATIONS;
  readonly peersOnly: boolean;

  constructor(private readonly options: TransportOptions) {
    this.peersOnly = options.blockUnlistedIps;
  }

  async bindSockets(
    _endpoints: NativeUdpEndpoints,
    bind: (options: NativeSocketOptions) => Promise<number>,
  ): Promise<SendingSockets> {
    const { localAddress, port } = this.options;
    const unicast = await bind({ address: localAddress, port, role: 'data', priority: SOCKET_PRIORITY });
    const multicast = await bind({ address: localAddress, port: 0, role: 'send', sendBuffer: SEND_BUFFER });
    return { multicast, unicast };
  }

  destinationsFor(peers: readonly Peer[], unicast: Map<number, number>): NativeDestination[] {
    const { localAddress, port } = this.options;
    return peers.map((peer, place) => {
      unicast.set(peer.nodeId, place);
      return { address: peer.address, port, inAll: true, scopeOf: localAddress };
    });
  }

  interfaceReturned(): void {
    // Sockets bound to an address work again as soon as it is back.
  }
}
