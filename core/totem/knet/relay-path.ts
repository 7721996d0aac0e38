import type { HostLink } from './host-link.js';

/** From this many unanswered probes on, the probes also go through other hosts. */
const SEARCH_PROBES = 2;
/** After this many, any path that answers replaces the current one. */
const FAILED_PROBES = 3;
/** After this many the host is probably down, and is probed at the long interval. */
const SILENT_PROBES = 16;
const SILENT_MS = 1000;
/** The probe interval while a relay is in use and answers. */
const WATCH_MS = 200;
/** The direct path returns when it has answered every probe for this long. */
const STABLE_MS = 5000;

/** The path of this node's packets to one host, direct or through a relay. The host chooses the opposite direction itself. */
export class RelayPath {
  /** The link to the relay; undefined: the path is direct. */
  via: HostLink | undefined;
  /** The payload bytes per packet from the relay to the host. */
  payload = Infinity;
  /** Whether the host has `totem.relay` and no obstacle to it; undefined until it is heard. */
  isOffered: boolean | undefined;
  /** When the host last reported that it reaches this node through a relay. */
  reverseRelayedAt = -Infinity;
  /** Something that was sent to the host is late. */
  isSuspect = false;
  /** The number of probes so far, which rotates the candidate relays. */
  probes = 0;
  /** The earliest time at which a reply to the host may go through all relays. */
  nextFloodAt = -Infinity;
  /** Probes since the last answer over the current path. */
  private unanswered = 0;
  private probedAt = -Infinity;
  private answeredAt = -Infinity;
  private directAnsweredAt = -Infinity;
  private stableAt = 0;
  /** A host that starts may answer through a relay first. Until this time the direct path returns at once. */
  private startingUntil = 0;

  get isSearching(): boolean {
    return this.unanswered >= SEARCH_PROBES;
  }

  get hasFailed(): boolean {
    return this.unanswered >= FAILED_PROBES;
  }

  /** The time of the next probe; Infinity on a healthy direct path. */
  dueAt(timeoutMs: number): number {
    const { unanswered, probedAt } = this;
    if (this.isSuspect || (unanswered > 0 && unanswered < SILENT_PROBES)) return probedAt + timeoutMs;
    if (unanswered > 0) return probedAt + Math.max(timeoutMs, SILENT_MS);
    return this.via === undefined ? Infinity : probedAt + Math.max(timeoutMs, WATCH_MS);
  }

  probed(now: number): void {
    // A busy host answers over neither path, which says nothing about the direct one.
    if (this.unanswered === 0 && this.directAnsweredAt < this.probedAt) this.stableAt = now + STABLE_MS;
    this.isSuspect = false;
    this.probedAt = now;
    this.unanswered++;
    this.probes++;
  }

  /** A probe has reached the host directly. */
  answeredDirectly(now: number, isLinkUp: boolean): void {
    this.directAnsweredAt = now;
    const isStable = isLinkUp && (now >= this.stableAt || now < this.startingUntil);
    if (this.via === undefined || isStable || this.hasFailed) this.reset();
  }

  /** A probe has reached the host through a relay. */
  answeredVia(via: HostLink, payload: number, now: number, isReachable: boolean): void {
    if (via !== this.via && !this.hasFailed) return;
    if (this.via === undefined) this.stableAt = now + STABLE_MS;
    if (!isReachable) this.startingUntil = now + SILENT_MS;
    this.via = via;
    this.payload = payload;
    this.unanswered = 0;
    this.answeredAt = now;
  }

  /** Whether to give up the relay without a replacement. That takes a token timeout, because a busy daemon still forwards leases. */
  hasExpired(now: number): boolean {
    const { via } = this;
    return via !== undefined && this.isSearching && now - this.answeredAt > 2 * via.link.options.timing.pingTimeoutMs;
  }

  /** Returns to the direct path. */
  reset(): void {
    this.via = undefined;
    this.payload = Infinity;
    this.unanswered = 0;
  }
}
