import type { LinkSocket } from '../net/link-socket.js';
import type { HostLink } from './host-link.js';
import type { KnetLink } from './options.js';
import { Traffic } from './traffic.js';

/** One of this node's links, and all hosts that may be reached over it. */
export class Link {
  /** Indexed as in the socket. */
  hosts: HostLink[] = [];
  /** The number of hosts that receive broadcasts over this link. */
  recipients = 0;
  readonly toAll = new Traffic();

  constructor(
    public options: KnetLink,
    readonly socket: LinkSocket,
  ) {}

  get number(): number {
    return this.options.link;
  }

  /** Gives the socket the hosts' addresses, and marks the broadcast recipients. */
  updateSocket(): void {
    this.recipients = this.hosts.filter(({ getsBroadcasts }) => getsBroadcasts).length;
    this.socket.setHosts(this.hosts.map(({ address, getsBroadcasts }) => ({ address, inAll: getsBroadcasts })));
  }
}
