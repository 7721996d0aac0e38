import { VirtualNetwork, type Latencies } from '../../../core/sdk/testing/network.js';
import type { Bottleneck } from './bottleneck.js';
import type { FaultyConditions } from './faulty-conditions.js';
import type { Packet } from '../../../core/sdk/testing/packet.js';
import type { Random } from '../../../core/sdk/testing/random.js';
import type { Scheduler } from '../../../core/sdk/testing/scheduler.js';
import { damage } from './damage.js';
import type { TracedPacket } from './frame-trace.js';

/** The behaviour of the network without faults. */
export interface NetworkTraits extends Latencies {
  /**
   * `udpu`: each node has one socket and receives in arrival order. `udp`: multicasts and unicasts arrive on different sockets, and
   * multicasts are delivered first.
   */
  readonly style: 'udpu' | 'udp';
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

/** Observes every frame that is sent, and the outcome for every copy. */
export interface NetworkObserver {
  /** `to`: a node's position, or -1 for a multicast. */
  sent?(packet: Packet, to: number): void;
  arrived?(packet: Packet, to: number): void;
  lost?(packet: Packet, to: number, why: string): void;
}

/** A network that also delays, reorders, duplicates and corrupts frames, and reports what happens to each. */
export class FaultyNetwork extends VirtualNetwork {
  /** Links without one have no rate limit. */
  readonly bottlenecks: Bottleneck[] = [];
  /** A longer frame travels in fragments, and is lost with any of them. */
  packetBytes = Infinity;
  /** Corosync sends each fragment once. */
  maxFragmentCopies = Infinity;
  /** Of the bursts being filled, by destination. */
  private readonly extraDelay: Float64Array;

  constructor(
    scheduler: Scheduler,
    override readonly traits: NetworkTraits,
    override readonly conditions: FaultyConditions,
    random: Random,
    private readonly observer: NetworkObserver,
  ) {
    super(scheduler, traits, conditions, random);
    this.extraDelay = new Float64Array(conditions.nodes);
  }

  override send(packet: Packet, to: number | readonly number[]): void {
    this.observer.sent?.(packet, typeof to === 'number' ? to : -1);
    super.send(packet, to);
  }

  override loop(packet: TracedPacket): void {
    packet.trace &&= undefined;
    super.loop(packet);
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

  protected override deliver(packet: Packet, to: number): void {
    if (this.endpoints[to] === undefined) return this.lose(packet, to, 'nobody');
    if (!this.conditions.isUp(to) && packet.from !== to) return this.lose(packet, to, 'linkDown');
    this.observer.arrived?.(packet, to);
    super.deliver(packet, to);
  }

  protected override route(packet: Packet, to: number): void {
    const { from } = packet;
    let { length } = packet;
    let lacksFragment = false;
    for (; length > this.packetBytes; length -= this.packetBytes) {
      let hasArrived = false;
      for (let copy = 0; copy < Math.min(packet.fragmentCopies, this.maxFragmentCopies); copy++) {
        const isLost = this.conditions.fateOf(from, to, packet.type, this.packetBytes).lost !== '';
        if (!isLost && this.queueingMs(from, to, this.packetBytes) < Infinity) hasArrived = true;
      }
      lacksFragment ||= !hasArrived;
    }
    const { lost, corrupt, twice, delayMs, overtakenMs } = this.conditions.fateOf(from, to, packet.type, length);
    if (lost !== '') return this.lose(packet.copy(), to, lost);
    if (corrupt !== '' && this.traits.isSealed === true) return this.lose(packet.copy(), to, 'damaged');
    const queueingMs = this.queueingMs(from, to, length);
    if (queueingMs === Infinity) return this.lose(packet.copy(), to, 'queueOverflow');
    if (lacksFragment) return this.lose(packet.copy(), to, 'loss');
    const sent = corrupt === '' ? packet.copy() : this.damaged(packet, corrupt);
    if (queueingMs === 0 && delayMs > this.extraDelay[to]!) this.extraDelay[to] = delayMs;
    if (overtakenMs > 0) this.sendAlone(sent, to, overtakenMs + delayMs + queueingMs);
    // A bottleneck spreads out the frames of a burst.
    else if (queueingMs > 0) super.sendInOrder([sent], from, to, delayMs + queueingMs);
    else (this.filling[to] ??= []).push(sent);
    if (twice) this.sendAlone(sent.copy(), to, this.copyDelay());
  }

  protected override sendInOrder(burst: Packet[], from: number, to: number): void {
    super.sendInOrder(burst, from, to, this.extraDelay[to]);
    this.extraDelay[to] = 0;
  }

  private damaged(original: TracedPacket, mode: 'evident' | 'any'): Packet {
    const packet: TracedPacket = this.pool.capture(original, 0, original.length, original.from, original.unicast);
    if (original.trace !== undefined) packet.trace = original.trace;
    packet.type = original.type;
    damage(packet, mode, this.random);
    return packet;
  }

  /** Most duplicates arrive soon. Some arrive much later: in another ring, or at a restarted node. */
  private copyDelay(): number {
    const { random, traits } = this;
    if (random.chance(0.1)) return random.uniform(0, LATE_COPY_MS);
    return random.exponential(5 * (traits.latencyMs + traits.jitterMs));
  }

  /** A frame that travels by itself, in no order with others. */
  private sendAlone(packet: Packet, to: number, delayMs: number): void {
    this.deliverAt(this.scheduler.now + this.latency(packet.from, to) + delayMs, [packet], to);
  }
}
