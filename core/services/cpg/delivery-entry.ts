import { event } from '../../client/protocol/packet.js';
import { ResponseId, Size } from './protocol.js';

/** Builds delivery events for clients that read lists: list header, sender, entries. The arrays are reused. */
export class DeliveryEntry {
  private readonly headBytes = event(ResponseId.DELIVERIES, Size.DELIVERIES).bytes;
  private readonly head = new Int32Array(this.headBytes.buffer);
  private readonly sender = new Int32Array(Size.SENDER / 4);
  private readonly entry = new Int32Array((Size.SENDER + Size.ENTRY) / 4);
  private readonly one = [this.headBytes, new Uint8Array(this.entry.buffer), new Uint8Array(0)];
  private readonly list = [this.headBytes, new Uint8Array(this.sender.buffer), new Uint8Array(0)];

  /** One message; valid until the next call. */
  of(nodeId: number, pid: number, data: Uint8Array): readonly Uint8Array[] {
    const { entry, one } = this;
    entry[0] = nodeId;
    entry[1] = pid;
    entry[2] = Size.ENTRY + data.length;
    entry[4] = data.length;
    this.head[2] = Size.DELIVERIES + Size.SENDER + Size.ENTRY + data.length;
    one[2] = data;
    return one;
  }

  /** A list of messages; valid until the next call. */
  ofList(nodeId: number, pid: number, entries: Uint8Array): readonly Uint8Array[] {
    const { sender, list } = this;
    sender[0] = nodeId;
    sender[1] = pid;
    sender[2] = entries.length;
    this.head[2] = Size.DELIVERIES + Size.SENDER + entries.length;
    list[2] = entries;
    return list;
  }
}
