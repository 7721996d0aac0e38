import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { isPowerOfTwo } from '../../base/log-limits.js';
import { LARGE_FRAME_BYTES, type FrameMemory } from '../net/frame-memory.js';
import { ALL_HOSTS, type LinkSocket, type PacketBatch } from '../net/link-socket.js';
import type { LoopBack, MakeLoopBack } from '../net/loop-back.js';
import type { FrameReceiver, Peer, Transport } from '../net/transport.js';
import type { HostLink } from './host-link.js';
import { Links } from './links.js';
import type { KnetOptions } from './options.js';
import {
  DATA_HEADER_BYTES,
  MAX_FRAGMENTS,
  KnetPacket,
  PacketType,
  setTarget,
  writeDataHeader,
  type DataHeader,
} from './packet.js';
import type { Link } from './link.js';
import { Relay } from './relay.js';
import type { RemoteHost } from './remote-host.js';
import { encryptedBytes } from './sizes.js';
import {
  ownStatistics,
  pathsOf,
  statisticsOf,
  statusOf,
  type LinkStatistics,
  type LinkStatus,
  type PathStatus,
  type RelayStatus,
} from './status.js';
import { Handling, Traffic } from './traffic.js';

/**
 * Corosync starts its ring this long after creating the links, whether or not any is up. Chorale starts earlier if all hosts are
 * reachable.
 */
export const FIRST_FRAMES_MS = 100;
/** The interval between link checks. */
const TICK_MS = 200;
/** The interval while a link is coming up, which takes three PONGs. */
const COMING_UP_TICK_MS = 4;
/** The maximum interval while all is well. The check waits for the token, so that an idle node wakes once for both. */
const IDLE_TICK_MS = 400;
const SEQ_LAST = 65_535;
/** After this many messages the sequence number is announced to all hosts. */
const SEQ_MARK = 8191;
/** The offset of a Totem frame's target node id, which is 0 for all nodes. */
const TARGET_AT = 9;
const TARGET_END = 13;

/** Compresses and decompresses whole messages between two offsets of the frame memory. */
export interface MessageCodec {
  /** Returns the result's length; -1 if it would exceed `room` or the method is unavailable. */
  compress(method: number, level: number, from: number, length: number, to: number, room: number): number;
  decompress(method: number, from: number, length: number, to: number, room: number): number;
  /** The remedy for an unavailable method. */
  advice(method: number): string;
}

export interface KnetDependencies {
  readonly frames: FrameMemory;
  readonly clock: Clock;
  readonly log: Logger;
  readonly codec: MessageCodec;
  readonly makeLoopBack: MakeLoopBack;
  /** Called before received frames are delivered; see TransportOptions. */
  readonly beforeFrames?: (() => void) | undefined;
  /** Called after each link check. */
  readonly onTick?: () => void;
  /** The initial sequence number; 0 except in wraparound tests. */
  readonly lastSeq?: number;
}

/** Carries frames between nodes over several links in Kronosnet's format, fragmented to fit every link. */
export class KnetTransport implements Transport {
  readonly frames: FrameMemory;
  /** Its own counters and the sums of its sockets'. */
  readonly counters: Readonly<Record<string, number>>;
  private readonly counts = {
    receivedFrames: 0,
    copies: 0,
    malformed: 0,
    rejected: 0,
    notReachable: 0,
    otherTarget: 0,
    notDecompressed: 0,
    noFrame: 0,
    selfFrames: 0,
    selfNoFrame: 0,
    selfDiscarded: 0,
    sendNoPeer: 0,
    sendUnreachable: 0,
    sendTooLong: 0,
    relaySent: 0,
    relayForwarded: 0,
    relayReceived: 0,
    relayRefused: 0,
  };
  readonly links: Links;
  readonly relay: Relay;
  readonly handling = new Handling();
  /** All sockets, including those of removed links, so that no counter goes back. */
  private readonly counted: LinkSocket[];
  private readonly looped = new Traffic();
  private readonly packet = new KnetPacket();
  private readonly header: { -readonly [Key in keyof DataHeader]: DataHeader[Key] };
  private readonly loop: LoopBack;
  private readonly ticking: Timer;
  private readonly beginning: Timer;
  private readonly out = { count: 0, frames: new Int32Array(0), lengths: new Int32Array(0) };
  /** The frames of compressed messages and forwarded packets that have not left yet. */
  private readonly leaving: number[] = [];
  private receiver: FrameReceiver | undefined;
  private seq: number;
  /** Messages sent; in `rr` mode the next one takes the next link. */
  private turn = 0;
  /** Where `unicast` has written a target into the caller's frame (-1: nowhere), and the value that `flush` puts back. */
  private targetAt = -1;
  private overwritten = 0;
  private closed = false;

  constructor(
    private readonly dependencies: KnetDependencies,
    options: KnetOptions,
    sockets: ReadonlyMap<number, LinkSocket>,
  ) {
    this.frames = dependencies.frames;
    this.seq = dependencies.lastSeq ?? 0;
    this.header = { host: options.nodeId, seq: 0, compression: 0, toAll: true, fragments: 1, fragment: 1 };
    this.loop = dependencies.makeLoopBack((batch) => this.receiver!.receive(batch));
    this.links = new Links(this.frames, dependencies.log, options, () => this.ticking.start(0));
    this.links.configure(sockets);
    this.relay = new Relay(dependencies, this.links, () => this.seq);
    this.counted = [...sockets.values()];
    this.counters = this.describeCounters();
    this.ticking = dependencies.clock.timer(() => this.tick());
    this.beginning = dependencies.clock.timer(() => this.receiver!.interfaceChanged(true));
  }

  get receiveBuffer(): number {
    return Math.min(...this.links.own.map(({ socket }) => socket.receiveBuffer));
  }

  open(receiver: FrameReceiver): void {
    this.receiver = receiver;
    for (const link of this.links.own) this.listen(link);
    this.beginning.start(FIRST_FRAMES_MS);
    this.tick();
  }

  /** Applies new links, hosts or settings. `sockets` are those of the new links; the sockets of removed links are closed. */
  reconfigure(options: KnetOptions, sockets: ReadonlyMap<number, LinkSocket>): void {
    const known = new Set(this.links.own);
    this.flush();
    this.links.options = options;
    this.links.configure(sockets);
    this.relay.tick(this.dependencies.clock.now());
    this.counted.push(...sockets.values());
    for (const link of this.links.own) if (!known.has(link)) this.listen(link);
  }

  /** Limits sending to these of the configured hosts. Packets from the others are accepted only if unlisted addresses are not blocked. */
  setPeers(peers: readonly Peer[]): void {
    this.flush();
    this.links.list(new Set(peers.map(({ nodeId }) => nodeId)));
  }

  multicast(frame: number, length: number, toSelf: boolean, copies = 1): void {
    if (this.closed) return;
    if (toSelf) this.loopBack(frame, length);
    this.send(frame, length, undefined, false, copies);
  }

  /** As `multicast`, to one other host. Unlike `unicast` it writes no target into the frame, so many frames leave in one flush. */
  multicastTo(frame: number, length: number, nodeId: number): void {
    const host = this.links.hosts.get(nodeId);
    if (host === undefined) this.counts.sendNoPeer++;
    else if (!this.closed) this.send(frame, length, host);
  }

  unicast(frame: number, length: number, nodeId: number): boolean {
    if (this.closed) return false;
    if (nodeId === this.links.options.nodeId) {
      this.loopBack(frame, length);
      return true;
    }
    const host = this.links.hosts.get(nodeId);
    if (host === undefined) {
      this.counts.sendNoPeer++;
      return false;
    }
    if (this.targetAt >= 0) this.flush();
    this.targetAt = this.frames.offsetOf(frame) + TARGET_AT;
    this.overwritten = this.frames.view.getInt32(this.targetAt, true);
    this.frames.view.setUint32(this.targetAt, nodeId, true);
    this.send(frame, length, host, this.relay.isLateToken(this.frames.offsetOf(frame)));
    return true;
  }

  flush(): void {
    for (const link of this.links.own) link.socket.flush();
    // The ring resends its token from the same frame, and a replay must see the same bytes without this transport.
    if (this.targetAt >= 0) this.frames.view.setInt32(this.targetAt, this.overwritten, true);
    this.targetAt = -1;
    while (this.leaving.length > 0) this.frames.release(this.leaving.pop()!);
    this.loop.schedule();
  }

  expect(members: number): void {
    for (const link of this.links.own) link.socket.expect(link.recipients > 0 ? members : 0);
  }

  discardPending(): number {
    if (this.closed) return 0;
    const looped = this.loop.discard();
    this.counts.selfDiscarded += looped;
    return this.links.own.reduce((sum, { socket }) => sum + socket.discardPending(), looped);
  }

  close(): void {
    if (this.closed) return;
    this.flush();
    this.closed = true;
    this.relay.close();
    this.ticking.stop();
    this.beginning.stop();
    this.loop.discard();
    this.links.close();
  }

  get status(): readonly LinkStatus[] {
    return statusOf(this.links, this.dependencies.clock.now());
  }

  get paths(): readonly PathStatus[] {
    return pathsOf(this.links, this.dependencies.clock.now());
  }

  /** Undefined without `totem.relay`. */
  get relayStatus(): RelayStatus | undefined {
    return this.relay.status;
  }

  /** The statistics of a link to one host, or of the loopback link; undefined if there is no such link. */
  statistics(nodeId: number, link: number): LinkStatistics | undefined {
    if (nodeId === this.links.options.nodeId && link === this.links.own[0]?.number) return ownStatistics(this.looped);
    return statisticsOf(this.links, nodeId, link);
  }

  private describeCounters(): Readonly<Record<string, number>> {
    const own: Readonly<Record<string, number>> = this.counts;
    const described = {};
    for (const name of new Set([own, ...this.counted.map(({ counters }) => counters ?? {})].flatMap(Object.keys))) {
      const get = (): number =>
        this.counted.reduce((sum, { counters }) => sum + (counters?.[name] ?? 0), own[name] ?? 0);
      Object.defineProperty(described, name, { get, enumerable: true });
    }
    return described;
  }

  private listen(link: Link): void {
    link.socket.open((batch) => this.arrived(link, batch));
  }

  private tick(): void {
    const { links } = this;
    const now = this.dependencies.clock.now();
    links.tick(now, this.seq);
    this.relay.tick(now);
    this.dependencies.onTick?.();
    if (this.beginning.running && links.reachable === links.hosts.size) this.beginning.start(0);
    const spareMs = Math.max(0, Math.min(IDLE_TICK_MS, links.idleUntil - now) - TICK_MS);
    this.ticking.start(links.isComingUp ? COMING_UP_TICK_MS : TICK_MS + spareMs, spareMs);
  }

  private loopBack(frame: number, length: number): void {
    if (this.loop.add(frame, length)) {
      this.counts.selfFrames++;
      this.looped.add(1, length);
    } else this.counts.selfNoFrame++;
  }

  /** Fragments a frame and queues the packets on the selected links. Without `only` it is a broadcast. */
  private send(frame: number, length: number, only: RemoteHost | undefined, isLate = false, copies = 1): void {
    const { links, header } = this;
    // A broadcast with no reachable host does not count as a loss.
    if (only === undefined && links.reachable === 0) return;
    if (only?.isReachable === false) {
      this.counts.sendUnreachable++;
      return;
    }
    const packed = this.compress(frame, length);
    if (packed !== undefined) ({ frame, length } = packed);
    const fragmentBytes = links.payload;
    const fragments = Math.ceil(length / fragmentBytes);
    if (fragments > MAX_FRAGMENTS) {
      this.counts.sendTooLong++;
      return;
    }
    this.seq = this.seq === SEQ_LAST ? 1 : this.seq + 1;
    header.seq = this.seq;
    header.compression = packed === undefined ? 0 : this.links.options.compression!.method;
    header.toAll = only === undefined;
    header.fragments = fragments;
    this.turn++;
    if (only === undefined) for (let copy = 0; copy < copies; copy++) this.sendToAll(frame, length);
    else if (isLate) this.sendBothWays(only, frame, length);
    else this.sendTo(only, frame, length);
    if (this.seq % SEQ_MARK === 0) links.mark(this.dependencies.clock.now(), this.seq);
  }

  private sendToAll(frame: number, length: number): void {
    const { own, relayed } = this.links;
    if (this.links.options.linkMode === 'rr') return this.sendInTurn(frame, length);
    for (const link of own) if (link.recipients > 0) this.queueFragments(link, ALL_HOSTS, link.toAll, frame, length);
    for (const host of relayed) this.sendTo(host, frame, length);
  }

  /** Sends directly and through relays, because the probes take a while to show which path works. */
  private sendBothWays(host: RemoteHost, frame: number, length: number): void {
    for (const over of this.relay.hopsTo(host, true, true)) this.sendOver(over, host, frame, length);
    this.relay.suspect(host.nodeId);
  }

  private sendInTurn(frame: number, length: number): void {
    const { links, turn } = this;
    const used = links.own.filter(({ recipients }) => recipients > 0);
    const link = used[turn % used.length];
    // If all hosts are on this link, the packet is encrypted only once.
    if (link?.recipients === links.reachable) this.queueFragments(link, ALL_HOSTS, link.toAll, frame, length);
    else for (const host of links.hosts.values()) if (host.isReachable) this.sendTo(host, frame, length);
  }

  private sendTo(host: RemoteHost, frame: number, length: number): void {
    const { route } = host;
    if (host.isRelayed) return this.sendOver(host.path.via!, host, frame, length);
    if (this.links.options.linkMode === 'rr')
      return this.sendOver(route[this.turn % route.length]!, host, frame, length);
    for (const over of route) this.sendOver(over, host, frame, length);
  }

  private sendOver(over: HostLink, to: RemoteHost, frame: number, length: number): void {
    this.queueFragments(over.link, over.index, over.traffic.sent.data, frame, length, over.host === to ? 0 : to.nodeId);
  }

  /** With a `target`, the host at `index` forwards the packets to it. */
  private queueFragments(link: Link, index: number, traffic: Traffic, frame: number, length: number, target = 0): void {
    const { header } = this;
    const { socket } = link;
    const { payload: fragmentBytes, options } = this.links;
    for (let offset = 0, fragment = 1; offset < length; offset += fragmentBytes, fragment++) {
      header.fragment = fragment;
      writeDataHeader(socket.heads, socket.headAt, header);
      if (target !== 0) {
        setTarget(socket.heads, socket.headAt, target);
        this.counts.relaySent++;
      }
      const bytes = Math.min(fragmentBytes, length - offset);
      socket.queue(DATA_HEADER_BYTES, frame, offset, bytes, index);
      const encrypted = encryptedBytes(DATA_HEADER_BYTES + bytes, options.overhead);
      traffic.add(1, encrypted);
      link.sent(encrypted);
      this.handling.sealed.add(1, encrypted - DATA_HEADER_BYTES - bytes);
    }
  }

  /** Compresses a frame into a new one; undefined if it is sent uncompressed. */
  private compress(frame: number, length: number): { frame: number; length: number } | undefined {
    const { compression } = this.links.options;
    if (compression === undefined || length <= compression.threshold) return undefined;
    const { frames } = this;
    const to = frames.allocate(LARGE_FRAME_BYTES);
    if (to < 0) return undefined;
    const { method, level } = compression;
    const { codec } = this.dependencies;
    const bytes = codec.compress(method, level, frames.offsetOf(frame), length, frames.offsetOf(to), length - 1);
    if (bytes > 0) {
      count(this.handling.compressed, length, bytes);
      this.leaving.push(to);
      return { frame: to, length: bytes };
    }
    frames.release(to);
    this.handling.uncompressed++;
    return undefined;
  }

  private arrived(link: Link, batch: PacketBatch): void {
    this.dependencies.beforeFrames?.();
    if (this.closed) return;
    // This node's own frames precede any replies to them.
    this.loop.deliver();
    const { out } = this;
    if (out.frames.length < batch.count) {
      out.frames = new Int32Array(batch.frames.length);
      out.lengths = new Int32Array(batch.frames.length);
    }
    out.count = 0;
    for (let i = 0; i < batch.count; i++) {
      this.take(link, batch.frames[i]!, batch.lengths[i]!, batch.sources[i]!, batch.fragmentBytes?.[i] ?? 0);
    }
    // Forwarded packets leave before the token that may have come with them.
    if (this.leaving.length > 0) this.flush();
    if (out.count > 0) this.receiver!.receive(out);
  }

  /** Each packet's frame is either released or passed on. `fragmentBytes` is 0 unless it is a run. */
  private take(link: Link, frame: number, length: number, source: number, fragmentBytes: number): void {
    const { frames, packet, counts } = this;
    const { clock } = this.dependencies;
    const headerAt = fragmentBytes === 0 ? 0 : length - DATA_HEADER_BYTES;
    if (!packet.read(frames.view, frames.offsetOf(frame) + headerAt, length - headerAt)) counts.malformed++;
    else if (packet.target !== 0) {
      if (this.takeTargeted(link.hosts[source], frame, length)) return;
    } else {
      const over = this.links.senderOf(link, packet, source);
      if (over === undefined) counts.rejected++;
      else if (packet.type !== PacketType.DATA) this.links.control(over, packet, frame, length, clock.now());
      else if (this.data(over.host, over, frame, length - DATA_HEADER_BYTES, fragmentBytes)) return;
    }
    frames.release(frame);
  }

  /** Handles one of the relay's packets, whose last hop was `over`. Returns true if its frame was passed on. */
  private takeTargeted(over: HostLink | undefined, frame: number, length: number): boolean {
    const { packet, counts, relay } = this;
    const host = this.links.hosts.get(packet.host);
    if (over === undefined || host === undefined) {
      counts.rejected++;
      return false;
    }
    if (packet.type === PacketType.PROBE) host.path.isOffered = true;
    const isForOther = packet.target !== this.links.options.nodeId;
    if (isForOther && relay.forward(over, packet, frame, length)) {
      if (packet.type === PacketType.DATA) counts.relayForwarded++;
      this.leaving.push(frame);
      return true;
    }
    if (isForOther || (over.host !== host && !relay.isInForce)) counts.relayRefused++;
    else if (packet.type === PacketType.DATA) {
      counts.relayReceived++;
      return this.data(host, over, frame, length - DATA_HEADER_BYTES, 0);
    } else if (packet.type === PacketType.PROBE || packet.type === PacketType.PROBE_REPLY) {
      relay.receive(host, over, packet, this.frames.offsetOf(frame));
    } else {
      const asked = host.linkOf(packet.link);
      if (asked !== undefined) this.links.control(asked, packet, frame, length, this.dependencies.clock.now());
    }
    return false;
  }

  /** Handles `length` bytes of payload. Returns true if their frame was passed on. */
  private data(host: RemoteHost, over: HostLink, frame: number, length: number, fragmentBytes: number): boolean {
    const { frames, packet, counts } = this;
    const packets = fragmentBytes === 0 ? 1 : Math.ceil(length / fragmentBytes);
    over.traffic.received.data.add(packets, packets * DATA_HEADER_BYTES + length);
    this.handling.opened.packets += packets;
    if (!host.isAccepted && (over.host !== host || !this.links.dataReceived(over))) {
      counts.notReachable += packets;
      return false;
    }
    if (!host.window.isNew(packet.seq, over.link.number)) {
      counts.copies += packets;
      return false;
    }
    if (fragmentBytes > 0) {
      this.assembled(host, host.partials.takeRun(packet, frame, length, fragmentBytes));
      return true;
    }
    const from = frames.offsetOf(frame) + DATA_HEADER_BYTES;
    if (packet.fragments > 1) this.assembled(host, host.partials.take(packet, from, length));
    else if (packet.compression !== 0) this.decompress(host, from, length);
    else {
      frames.bytes.copyWithin(from - DATA_HEADER_BYTES, from, from + length);
      host.window.delivered(packet.seq);
      return this.deliver(frame, length);
    }
    return false;
  }

  /** Passes on the frame of a reassembled message; -1 if the message is not complete yet. */
  private assembled(host: RemoteHost, whole: number): void {
    if (whole < 0) return;
    const { frames, packet } = this;
    const { bytes } = host.partials;
    if (packet.compression !== 0) {
      this.decompress(host, frames.offsetOf(whole), bytes);
      frames.release(whole);
      return;
    }
    host.window.delivered(packet.seq);
    if (!this.deliver(whole, bytes)) frames.release(whole);
  }

  private decompress(host: RemoteHost, from: number, length: number): void {
    const { frames, packet, counts } = this;
    const to = frames.allocate(LARGE_FRAME_BYTES);
    if (to < 0) {
      counts.noFrame++;
      return;
    }
    const { codec } = this.dependencies;
    const bytes = codec.decompress(packet.compression, from, length, frames.offsetOf(to), LARGE_FRAME_BYTES);
    if (bytes > 0) {
      count(this.handling.decompressed, bytes, length);
      host.window.delivered(packet.seq);
    } else if (isPowerOfTwo(++counts.notDecompressed)) {
      const text = `A message from host ${host.nodeId} cannot be decompressed (method ${packet.compression}) and is lost`;
      this.dependencies.log.log('warning', `${text}: ${codec.advice(packet.compression)}`);
    }
    if (bytes <= 0 || !this.deliver(to, bytes)) frames.release(to);
  }

  /** Adds a frame to the batch for the ring. Returns false if it is for another node. */
  private deliver(frame: number, length: number): boolean {
    const target = length < TARGET_END ? 0 : this.frames.view.getUint32(this.frames.offsetOf(frame) + TARGET_AT, true);
    if (target !== 0 && target !== this.links.options.nodeId) {
      this.counts.otherTarget++;
      return false;
    }
    const { out } = this;
    out.frames[out.count] = frame;
    out.lengths[out.count++] = length;
    this.counts.receivedFrames++;
    return true;
  }
}

function count(messages: Handling['compressed'], whole: number, carried: number): void {
  messages.packets++;
  messages.whole += whole;
  messages.carried += carried;
}
