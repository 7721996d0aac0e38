import { Fifo } from '../../base/fifo.js';
import { LARGE_FRAME_BYTES } from '../../totem/net/frame-memory.js';
import type { FrameReceiver, Peer } from '../../totem/net/transport.js';
import type { VirtualNetwork } from './network.js';
import { copyFrame, type Packet } from './packet.js';
import type { ScheduledEvent } from './scheduler.js';
import type { SimFrameMemory } from './sim-frame-memory.js';
import type { SimTransport } from './sim-node.js';

/** The delay of the first interface check after `open`. */
const FIRST_CHECK_MS = 100;

/** The capacity of a socket's receive queue; further frames are dropped. */
const QUEUE_FRAMES = 4096;

/** A simulated node's transport: the contract of core/totem/net/transport.ts on the virtual network. */
export class VirtualTransport implements SimTransport, ScheduledEvent {
  readonly counters = {
    received: 0,
    sent: 0,
    queueOverflow: 0,
    noFrame: 0,
    discarded: 0,
    sendNoPeer: 0,
    sendInterfaceDown: 0,
  };
  /** The receive queues, in the order in which they are read. */
  protected readonly sockets = [new Fifo<Packet>()];
  private readonly batch: { count: number; readonly frames: Int32Array; readonly lengths: Int32Array };
  private readonly queued = new Fifo<{ frame: number; length: number; to: number; copies: number }>();
  private peers: number[];
  private receiver: FrameReceiver | undefined;
  private closed = false;
  private isPaused = false;
  private wakePending = false;
  private interfaceUp: boolean | undefined;

  /** `positionOf` maps a node id to its position. `guard` runs the receiver and handles its exceptions. */
  constructor(
    readonly frames: SimFrameMemory,
    protected readonly network: VirtualNetwork,
    protected readonly node: number,
    private readonly positionOf: ReadonlyMap<number, number>,
    private readonly guard: (callback: () => void) => void,
    batchMost = 64,
  ) {
    this.batch = { count: 0, frames: new Int32Array(batchMost), lengths: new Int32Array(batchMost) };
    this.peers = [...positionOf.values()].filter((position) => position !== node);
  }

  open(receiver: FrameReceiver): void {
    this.receiver = receiver;
    this.network.endpoints[this.node] = this;
    this.checkInterface(FIRST_CHECK_MS);
  }

  setPeers(peers: readonly Peer[]): void {
    this.peers = peers
      .flatMap((peer) => this.positionOf.get(peer.nodeId) ?? [])
      .filter((position) => position !== this.node);
  }

  multicast(frame: number, length: number, toSelf: boolean, copies = 1): void {
    if (this.closed) return;
    if (toSelf) this.network.loop(this.capture(frame, length, false));
    this.queued.push({ frame, length, to: -1, copies });
  }

  unicast(frame: number, length: number, nodeId: number): boolean {
    if (this.closed) return false;
    const to = this.positionOf.get(nodeId);
    if (to === this.node) this.network.loop(this.capture(frame, length, true));
    else if (to !== undefined && this.peers.includes(to)) this.queued.push({ frame, length, to, copies: 1 });
    else {
      this.counters.sendNoPeer++;
      return false;
    }
    return true;
  }

  flush(): void {
    if (this.queued.length === 0) return;
    this.frames.takeBack();
    while (this.queued.length > 0) {
      const { frame, length, to, copies } = this.queued.shift()!;
      this.transmit(frame, length, to, copies);
    }
    this.network.flush(this.node);
  }

  discardPending(): number {
    let discarded = 0;
    for (const socket of this.sockets) for (; socket.length > 0; discarded++) this.network.pool.done(socket.shift()!);
    this.counters.discarded += discarded;
    return discarded;
  }

  close(): void {
    if (this.closed) return;
    this.flush();
    this.closed = true;
    this.frames.takeBack();
    if (this.receiver !== undefined) this.network.endpoints[this.node] = undefined;
  }

  kill(): void {
    this.queued.clear();
    this.close();
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    this.wake(0);
  }

  checkInterface(delayMs: number): void {
    const { scheduler } = this.network;
    scheduler.call(scheduler.now + delayMs, () => {
      if (this.closed) return;
      if (this.isPaused) return this.checkInterface(delayMs);
      const up = this.isUp();
      if (up === this.interfaceUp) return;
      this.interfaceUp = up;
      this.guard(() => this.receiver!.interfaceChanged(up));
    });
  }

  arrive(packet: Packet): void {
    if (this.sockets[0]!.length >= QUEUE_FRAMES) return this.drop(packet, 'queueOverflow');
    this.sockets[0]!.push(packet);
    this.wake(0);
  }

  /** The process wakes up and takes what is there, a batch at a time. */
  happen(): void {
    this.wakePending = false;
    this.frames.takeBack();
    if (this.closed || this.isPaused) return;
    const { batch, sockets } = this;
    batch.count = 0;
    for (const socket of sockets) {
      while (socket.length > 0 && batch.count < batch.frames.length) this.take(socket.shift()!);
      if (socket.length > 0) this.wake();
    }
    if (batch.count > 0) this.guard(this.handOver);
  }

  private readonly handOver = (): void => this.receiver!.receive(this.batch);

  protected isUp(): boolean {
    return true;
  }

  /** `to` is -1 for a multicast. */
  protected transmit(frame: number, length: number, to: number, copies: number): void {
    this.counters.sent++;
    if (to < 0) this.frames.lend(frame);
    const packet = this.capture(frame, length, to >= 0);
    packet.fragmentCopies = copies;
    this.network.send(packet, to < 0 ? this.peers : to);
  }

  protected drop(packet: Packet, why: 'queueOverflow' | 'noFrame'): void {
    this.counters[why]++;
    this.network.pool.done(packet);
  }

  protected wake(delayMs = 0): void {
    if (this.wakePending || this.isPaused) return;
    this.wakePending = true;
    this.network.scheduler.at(this.network.scheduler.now + delayMs, this);
  }

  /** Copies a frame into memory, as the kernel does when it is read. */
  private take(packet: Packet): void {
    const { batch, frames } = this;
    const frame = packet.length > LARGE_FRAME_BYTES ? -1 : frames.allocate(packet.length);
    if (frame < 0) return this.drop(packet, 'noFrame');
    copyFrame(packet, 0, frames, frames.offsetOf(frame), packet.length);
    batch.frames[batch.count] = frame;
    batch.lengths[batch.count] = packet.length;
    batch.count++;
    this.counters.received++;
    this.network.pool.done(packet);
  }

  private capture(frame: number, length: number, unicast: boolean): Packet {
    return this.network.pool.capture(this.frames, this.frames.offsetOf(frame), length, this.node, unicast);
  }
}
