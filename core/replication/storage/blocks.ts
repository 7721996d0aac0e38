// eslint-disable-next-line no-restricted-imports -- a checksum is a pure function
import { crc32 } from 'node:zlib';
import { viewOf } from '../../base/bytes.js';
import { SECTOR_BYTES } from '../../base/service-disk.js';

// Logs and snapshots are sequences of checksummed blocks: see core/replication/storage/README.md.

/** Also the alignment of blocks, so that no header spans two sectors. */
export const BLOCK_HEADER_BYTES = 32;
/** A block is closed at this size: it bounds the work of one turn of the event loop. */
export const BLOCK_BYTES = 1024 * 1024;

const [HEADER_CRC, BODY_CRC, LENGTH, ZERO_SECTORS, FILE, OFFSET, COMMITTED] = [0, 4, 8, 12, 16, 20, 24];
const PADDINGS = Array.from({ length: BLOCK_HEADER_BYTES }, (_, length) => new Uint8Array(length));
/** Headers are encoded here, because a view of a small array makes V8 move that array out of its heap. */
const scratch = new Uint8Array(BLOCK_HEADER_BYTES);
const scratchView = viewOf(scratch);
const checkedScratch = scratch.subarray(BODY_CRC);

export interface BlockHeader {
  /** Of the body. */
  readonly length: number;
  /** Of the whole block. */
  readonly size: number;
  readonly committed: number;
  readonly bodyCrc: number;
  readonly zeroSectors: number;
}

export function blockSize(bodyBytes: number): number {
  return BLOCK_HEADER_BYTES * (1 + Math.ceil(bodyBytes / BLOCK_HEADER_BYTES));
}

/** The parts of a block at `offset` of the file with the number `file`. A block is valid only at its own place. */
export function encodeBlock(file: number, offset: number, body: readonly Uint8Array[], committed = 0): Uint8Array[] {
  let length = 0;
  let crc = 0;
  for (const part of body) {
    length += part.length;
    // zlib takes the null pointer of an empty array as a request for the initial value.
    if (part.length > 0) crc = crc32(part, crc);
  }
  const header = new Uint8Array(BLOCK_HEADER_BYTES);
  const parts = [header, ...body, PADDINGS[blockSize(length) - BLOCK_HEADER_BYTES - length]!];
  const view = scratchView;
  view.setUint32(BODY_CRC, crc, true);
  view.setUint32(LENGTH, length, true);
  view.setUint32(FILE, file, true);
  view.setUint32(OFFSET, offset, true);
  view.setFloat64(COMMITTED, committed, true);
  view.setUint32(ZERO_SECTORS, zeroSectors(offset, parts), true);
  view.setUint32(HEADER_CRC, crc32(checkedScratch), true);
  header.set(scratch);
  return parts;
}

/** The header at the start of `bytes`, if it is valid for this place. */
export function decodeHeader(bytes: Uint8Array, file: number, offset: number): BlockHeader | undefined {
  if (bytes.length < BLOCK_HEADER_BYTES) return undefined;
  const view = viewOf(bytes);
  if (view.getUint32(FILE, true) !== file || view.getUint32(OFFSET, true) !== offset >>> 0) return undefined;
  if (view.getUint32(HEADER_CRC, true) !== crc32(bytes.subarray(BODY_CRC, BLOCK_HEADER_BYTES))) return undefined;
  const length = view.getUint32(LENGTH, true);
  return {
    length,
    size: blockSize(length),
    committed: view.getFloat64(COMMITTED, true),
    bodyCrc: view.getUint32(BODY_CRC, true),
    zeroSectors: view.getUint32(ZERO_SECTORS, true),
  };
}

/** The body, if `bytes`, which follow the header, contain all of it undamaged. */
export function checkedBody(header: BlockHeader, bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length < header.size - BLOCK_HEADER_BYTES) return undefined;
  const body = bytes.subarray(0, header.length);
  return crc32(body) === header.bodyCrc ? body : undefined;
}

/**
 * Whether an interrupted write explains the invalid block at `offset`. Blocks are written over zeros and one at a time, so such a block
 * is the last one, and is cut off or has sectors of zeros that it should not have. Anything else has damaged data that was durable.
 */
export function isTornTail(contents: Uint8Array, file: number, offset: number): boolean {
  const rest = contents.subarray(offset);
  const header = decodeHeader(rest, file, offset);
  if (header !== undefined) {
    if (rest.length < header.size) return true;
    return (
      isZero(rest, header.size, rest.length) &&
      zeroSectors(offset, [rest.subarray(0, header.size)]) > header.zeroSectors
    );
  }
  if (!isZero(rest, 0, Math.min(rest.length, BLOCK_HEADER_BYTES))) return false;
  const view = viewOf(contents);
  for (let at = offset; at + BLOCK_HEADER_BYTES <= contents.length; at += BLOCK_HEADER_BYTES) {
    if (view.getUint32(at + OFFSET, true) === at && decodeHeader(contents.subarray(at), file, at)) return false;
  }
  return true;
}

/** Counts the sectors after the first one in which a block has only zeros. */
function zeroSectors(offset: number, parts: readonly Uint8Array[]): number {
  let count = 0;
  let room = SECTOR_BYTES - (offset % SECTOR_BYTES);
  let isBlank = false;
  for (const part of parts) {
    for (let at = 0; at < part.length;) {
      if (room === 0) {
        if (isBlank) count++;
        room = SECTOR_BYTES;
        isBlank = true;
      }
      const end = Math.min(part.length, at + room);
      isBlank &&= isZero(part, at, end);
      room -= end - at;
      at = end;
    }
  }
  return isBlank ? count + 1 : count;
}

function isZero(bytes: Uint8Array, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if (bytes[at] !== 0) return false;
  return true;
}
