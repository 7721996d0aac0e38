import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { withName } from '../../base/node-list.js';
import type { FrameMemory } from '../net/frame-memory.js';
import type { RelayRoutes } from '../net/lease-relay.js';
import type { HostLink } from './host-link.js';
import type { Links } from './links.js';
import {
  PROBE_BYTES,
  PacketType,
  readProbe,
  setProbePayload,
  writeProbe,
  type KnetPacket,
  type Probe,
} from './packet.js';
import type { RemoteHost } from './remote-host.js';
import { encryptedBytes } from './sizes.js';
import { mtuOf, type RelayStatus } from './status.js';

/** The number of answering hosts that are tried as relays at once, as in memberlist. */
const CANDIDATES = 3;
/** With more hosts than this the probes slow down, so that they do not add to the load of a cluster in which all are late. */
const FEW_HOSTS = 8;
/** The offsets of a Totem frame's type, and of eight bytes that contain the sequence number of either kind of token. */
const FRAME_TYPE_AT = 3;
const TOKEN_SEQ_AT = 13;
const ORF_TOKEN = 0;
const COMMIT_TOKEN = 4;

/** The node whose ring uses the relay. */
export interface RelayOwner {
  members(): readonly number[];
  /** A reason not to hide a broken path from the ring. The node then offers no relay, which turns it off on the other members too. */
  obstacle?(): string | undefined;
  routesChanged?(routes: RelayRoutes): void;
}

/** Finds a one-hop path to each host that this node does not reach directly: see core/totem/net/README.md. */
export class Relay {
  isInForce = false;
  private owner: RelayOwner = { members: () => [] };
  private obstacle: string | undefined;
  private readonly timer: Timer;
  /** The last token that this node passed on, and the time from which a copy of it counts as late. */
  private readonly token = { first: 0, second: 0, lateAt: 0 };

  constructor(
    private readonly dependencies: { readonly frames: FrameMemory; readonly clock: Clock; readonly log: Logger },
    private readonly links: Links,
    private readonly lastSeq: () => number,
  ) {
    this.timer = dependencies.clock.timer(() => this.probeDue());
  }

  get status(): RelayStatus | undefined {
    return this.links.options.relay && { isInForce: this.isInForce, obstacle: this.obstacle };
  }

  get routes(): RelayRoutes {
    if (!this.isInForce) return undefined;
    return new Map(this.links.relayed.map(({ nodeId, path }) => [nodeId, path.via!.host.nodeId]));
  }

  attach(owner: RelayOwner): void {
    this.owner = owner;
  }

  close(): void {
    this.isInForce = false;
    this.timer.stop();
  }

  /** Call after each link check, and after a change of the options. */
  tick(now: number): void {
    if (this.links.options.relay === undefined && !this.isInForce) return;
    this.reviewObstacle();
    for (const host of this.links.hosts.values()) {
      const { path } = host;
      const { via } = path;
      const isRemoved = via !== undefined && !this.links.own.some(({ hosts }) => hosts.includes(via));
      if (!this.isInForce || isRemoved || path.hasExpired(now)) this.update(host, () => path.reset());
      else if (via === undefined && !path.isSearching && !host.links.some(isSound)) this.suspect(host.nodeId);
    }
  }

  /** Probes the path to a host at once, because something is late. */
  suspect(nodeId: number): void {
    const path = this.links.hosts.get(nodeId)?.path;
    if (!this.isInForce || path === undefined || this.links.hosts.size < 2) return;
    path.isSuspect = true;
    this.timer.start(0);
  }

  /** Whether the unicast frame at `offset` is a token that the ring retransmits after more than a single loss explains. */
  isLateToken(offset: number): boolean {
    const { token } = this;
    const { frames, clock } = this.dependencies;
    const type = frames.bytes[offset + FRAME_TYPE_AT];
    if (!this.isInForce || (type !== ORF_TOKEN && type !== COMMIT_TOKEN)) return false;
    const first = frames.view.getInt32(offset + TOKEN_SEQ_AT, true);
    const second = frames.view.getInt32(offset + TOKEN_SEQ_AT + 4, true);
    const isCopy = first === token.first && second === token.second;
    const now = clock.now();
    if (isCopy && now < token.lateAt) return false;
    token.first = first;
    token.second = second;
    token.lateAt = now + this.probeMs;
    return isCopy;
  }

  /** Only a packet that comes from its sender is forwarded, and only directly, so no loop can form. Returns false if it is dropped. */
  forward(over: HostLink, packet: KnetPacket, frame: number, length: number): boolean {
    const { frames } = this.dependencies;
    const to = this.links.hosts.get(packet.target);
    if (!this.isInForce || over.host.nodeId !== packet.host || to?.path.isOffered !== true) return false;
    if (packet.type === PacketType.PROBE)
      setProbePayload(frames.view, frames.offsetOf(frame), payloadTo(to, this.links));
    for (const { link, index } of to.directLinks) {
      link.socket.queue(0, frame, 0, length, index);
      link.sent(encryptedBytes(length, this.links.options.overhead));
    }
    return true;
  }

  private relaysFor(host: RemoteHost): RemoteHost[] {
    return [...this.links.hosts.values()].filter((other) => other !== host && other.path.isOffered === true);
  }

  /** The links to a few hosts that may reach `host`: others after each probe, and first those that answer directly. */
  private candidates(host: RemoteHost): HostLink[] {
    const others = this.relaysFor(host);
    const answers = ({ route, path }: RemoteHost): boolean => route.length > 0 && !path.isSearching;
    const inTurn = (group: RemoteHost[], count: number): RemoteHost[] =>
      group.slice(0, count).map((_, i) => group[(i + count * host.path.probes) % group.length]!);
    const answering = inTurn(others.filter(answers), CANDIDATES);
    // The only working relay may receive from this node without answering it, so one such host is always tried.
    const silent = inTurn(
      others.filter((other) => !answers(other)),
      Math.max(1, CANDIDATES - answering.length),
    );
    return [...answering, ...silent].flatMap(({ directLinks }) => directLinks);
  }

  /** Handles the PROBE or PROBE_REPLY of `host` at `offset`, whose last hop was `over`. */
  receive(host: RemoteHost, over: HostLink, { type }: KnetPacket, offset: number): void {
    const { frames, clock } = this.dependencies;
    const probe = readProbe(frames.view, offset);
    if (type === PacketType.PROBE) this.reply(host, over, probe, clock.now());
    else if (this.isInForce) this.answered(host, probe, clock.now());
  }

  private get probeMs(): number {
    return this.links.options.relay!.probeMs * Math.max(1, this.links.hosts.size / FEW_HOSTS);
  }

  private reviewObstacle(): void {
    const { owner, links } = this;
    const lacking = owner.members().find((nodeId) => links.hosts.get(nodeId)?.path.isOffered === false);
    const own = owner.obstacle?.();
    links.withholdsRelay = own !== undefined;
    this.obstacle =
      own ??
      (lacking === undefined
        ? undefined
        : `node ${withName(lacking, this.dependencies.log)} is Corosync, runs DRBD, or has no totem.relay`);
    const isInForce = this.links.options.relay !== undefined && this.obstacle === undefined;
    if (isInForce === this.isInForce) return;
    this.isInForce = isInForce;
    const text = isInForce ? 'in force' : `not in force: ${this.obstacle ?? 'totem.relay is off'}`;
    this.dependencies.log.log('info', `The relay is ${text}`);
    if (!isInForce) this.timer.stop();
    owner.routesChanged?.(this.routes);
  }

  private probeDue(): void {
    const now = this.dependencies.clock.now();
    let nextAt = Infinity;
    for (const host of this.links.hosts.values()) {
      const { path } = host;
      const timeoutMs = this.probeMs + roundTripOf(host.directLinks[0]) + 2 * roundTripOf(path.via);
      if (path.dueAt(timeoutMs) <= now) this.probe(host, now);
      nextAt = Math.min(nextAt, path.dueAt(timeoutMs));
    }
    if (nextAt < Infinity) this.timer.start(Math.max(1, nextAt - now));
  }

  private probe(host: RemoteHost, sentAt: number): void {
    const { path } = host;
    path.probed(sentAt);
    const { isSearching, via } = path;
    const probe = { sentAt, isSearching, isRelayed: via !== undefined, seq: host.wasReached ? this.lastSeq() : 0 };
    for (const hop of this.hopsTo(host)) {
      this.send(PacketType.PROBE, host, hop, { ...probe, hop: hop.host.nodeId, link: hop.link.number, payload: 0 });
    }
  }

  private reply(host: RemoteHost, over: HostLink, probe: Probe, now: number): void {
    // The host's PINGs, which announce a restart and its sequence number, may not arrive.
    host.pinged(probe.seq, true, over);
    if (probe.isRelayed) host.pinged(probe.seq, false, over);
    host.path.reverseRelayedAt = probe.isRelayed ? now : -Infinity;
    for (const hop of this.replyHops(host, over, now)) this.send(PacketType.PROBE_REPLY, host, hop, probe);
    // Perhaps it is this node's replies that are lost.
    if (probe.isSearching) this.suspect(host.nodeId);
  }

  /**
   * A probe and its reply must never both depend on a rotation of candidates, because two rotations can miss each other forever.
   * So if the probes arrive only through a relay, and the way back is unknown, one reply per interval goes through every host.
   */
  private replyHops(host: RemoteHost, over: HostLink, now: number): Set<HostLink> {
    const { path } = host;
    const hops = this.hopsTo(host).add(over);
    if (!this.isInForce) return hops;
    const floods = over.host !== host && path.hasFailed && now >= path.nextFloodAt;
    if (floods || over.host === host) path.nextFloodAt = now + this.probeMs;
    if (floods) for (const hop of this.relaysFor(host).flatMap(({ directLinks }) => directLinks)) hops.add(hop);
    return hops;
  }

  private answered(host: RemoteHost, { hop, link, sentAt, payload }: Probe, now: number): void {
    const { links } = this;
    const first = links.hosts.get(hop)?.linkOf(link);
    if (first === undefined || !(sentAt <= now && now - sentAt <= first.link.options.timing.pingTimeoutMs)) return;
    if (first.host === host) {
      // Most probes go to a busy host, and would distort the latency of a sound link.
      if (!isSound(first)) links.pong(first, now, sentAt, PROBE_BYTES);
      this.update(host, () => host.path.answeredDirectly(now, first.isUp));
    } else if (payload > 0) this.update(host, () => host.path.answeredVia(first, payload, now, host.isReachable));
  }

  /** Changes the path to a host, and applies the result. */
  private update(host: RemoteHost, change: () => void): void {
    const { path, nodeId } = host;
    const before = path.via;
    change();
    if (path.via === before) return;
    host.wasReached = true;
    this.links.choose();
    const text =
      path.via === undefined
        ? 'are no longer relayed'
        : `are relayed by node ${withName(path.via.host.nodeId, this.dependencies.log)}`;
    this.dependencies.log.log(
      before === undefined ? 'warning' : 'notice',
      `Packets to node ${withName(nodeId, this.dependencies.log)} ${text}`,
    );
    this.owner.routesChanged?.(this.routes);
    // One fault often breaks several paths, and the token takes only one of them.
    if (path.via !== undefined) for (const other of this.links.hosts.keys()) this.suspect(other);
  }

  /** The first hops to a host, the direct ones first. By default, those that its probes and replies take. */
  hopsTo(host: RemoteHost, direct = host.path.isOffered, searches = host.path.isSearching): Set<HostLink> {
    const { via } = host.path;
    return new Set([...(direct ? host.links : []), ...(via ? [via] : []), ...(searches ? this.candidates(host) : [])]);
  }

  private send(type: PacketType, to: RemoteHost, { link: { socket }, index }: HostLink, probe: Probe): void {
    writeProbe(socket.heads, socket.headAt, type, this.links.options.nodeId, to.nodeId, probe);
    socket.queue(PROBE_BYTES, 0, 0, 0, index);
    socket.flush();
  }
}

const isSound = ({ isUp, isSuspect }: HostLink): boolean => isUp && !isSuspect;

function roundTripOf(over: HostLink | undefined): number {
  return over === undefined || over.health.latency.samples === 0 ? 0 : over.health.latency.least;
}

function payloadTo({ directLinks }: RemoteHost, { options }: Links): number {
  return Math.min(...directLinks.map((one) => mtuOf(one, options)));
}
