import { ForwardingTransport } from '../../totem/net/forwarding-transport.js';
import type { FrameBatch, Peer, Transport } from '../../totem/net/transport.js';
import { FrameType, byteOrderOf, frameTypeOf, senderOf } from '../../totem/wire/header.js';

/**
 * A transport that reports the senders of frames with their addresses. The ring ignores unknown nodes, and a busy ring sends only
 * messages, so any frame introduces its sender. Another node may have retransmitted that frame, so each JOIN, which precedes every
 * token, reports the sender again.
 */
export class ListeningTransport extends ForwardingTransport {
  private readonly senders = new Set<number>();

  constructor(
    inner: Transport,
    private readonly onSender: (sender: Peer) => void,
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
      if (this.senders.has(sender) && frameTypeOf(view, offset) !== FrameType.JOIN) continue;
      const address = batch.sourceOf?.(i);
      if (address === undefined) continue;
      this.senders.add(sender);
      this.onSender({ nodeId: sender, address });
    }
    super.receive(batch);
  }
}
