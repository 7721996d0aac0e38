import type { Logger } from '../../base/logger.js';
import type { FrameMemory } from '../net/frame-memory.js';
import type { LinkSocket } from '../net/link-socket.js';
import { HostLink } from './host-link.js';
import { Link } from './link.js';
import { routeTo } from './link-choice.js';
import type { KnetLink, KnetOptions } from './options.js';
import {
  PING_BYTES,
  PacketType,
  answerInPlace,
  offersRelay,
  returnOffer,
  returnsOffer,
  sentAtOf,
  setTarget,
  writePing,
  writePmtud,
  type KnetPacket,
} from './packet.js';
import { RemoteHost } from './remote-host.js';
import { payloadBytes, probeBytes } from './sizes.js';
import type { LinkChange } from './status.js';

/** The MTU that every IPv4 network supports, used until the path MTU is known. */
const MIN_MTU = 576;
/** The timeout of an MTU probe is this plus a few heartbeat round trips. */
const ANSWER_MS = 50;

/**
 * This node's links and the hosts at their other ends: reachability, link selection and fragment size. It has no timer; the owner
 * calls `tick`.
 */
export class Links {
  /** This node has an obstacle to the relay. */
  withholdsRelay = false;
  /** In the order of their numbers. */
  own: Link[] = [];
  readonly hosts = new Map<number, RemoteHost>();
  /** The number of reachable hosts. */
  reachable = 0;
  /** The hosts that are reached through a relay. */
  relayed: readonly RemoteHost[] = [];
  /** Some link has started to answer, but is not up yet. */
  isComingUp = false;
  /** No tick is needed before this time while all links are healthy. -Infinity if a link is in trouble or a host has alternative links. */
  idleUntil = -Infinity;
  /** The hosts that messages are sent to; undefined: all. */
  private listed: ReadonlySet<number> | undefined;
  /** The payload bytes per packet, the same for all destinations. */
  payload = 0;
  private readonly listeners: ((change: LinkChange) => void)[] = [];

  constructor(
    private readonly frames: FrameMemory,
    private readonly log: Logger,
    /** Call `configure` after a change. */
    public options: KnetOptions,
    /** Schedules an early `tick`. */
    private readonly tickSoon: () => void,
  ) {}

  /** Registers a listener for links that go up or down. */
  onChange(listener: (change: LinkChange) => void): void {
    this.listeners.push(listener);
  }

  /** Applies the current options. Unchanged links and hosts stay in use. */
  configure(sockets: ReadonlyMap<number, LinkSocket>): void {
    const { links, peers, nodeId } = this.options;
    const wanted = new Set(links.map(({ link }) => link));
    for (const link of this.own) if (!wanted.has(link.number) || sockets.has(link.number)) link.socket.close();
    this.own = links.map((options) => this.linkFor(options, sockets.get(options.link)));
    const others = peers.filter((peer) => peer.nodeId !== nodeId);
    const ids = new Set(others.map((peer) => peer.nodeId));
    for (const host of [...this.hosts.values()].filter((host) => !ids.has(host.nodeId))) {
      host.forget();
      this.hosts.delete(host.nodeId);
    }
    for (const peer of others) {
      const host = this.hosts.get(peer.nodeId) ?? new RemoteHost(peer.nodeId, this.frames);
      this.hosts.set(peer.nodeId, host);
      const kept = host.links.splice(0);
      for (const link of this.own) {
        const address = peer.addresses[link.number];
        if (address === undefined) continue;
        const old = kept.find((one) => one.link === link && one.address === address);
        old?.health.configure(link.options.timing);
        host.links.push(old ?? new HostLink(host, link, address));
      }
    }
    for (const link of this.own) {
      link.hosts = [...this.hosts.values()].flatMap((host) => host.links.filter((one) => one.link === link));
      link.hosts.forEach((one, index) => (one.index = index));
    }
    this.choose();
    // An index may have belonged to another host before.
    for (const link of this.own) for (const one of link.hosts) one.refusals = link.socket.refusals(one.index);
  }

  /** Only these hosts are sent to. */
  list(nodeIds: ReadonlySet<number>): void {
    this.listed = nodeIds;
    this.choose();
  }

  close(): void {
    for (const { socket } of this.own) socket.close();
    for (const host of this.hosts.values()) host.forget();
  }

  /** Sends due heartbeats and MTU probes, and detects failed links. */
  tick(now: number, lastSeq: number): void {
    const { mtu } = this.options;
    let hasChanged = false;
    this.isComingUp = false;
    this.idleUntil = Infinity;
    for (const link of this.own) {
      const interfaceMtu = mtu === 0 ? link.socket.interfaceMtu() : 0;
      link.reviewPacketSizes();
      for (const one of link.hosts) {
        this.readRefusals(one);
        if (one.health.tick(now)) {
          this.wentDown(one);
          hasChanged = true;
        }
        const isSuspect = one.health.isSuspect(now);
        hasChanged ||= isSuspect !== one.isSuspect;
        one.isSuspect = isSuspect;
        const hasOthers = one.host.links.length > 1;
        if (one.health.pingIsDue(now, hasOthers)) this.ping(one, now, lastSeq, true);
        this.isComingUp ||= one.health.isComingUp;
        if (one.isUp && interfaceMtu > 0) this.probePath(one, now, interfaceMtu);
        const isIdle = one.isUp && !isSuspect && !hasOthers && !one.path.isUncertain;
        this.idleUntil = Math.min(this.idleUntil, isIdle ? one.health.latestPingAt : -Infinity);
      }
      link.socket.flush();
    }
    if (hasChanged) this.choose();
    else this.measure();
  }

  /** Announces the current sequence number to all hosts. */
  mark(now: number, lastSeq: number): void {
    for (const link of this.own) for (const one of link.hosts) this.ping(one, now, lastSeq, false);
  }

  /** The host and link that a packet came from; undefined if the sender is unknown. */
  senderOf(link: Link, packet: KnetPacket, source: number): HostLink | undefined {
    if (packet.type !== PacketType.DATA && packet.link !== link.number) return undefined;
    const bySource = link.hosts[source];
    if (bySource?.host.nodeId === packet.host) return bySource;
    if (packet.type === PacketType.DATA || this.options.blockUnlistedIps) return undefined;
    return link.hosts.find(({ host }) => host.nodeId === packet.host);
  }

  /** Handles the heartbeat, MTU probe or reply of `length` bytes in `frame`. */
  control(over: HostLink, packet: KnetPacket, frame: number, length: number, now: number): void {
    const { view } = this.frames;
    const offset = this.frames.offsetOf(frame);
    const { host, health, traffic } = over;
    switch (packet.type) {
      case PacketType.PING:
        host.pinged(packet.seq, packet.timed, over);
        host.path.isOffered = offersRelay(view, offset);
        if (host.path.isOffered && this.offersRelay) returnOffer(view, offset);
        if (health.pinged(now)) this.tickSoon();
        traffic.received.ping.add(1, length);
        return traffic.sent.pong.add(1, this.answer(over, frame));
      case PacketType.PONG:
        if (packet.timed) health.heartbeatAnswered();
        if (returnsOffer(view, offset)) host.path.isOffered = true;
        return this.pong(over, now, sentAtOf(view, offset), length);
      case PacketType.PMTUD:
        traffic.received.pmtu.add(1, length);
        return traffic.sent.pmtu.add(1, this.answer(over, frame));
      case PacketType.PMTUD_REPLY:
        traffic.received.pmtu.add(1, length);
        over.path.answered(view.getUint16(offset + 7));
        this.logSize(over);
        this.measure();
    }
  }

  /** Handles data from a host that is not reachable yet. Returns true if that brings the link up. */
  dataReceived(over: HostLink): boolean {
    if (!over.health.dataReceived()) return false;
    this.cameUp(over);
    return true;
  }

  pong(over: HostLink, now: number, sentAt: number, bytes: number): void {
    over.traffic.received.pong.add(1, bytes);
    if (over.health.pong(now, sentAt)) this.cameUp(over);
    else if (over.isSuspect) {
      over.isSuspect = false;
      this.choose();
    } else if (over.health.isComingUp && !this.isComingUp) this.tickSoon();
  }

  /** Replies in place, and returns the length. The reply takes the relay, so that the host keeps using a link that works in its direction. */
  private answer(over: HostLink, frame: number): number {
    const bytes = answerInPlace(this.frames.view, this.frames.offsetOf(frame), this.options.nodeId);
    const hop = over.host.path.via ?? over;
    if (hop !== over) setTarget(this.frames.view, this.frames.offsetOf(frame), over.host.nodeId);
    hop.link.socket.queue(0, frame, 0, bytes, hop.index);
    hop.link.socket.flush();
    return bytes;
  }

  private linkFor(options: KnetLink, socket: LinkSocket | undefined): Link {
    if (socket !== undefined) return new Link(options, socket);
    const link = this.own.find(({ number }) => number === options.link)!;
    link.options = options;
    return link;
  }

  private get offersRelay(): boolean {
    return this.options.relay !== undefined && !this.withholdsRelay;
  }

  private ping(one: HostLink, now: number, lastSeq: number, timed: boolean): void {
    const { socket, number } = one.link;
    // Until it has answered, a host may remember sequence numbers from before this node's restart. 0 makes it reset them.
    const seq = one.host.wasReached ? lastSeq : 0;
    const [{ nodeId: host }, offers] = [this.options, this.offersRelay];
    writePing(socket.heads, socket.headAt, { host, link: number, sentAt: now, seq, timed, offersRelay: offers });
    socket.queue(PING_BYTES, 0, 0, 0, one.index);
    one.traffic.sent.ping.add(1, PING_BYTES);
  }

  private probePath(one: HostLink, now: number, interfaceMtu: number): void {
    const answerMs = ANSWER_MS + 4 * one.health.latency.average;
    for (const size of one.path.due(now, interfaceMtu, answerMs, this.options.mtuSearchMs)) this.sendProbe(one, size);
    this.logSize(one);
  }

  /** Sends a probe to test whether an IP packet of this size gets through. */
  private sendProbe(one: HostLink, size: number): void {
    const bytes = probeBytes(size, one.family, this.options.overhead);
    const frame = this.frames.allocate(bytes);
    if (frame < 0) return;
    const { socket } = one.link;
    const at = this.frames.offsetOf(frame);
    this.frames.bytes.fill(0, at, at + bytes);
    writePmtud(this.frames.view, at, { host: this.options.nodeId, link: one.link.number, size });
    socket.queue(0, frame, 0, bytes, one.index);
    socket.flush();
    this.frames.release(frame);
    one.traffic.sent.pmtu.add(1, bytes);
  }

  private readRefusals(one: HostLink): void {
    const refusals = one.link.socket.refusals(one.index);
    if (refusals !== one.refusals) one.health.refused();
    one.refusals = refusals;
  }

  private cameUp(one: HostLink): void {
    const { host, link } = one;
    one.upCount++;
    host.wasReached = true;
    one.path.reset();
    one.loggedSize = one.path.size;
    this.log.log('info', `rx: host: ${host.nodeId} link: ${link.number} is up`);
    this.notify(one, true);
    this.choose();
    this.tickSoon();
  }

  private wentDown(one: HostLink): void {
    one.isSuspect = false;
    one.downCount++;
    this.log.log('info', `link: host: ${one.host.nodeId} link: ${one.link.number} is down`);
    this.notify(one, false);
  }

  private notify({ host, link }: HostLink, isUp: boolean): void {
    for (const listener of this.listeners) listener({ nodeId: host.nodeId, link: link.number, isUp });
  }

  /** Logs a changed path MTU once the search has ended. */
  private logSize(one: HostLink): void {
    const { host, link, family, path, loggedSize } = one;
    if (path.isSearching || path.size === loggedSize) return;
    one.loggedSize = path.size;
    const { overhead } = this.options;
    const [from, to] = [loggedSize, path.size].map((size) => payloadBytes(size, family, overhead));
    const text = `pmtud: PMTUD link change for host: ${host.nodeId} link: ${link.number} from ${from} to ${to}`;
    this.log.log('info', text);
  }

  /** Recomputes the links that messages take. */
  choose(): void {
    const { linkMode, blockUnlistedIps } = this.options;
    this.reachable = 0;
    for (const host of this.hosts.values()) {
      const before = host.route;
      const isListed = this.listed?.has(host.nodeId) !== false;
      const wasAccepted = host.isAccepted;
      const direct = routeTo(linkMode, host.links);
      host.isRelayed = isListed && host.path.via !== undefined;
      host.isAccepted = (direct.length > 0 || host.isRelayed) && (isListed || !blockUnlistedIps);
      host.route = isListed && !host.isRelayed ? direct : [];
      host.directLinks = direct.length > 0 ? direct.slice(0, 1) : host.links;
      for (const one of host.links) one.getsBroadcasts = host.route.includes(one);
      if (host.isReachable) this.reachable++;
      if (wasAccepted && !host.isAccepted) host.forget();
      if (before.length !== host.route.length || before[0] !== host.route[0]) this.logRoute(host);
    }
    this.relayed = [...this.hosts.values()].filter(({ isRelayed }) => isRelayed);
    for (const link of this.own) link.updateSocket();
    this.measure();
  }

  private logRoute({ nodeId, route }: RemoteHost): void {
    const { linkMode } = this.options;
    const [best] = route;
    if (best === undefined) this.log.log('warning', `host: host: ${nodeId} has no active links`);
    else if (linkMode === 'passive') {
      const text = `host: host: ${nodeId} (passive) best link: ${best.link.number} (pri: ${best.priority})`;
      this.log.log('info', text);
    } else this.log.log('info', `host: host: ${nodeId} has ${route.length} active links`);
  }

  /** Sets the fragment size from the smallest MTU of all links that are up, and of the relays' links. */
  private measure(): void {
    const { mtu, overhead } = this.options;
    let payload = Infinity;
    for (const { hosts } of this.own) {
      for (const { isUp, path, family, host } of hosts) {
        if (host.isRelayed) payload = Math.min(payload, host.path.payload);
        else if (isUp) payload = Math.min(payload, payloadBytes(mtu === 0 ? path.size : mtu, family, overhead));
      }
    }
    if (payload === Infinity) payload = payloadBytes(mtu === 0 ? MIN_MTU : mtu, 4, overhead);
    if (payload === this.payload) return;
    this.payload = payload;
    if (!this.own.some(({ hosts }) => hosts.some(({ isUp, path }) => isUp && path.isSearching))) {
      this.log.log('debug', `pmtud: Global data MTU changed to: ${payload}`);
    }
  }
}
