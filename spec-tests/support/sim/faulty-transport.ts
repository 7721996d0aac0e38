import { Fifo } from '../../../core/base/fifo.js';
import type { Packet } from '../../../core/sdk/testing/packet.js';
import type { SimFrameMemory } from '../../../core/sdk/testing/sim-frame-memory.js';
import { VirtualTransport } from '../../../core/sdk/testing/virtual-transport.js';
import type { FaultyNetwork } from './faulty-network.js';

/** A transport with the traits and faults of its network: a second socket, small queues, slow reads and an interface that goes down. */
export class FaultyTransport extends VirtualTransport {
  constructor(
    frames: SimFrameMemory,
    protected override readonly network: FaultyNetwork,
    node: number,
    positionOf: ReadonlyMap<number, number>,
    guard: (callback: () => void) => void,
  ) {
    super(frames, network, node, positionOf, guard, network.traits.batchMost);
    if (network.traits.style === 'udp') this.sockets.push(new Fifo());
  }

  override arrive(packet: Packet): void {
    const { traits, conditions } = this.network;
    const socket = this.sockets[packet.unicast ? this.sockets.length - 1 : 0]!;
    if (socket.length >= Math.min(traits.queueFrames, conditions.queueLimit(this.node)))
      return this.drop(packet, 'queueOverflow');
    socket.push(packet);
    this.wake(Math.max(traits.wakeMs, conditions.readDelayMs(this.node)));
  }

  protected override isUp(): boolean {
    return this.network.conditions.isUp(this.node);
  }

  protected override transmit(frame: number, length: number, to: number, copies: number): void {
    if (this.isUp()) super.transmit(frame, length, to, copies);
    else this.counters.sendInterfaceDown++;
  }

  protected override drop(packet: Packet, why: 'queueOverflow' | 'noFrame'): void {
    this.counters[why]++;
    this.network.lose(packet, this.node, why);
  }

  protected override wake(delayMs = this.network.conditions.readDelayMs(this.node)): void {
    super.wake(delayMs);
  }
}
