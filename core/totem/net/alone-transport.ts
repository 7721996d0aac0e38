import type { FrameMemory } from './frame-memory.js';
import { SelfLoop } from './self-loop.js';
import type { FrameReceiver, Transport } from './transport.js';

/** A transport without sockets that loops a node's frames back to it, for a ring that never has other members. */
export class AloneTransport implements Transport {
  readonly counters = {};
  private readonly loop: SelfLoop;
  private receiver: FrameReceiver | undefined;
  private start: NodeJS.Immediate | undefined;

  constructor(
    readonly frames: FrameMemory,
    private readonly nodeId: number,
  ) {
    this.loop = new SelfLoop(frames, (batch) => this.receiver?.receive(batch));
  }

  open(receiver: FrameReceiver): void {
    this.receiver = receiver;
    this.start = setImmediate(() => receiver.interfaceChanged(true));
  }

  setPeers(): void {
    // There are no peers.
  }

  multicast(frame: number, length: number, toSelf: boolean): void {
    if (toSelf) this.loop.add(frame, length);
  }

  unicast(frame: number, length: number, nodeId: number): boolean {
    return nodeId === this.nodeId && this.loop.add(frame, length);
  }

  flush(): void {
    this.loop.schedule();
  }

  discardPending(): number {
    return this.loop.discard();
  }

  close(): void {
    clearImmediate(this.start);
    this.loop.discard();
    this.receiver = undefined;
  }
}
