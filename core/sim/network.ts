import type { Bottleneck } from './bottleneck.js';
import type { Conditions } from './conditions.js';
import type { Packet } from './packet.js';
import { PacketPool } from './packet.js';
import type { Random } from './random.js';
import type { ScheduledEvent, Scheduler } from './scheduler.js';

/** The behaviour of the network without faults. */
export interface NetworkTraits {
  /**
   * `udpu`: each node has one socket and receives in arrival order. `udp`: multicasts and unicasts arrive on different sockets, and
   * multicasts are delivered first.
   */
  readonly style: 'udpu' | 'udp';
  /** The minimum latency between nodes, and the mean of the added jitter. */
  readonly latencyMs: number;
  readonly jitterMs: number;
  /** Time from a node to itself. */
  readonly selfLatencyMs: number;
  /** The delay from a frame's arrival until the process runs, during which more frames accumulate. */
  readonly wakeMs: number;
  /** The maximum number of frames in a batch. */
  readonly batchMost: number;
  /** The capacity of a socket's receive queue; further frames are dropped. */
  readonly queueFrames: number;
  /** Frames are authenticated, so the receiver drops corrupted ones. */
  readonly isSealed?: boolean;
}

const LATE_COPY_MS = 3000;

/** The destination of a node's frames: the transport of its running process. */
export interface Endpoint {
  /** A frame has arrived. The endpoint calls `network.pool.done` when it has read it. */
  arrive(packet: Packet): void;
}

/** Observes every frame that is sent, and the outcome for every copy. */
export interface NetworkObserver {
  /** `to`: a node's position, or -1 for a multicast. */
  sent?(packet: Packet, to: number): void;
  arrived?(packet: Packet, to: number): void;
  lost?(packet: Packet, to: number, why: string): void;
}

/** Frames that travel together from one node to another. */
class Burst implements ScheduledEvent {
  /** Only the first `count` are valid; the rest are left from earlier bursts. */
  readonly packets: Packet[] = [];
  count = 0;
  to = 0;

  constructor(private readonly network: VirtualNetwork) {}

  add(packet: Packet): void {
    packet.copies++;
    this.packets[this.count++] = packet;
  }

  happen(): void {
    this.network.arrived(this);
  }
}

/**
 * The network between simulated nodes. Without faults it is a good LAN: frames from one node to another arrive in order after a short
 * delay, and frames flushed together arrive together. Nodes are identified by their positions 0, 1 ...
 */
export class VirtualNetwork {
  readonly pool = new PacketPool();
  /** Links without one have no rate limit. */
  readonly bottlenecks: Bottleneck[] = [];
  private readonly endpoints: (Endpoint | undefined)[];
  /** The arrival time of the last frame on each directed link; the next does not arrive earlier. */
  private readonly lastArrival: Float64Array;
  private readonly idleBursts: Burst[] = [];
  /** The bursts being filled, by destination. */
  private readonly filling: (Burst | undefined)[];
  private readonly extraDelay: Float64Array;

  constructor(
    readonly scheduler: Scheduler,
    readonly traits: NetworkTraits,
    readonly conditions: Conditions,
    private readonly random: Random,
    private readonly nodes: number,
    private readonly observer: NetworkObserver,
  ) {
    this.endpoints = new Array<Endpoint | undefined>(nodes).fill(undefined);
    this.filling = new Array<Burst | undefined>(nodes).fill(undefined);
    this.lastArrival = new Float64Array(nodes * nodes);
    this.extraDelay = new Float64Array(nodes);
  }

  /** From now on frames for the node go there; with undefined they are lost: no process has the port open. */
  attach(node: number, endpoint: Endpoint | undefined): void {
    this.endpoints[node] = endpoint;
  }

  /** Sends a frame to one node; it leaves with `flush`. */
  unicast(packet: Packet, to: number): void {
    packet.copies++;
    this.observer.sent?.(packet, to);
    this.route(packet, to);
    this.pool.done(packet);
  }

  /** Sends a frame to all of `to`; it leaves with `flush`. */
  multicast(packet: Packet, to: readonly number[]): void {
    packet.copies++;
    this.observer.sent?.(packet, -1);
    for (let i = 0; i < to.length; i++) this.route(packet, to[i]!);
    this.pool.done(packet);
  }

  /** Loops a frame back to its sender; no fault applies. */
  loop(packet: Packet): void {
    const burst = this.burstTo(packet.from);
    burst.add(packet);
    this.scheduler.at(this.scheduler.now + this.traits.selfLatencyMs, burst);
  }

  /** Everything node `from` sent since the last flush leaves. */
  flush(from: number): void {
    for (let to = 0; to < this.nodes; to++) {
      const burst = this.filling[to];
      if (burst === undefined) continue;
      this.filling[to] = undefined;
      this.sendInOrder(burst, from, this.extraDelay[to]!);
      this.extraDelay[to] = 0;
    }
  }

  /** @internal */
  arrived(burst: Burst): void {
    const { packets, count, to } = burst;
    const endpoint = this.endpoints[to];
    const isUp = this.conditions.isUp(to);
    for (let i = 0; i < count; i++) {
      const packet = packets[i]!;
      if (endpoint !== undefined && (isUp || packet.from === to)) {
        this.observer.arrived?.(packet, to);
        endpoint.arrive(packet);
      } else this.lose(packet, to, endpoint === undefined ? 'nobody' : 'linkDown');
    }
    burst.count = 0;
    this.idleBursts.push(burst);
  }

  /** Drops one copy. */
  lose(packet: Packet, to: number, why: string): void {
    this.observer.lost?.(packet, to, why);
    this.pool.done(packet);
  }

  /** The time that a packet spends in the bottlenecks of its link; Infinity if one drops it. */
  queueingMs(from: number, to: number, bytes: number): number {
    let delayMs = 0;
    for (const line of this.bottlenecks) {
      if (delayMs === Infinity || !line.from.includes(from) || !line.to.includes(to)) continue;
      delayMs += line.delayOf(bytes, this.scheduler.now);
    }
    return delayMs;
  }

  private route(packet: Packet, to: number): void {
    const fate = this.conditions.fateOf(packet.from, to, packet.type, packet.length);
    if (fate.lost !== '') {
      packet.copies++;
      this.lose(packet, to, fate.lost);
      return;
    }
    if (fate.corrupt !== '' && this.traits.isSealed === true) {
      packet.copies++;
      this.lose(packet, to, 'damaged');
      return;
    }
    const queueingMs = this.queueingMs(packet.from, to, packet.length);
    if (queueingMs === Infinity) {
      packet.copies++;
      this.lose(packet, to, 'queueOverflow');
      return;
    }
    const { twice, overtakenMs } = fate;
    const sent = fate.corrupt === '' ? packet : this.pool.damaged(packet, fate.corrupt, this.random);
    if (queueingMs === 0 && fate.delayMs > this.extraDelay[to]!) this.extraDelay[to] = fate.delayMs;
    if (overtakenMs > 0) this.sendAlone(sent, to, overtakenMs + fate.delayMs + queueingMs);
    else if (queueingMs > 0) this.sendQueued(sent, to, fate.delayMs + queueingMs);
    else (this.filling[to] ??= this.burstTo(to)).add(sent);
    if (twice) this.sendAlone(sent, to, this.copyDelay());
  }

  /** Most duplicates arrive soon. Some arrive much later: in another ring, or at a restarted node. */
  private copyDelay(): number {
    const { random, traits } = this;
    if (random.chance(0.1)) return random.uniform(0, LATE_COPY_MS);
    return random.exponential(5 * (traits.latencyMs + traits.jitterMs));
  }

  /** A frame that travels by itself, in no order with others. */
  private sendAlone(packet: Packet, to: number, delayMs: number): void {
    const burst = this.burstTo(to);
    burst.add(packet);
    this.scheduler.at(this.scheduler.now + this.latency() + delayMs, burst);
  }

  /** A bottleneck spreads out the frames of a burst. */
  private sendQueued(packet: Packet, to: number, delayMs: number): void {
    const burst = this.burstTo(to);
    burst.add(packet);
    this.sendInOrder(burst, packet.from, delayMs);
  }

  private sendInOrder(burst: Burst, from: number, delayMs: number): void {
    const link = from * this.nodes + burst.to;
    const arrival = Math.max(this.scheduler.now + this.latency() + delayMs, this.lastArrival[link]!);
    this.lastArrival[link] = arrival;
    this.scheduler.at(arrival, burst);
  }

  private burstTo(to: number): Burst {
    const burst = this.idleBursts.pop() ?? new Burst(this);
    burst.to = to;
    return burst;
  }

  private latency(): number {
    const { latencyMs, jitterMs } = this.traits;
    return jitterMs > 0 ? latencyMs + this.random.exponential(jitterMs) : latencyMs;
  }
}
