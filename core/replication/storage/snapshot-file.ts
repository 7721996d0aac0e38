import { viewOf } from '../../base/bytes.js';
import {
  BLOCK_BYTES,
  BLOCK_HEADER_BYTES,
  blockSize,
  checkedBody,
  decodeHeader,
  encodeBlock,
  type BlockHeader,
} from './blocks.js';
import { snapshotName, type SnapshotFile } from './format.js';
import type { Steps } from './steps.js';

/** Short records take longer to encode and load than their size suggests. */
const BLOCK_RECORDS = 2048;
const FIRST_BUFFER_BYTES = 1024;
const MIN_BLOCK_BYTES = 128 * 1024;

/**
 * The sizes of a snapshot's blocks. A change waits for the block that is being encoded and synced, so blocks are short while the log
 * is in use. They still grow faster than the log, or a flood would leave the snapshot behind.
 *
 * @param appended the bytes that the log has got so far
 */
export function blocksBeside(appended: () => number): () => number {
  let seen = appended();
  let bytes = MIN_BLOCK_BYTES;
  return () => {
    const growth = appended() - seen;
    seen += growth;
    return (bytes = Math.min(BLOCK_BYTES, Math.max(MIN_BLOCK_BYTES, growth > 0 ? 2 * growth : 1.25 * bytes)));
  };
}

/** Writes one block in each step, and syncs it, so that the log's next sync never waits for much of a snapshot. */
export function* writeSnapshot(
  file: number,
  records: Iterable<Uint8Array>,
  isCancelled: () => boolean,
  blockBytes?: () => number,
): Steps<{ size: number } | { error: string }> {
  let size = 0;
  for (const body of bodiesOf(records, blockBytes)) {
    const { error } = yield {
      op: 'write',
      name: snapshotName(file),
      offset: size,
      parts: encodeBlock(file, size, [body]),
    };
    if (error !== undefined) return { error };
    if (isCancelled()) return { error: 'the log was reset' };
    size += blockSize(body.length);
  }
  return { size };
}

/** Packs records, each after its length as a u32. A body is valid until the next one is requested. There is at least one. */
export function* bodiesOf(records: Iterable<Uint8Array>, nextBytes = () => BLOCK_BYTES): Generator<Uint8Array, void> {
  let limit = nextBytes();
  let buffer = new Uint8Array(FIRST_BUFFER_BYTES);
  let view = viewOf(buffer);
  let length = 0;
  let count = 0;
  for (const record of records) {
    const end = length + 4 + record.length;
    if (end > buffer.length) {
      const grown = new Uint8Array(2 * end);
      grown.set(buffer.subarray(0, length));
      buffer.buffer.transfer(0);
      buffer = grown;
      view = viewOf(grown);
    }
    view.setUint32(length, record.length, true);
    buffer.set(record, length + 4);
    length = end;
    if (++count < BLOCK_RECORDS && length < limit) continue;
    yield buffer.subarray(0, length);
    length = count = 0;
    limit = nextBytes();
  }
  yield buffer.subarray(0, length);
  // The buffer has lived so long that only a full garbage collection would free it.
  buffer.buffer.transfer(0);
}

/** The inverse of `bodiesOf` for one body; undefined if it is malformed. */
export function recordsOf(body: Uint8Array): Uint8Array[] | undefined {
  const records = [];
  const view = viewOf(body);
  for (let at = 0; at < body.length;) {
    const end = at + 4 > body.length ? Infinity : at + 4 + view.getUint32(at, true);
    if (end > body.length) return undefined;
    records.push(body.subarray(at + 4, end));
    at = end;
  }
  return records;
}

/** Reads a snapshot block by block. */
export class SnapshotCursor {
  private offset = 0;
  /** Of the block at `offset`: it is read with the previous block. */
  private header: BlockHeader | undefined;

  constructor(private readonly snapshot: SnapshotFile) {}

  get isAtEnd(): boolean {
    return this.offset >= this.snapshot.size;
  }

  *next(): Steps<{ records: Uint8Array[] } | { error: string }> {
    const { file, size } = this.snapshot;
    const { offset } = this;
    const name = snapshotName(file);
    const damaged = { error: `${name} is damaged or cut off at byte ${offset}` };
    if (offset === 0) {
      const { bytes, error } = yield { op: 'read', name, offset, length: BLOCK_HEADER_BYTES };
      if (error !== undefined) return { error };
      this.header = decodeHeader(bytes!, file, offset);
    }
    const { header } = this;
    if (header === undefined || offset + header.size > size) return damaged;
    const { bytes, error } = yield { op: 'read', name, offset: offset + BLOCK_HEADER_BYTES, length: header.size };
    if (error !== undefined) return { error };
    const body = checkedBody(header, bytes!);
    const records = body && recordsOf(body);
    if (records === undefined) return damaged;
    this.offset += header.size;
    this.header = decodeHeader(bytes!.subarray(header.size - BLOCK_HEADER_BYTES), file, this.offset);
    return { records };
  }
}
