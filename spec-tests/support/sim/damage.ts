import { TYPE_AT, type Packet } from '../../../core/sdk/testing/packet.js';
import { FrameType } from '../../../core/totem/wire/header.js';
import type { Random } from '../../../core/sdk/testing/random.js';

/**
 * Corrupts a packet. The receiver can detect `evident` damage: an invalid header, or a frame below the minimum size of its type.
 * `any` damage can be anywhere.
 */
export function damage(packet: Packet, mode: 'evident' | 'any', random: Random): void {
  const { length, bytes } = packet;
  if (random.chance(mode === 'evident' ? 0.5 : 0.2)) {
    packet.length = random.below(mode === 'evident' ? Math.min(length, shortest(packet.type)) : length);
  } else if (mode === 'evident') {
    // The magic, the version, or a type that does not exist.
    const at = random.below(4);
    bytes[at] = at === TYPE_AT ? 6 + random.below(250) : bytes[at]! ^ (1 << random.below(8));
  } else {
    for (let flips = random.between(1, 8); flips > 0; flips--) bytes[random.below(length)]! ^= 1 << random.below(8);
  }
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
