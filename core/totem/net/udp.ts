import { attempt } from '../../base/errors.js';
import type { SendingSockets } from './carrier.js';
import { SOCKET_PRIORITY } from './options.js';
import type { Peer } from './transport.js';
import { UdpCarrier } from './udp-carrier.js';

/** The size that Corosync requests on this transport. */
const SEND_BUFFER = 1048576;
const BROADCAST_ADDRESS = '255.255.255.255';
/** The group is the first destination; the peers follow. */
const GROUP = 0;
/** More than a ring has members. Anybody can send packets, so the list needs a limit. */
const MAX_SOURCES = 512;

/**
 * Transport `udp`: multicasts go to a group (or are broadcast) and are received on a socket of their own; tokens go to
 * the peer's address:port. Both are sent from the port below.
 */
export class MulticastCarrier extends UdpCarrier {
  readonly multicastTo = GROUP;
  private readonly group = this.options.broadcast === true ? BROADCAST_ADDRESS : this.options.mcastAddress!;
  private groupSocket = 0;
  private sender = 0;
  /** The peers, and then other hosts that have sent packets. */
  private sources: string[] = [];

  async bind(): Promise<SendingSockets> {
    const { localAddress, port, mcastAddress, broadcast = false } = this.options;
    if (!broadcast && mcastAddress === undefined) {
      throw new TypeError('Transport udp needs a multicast address; set totem.interface.mcastaddr or broadcast: yes.');
    }
    const shared = { reuseAddress: true } as const;
    this.groupSocket = await this.bindSocket({ ...shared, address: this.group, port, role: 'data', broadcast });
    this.sender = await this.bindSocket({
      ...shared,
      address: localAddress,
      port: port - 1,
      role: 'send',
      broadcast,
      sendBuffer: SEND_BUFFER,
    });
    await this.bindSocket({ ...shared, address: localAddress, port, role: 'token', priority: SOCKET_PRIORITY });
    // The kernel loops back broadcasts, and multicasts on the loopback interface. SelfLoop has already delivered them.
    this.endpoints.dropOwn(localAddress, port - 1);
    if (!broadcast) this.useInterface();
    return { multicast: this.sender, unicast: this.sender };
  }

  setPeers(peers: readonly Peer[]): ReadonlyMap<number, number> {
    const { localAddress: scopeOf, port, blockUnlistedIps } = this.options;
    const addresses = peers.map(({ address }) => address);
    const destinations = [this.group, ...addresses].map((address) => ({ address, port, inAll: false, scopeOf }));
    this.endpoints.setDestinations(destinations);
    this.sources = addresses;
    // Corosync 3.1 takes any source here. But another cluster may share the group, and have the same node ids and ring ids.
    this.endpoints.setSources(addresses, blockUnlistedIps);
    return new Map(peers.map(({ nodeId }, index) => [nodeId, GROUP + 1 + index]));
  }

  /** The addon reports a frame's source as an index into a list, so an unknown host is added to that list for its next frame. */
  sourceOf(index: number): string | undefined {
    const known = this.sources[this.endpoints.sources[index]!];
    // A reload may have shortened the list since the frame arrived. That must not end the blocking.
    if (known !== undefined || this.options.blockUnlistedIps) return known;
    const suspects = this.endpoints.takeSuspects();
    const added = suspects.map(({ address }) => address).filter((one) => one !== '' && !this.sources.includes(one));
    this.sources = [...this.sources, ...added].slice(0, MAX_SOURCES);
    this.endpoints.setSources(this.sources, false);
    return undefined;
  }

  protected override interfaceReturned(): void {
    if (this.options.broadcast === true) return;
    // The group membership may have disappeared with the interface.
    attempt(() => this.endpoints.leaveGroup(this.groupSocket, this.group, this.options.localAddress));
    this.useInterface();
  }

  private useInterface(): void {
    const { localAddress, ttl = 1 } = this.options;
    this.endpoints.setMulticast(this.sender, localAddress, ttl, false);
    this.endpoints.joinGroup(this.groupSocket, this.group, localAddress);
  }
}
