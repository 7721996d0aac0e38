import type { Link } from './link.js';
import { LinkHealth } from './link-health.js';
import { PathMtu } from './path-mtu.js';
import type { RemoteHost } from './remote-host.js';
import { LinkTraffic, type Traffic } from './traffic.js';

/** The MTU that every network supports. */
const MIN_MTU = { 4: 576, 6: 1280 } as const;

/** One link to one host. */
export class HostLink {
  readonly family: 4 | 6;
  readonly health: LinkHealth;
  readonly path: PathMtu;
  readonly traffic = new LinkTraffic();
  /** The host's index in the link's socket. */
  index = -1;
  upCount = 0;
  /** Starts at 1, because a new link is down. */
  downCount = 1;
  refusals = 0;
  /** The packet size that was last logged. */
  loggedSize = 0;
  /** LinkHealth.isSuspect as of the last tick. */
  isSuspect = false;
  /** Whether broadcasts use this link to the host. */
  private inAll = false;
  private readonly before = { packets: 0, bytes: 0 };

  constructor(
    readonly host: RemoteHost,
    readonly link: Link,
    readonly address: string,
  ) {
    this.family = address.includes(':') ? 6 : 4;
    this.health = new LinkHealth(link.options.timing);
    this.path = new PathMtu(MIN_MTU[this.family]);
  }

  get priority(): number {
    return this.link.options.priority;
  }

  get isUp(): boolean {
    return this.health.isUp;
  }

  get getsBroadcasts(): boolean {
    return this.inAll;
  }

  /** Broadcasts are counted once, by the link. This host's share is the increase while it receives them. */
  set getsBroadcasts(takes: boolean) {
    const { toAll } = this.link;
    if (takes === this.inAll) return;
    if (!takes) this.traffic.sent.data.add(toAll.packets - this.before.packets, toAll.bytes - this.before.bytes);
    this.inAll = takes;
    this.before.packets = toAll.packets;
    this.before.bytes = toAll.bytes;
  }

  get sentData(): Readonly<Traffic> {
    this.getsBroadcasts = !this.inAll;
    this.getsBroadcasts = !this.inAll;
    return this.traffic.sent.data;
  }
}
