import { crc32 } from 'node:zlib';

/**
 * The header of every block on a quorum disk. It is little-endian on every machine; the data after it is big-endian.
 *
 * | bytes | |
 * | --- | --- |
 * | 0 | magic number |
 * | 4 | CRC-32 of these 32 bytes, with 0 here |
 * | 8 | CRC-32 of the data |
 * | 12 | bytes of the data |
 * | 16 | 0 |
 * | 24 | when it was written, in seconds since 1970 |
 */
const HEADER_BYTES = 32;
const MAGIC = 0x00de_bb1e;

/** The reasons why a sector is invalid. */
export const Damage = {
  /** Only zeros. */
  BLANK: 'is blank',
  /** Wrong magic number. */
  FOREIGN: 'holds something else',
  HEADER: 'has a damaged header',
  /** The data does not match its checksum: the write was interrupted, or two writes overlapped. */
  TORN: 'was only partly written',
  /** An intact block of another type or another node. */
  MISPLACED: 'holds a block that does not belong there',
  /** Written by an older cluster suite with another layout. */
  OLD: 'has the layout of an older cluster suite',
} as const;
export type Damage = (typeof Damage)[keyof typeof Damage];

/** Builds a sector from `data`, with its header and checksums. */
export function encodeBlock(data: Uint8Array, sectorBytes: number, unixTime: number): Uint8Array {
  const sector = new Uint8Array(sectorBytes);
  sector.set(data, HEADER_BYTES);
  const header = new DataView(sector.buffer, 0, HEADER_BYTES);
  header.setUint32(0, MAGIC, true);
  header.setUint32(8, crc32(data), true);
  header.setUint32(12, data.length, true);
  header.setBigUint64(24, BigInt(unixTime), true);
  header.setUint32(4, crc32(sector.subarray(0, HEADER_BYTES)), true);
  return sector;
}

/** The data of a sector, or what is wrong with it. */
export function decodeBlock(sector: Uint8Array): Uint8Array | Damage {
  const header = sector.slice(0, HEADER_BYTES);
  const view = new DataView(header.buffer);
  if (view.getUint32(0, true) !== MAGIC) return sector.every((byte) => byte === 0) ? Damage.BLANK : Damage.FOREIGN;
  const headerSum = view.getUint32(4, true);
  view.setUint32(4, 0, true);
  const length = view.getUint32(12, true);
  if (headerSum === 0 || headerSum !== crc32(header) || length > sector.length - HEADER_BYTES) return Damage.HEADER;
  const data = sector.subarray(HEADER_BYTES, HEADER_BYTES + length);
  const dataSum = view.getUint32(8, true);
  return dataSum === 0 || dataSum !== crc32(data) ? Damage.TORN : data;
}
