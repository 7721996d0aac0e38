import { ForwardingTransport } from '../../net/forwarding-transport.js';
import type { FrameBatch, Transport } from '../../net/transport.js';
import { byteOrderOf, senderOf } from '../../totem/wire/header.js';

/** A transport that reports each sender of frames once. */
export class ListeningTransport extends ForwardingTransport {
  private readonly senders = new Set<number>();

  constructor(
    inner: Transport,
    private readonly onSender: (nodeId: number) => void,
  ) {
    super(inner);
  }

  override receive(batch: FrameBatch): void {
    const { view } = this.frames;
    for (let i = 0; i < batch.count; i++) {
      const offset = this.frames.offsetOf(batch.frames[i]!);
      const littleEndian = byteOrderOf(view, offset, batch.lengths[i]!);
      if (littleEndian === undefined) continue;
      const sender = senderOf(view, offset, littleEndian);
      if (this.senders.has(sender)) continue;
      this.senders.add(sender);
      this.onSender(sender);
    }
    super.receive(batch);
  }
}
