import type { LinkMode } from '../../../core/totem/knet/link-choice.js';
import { RING_RELAY, type KnetOptions } from '../../../core/totem/knet/options.js';
import { DATA_HEADER_BYTES, PacketType } from '../../../core/totem/knet/packet.js';
import { KnetTransport } from '../../../core/totem/knet/transport.js';
import { LARGE_FRAME_BYTES } from '../../../core/totem/net/frame-memory.js';
import type { LinkHost, LinkSocket, PacketBatch } from '../../../core/totem/net/link-socket.js';
import type { LoopBack } from '../../../core/totem/net/loop-back.js';
import type { FrameBatch, FrameReceiver } from '../../../core/totem/net/transport.js';
import type { Endpoint } from '../../../core/sdk/testing/network.js';
import type { FaultyNetwork } from './faulty-network.js';
import { copyFrame, type Packet } from '../../../core/sdk/testing/packet.js';
import type { Scheduler } from '../../../core/sdk/testing/scheduler.js';
import type { SimFrameMemory } from '../../../core/sdk/testing/sim-frame-memory.js';
import type { LinkBindings, SimTransport } from '../../../core/sdk/testing/sim-node.js';

/** Links of the nodes of a run, as knet has them. */
export interface PlannedLinks {
  readonly count: number;
  readonly mode: LinkMode;
  /** Of the interfaces. */
  readonly mtu: number;
  /** The packet sequence number that a node starts after. */
  readonly lastSeq: number;
  /** The positions of the nodes that have `totem.relay`. */
  readonly relay?: readonly number[];
}

const IP_BYTES = 28;
const HEAD_BYTES = 32;
const MAX_BATCH = 64;
const BUFFER_BYTES = 8 * 1024 * 1024;
const DIGEST_BYTES = 32;
const TYPE_AT = 3;

const addressOf = (link: number, position: number): string => `10.${link}.${position >> 8}.${position & 255}`;

/** One link's socket on a network of its own. */
class VirtualLinkSocket implements LinkSocket, Endpoint {
  readonly receiveBuffer = BUFFER_BYTES;
  readonly heads = new DataView(new ArrayBuffer(HEAD_BYTES));
  readonly headAt = 0;
  /** The packet being built. */
  private readonly words = new Int32Array((LARGE_FRAME_BYTES + HEAD_BYTES) / 4);
  private readonly building = { words: this.words, bytes: new Uint8Array(this.words.buffer) };
  private readonly batch = {
    count: 0,
    frames: new Int32Array(MAX_BATCH),
    lengths: new Int32Array(MAX_BATCH),
    sources: new Int32Array(MAX_BATCH),
  };
  private waiting: Packet[] = [];
  private hosts: readonly LinkHost[] = [];
  private places: readonly number[] = [];
  private all: readonly number[] = [];
  private receive: ((batch: PacketBatch) => void) | undefined;
  private isPaused = false;
  private isWaking = false;

  constructor(
    private readonly frames: SimFrameMemory,
    private readonly network: FaultyNetwork,
    private readonly node: number,
    private readonly link: number,
    private readonly nodes: number,
    private readonly mtu: number,
    private readonly guard: (callback: () => void) => void,
  ) {}

  open(receive: (batch: PacketBatch) => void): void {
    this.receive = receive;
    this.network.endpoints[this.node] = this;
  }

  setHosts(hosts: readonly LinkHost[]): void {
    this.hosts = hosts;
    const positions = Array.from({ length: this.nodes }, (_, position) => addressOf(this.link, position));
    this.places = hosts.map(({ address }) => positions.indexOf(address));
    this.all = this.places.filter((_, place) => hosts[place]!.inAll);
  }

  queue(headBytes: number, frame: number, offset: number, length: number, host: number): void {
    const { network, building } = this;
    const total = headBytes + length;
    if (total + IP_BYTES > this.mtu || !network.conditions.isUp(this.node)) return;
    building.bytes.set(new Uint8Array(this.heads.buffer, 0, headBytes));
    const at = length === 0 ? 0 : this.frames.offsetOf(frame) + offset;
    building.bytes.set(this.frames.bytes.subarray(at, at + length), headBytes);
    const packet = network.pool.capture(building, 0, total, this.node, false);
    // Faults select by frame type, which is read from the packet's payload.
    packet.type = packet.bytes[1]! < PacketType.PING ? packet.bytes[DATA_HEADER_BYTES + TYPE_AT]! : -1;
    network.send(packet, host < 0 ? this.all : this.places[host]!);
  }

  flush(): void {
    this.network.flush(this.node);
  }

  refusals(): number {
    return 0;
  }

  interfaceMtu(): number {
    return this.network.conditions.isUp(this.node) ? this.mtu : 0;
  }

  expect(): void {
    // The simulator has no event loop to wait ahead of.
  }

  discardPending(): number {
    const { length } = this.waiting;
    for (const packet of this.waiting.splice(0)) this.network.pool.done(packet);
    return length;
  }

  close(): void {
    this.discardPending();
    this.receive = undefined;
    this.network.endpoints[this.node] = undefined;
  }

  arrive(packet: Packet): void {
    const { queueFrames } = this.network.traits;
    if (this.waiting.length >= Math.min(queueFrames, this.network.conditions.queueLimit(this.node))) {
      this.network.lose(packet, this.node, 'queueOverflow');
      return;
    }
    this.waiting.push(packet);
    this.wake();
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    if (this.waiting.length > 0) this.wake();
  }

  private wake(): void {
    if (this.isWaking || this.isPaused) return;
    this.isWaking = true;
    const { scheduler, traits, conditions } = this.network;
    const afterMs = Math.max(traits.wakeMs, conditions.readDelayMs(this.node));
    scheduler.call(scheduler.now + afterMs, () => {
      this.isWaking = false;
      if (!this.isPaused) this.read();
    });
  }

  private read(): void {
    const { batch, receive } = this;
    if (receive === undefined || this.waiting.length === 0) return;
    batch.count = 0;
    for (const packet of this.waiting.splice(0, MAX_BATCH)) this.take(packet);
    if (this.waiting.length > 0) this.wake();
    if (batch.count > 0) this.guard(() => receive(batch));
  }

  private take(packet: Packet): void {
    const { batch, frames } = this;
    const frame = frames.allocate(packet.length);
    if (frame >= 0) {
      copyFrame(packet, 0, frames, frames.offsetOf(frame), packet.length);
      batch.frames[batch.count] = frame;
      batch.lengths[batch.count] = packet.length;
      batch.sources[batch.count++] = this.hosts.findIndex((_, place) => this.places[place] === packet.from);
    }
    this.network.pool.done(packet);
  }
}

/** A node's loopback to itself. */
class VirtualLoop implements LoopBack {
  private waiting: { frame: number; length: number }[] = [];
  private isScheduled = false;
  isPaused = false;

  constructor(
    private readonly frames: SimFrameMemory,
    private readonly scheduler: Scheduler,
    private readonly latencyMs: number,
    private readonly handOver: (batch: FrameBatch) => void,
  ) {}

  add(frame: number, length: number): boolean {
    const copy = this.frames.allocate(length);
    if (copy < 0) return false;
    const from = this.frames.offsetOf(frame);
    this.frames.bytes.copyWithin(this.frames.offsetOf(copy), from, from + length);
    this.waiting.push({ frame: copy, length });
    return true;
  }

  schedule(): void {
    if (this.isScheduled || this.waiting.length === 0 || this.isPaused) return;
    this.isScheduled = true;
    this.scheduler.call(this.scheduler.now + this.latencyMs, () => {
      this.isScheduled = false;
      if (!this.isPaused) this.deliver();
    });
  }

  deliver(): void {
    const all = this.waiting.splice(0);
    if (all.length === 0) return;
    const frames = Int32Array.from(all, ({ frame }) => frame);
    this.handOver({ count: all.length, frames, lengths: Int32Array.from(all, ({ length }) => length) });
  }

  discard(): number {
    const all = this.waiting.splice(0);
    for (const { frame } of all) this.frames.release(frame);
    return all.length;
  }
}

export interface VirtualLinksOptions extends LinkBindings {
  readonly links: PlannedLinks;
  /** By number of the link. */
  readonly networks: readonly FaultyNetwork[];
  readonly node: number;
  readonly nodeIds: readonly number[];
  readonly tokenMs: number;
}

/** A simulated node's transport over several links, each on a network with faults of its own. */
export class VirtualLinks extends KnetTransport implements SimTransport {
  private constructor(
    dependencies: ConstructorParameters<typeof KnetTransport>[0],
    options: KnetOptions,
    private readonly sockets: ReadonlyMap<number, VirtualLinkSocket>,
    private readonly own: { loop?: VirtualLoop },
    private readonly guard: (callback: () => void) => void,
  ) {
    super(dependencies, options, sockets);
  }

  static make(options: VirtualLinksOptions): VirtualLinks {
    const { links, networks, node, nodeIds, frames, guard, clock, log } = options;
    const { scheduler, traits } = networks[0]!;
    const own: { loop?: VirtualLoop } = {};
    const sockets = networks.map((network, link): [number, VirtualLinkSocket] => [
      link,
      new VirtualLinkSocket(frames, network, node, link, nodeIds.length, links.mtu, guard),
    ]);
    const dependencies = {
      frames,
      clock,
      log,
      lastSeq: links.lastSeq,
      codec: { compress: () => -1, decompress: () => -1, advice: () => '' },
      makeLoopBack: (handOver: (batch: FrameBatch) => void) =>
        (own.loop = new VirtualLoop(frames, scheduler, traits.selfLatencyMs, (batch) => guard(() => handOver(batch)))),
    };
    return new VirtualLinks(dependencies, optionsOf(options), new Map(sockets), own, guard);
  }

  override open(receiver: FrameReceiver): void {
    super.open({
      receive: (batch) => receiver.receive(batch),
      interfaceChanged: (up) => this.guard(() => receiver.interfaceChanged(up)),
    });
  }

  kill(): void {
    this.close();
  }

  pause(): void {
    for (const socket of this.sockets.values()) socket.pause();
    this.own.loop!.isPaused = true;
  }

  resume(): void {
    for (const socket of this.sockets.values()) socket.resume();
    this.own.loop!.isPaused = false;
    this.own.loop!.schedule();
  }

  checkInterface(): void {
    // Links detect failures with their own heartbeats.
  }
}

function optionsOf({ links, node, nodeIds, tokenMs }: VirtualLinksOptions): KnetOptions {
  const timing = { pingIntervalMs: tokenMs / 4, pingTimeoutMs: tokenMs / 2, pongCount: 2, precision: 2048 };
  const numbers = Array.from({ length: links.count }, (_, link) => link);
  return {
    nodeId: nodeIds[node]!,
    linkMode: links.mode,
    links: numbers.map((link) => ({
      link,
      localAddress: addressOf(link, node),
      port: 5405 + link,
      priority: 1,
      timing,
    })),
    peers: nodeIds.map((nodeId, position) => ({ nodeId, addresses: numbers.map((link) => addressOf(link, position)) })),
    blockUnlistedIps: true,
    mtuSearchMs: 30_000,
    mtu: 0,
    overhead: { isEncrypted: false, digestBytes: DIGEST_BYTES },
    compression: undefined,
    ...(links.relay?.includes(node) && { relay: RING_RELAY }),
  };
}
