import { FrameType } from '../totem/wire/header.js';
import type { FrameTrace } from './frame-trace.js';
import type { Random } from './random.js';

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
  /** Its trace, if frames are traced. */
  trace: FrameTrace | undefined = undefined;

  readonly bytes: Uint8Array;
  readonly words: Int32Array;

  constructor(length: number) {
    this.words = new Int32Array(Math.ceil(length / 4));
    this.bytes = new Uint8Array(this.words.buffer);
  }
}

/** Memory for frames, each at a multiple of 4. */
interface Frames {
  readonly bytes: Uint8Array;
  /** The same memory. */
  readonly words: Int32Array;
}

const TYPE_AT = 3;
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

  /** Takes the frame that is now at `offset` of `memory`. */
  capture(memory: Frames, offset: number, length: number, from: number, unicast: boolean): Packet {
    const packet = this.take(length);
    copyFrame(memory, offset, packet, 0, length);
    return describe(packet, length, from, unicast);
  }

  /**
   * A corrupted copy. The receiver can detect `evident` damage: an invalid header, or a frame below the minimum size of its type.
   * `any` damage can be anywhere.
   */
  damaged(original: Packet, mode: 'evident' | 'any', random: Random): Packet {
    const damaged = this.damage(original, mode, random);
    damaged.trace = original.trace;
    return damaged;
  }

  /** One copy has arrived or is lost. */
  done(packet: Packet): void {
    if (--packet.copies <= 0 && packet.bytes.length === SMALL_BYTES) this.idle.push(packet);
  }

  private damage(original: Packet, mode: 'evident' | 'any', random: Random): Packet {
    const { length, from, unicast } = original;
    const packet = this.take(length);
    copyFrame(original, 0, packet, 0, length);
    if (mode === 'evident') {
      if (random.chance(0.5))
        return describe(packet, random.below(Math.min(length, shortest(original.type))), from, unicast);
      // The magic, the version, or a type that does not exist.
      const at = random.below(4);
      packet.bytes[at] = at === TYPE_AT ? 6 + random.below(250) : packet.bytes[at]! ^ (1 << random.below(8));
      return describe(packet, length, from, unicast);
    }
    if (random.chance(0.2)) return describe(packet, random.below(length), from, unicast);
    for (let flips = random.between(1, 8); flips > 0; flips--) {
      packet.bytes[random.below(length)]! ^= 1 << random.below(8);
    }
    return describe(packet, length, from, unicast);
  }

  private take(length: number): Packet {
    if (length > SMALL_BYTES) return new Packet(length);
    return this.idle.pop() ?? new Packet(SMALL_BYTES);
  }
}

function describe(packet: Packet, length: number, from: number, unicast: boolean): Packet {
  packet.length = length;
  packet.type = length > TYPE_AT ? packet.bytes[TYPE_AT]! : -1;
  packet.from = from;
  packet.unicast = unicast;
  packet.copies = 0;
  packet.trace = undefined;
  return packet;
}

/** The minimum size of a frame of this type; shorter ones are always rejected. */
function shortest(type: number): number {
  switch (type) {
    case FrameType.ORF_TOKEN:
      return 57;
    case FrameType.MCAST:
      return 45;
    case FrameType.MERGE_DETECT:
      return 29;
    case FrameType.JOIN:
      return 33;
    case FrameType.COMMIT_TOKEN:
      return 41;
    default:
      return 25;
  }
}
