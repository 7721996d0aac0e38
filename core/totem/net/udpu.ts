import { ALL_DESTINATIONS } from '../../platform/native.js';
import type { SendingSockets } from './carrier.js';
import { SOCKET_PRIORITY } from './options.js';
import type { Peer } from './transport.js';
import { UdpCarrier } from './udp-carrier.js';

/** The size that Corosync requests on this transport. */
const SEND_BUFFER = 2179072;

/**
 * Transport `udpu`: a multicast is one datagram for each peer, from a port of its own; tokens and everything received go
 * through the socket at address:port. One queue for both keeps a token behind the multicasts sent before it.
 */
export class UdpuCarrier extends UdpCarrier {
  readonly multicastTo = ALL_DESTINATIONS;

  async bind(): Promise<SendingSockets> {
    const { localAddress, port } = this.options;
    // The pieces of a state transfer must leave room for the token.
    const common = { address: localAddress, sendBuffer: SEND_BUFFER };
    const unicast = await this.bindSocket({ ...common, port, role: 'data', priority: SOCKET_PRIORITY });
    const multicast = await this.bindSocket({ ...common, port: 0, role: 'send' });
    return { multicast, unicast };
  }

  setPeers(peers: readonly Peer[]): ReadonlyMap<number, number> {
    const { localAddress: scopeOf, port, blockUnlistedIps } = this.options;
    const addresses = peers.map(({ address }) => address);
    this.endpoints.setDestinations(addresses.map((address) => ({ address, port, inAll: true, scopeOf })));
    this.endpoints.setSources(addresses, blockUnlistedIps);
    return new Map(peers.map(({ nodeId }, index) => [nodeId, index]));
  }
}
