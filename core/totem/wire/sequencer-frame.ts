import type { RingId } from '../../base/ring.js';
import { FrameType, HEADER_BYTES, readU64, senderOf, writeHeader, writeU64 } from './header.js';

export const SequencerKind = { ANNOUNCEMENT: 1, REQUEST: 2, GRANT: 3, ACK: 4, PROBE: 5, ECHO: 6 } as const;
export const SEQUENCER_FRAME_BYTES = 61;

/** Whether a HOLD CANCEL is a `SequencerFrame` of this ring. A unicast has 0 in the place of the kind. */
export function isSequencerFrame(
  view: DataView,
  offset: number,
  length: number,
  ringId: RingId,
  littleEndian: boolean,
): boolean {
  return (
    length === SEQUENCER_FRAME_BYTES &&
    view.getUint32(offset + 25, littleEndian) !== 0 &&
    view.getUint32(offset + HEADER_BYTES, littleEndian) === ringId.representative &&
    readU64(view, offset + 17, littleEndian) === ringId.seq
  );
}

/**
 * A frame of a ring with `Feature.SEQUENCER`: a HOLD CANCEL, and a u32 for each field from `kind` on (core/totem/net/wire-formats.md).
 * One object is reused for all frames.
 */
export class SequencerFrame {
  sender = 0;
  kind = 0;
  /** The latest term that the sender knows, its sequencer, and its highest number. */
  term = 0;
  sequencer = 0;
  numbered = 0;
  safeThrough = 0;
  /** The requester or the grantee. */
  member = 0;
  /** The requester's last number, the first number of a grant, the acknowledged aru, or the time of a probe. */
  value = 0;
  count = 0;
  /** The requester's average round trip to the recent senders. */
  distanceUs = 0;

  read(view: DataView, offset: number, littleEndian: boolean): void {
    this.sender = senderOf(view, offset, littleEndian);
    this.kind = view.getUint32(offset + 25, littleEndian);
    this.term = view.getUint32(offset + 29, littleEndian);
    this.sequencer = view.getUint32(offset + 33, littleEndian);
    this.numbered = view.getUint32(offset + 37, littleEndian);
    this.safeThrough = view.getUint32(offset + 41, littleEndian);
    this.member = view.getUint32(offset + 45, littleEndian);
    this.value = view.getUint32(offset + 49, littleEndian);
    this.count = view.getUint32(offset + 53, littleEndian);
    this.distanceUs = view.getUint32(offset + 57, littleEndian);
  }

  write(view: DataView, offset: number, ringId: RingId, littleEndian: boolean): void {
    writeHeader(view, offset, FrameType.HOLD_CANCEL, 0, this.sender, littleEndian);
    view.setUint32(offset + HEADER_BYTES, ringId.representative, littleEndian);
    writeU64(view, offset + 17, ringId.seq, littleEndian);
    view.setUint32(offset + 25, this.kind, littleEndian);
    view.setUint32(offset + 29, this.term, littleEndian);
    view.setUint32(offset + 33, this.sequencer, littleEndian);
    view.setUint32(offset + 37, this.numbered, littleEndian);
    view.setUint32(offset + 41, this.safeThrough, littleEndian);
    view.setUint32(offset + 45, this.member, littleEndian);
    view.setUint32(offset + 49, this.value, littleEndian);
    view.setUint32(offset + 53, this.count, littleEndian);
    view.setUint32(offset + 57, this.distanceUs, littleEndian);
  }
}
