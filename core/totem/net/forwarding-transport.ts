import type { FrameMemory } from './frame-memory.js';
import type { FrameBatch, FrameReceiver, Peer, Transport } from './transport.js';

/** Stands between a transport and its receiver and passes everything on. A subclass overrides what it observes. */
export class ForwardingTransport implements Transport, FrameReceiver {
  readonly counters: Readonly<Record<string, number>>;
  private receiver: FrameReceiver | undefined;

  constructor(
    private readonly inner: Transport,
    readonly frames: FrameMemory = inner.frames,
  ) {
    this.counters = inner.counters;
  }

  get receiveBuffer(): number {
    return this.inner.receiveBuffer ?? 0;
  }

  open(receiver: FrameReceiver): void {
    this.receiver = receiver;
    this.inner.open(this);
  }

  receive(batch: FrameBatch): void {
    this.receiver!.receive(batch);
  }

  interfaceChanged(up: boolean): void {
    this.receiver!.interfaceChanged(up);
  }

  setPeers(peers: readonly Peer[]): void {
    this.inner.setPeers(peers);
  }

  multicast(frame: number, length: number, toSelf: boolean, copies?: number): void {
    this.inner.multicast(frame, length, toSelf, copies);
  }

  unicast(frame: number, length: number, nodeId: number): boolean {
    return this.inner.unicast(frame, length, nodeId);
  }

  flush(): void {
    this.inner.flush();
  }

  expect(members: number): void {
    this.inner.expect?.(members);
  }

  discardPending(): number {
    return this.inner.discardPending();
  }

  close(): void {
    this.inner.close();
  }
}
