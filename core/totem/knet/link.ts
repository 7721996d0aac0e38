import type { LinkSocket } from '../net/link-socket.js';
import type { HostLink } from './host-link.js';
import type { KnetLink } from './options.js';
import { Traffic } from './traffic.js';

/** A longer UDP payload may exceed the MTU that every network supports. */
const SHORT_BYTES = 528;

/** One of this node's links, and all hosts that may be reached over it. */
export class Link {
  /** Indexed as in the socket. */
  hosts: HostLink[] = [];
  /** The number of hosts that receive broadcasts over this link. */
  recipients = 0;
  readonly toAll = new Traffic();
  private hasSentLongPacket = false;

  constructor(
    public options: KnetLink,
    readonly socket: LinkSocket,
  ) {}

  get number(): number {
    return this.options.link;
  }

  /** Call it for each data packet, with its size on the wire. */
  sent(bytes: number): void {
    if (bytes > SHORT_BYTES) this.hasSentLongPacket = true;
  }

  /** Has the hosts' path MTUs verified if a packet since the previous call has depended on them. */
  reviewPacketSizes(): void {
    if (this.hasSentLongPacket) for (const { path } of this.hosts) path.sentLongPacket();
    this.hasSentLongPacket = false;
  }

  /** Gives the socket the hosts' addresses, and marks the broadcast recipients. */
  updateSocket(): void {
    this.recipients = this.hosts.filter(({ getsBroadcasts }) => getsBroadcasts).length;
    this.socket.setHosts(this.hosts.map(({ address, getsBroadcasts }) => ({ address, inAll: getsBroadcasts })));
  }
}
