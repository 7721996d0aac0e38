import type { NativeDestination, NativeSocketOptions, NativeUdpEndpoints } from '../platform/native.js';
import type { SendingSockets } from './carrier.js';
import { SOCKET_PRIORITY, type TransportOptions } from './options.js';
import type { Peer } from './transport.js';
import type { Addressing } from './udp-carrier.js';

/** The size that Corosync requests on this transport. */
const SEND_BUFFER = 1048576;
const BROADCAST_ADDRESS = '255.255.255.255';
/** The group is the first destination; the peers follow. */
const GROUP = 0;

/**
 * Transport `udp`: multicasts go to a group (or are broadcast) and are received on a socket of their own; tokens go to
 * the peer's address:port. Both are sent from the port below.
 */
export class MulticastAddressing implements Addressing {
  readonly multicastTo = GROUP;
  readonly peersOnly = false;
  private readonly group: string;
  private groupSocket = 0;
  private sender = 0;

  constructor(private readonly options: TransportOptions) {
    if (options.broadcast !== true && options.mcastAddress === undefined) {
      throw new TypeError('Transport udp needs a multicast address; set totem.interface.mcastaddr or broadcast: yes.');
    }
    this.group = options.broadcast === true ? BROADCAST_ADDRESS : options.mcastAddress!;
  }

  async bindSockets(
    endpoints: NativeUdpEndpoints,
    bind: (options: NativeSocketOptions) => Promise<number>,
  ): Promise<SendingSockets> {
    const { localAddress, port, broadcast = false } = this.options;
    const shared = { reuseAddress: true } as const;
    this.groupSocket = await bind({ ...shared, address: this.group, port, role: 'data', broadcast });
    this.sender = await bind({
      ...shared,
      address: localAddress,
      port: port - 1,
      role: 'send',
      broadcast,
      sendBuffer: SEND_BUFFER,
    });
    await bind({ ...shared, address: localAddress, port, role: 'token', priority: SOCKET_PRIORITY });
    // The kernel loops back broadcasts, and multicasts on the loopback interface. SelfLoop has already delivered them.
    endpoints.dropOwn(localAddress, port - 1);
    if (!broadcast) this.useInterface(endpoints);
    return { multicast: this.sender, unicast: this.sender };
  }

  destinationsFor(peers: readonly Peer[], unicast: Map<number, number>): NativeDestination[] {
    const { localAddress, port } = this.options;
    const destinations = [{ address: this.group, port, inAll: false, scopeOf: localAddress }];
    for (const peer of peers) {
      unicast.set(peer.nodeId, destinations.length);
      destinations.push({ address: peer.address, port, inAll: false, scopeOf: localAddress });
    }
    return destinations;
  }

  interfaceReturned(endpoints: NativeUdpEndpoints): void {
    if (this.options.broadcast === true) return;
    try {
      endpoints.leaveGroup(this.groupSocket, this.group, this.options.localAddress);
    } catch {
      // The group membership disappeared with the interface.
    }
    this.useInterface(endpoints);
  }

  private useInterface(endpoints: NativeUdpEndpoints): void {
    const { localAddress, ttl = 1 } = this.options;
    endpoints.setMulticast(this.sender, localAddress, ttl, false);
    endpoints.joinGroup(this.groupSocket, this.group, localAddress);
  }
}
