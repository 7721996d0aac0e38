import type { RingId } from '../../base/ring.js';
import { Encapsulation, FrameType, HEADER_BYTES, readU64, writeHeader, writeU64 } from './header.js';

/**
 * MCAST, type 1: a 45-byte header, then a packet of the packing layer or, in recovery, a whole MCAST of the old ring.
 * Read and written in place, field by field: nothing is allocated.
 *
 * | offset | type | field                                      |
 * | ------ | ---- | ------------------------------------------ |
 * | 13     | u32  | system_from: the sending member. The header's sender is the same node or, for a proxied message, the node |
 * |        |      | outside the ring on whose behalf it is sent |
 * | 17     | u32  | seq                                        |
 * | 21     | i32  | this_seqno, a diagnostic counter           |
 * | 25     | 12   | ring id                                    |
 * | 37     | u32  | node_id, 0. With `Feature.SEQUENCER`: the number up to which all members have all frames |
 * | 41     | i32  | guarantee; Corosync sends 0 and reads none |
 */
export const MCAST_HEADER_BYTES = 45;
/** The header bytes of the longest frame: in RECOVERY one MCAST is encapsulated in another. */
export const MCAST_OVERHEAD = 2 * MCAST_HEADER_BYTES;

/** The guarantee of an empty frame that only fills a granted number. */
export const FILLER = 3;

export function isEncapsulated(view: DataView, offset: number): boolean {
  return view.getUint8(offset + 4) === Encapsulation.RECOVERY;
}

export function mcastOriginator(view: DataView, offset: number, littleEndian: boolean): number {
  return view.getUint32(offset + HEADER_BYTES, littleEndian);
}

export function mcastSeq(view: DataView, offset: number, littleEndian: boolean): number {
  return view.getUint32(offset + 17, littleEndian);
}

export function mcastRingSeq(view: DataView, offset: number, littleEndian: boolean): number {
  return readU64(view, offset + 29, littleEndian);
}

export function mcastIsOf(view: DataView, offset: number, ringId: RingId, littleEndian: boolean): boolean {
  return (
    view.getUint32(offset + 25, littleEndian) === ringId.representative &&
    mcastRingSeq(view, offset, littleEndian) === ringId.seq
  );
}

export function mcastGuarantee(view: DataView, offset: number, littleEndian: boolean): number {
  return view.getInt32(offset + 41, littleEndian);
}

export function mcastSafeThrough(view: DataView, offset: number, littleEndian: boolean): number {
  return view.getUint32(offset + 37, littleEndian);
}

export function setMcastSafeThrough(view: DataView, offset: number, seq: number, littleEndian: boolean): void {
  view.setUint32(offset + 37, seq, littleEndian);
}

/** Sets the header's sender: the node on whose behalf the frame is sent. Pass it to `writeMcastHeader` too. */
export function setMcastName(view: DataView, offset: number, name: number, littleEndian: boolean): void {
  view.setUint32(offset + 5, name, littleEndian);
}

/** Sets the frame's delivery guarantee, which `writeMcastHeader` preserves. */
export function setMcastGuarantee(view: DataView, offset: number, guarantee: number, littleEndian: boolean): void {
  view.setInt32(offset + 41, guarantee, littleEndian);
}

export function writeMcastHeader(
  view: DataView,
  offset: number,
  encapsulated: number,
  sender: number,
  seq: number,
  counter: number,
  ringId: RingId,
  littleEndian: boolean,
  name = sender,
): void {
  writeHeader(view, offset, FrameType.MCAST, encapsulated, name, littleEndian);
  view.setUint32(offset + 13, sender, littleEndian);
  view.setUint32(offset + 17, seq, littleEndian);
  view.setInt32(offset + 21, counter, littleEndian);
  view.setUint32(offset + 25, ringId.representative, littleEndian);
  writeU64(view, offset + 29, ringId.seq, littleEndian);
  view.setUint32(offset + 37, 0, littleEndian);
}
