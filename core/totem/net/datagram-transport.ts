import type { Carrier, CarrierClass } from './carrier.js';
import { FrameMemory } from './frame-memory.js';
import { nodeClock } from '../../platform/node-clock.js';
import { InterfaceWatch } from './interface-watch.js';
import { loadNative, TRANSMIT_FIELDS, type NativeEndpoints } from '../../platform/native.js';
import type { TransportOptions } from './options.js';
import { datagramPool } from './frame-pool.js';
import { SelfLoop } from './self-loop.js';
import type { FrameBatch, FrameReceiver, Peer, Transport } from './transport.js';

/**
 * A datagram transport: frame memory, the native transmit queue, the loopback to this node, and the interface check. All carriers
 * share this class, so that V8 does not deoptimize code compiled for one when it meets another.
 */
export class DatagramTransport implements Transport {
  readonly frames: FrameMemory;
  readonly counters: Record<string, number> = {};
  private readonly carrier: Carrier;
  private readonly endpoints: NativeEndpoints;
  private sockets = { multicast: 0, unicast: 0 };

  private readonly selfLoop: SelfLoop;
  private readonly watch: InterfaceWatch;
  private readonly received: FrameBatch;
  private readonly transmit: Int32Array;
  private readonly maxTransmit: number;
  private destinationOf: ReadonlyMap<number, number> = new Map();
  private receiver: FrameReceiver | undefined;
  private queued = 0;
  private closed = false;
  /** Frames of `received` that have not been passed to the receiver yet. */
  private unclaimed = 0;
  private readonly counts = { selfFrames: 0, selfNoFrame: 0, selfDiscarded: 0, sendNoPeer: 0, sendInterfaceDown: 0 };

  constructor(
    private readonly options: TransportOptions,
    CarrierType: CarrierClass,
  ) {
    const { slotBytes, slots, largeSlots } = { ...datagramPool(options.netmtu), ...options };
    const arena = new (loadNative().Arena)(slotBytes, slots, largeSlots);
    this.frames = new FrameMemory(arena);
    this.carrier = new CarrierType(
      options,
      arena,
      (count) => this.arrived(count),
      () => this.watch.checkNow(),
    );
    this.endpoints = this.carrier.endpoints;
    if (options.cryptor !== undefined) this.endpoints.setCryptor(options.cryptor);
    this.transmit = this.endpoints.transmit;
    this.maxTransmit = this.transmit.length / TRANSMIT_FIELDS;
    this.received = {
      count: 0,
      frames: this.endpoints.frames,
      lengths: this.endpoints.lengths,
      sourceOf: (index) => this.carrier.sourceOf?.(index),
    };
    this.selfLoop = new SelfLoop(this.frames, (batch) => this.receiver!.receive(batch));
    this.watch = new InterfaceWatch(
      nodeClock,
      options.downcheck,
      () => this.carrier.isUp(),
      (up) => this.receiver!.interfaceChanged(up),
    );
    const expose = (name: string, get: () => number) =>
      Object.defineProperty(this.counters, name, { get, enumerable: true });
    this.carrier.counterNames.forEach((name, place) => expose(name, () => this.endpoints.counters[place]!));
    for (const name of Object.keys(this.counts)) expose(name, () => this.counts[name as keyof typeof this.counts]);
    expose('interfaceCheckFailures', () => this.watch.failures);
  }

  get receiveBuffer(): number {
    return this.carrier.receiveBuffer;
  }

  get packetMost(): number {
    return this.carrier.packetMost ?? Infinity;
  }

  async bind(): Promise<void> {
    this.sockets = await this.carrier.bind();
  }

  open(receiver: FrameReceiver): void {
    this.receiver = receiver;
    this.endpoints.start();
    this.watch.start(this.options.firstCheck);
  }

  setPeers(peers: readonly Peer[]): void {
    this.sendQueued();
    this.destinationOf = this.carrier.setPeers(
      peers.filter((peer) => peer.nodeId !== this.options.nodeId && peer.address !== ''),
    );
  }

  multicast(frame: number, length: number, toSelf: boolean): void {
    if (this.closed) return;
    if (toSelf) this.loopBack(frame, length);
    this.queue(frame, length, this.carrier.multicastTo, this.sockets.multicast);
  }

  unicast(frame: number, length: number, nodeId: number): boolean {
    if (this.closed) return false;
    if (nodeId === this.options.nodeId) {
      this.loopBack(frame, length);
      return true;
    }
    const destination = this.destinationOf.get(nodeId);
    if (destination === undefined) {
      this.counts.sendNoPeer++;
      return false;
    }
    this.queue(frame, length, destination, this.sockets.unicast);
    return true;
  }

  flush(): void {
    this.sendQueued();
    this.selfLoop.schedule();
  }

  expect(members: number): void {
    this.endpoints.expecting[0] = members;
  }

  discardPending(): number {
    if (this.closed) return 0;
    const looped = this.selfLoop.discard() + this.releaseUnclaimed();
    this.counts.selfDiscarded += looped;
    return looped + this.endpoints.discardPending();
  }

  close(): void {
    if (this.closed) return;
    this.sendQueued();
    this.closed = true;
    this.watch.stop();
    this.selfLoop.discard();
    this.releaseUnclaimed();
    this.carrier.close();
  }

  private queue(frame: number, length: number, destination: number, socket: number): void {
    if (!this.watch.up) {
      this.counts.sendInterfaceDown++;
      return;
    }
    if (this.queued === this.maxTransmit) this.sendQueued();
    const at = this.queued++ * TRANSMIT_FIELDS;
    this.transmit[at] = frame;
    this.transmit[at + 1] = length;
    this.transmit[at + 2] = destination;
    this.transmit[at + 3] = socket;
    this.transmit[at + 4] = 0;
    this.transmit[at + 5] = 0;
  }

  private sendQueued(): void {
    if (this.queued === 0) return;
    this.endpoints.flush(this.queued);
    this.queued = 0;
  }

  private loopBack(frame: number, length: number): void {
    if (this.selfLoop.add(frame, length)) this.counts.selfFrames++;
    else this.counts.selfNoFrame++;
  }

  /** `count` datagrams are described in the shared arrays. */
  private arrived(count: number): void {
    this.unclaimed = count;
    this.options.beforeFrames?.();
    // This node's own earlier frames must be handled before the other nodes' responses to them.
    this.selfLoop.deliver();
    this.received.count = this.unclaimed;
    this.unclaimed = 0;
    if (this.received.count > 0) this.receiver!.receive(this.received);
  }

  private releaseUnclaimed(): number {
    const count = this.unclaimed;
    for (let i = 0; i < count; i++) this.frames.release(this.received.frames[i]!);
    this.unclaimed = 0;
    return count;
  }
}
