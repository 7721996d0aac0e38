import { ForwardingTransport } from './forwarding-transport.js';
import { SelfLoop } from './self-loop.js';
import type { FrameBatch, Transport } from './transport.js';

/** Exchanges no frames with other nodes until `connect` is called, so that the node forms a ring of its own first. */
export class IsolatedTransport extends ForwardingTransport {
  private isIsolated = true;
  /** A batch does not tell the sender, so the node's own frames must bypass the inner transport. */
  private readonly loop: SelfLoop;

  constructor(
    inner: Transport,
    private readonly nodeId: number,
  ) {
    super(inner);
    this.loop = new SelfLoop(this.frames, (batch) => super.receive(batch));
  }

  connect(): void {
    this.isIsolated = false;
  }

  override receive(batch: FrameBatch): void {
    if (!this.isIsolated) return super.receive(batch);
    for (let i = 0; i < batch.count; i++) this.frames.release(batch.frames[i]!);
  }

  override multicast(frame: number, length: number, toSelf: boolean, copies?: number): void {
    if (!this.isIsolated) super.multicast(frame, length, toSelf, copies);
    else if (toSelf) this.loop.add(frame, length);
  }

  override unicast(frame: number, length: number, nodeId: number): boolean {
    if (!this.isIsolated) return super.unicast(frame, length, nodeId);
    return nodeId === this.nodeId && this.loop.add(frame, length);
  }

  override flush(): void {
    this.loop.schedule();
    super.flush();
  }

  override discardPending(): number {
    return this.loop.discard() + super.discardPending();
  }

  override close(): void {
    this.loop.discard();
    super.close();
  }
}
