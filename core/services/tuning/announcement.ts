import type { MessageView } from '../../base/message-view.js';
import type { RingId, RingTuning } from '../../base/ring.js';
import { REQUEST_HEADER } from '../../client/protocol/packet.js';

/** The version of the layout below. A new layout needs a new message, because a node that cannot read it prevents any agreement. */
const VERSION = 1;
/** Including the 16-byte header. Further bytes are ignored. */
export const ANNOUNCEMENT_BYTES = 48;
/** The maximum window: far below the number of messages that a ring can have in flight. */
export const WINDOW_LIMIT = 4096;

/** The windows that a member can handle on a ring. */
export interface Announcement {
  readonly ringId: RingId;
  readonly tuning: RingTuning;
  /** See `encodeRelease`. */
  readonly release?: number;
}

/**
 * The body after the 16-byte header, in the sender's byte order:
 *
 * | offset | type | field                                                   |
 * | ------ | ---- | ------------------------------------------------------- |
 * | 16     | u32  | version                                                 |
 * | 20     | u32  | the ring's representative                               |
 * | 24     | u64  | the ring's sequence number                              |
 * | 32     | u32  | frames of all members in a rotation                     |
 * | 36     | u32  | frames of one member at a visit                         |
 * | 40     | u32  | 0                                                       |
 * | 44     | u32  | the sender's release                                    |
 */
export function encodeAnnouncement({ ringId, tuning, release = 0 }: Announcement, littleEndian: boolean): Uint8Array {
  const bytes = new Uint8Array(ANNOUNCEMENT_BYTES - REQUEST_HEADER);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, VERSION, littleEndian);
  view.setUint32(4, ringId.representative, littleEndian);
  view.setBigUint64(8, BigInt(ringId.seq), littleEndian);
  view.setUint32(16, tuning.windowSize, littleEndian);
  view.setUint32(20, tuning.maxMessages, littleEndian);
  view.setUint32(28, release, littleEndian);
  return bytes;
}

/** Decodes a message of at least ANNOUNCEMENT_BYTES. Returns the reason as a string if it is invalid. */
export function decodeAnnouncement(message: MessageView): Announcement | string {
  const version = message.u32(16);
  if (version !== VERSION) return `has version ${version}, this node knows ${VERSION}`;
  const windowSize = message.u32(32);
  const maxMessages = message.u32(36);
  if (windowSize < 1 || windowSize > WINDOW_LIMIT || maxMessages < 1 || maxMessages > windowSize) {
    return `has a window of ${windowSize} frames and ${maxMessages} of one member`;
  }
  const release = message.u32(44);
  return {
    ringId: { representative: message.u32(20), seq: Number(message.u64(24)) },
    tuning: { windowSize, maxMessages },
    ...(release !== 0 && { release }),
  };
}
