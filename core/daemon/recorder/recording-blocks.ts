import { crc32 } from 'node:zlib';
import { BLOCK_HEADER_BYTES, DATA_BLOCK, END_BLOCK, MAGIC, STOP_REASONS, type StopReason } from './format.js';

/** Larger than any block that a recorder writes. */
const MAX_BLOCK_BYTES = 1024 * 1024;

/** Reads from `position`, fewer than `length` bytes at the end of the file. The returned buffer must not be reused. */
export type ReadChunk = (position: number, length: number) => Uint8Array;

/** Iterates over the payloads of a recording's valid blocks. */
export class RecordingBlocks {
  /** The reason why the recording ended; known when the last block has been read. */
  stop: StopReason | 'cut off' = 'cut off';
  private at = MAGIC.length;
  private number = 0;

  /** @param left maximum number of payload bytes to return */
  constructor(
    private readonly chunk: ReadChunk,
    private left = Number.POSITIVE_INFINITY,
  ) {}

  /** The next block's payload; undefined if that block is missing or damaged. */
  next(): Uint8Array | undefined {
    if (this.left <= 0) return undefined;
    const header = this.chunk(this.at, BLOCK_HEADER_BYTES);
    if (header.length < BLOCK_HEADER_BYTES) return undefined;
    const view = new DataView(header.buffer, header.byteOffset, header.byteLength);
    const [kind, size, number, crc] = [0, 4, 8, 12].map((at) => view.getUint32(at, true));
    if ((kind !== DATA_BLOCK && kind !== END_BLOCK) || size! > MAX_BLOCK_BYTES || number !== this.number) {
      return undefined;
    }
    const content = this.chunk(this.at + BLOCK_HEADER_BYTES, size!);
    if (content.length < size! || crc32(content) !== crc) return undefined;
    if (kind === END_BLOCK) {
      const reason = String.fromCharCode(...content.subarray(0, 32));
      this.stop = STOP_REASONS.find((known) => known === reason) ?? 'cut off';
      this.left = 0;
      return undefined;
    }
    this.at += BLOCK_HEADER_BYTES + size!;
    this.number++;
    const wanted = content.subarray(0, this.left);
    this.left -= wanted.length;
    return wanted;
  }
}
