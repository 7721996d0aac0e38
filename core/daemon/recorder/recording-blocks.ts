import { crc32 } from 'node:zlib';
import {
  BLOCK_HEADER_BYTES,
  DATA_BLOCK,
  END_BLOCK,
  MAGIC,
  MARK_BLOCK,
  STOP_REASONS,
  type StopReason,
} from './format.js';

/** Larger than any block that a recorder writes. */
const MAX_BLOCK_BYTES = 1024 * 1024;

/** Reads from `position`, fewer than `length` bytes at the end of the file. The returned buffer must not be reused. */
export type ReadChunk = (position: number, length: number) => Uint8Array;

export interface Block {
  readonly kind: number;
  readonly number: number;
  readonly content: Uint8Array;
}

/** The block at this position; undefined if there is none, or it is damaged. */
export function blockAt(chunk: ReadChunk, at: number): Block | undefined {
  const header = chunk(at, BLOCK_HEADER_BYTES);
  if (header.length < BLOCK_HEADER_BYTES) return undefined;
  const view = new DataView(header.buffer, header.byteOffset, header.byteLength);
  const [kind = 0, size = 0, number = 0, crc] = [0, 4, 8, 12].map((field) => view.getUint32(field, true));
  if (![DATA_BLOCK, END_BLOCK, MARK_BLOCK].includes(kind) || size > MAX_BLOCK_BYTES) return undefined;
  const content = chunk(at + BLOCK_HEADER_BYTES, size);
  return content.length === size && crc32(content) === crc ? { kind, number, content } : undefined;
}

export function stopReasonOf({ kind, content }: Block): StopReason | 'cut off' {
  const reason = kind === END_BLOCK ? String.fromCharCode(...content.subarray(0, 32)) : '';
  return STOP_REASONS.find((known) => known === reason) ?? 'cut off';
}

/** Iterates over the payloads of a recording's valid blocks. */
export class RecordingBlocks {
  /** The reason why the recording ended; known when the last block has been read. */
  stop: StopReason | 'cut off' = 'cut off';
  /** The position and the number of the next block. */
  at = MAGIC.length;
  number = 0;

  /** @param left maximum number of payload bytes to return */
  constructor(
    private readonly chunk: ReadChunk,
    private left = Number.POSITIVE_INFINITY,
  ) {}

  /** The next block's payload; undefined if that block is missing or damaged. */
  next(): Uint8Array | undefined {
    let block: Block | undefined;
    do {
      block = this.left > 0 ? blockAt(this.chunk, this.at) : undefined;
      if (block?.number !== this.number) return undefined;
      if (block.kind === END_BLOCK) {
        this.stop = stopReasonOf(block);
        this.left = 0;
        return undefined;
      }
      this.at += BLOCK_HEADER_BYTES + block.content.length;
      this.number++;
    } while (block.kind === MARK_BLOCK);
    const wanted = block.content.subarray(0, this.left);
    this.left -= wanted.length;
    return wanted;
  }
}
