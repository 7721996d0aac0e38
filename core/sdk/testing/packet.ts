/** A frame in flight: its bytes at the time it was sent, shared by all copies. */
export class Packet {
  length = 0;
  /** A FrameType; -1 if the frame is too short to have one. */
  type = -1;
  /** Sent to one node: on `udp` such frames have a socket of their own. */
  unicast = false;
  /** Position of the node that sent it. */
  from = 0;
  /** Copies that are still on their way. */
  copies = 0;
  /** The number of times that each fragment of the packet was sent. */
  fragmentCopies = 1;

  readonly bytes: Uint8Array;
  readonly words: Int32Array;

  constructor(length: number) {
    this.words = new Int32Array(Math.ceil(length / 4));
    this.bytes = new Uint8Array(this.words.buffer);
  }

  /** Counts one more copy. */
  copy(): this {
    this.copies++;
    return this;
  }
}

/** Memory for frames, each at a multiple of 4. */
interface Frames {
  readonly bytes: Uint8Array;
  /** The same memory. */
  readonly words: Int32Array;
}

export const TYPE_AT = 3;
const SMALL_BYTES = 2048;
/** Up to this size a loop is faster than creating the view that `set` needs. */
const SHORT_BYTES = 256;

/** Copies a frame, rounded up to a multiple of 4 bytes. */
export function copyFrame(from: Frames, fromAt: number, to: Frames, toAt: number, length: number): void {
  if (length > SHORT_BYTES) {
    to.bytes.set(from.bytes.subarray(fromAt, fromAt + length), toAt);
    return;
  }
  const source = from.words;
  const target = to.words;
  const count = (length + 3) >> 2;
  for (let i = 0, read = fromAt >> 2, write = toAt >> 2; i < count; i++) target[write + i] = source[read + i]!;
}

/** A pool of reusable packets. */
export class PacketPool {
  private readonly idle: Packet[] = [];

  /** Takes the frame that is now at `offset` of `memory`, as one copy. */
  capture(memory: Frames, offset: number, length: number, from: number, unicast: boolean): Packet {
    const packet = length > SMALL_BYTES ? new Packet(length) : (this.idle.pop() ?? new Packet(SMALL_BYTES));
    copyFrame(memory, offset, packet, 0, length);
    packet.length = length;
    packet.type = length > TYPE_AT ? packet.bytes[TYPE_AT]! : -1;
    packet.from = from;
    packet.fragmentCopies = 1;
    packet.unicast = unicast;
    return packet.copy();
  }

  /** One copy has arrived or is lost. */
  done(packet: Packet): void {
    if (--packet.copies <= 0 && packet.bytes.length === SMALL_BYTES) this.idle.push(packet);
  }
}
