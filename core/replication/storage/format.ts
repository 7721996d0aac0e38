import { viewOf } from '../../base/bytes.js';

// The names of a log's files, and the records in its blocks: see core/replication/storage/README.md.

export const FORMAT_VERSION = 1;

/** The place of a change in the history. */
export interface Position {
  readonly epoch: number;
  readonly index: number;
}

/** The position before the first change. */
export const ORIGIN: Position = { epoch: 0, index: 0 };

/** A snapshot file, with the position of the last change that it contains. */
export interface SnapshotFile extends Position {
  /** 0: there is none, and the state is the initial one. */
  readonly file: number;
  readonly size: number;
}

export const NO_SNAPSHOT: SnapshotFile = { ...ORIGIN, file: 0, size: 0 };

/** The state that the first block of a segment repeats, so that earlier segments can be removed. */
export interface Checkpoint {
  readonly last: Position;
  readonly snapshot: SnapshotFile;
  readonly metadata: Uint8Array;
}

/** A record is a u32 kind, a u32 payload length, a position as two f64, and the payload. */
export const RECORD_HEADER_BYTES = 24;

export const Kind = {
  /** Begins a segment, after this position. The payload is the format version, a u32. */
  BEGIN: 1,
  ENTRY: 2,
  /** Entries after this position are void. */
  TRUNCATE: 3,
  METADATA: 4,
  /** The payload is the number and the size of the file, as two f64. */
  SNAPSHOT: 5,
  /** The log continues in the next segment. */
  END: 6,
} as const;

export function writeRecordHeader(
  view: DataView,
  at: number,
  kind: number,
  length: number,
  epoch: number,
  index: number,
): void {
  view.setUint32(at, kind, true);
  view.setUint32(at + 4, length, true);
  view.setFloat64(at + 8, epoch, true);
  view.setFloat64(at + 16, index, true);
}

export function encodeRecord(
  kind: number,
  { epoch, index }: Position,
  payload: Uint8Array = new Uint8Array(0),
): Uint8Array {
  const bytes = new Uint8Array(RECORD_HEADER_BYTES + payload.length);
  writeRecordHeader(viewOf(bytes), 0, kind, payload.length, epoch, index);
  bytes.set(payload, RECORD_HEADER_BYTES);
  return bytes;
}

export function encodeSnapshotRecord(snapshot: SnapshotFile): Uint8Array {
  const payload = new Uint8Array(16);
  viewOf(payload).setFloat64(0, snapshot.file, true);
  viewOf(payload).setFloat64(8, snapshot.size, true);
  return encodeRecord(Kind.SNAPSHOT, snapshot, payload);
}

export function encodeCheckpoint({ last, snapshot, metadata }: Checkpoint): Uint8Array[] {
  return [
    encodeRecord(Kind.BEGIN, last, Uint8Array.of(FORMAT_VERSION, 0, 0, 0)),
    encodeSnapshotRecord(snapshot),
    encodeRecord(Kind.METADATA, ORIGIN, metadata),
  ];
}

/** The segments of one generation continue each other. A later generation replaces all earlier ones. */
export interface SegmentId {
  readonly generation: number;
  readonly file: number;
}

/** A segment has this suffix until its first blocks are durable. */
export const TEMPORARY = '.new';

const digits = (number: number): string => String(number).padStart(8, '0');

export function segmentName({ generation, file }: SegmentId): string {
  return `log-${digits(generation)}-${digits(file)}`;
}

export function snapshotName(file: number): string {
  return `snapshot-${digits(file)}`;
}

export function parseSegmentName(name: string): SegmentId | undefined {
  const found = /^log-(\d{8,10})-(\d{8,10})$/.exec(name);
  return found === null ? undefined : { generation: Number(found[1]), file: Number(found[2]) };
}

export function parseSnapshotName(name: string): number | undefined {
  const found = /^snapshot-(\d{8,10})$/.exec(name);
  return found === null ? undefined : Number(found[1]);
}

/** Whether a log may have written a file of this name. It leaves other files alone. */
export function isLogFile(name: string): boolean {
  const plain = name.endsWith(TEMPORARY) ? name.slice(0, -TEMPORARY.length) : name;
  return parseSegmentName(plain) !== undefined || parseSnapshotName(name) !== undefined;
}
