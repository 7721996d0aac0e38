// eslint-disable-next-line no-restricted-imports -- a hash is a pure function, and clients choose the data that it must tell apart
import { createHash } from 'node:crypto';

export const DIGEST_BYTES = 16;

/** The average cost of a block, and the largest. */
const BLOCK_COST = 64 * 1024;
const MAX_BLOCK_COST = 4 * BLOCK_COST;
/** The fixed cost of a record: short ones take longer to encode and load than to copy. */
const RECORD_COST = 512;
/** A record of this size is a block by itself, so that a change next to it does not send it again. */
const LARGE_RECORD_BYTES = 16 * 1024;
/** Bytes at each end of a record that decide whether a block ends with it. */
const SAMPLE_BYTES = 96;

/** A large record that a merge compares and reuses without copying it. */
export interface LazyRecord<S> {
  /** Bytes that determine the record, such as a header and a view of the state's own memory. */
  readonly content: readonly Uint8Array[];
  /** The record as `load` gets it on another node. */
  encode(): Uint8Array;
  /** Has the effect of `load` with this record. It is called instead when another branch has an equal record. */
  loadInto(stage: S): void;
}

export type SnapshotRecord<S> = Uint8Array | LazyRecord<S>;

/** Consecutive records of a snapshot. */
export interface Block<S> {
  readonly digest: Uint8Array;
  readonly records: readonly SnapshotRecord<S>[];
}

/** The work of encoding, hashing or loading a record, in bytes. */
function costOf<S>(record: SnapshotRecord<S>): number {
  return contentOf(record).reduce((sum, { length }) => sum + length, RECORD_COST);
}

export function* encoded<S>(records: Iterable<SnapshotRecord<S>>): Generator<Uint8Array, void> {
  for (const record of records) yield 'content' in record ? record.encode() : record;
}

/**
 * Splits a snapshot into blocks. Their boundaries depend on the content and not on the position, so two snapshots that differ in
 * a few inserted, removed or changed records have all other blocks in common.
 */
export function* blocksOf<S>(snapshot: Iterable<SnapshotRecord<S>>): Generator<Block<S>, void> {
  let records: SnapshotRecord<S>[] = [];
  let cost = 0;
  const take = (): Block<S> => {
    const block = { digest: digestOf(records), records };
    records = [];
    cost = 0;
    return block;
  };
  for (const record of snapshot) {
    const isLarge = 'content' in record || record.length >= LARGE_RECORD_BYTES;
    if (isLarge && records.length > 0) yield take();
    records.push(record);
    cost += costOf(record);
    if (isLarge || cost >= MAX_BLOCK_COST || sampleHash(record) % BLOCK_COST < costOf(record)) yield take();
  }
  if (records.length > 0) yield take();
}

function contentOf<S>(record: SnapshotRecord<S>): readonly Uint8Array[] {
  return 'content' in record ? record.content : [record];
}

function digestOf<S>(records: readonly SnapshotRecord<S>[]): Uint8Array {
  const contents = records.map(contentOf);
  const hash = createHash('sha256').update(JSON.stringify(contents.map((parts) => parts.map(({ length }) => length))));
  for (const parts of contents) for (const part of parts) hash.update(part);
  return hash.digest().subarray(0, DIGEST_BYTES);
}

/** FNV-1a over both ends of a record. */
function sampleHash(record: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < record.length; at++) {
    if (at === SAMPLE_BYTES) at = Math.max(at, record.length - SAMPLE_BYTES);
    hash = Math.imul(hash ^ record[at]!, 0x01000193);
  }
  return (hash ^ (hash >>> 16)) >>> 0;
}
