import type { Conditions } from './conditions.js';
import { PacketPool, type Packet } from './packet.js';
import type { Random } from './random.js';
import type { Scheduler } from './scheduler.js';

export interface Latencies {
  /** The minimum latency between nodes, and the mean of the added jitter. */
  readonly latencyMs: number;
  readonly jitterMs: number;
  /** Time from a node to itself. */
  readonly selfLatencyMs: number;
  /** Unequal distances: the time that is added to the latency, by source and destination. */
  readonly distancesMs?: readonly (readonly number[])[];
}

export function minLatencyMs({ latencyMs, distancesMs }: Latencies, from: number, to: number): number {
  return latencyMs + (distancesMs?.[from]?.[to] ?? 0);
}

/** The destination of a node's frames: the transport of its running process. */
export interface Endpoint {
  /** A frame has arrived. The endpoint calls `network.pool.done` when it has read it. */
  arrive(packet: Packet): void;
}

/**
 * The network between simulated nodes. Without faults it is a good LAN: frames from one node to another arrive in order after a short
 * delay, and frames flushed together arrive together, as a burst. Nodes are identified by their positions 0, 1 ...
 */
export class VirtualNetwork {
  readonly pool = new PacketPool();
  /** By node. Without one, no process has the port open, and frames are lost. */
  readonly endpoints: (Endpoint | undefined)[] = [];
  /** The bursts being filled, by destination. */
  protected readonly filling: (Packet[] | undefined)[] = [];
  /** The arrival time of the last frame on each directed link; the next does not arrive earlier. */
  private readonly lastArrival: Float64Array;

  constructor(
    readonly scheduler: Scheduler,
    readonly traits: Latencies,
    readonly conditions: Conditions,
    protected readonly random: Random,
  ) {
    this.lastArrival = new Float64Array(conditions.nodes ** 2);
  }

  /** Sends a frame to one node or several; it leaves with `flush`. */
  send(packet: Packet, to: number | readonly number[]): void {
    if (typeof to === 'number') this.route(packet, to);
    else for (const node of to) this.route(packet, node);
    this.pool.done(packet);
  }

  /** Loops a frame back to its sender; no fault applies. */
  loop(packet: Packet): void {
    this.deliverAt(this.scheduler.now + this.traits.selfLatencyMs, [packet], packet.from);
  }

  /** Everything node `from` sent since the last flush leaves. */
  flush(from: number): void {
    for (let to = 0; to < this.filling.length; to++) {
      const burst = this.filling[to];
      this.filling[to] = undefined;
      if (burst !== undefined) this.sendInOrder(burst, from, to);
    }
  }

  protected route(packet: Packet, to: number): void {
    if (!this.conditions.loses(packet.from, to)) (this.filling[to] ??= []).push(packet.copy());
  }

  protected sendInOrder(burst: Packet[], from: number, to: number, delayMs = 0): void {
    const link = from * this.conditions.nodes + to;
    this.lastArrival[link] = Math.max(this.scheduler.now + this.latency(from, to) + delayMs, this.lastArrival[link]!);
    this.deliverAt(this.lastArrival[link], burst, to);
  }

  protected deliverAt(time: number, burst: Packet[], to: number): void {
    this.scheduler.call(time, () => {
      for (const packet of burst) this.deliver(packet, to);
    });
  }

  protected deliver(packet: Packet, to: number): void {
    const endpoint = this.endpoints[to];
    if (endpoint === undefined) this.pool.done(packet);
    else endpoint.arrive(packet);
  }

  protected latency(from: number, to: number): number {
    const { jitterMs } = this.traits;
    const latencyMs = minLatencyMs(this.traits, from, to);
    return jitterMs > 0 ? latencyMs + this.random.exponential(jitterMs) : latencyMs;
  }
}
