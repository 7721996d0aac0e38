import { invariant } from '../../base/invariant.js';
import type { DiskFile, DiskResult } from '../../base/service-disk.js';
import { latestGeneration } from '../../migrations/files/log-numbers.js';
import { BLOCK_HEADER_BYTES, checkedBody, decodeHeader, isTornTail } from './blocks.js';
import { Entries, slabOf, type Slab } from './entries.js';
import {
  FORMAT_VERSION,
  Kind,
  NO_SNAPSHOT,
  ORIGIN,
  RECORD_HEADER_BYTES,
  isLogFile,
  parseSegmentName,
  parseSnapshotName,
  segmentName,
  snapshotName,
  type SegmentId,
  type SnapshotFile,
} from './format.js';
import { SnapshotCursor } from './snapshot-file.js';
import type { Steps } from './steps.js';

/** A segment ends a little beyond 4 MiB, and must be copied if it takes several reads. */
const READ_BYTES = 8 * 1024 * 1024;

export interface Segment extends SegmentId {
  /** The index of the log's last entry when the segment began. */
  readonly after: number;
}

/** The last valid block of a segment. */
export interface Tail {
  readonly name: string;
  readonly offset: number;
  readonly block: Uint8Array;
}

/** A number in the owner's metadata that never falls. */
export type RankOf = (metadata: Uint8Array) => number;

type SegmentFile = SegmentId & DiskFile;

/** Reads a log's files without changing them. After damage, it has what precedes the damage. */
export class Recovery {
  readonly entries = new Entries();
  snapshot: SnapshotFile = NO_SNAPSHOT;
  metadata: Uint8Array = new Uint8Array(0);
  committed = 0;
  /** The valid segments, the size of the valid part of the last one, and their last blocks. */
  readonly segments: Segment[] = [];
  end = 0;
  readonly tails: Tail[] = [];
  /** All files of the log, and the largest number in their names. */
  names: string[] = [];
  lastFile = 0;
  listing: DiskResult = {};
  problem: string | undefined;
  private isSealed = false;

  constructor(private readonly rankOf?: RankOf) {}

  /** Without `load`, the snapshot is not read. */
  *run(load?: (record: Uint8Array) => void): Steps {
    const { files = [], error } = (this.listing = yield { op: 'list' });
    this.names = files.map(({ name }) => name).filter(isLogFile);
    for (const name of this.names) this.lastFile = Math.max(this.lastFile, Number(/(\d+)\D*$/.exec(name)![1]));
    this.problem = error ?? (yield* this.readSegments(files));
    const unusable = this.gap() ?? (load && (yield* this.readSnapshot(load)));
    if (unusable !== undefined) {
      this.problem ??= unusable;
      this.snapshot = NO_SNAPSHOT;
      this.committed = 0;
      this.entries.reset(ORIGIN);
    }
    this.committed = Math.min(Math.max(this.committed, this.snapshot.index), this.entries.lastIndex);
    invariant(this.gap() === undefined, 'the recovered entries continue the snapshot', this.snapshot.index);
  }

  /** The files that the log no longer needs. */
  get obsolete(): string[] {
    const needed = new Set([...this.segments.map(segmentName), snapshotName(this.snapshot.file)]);
    return this.names.filter((name) => !needed.has(name));
  }

  private *readSegments(files: readonly DiskFile[]): Steps<string | undefined> {
    const all = files.flatMap(({ name, size }) => {
      const id = parseSegmentName(name);
      return id === undefined ? [] : [{ ...id, name, size }];
    });
    if (all.length === 0) {
      const snapshot = this.names.find((name) => parseSnapshotName(name) !== undefined);
      return snapshot && `the log that belongs to ${snapshot} is missing`;
    }
    return yield* this.readGeneration(all, yield* this.chooseGeneration(all));
  }

  private *chooseGeneration(all: readonly SegmentFile[]): Steps<number> {
    const { rankOf } = this;
    const generations = [...new Set(all.map(({ generation }) => generation))].sort((a, b) => b - a);
    if (generations.length === 1 || rankOf === undefined) return generations[0]!;
    return yield* latestGeneration(generations, function* (generation) {
      const found = new Recovery();
      const problem = yield* found.readGeneration(all, generation);
      return { rank: rankOf(found.metadata), isDamaged: problem !== undefined };
    });
  }

  private *readGeneration(all: readonly SegmentFile[], generation: number): Steps<string | undefined> {
    const chain = all.filter((segment) => segment.generation === generation).sort((a, b) => a.file - b.file);
    for (const [place, { name, size, file }] of chain.entries()) {
      const previous = this.segments.at(-1);
      if (previous !== undefined && file !== previous.file + 1) break;
      const contents = yield* readFile(name, size);
      if (typeof contents === 'string') return contents;
      if (previous !== undefined && !this.isSealed) {
        // A crash came between the creation of this segment and the end of the previous one.
        const isUnused = place === chain.length - 1 && decodeHeader(contents, file, 0)?.size === contents.length;
        return isUnused ? undefined : `${segmentName(previous)} is cut off at byte ${this.end}`;
      }
      if (!this.readSegment({ generation, file }, contents))
        return this.problem ?? `${name} is damaged at byte ${this.end}`;
    }
    if (!this.isSealed && this.segments.length === chain.length) return undefined;
    return `${segmentName({ generation, file: this.segments.at(-1)!.file + 1 })} is missing`;
  }

  private readSegment(id: SegmentId, contents: Uint8Array): boolean {
    const slab = slabOf(contents);
    const name = segmentName(id);
    this.isSealed = false;
    for (this.end = 0; !this.isSealed;) {
      const start = this.end + BLOCK_HEADER_BYTES;
      const header = decodeHeader(contents.subarray(this.end), id.file, this.end);
      if (header === undefined || checkedBody(header, contents.subarray(start)) === undefined) {
        return this.end > 0 && isTornTail(contents, id.file, this.end);
      }
      if (!this.readRecords(id, slab, start, start + header.length) || this.segments.at(-1)?.file !== id.file)
        return false;
      this.committed = Math.max(this.committed, header.committed);
      const block = contents.subarray(this.end, this.end + header.size);
      this.tails[this.segments.length - 1] = { name, offset: this.end, block };
      this.end += header.size;
    }
    return true;
  }

  private readRecords(id: SegmentId, slab: Slab, from: number, to: number): boolean {
    const { view } = slab;
    const { entries } = this;
    for (let at = from, length; at < to; at += RECORD_HEADER_BYTES + length) {
      const payload = at + RECORD_HEADER_BYTES;
      if (payload > to) return false;
      length = view.getUint32(at + 4, true);
      const kind = view.getUint32(at, true);
      const epoch = view.getFloat64(at + 8, true);
      const index = view.getFloat64(at + 16, true);
      if (payload + length > to || !Number.isSafeInteger(index) || index < 0) return false;
      if (kind === Kind.ENTRY && index === entries.lastIndex + 1) entries.push(slab, at);
      else if (kind === Kind.METADATA) this.metadata = slab.bytes.slice(payload, payload + length);
      else if (kind === Kind.END) this.isSealed = true;
      else if (kind === Kind.TRUNCATE && index <= entries.lastIndex) {
        // The segments with the earlier entries may have been removed.
        if (index < entries.base.index) entries.reset({ epoch, index });
        else entries.truncate(index);
      } else if (kind === Kind.SNAPSHOT && length === 16) {
        this.snapshot = {
          epoch,
          index,
          file: view.getFloat64(payload, true),
          size: view.getFloat64(payload + 8, true),
        };
      } else if (kind === Kind.BEGIN && at === BLOCK_HEADER_BYTES && length >= 4) {
        const version = view.getUint32(payload, true);
        if (version !== FORMAT_VERSION) {
          this.problem = `${segmentName(id)} has format ${version}, which a later version of Chorale wrote`;
          return false;
        }
        if (this.segments.length === 0) entries.reset({ epoch, index });
        else if (index !== entries.lastIndex) return false;
        this.segments.push({ ...id, after: index });
      } else return false;
    }
    return true;
  }

  private gap(): string | undefined {
    const { entries, snapshot } = this;
    if (entries.base.index <= snapshot.index && snapshot.index <= entries.lastIndex) return undefined;
    return `the log begins after change ${entries.base.index}, and its snapshot ends with change ${snapshot.index}`;
  }

  private *readSnapshot(load: (record: Uint8Array) => void): Steps<string | undefined> {
    for (const cursor = new SnapshotCursor(this.snapshot); !cursor.isAtEnd;) {
      const block = yield* cursor.next();
      if ('error' in block) return block.error;
      for (const record of block.records) load(record);
    }
    return undefined;
  }
}

/** The contents, or the error. */
function* readFile(name: string, size: number): Steps<Uint8Array | string> {
  let contents: Uint8Array | undefined;
  for (let offset = 0; ; offset += READ_BYTES) {
    const { bytes, error } = yield { op: 'read', name, offset, length: Math.min(READ_BYTES, size - offset) };
    if (bytes === undefined) return error!;
    if (size <= READ_BYTES) return bytes;
    (contents ??= new Uint8Array(size)).set(bytes, offset);
    if (offset + READ_BYTES >= size) return contents;
  }
}
