import { request } from '../../../client/protocol/packet.js';
import { RequestId, Size } from '../protocol.js';

/** Encodes a multicast as a message list with one entry. The arrays are reused for every message. */
export class MulticastEntry {
  private readonly head: Int32Array;
  private readonly entry = new Int32Array(Size.ENTRY / 4);
  private readonly parts: Uint8Array[];

  /** Messages of one list have the same guarantee. */
  constructor(guarantee: number) {
    const { bytes } = request(RequestId.MULTICASTS, Size.MULTICASTS).u32(16, guarantee);
    this.head = new Int32Array(bytes.buffer);
    this.parts = [bytes, new Uint8Array(this.entry.buffer), bytes];
  }

  /** The result is valid until the next call. */
  of(data: Uint8Array): readonly Uint8Array[] {
    const { length } = data;
    this.head[2] = Size.MULTICASTS + Size.ENTRY + length;
    this.entry[0] = length;
    this.parts[2] = data;
    return this.parts;
  }
}
