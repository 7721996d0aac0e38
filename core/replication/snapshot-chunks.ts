import { concat } from '../base/bytes.js';
import { messageOf } from '../base/errors.js';
import { rethrowViolation } from '../base/invariant.js';
import { withName, type NodeNames } from '../base/node-list.js';
import type { RingId } from '../base/ring.js';
import { Chunk } from './messages.proto.js';
import { blocksOf, encoded, type SnapshotRecord } from './snapshot-blocks.js';

/** Bytes of records in one message. */
const CHUNK_BYTES = 32 * 1024;
/** The blocks for which one chunk can stand. Its sender hashes them in one turn. */
const REUSED_BLOCKS = 2;

export type ChunkContent = Pick<Chunk, 'records' | 'cut' | 'last' | 'deadlines' | 'reused'>;

export const NO_CONTENT: ChunkContent = { records: [], cut: false, last: false, deadlines: false };

export function encodeChunk({ representative, seq }: RingId, content: Partial<Chunk>): Uint8Array {
  return Chunk.encode({ representative, seq, ...NO_CONTENT, ready: false, ...content });
}

/** Runs `load`, and names the sender of the record in its error. */
export function loadFrom(sender: number, names: NodeNames, load: () => void): void {
  try {
    load();
  } catch (error) {
    rethrowViolation(error);
    throw new Error(`node ${withName(sender, names)} sent state that cannot be loaded: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

/** Splits a service's records, and then its deadlines, into chunks. Both are read only as far as chunks are taken. */
export function* chunksOf(
  records: Iterable<Uint8Array>,
  deadlines: Iterable<Uint8Array>,
): Generator<ChunkContent, void> {
  yield* split(records, false);
  yield* split(deadlines, true);
}

/** Like `chunksOf`, but with a digest in place of each block that the receivers have. */
export function* chunksWithout<S>(
  isKnown: (digest: Uint8Array) => boolean,
  records: Iterable<SnapshotRecord<S>>,
  deadlines: Iterable<Uint8Array>,
): Generator<ChunkContent, void> {
  const blocks = blocksOf(records);
  let next = blocks.next();
  function* missing(): Iterable<Uint8Array> {
    for (; next.done !== true && !isKnown(next.value.digest); next = blocks.next()) yield* encoded(next.value.records);
  }
  while (next.done !== true) {
    const digests: Uint8Array[] = [];
    for (; next.done !== true && isKnown(next.value.digest) && digests.length < REUSED_BLOCKS; next = blocks.next())
      digests.push(next.value.digest);
    if (digests.length > 0) yield { ...NO_CONTENT, reused: concat(digests) };
    else yield* split(missing(), false);
  }
  yield* split(deadlines, true);
}

function* split(source: Iterable<Uint8Array>, deadlines: boolean): Generator<ChunkContent, void> {
  let records: Uint8Array[] = [];
  let room = CHUNK_BYTES;
  const take = (cut: boolean, last = false): ChunkContent => {
    const chunk = { records, cut, last, deadlines };
    records = [];
    room = CHUNK_BYTES;
    return chunk;
  };
  for (let record of source) {
    if (records.length > 0 && record.length > room && (record.length <= CHUNK_BYTES || room <= 0)) yield take(false);
    while (record.length > room) {
      records.push(record.subarray(0, room));
      record = record.subarray(room);
      yield take(true);
    }
    records.push(record);
    // Even an empty record has encoding overhead.
    room -= record.length + 4;
  }
  yield take(false, deadlines);
}

/** The records that end in this chunk. `pieces` has the beginning of the first, and keeps that of the next. */
export function* wholeRecords({ records, cut }: Omit<ChunkContent, 'deadlines'>, pieces: Uint8Array[]) {
  for (const [at, piece] of records.entries()) {
    if (cut && at === records.length - 1) pieces.push(piece);
    else yield pieces.length === 0 ? piece : concat([...pieces.splice(0), piece]);
  }
}
