import { FrameType, RING_ID_BYTES, readU64, senderOf, writeHeader, writeU64 } from './header.js';

/** The maximum number of retransmit requests in a token; Corosync overflows on more. */
export const MAX_RETRANSMIT_ENTRIES = 30;

const FIXED_BYTES = 57;
const ENTRY_BYTES = RING_ID_BYTES + 4;
const TRAILER_BYTES = 10;
const SEQUENCER_BYTES = 21;
export const MAX_ORF_TOKEN_BYTES = FIXED_BYTES + MAX_RETRANSMIT_ENTRIES * ENTRY_BYTES + TRAILER_BYTES + SEQUENCER_BYTES;

/**
 * ORF token, type 0: 57 bytes and 16 for each retransmit request. One object is reused for every token.
 *
 * | offset  | type | field                                                 |
 * | ------- | ---- | ----------------------------------------------------- |
 * | 13      | u32  | seq: highest message sequence number on the ring      |
 * | 17      | u32  | token_seq: one more at every hop                      |
 * | 21      | u32  | aru: all received up to                               |
 * | 25      | u32  | aru_addr: node that lowered aru, or 0                 |
 * | 29      | 12   | ring id                                               |
 * | 41      | u32  | backlog                                               |
 * | 45      | u32  | fcc: messages sent in the last rotation               |
 * | 49      | i32  | retrans_flg: a member has old messages to retransmit  |
 * | 53      | i32  | number of retransmit requests                         |
 * | 57+16i  | 16   | ring id and u32 seq of each                           |
 *
 * With `Feature.TOKEN_ON_DEMAND` a trailer follows: {u32 last sender, u32 rotation time in µs, u8 wanted, u8 defers safety}.
 * `Feature.SEQUENCER` adds {u32 term, u32 sequencer, u32 grantee, u32 first number, u32 count, u8 unanswered}.
 */
export class OrfToken {
  sender = 0;
  target = 0;
  seq = 0;
  tokenSeq = 0;
  aru = 0;
  aruAddr = 0;
  representative = 0;
  ringSeq = 0;
  backlog = 0;
  fcc = 0;
  retransFlag = 0;
  requests = 0;
  hasTrailer = false;
  /** The member at which the token may rest. */
  lastSender = 0;
  rotationUs = 0;
  /** A member needs another rotation. */
  isWanted = false;
  /**
   * The last sender will begin the rotation that makes its messages safe at the other members, so they need not ask for it. With a
   * sequencer: a member waits for a recent frame or its safety, which may still be on the way.
   */
  defersSafety = false;
  hasSequencerTrailer = false;
  term = 0;
  /** The member that numbers frames in this term; 0: the token's holder does. */
  sequencer = 0;
  /** A grant that has not been filled; `grantee` is 0 if there is none. */
  grantee = 0;
  grantFirst = 0;
  grantCount = 0;
  /** A member's requests for numbers get no answer. */
  isUnanswered = false;
  readonly requestRepresentative = new Uint32Array(MAX_RETRANSMIT_ENTRIES);
  readonly requestRingSeq = new Float64Array(MAX_RETRANSMIT_ENTRIES);
  readonly requestSeq = new Uint32Array(MAX_RETRANSMIT_ENTRIES);

  /** Returns false if the frame is truncated or has invalid values. */
  read(view: DataView, offset: number, length: number, littleEndian: boolean): boolean {
    if (length < FIXED_BYTES) return false;
    const requests = view.getInt32(offset + 53, littleEndian);
    if (requests < 0 || requests > MAX_RETRANSMIT_ENTRIES || length < FIXED_BYTES + requests * ENTRY_BYTES)
      return false;
    this.sender = senderOf(view, offset, littleEndian);
    this.target = view.getUint32(offset + 9, littleEndian);
    this.seq = view.getUint32(offset + 13, littleEndian);
    this.tokenSeq = view.getUint32(offset + 17, littleEndian);
    this.aru = view.getUint32(offset + 21, littleEndian);
    this.aruAddr = view.getUint32(offset + 25, littleEndian);
    this.representative = view.getUint32(offset + 29, littleEndian);
    this.ringSeq = readU64(view, offset + 33, littleEndian);
    this.backlog = view.getUint32(offset + 41, littleEndian);
    this.fcc = view.getUint32(offset + 45, littleEndian);
    this.retransFlag = view.getInt32(offset + 49, littleEndian);
    this.requests = requests;
    let sane = !Number.isNaN(this.ringSeq);
    let at = offset + FIXED_BYTES;
    for (let i = 0; i < requests; i++, at += ENTRY_BYTES) {
      this.requestRepresentative[i] = view.getUint32(at, littleEndian);
      const ringSeq = readU64(view, at + 4, littleEndian);
      if (Number.isNaN(ringSeq)) sane = false;
      this.requestRingSeq[i] = ringSeq;
      this.requestSeq[i] = view.getUint32(at + RING_ID_BYTES, littleEndian);
    }
    if (!this.hasTrailer) return sane;
    const isComplete = at + TRAILER_BYTES <= offset + length;
    this.lastSender = isComplete ? view.getUint32(at, littleEndian) : 0;
    this.rotationUs = isComplete ? view.getUint32(at + 4, littleEndian) : 0;
    this.isWanted = isComplete && view.getUint8(at + 8) !== 0;
    this.defersSafety = isComplete && view.getUint8(at + 9) !== 0;
    if (!this.hasSequencerTrailer) return sane;
    at += TRAILER_BYTES;
    if (at + SEQUENCER_BYTES > offset + length) return false;
    this.term = view.getUint32(at, littleEndian);
    this.sequencer = view.getUint32(at + 4, littleEndian);
    this.grantee = view.getUint32(at + 8, littleEndian);
    this.grantFirst = view.getUint32(at + 12, littleEndian);
    this.grantCount = view.getUint32(at + 16, littleEndian);
    this.isUnanswered = view.getUint8(at + 20) !== 0;
    return sane;
  }

  /** Writes the token and returns its length; at most MAX_ORF_TOKEN_BYTES. */
  write(view: DataView, offset: number, littleEndian: boolean): number {
    writeHeader(view, offset, FrameType.ORF_TOKEN, 0, this.sender, littleEndian, this.target);
    view.setUint32(offset + 13, this.seq, littleEndian);
    view.setUint32(offset + 17, this.tokenSeq, littleEndian);
    view.setUint32(offset + 21, this.aru, littleEndian);
    view.setUint32(offset + 25, this.aruAddr, littleEndian);
    view.setUint32(offset + 29, this.representative, littleEndian);
    writeU64(view, offset + 33, this.ringSeq, littleEndian);
    view.setUint32(offset + 41, this.backlog, littleEndian);
    view.setUint32(offset + 45, this.fcc, littleEndian);
    view.setInt32(offset + 49, this.retransFlag, littleEndian);
    view.setInt32(offset + 53, this.requests, littleEndian);
    let at = offset + FIXED_BYTES;
    for (let i = 0; i < this.requests; i++, at += ENTRY_BYTES) {
      view.setUint32(at, this.requestRepresentative[i]!, littleEndian);
      writeU64(view, at + 4, this.requestRingSeq[i]!, littleEndian);
      view.setUint32(at + RING_ID_BYTES, this.requestSeq[i]!, littleEndian);
    }
    if (!this.hasTrailer) return at - offset;
    view.setUint32(at, this.lastSender, littleEndian);
    view.setUint32(at + 4, this.rotationUs, littleEndian);
    view.setUint8(at + 8, Number(this.isWanted));
    view.setUint8(at + 9, Number(this.defersSafety));
    at += TRAILER_BYTES;
    if (!this.hasSequencerTrailer) return at - offset;
    view.setUint32(at, this.term, littleEndian);
    view.setUint32(at + 4, this.sequencer, littleEndian);
    view.setUint32(at + 8, this.grantee, littleEndian);
    view.setUint32(at + 12, this.grantFirst, littleEndian);
    view.setUint32(at + 16, this.grantCount, littleEndian);
    view.setUint8(at + 20, Number(this.isUnanswered));
    return at + SEQUENCER_BYTES - offset;
  }

  /** Adds a request; the caller has checked that there is room. */
  addRequest(representative: number, ringSeq: number, seq: number): void {
    this.requestRepresentative[this.requests] = representative;
    this.requestRingSeq[this.requests] = ringSeq;
    this.requestSeq[this.requests] = seq;
    this.requests++;
  }

  removeRequest(index: number): void {
    this.requestRepresentative.copyWithin(index, index + 1, this.requests);
    this.requestRingSeq.copyWithin(index, index + 1, this.requests);
    this.requestSeq.copyWithin(index, index + 1, this.requests);
    this.requests--;
  }
}
