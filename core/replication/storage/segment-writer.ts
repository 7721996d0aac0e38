import { lengthOf } from '../../base/bytes.js';
import { invariant } from '../../base/invariant.js';
import { BLOCK_BYTES, BLOCK_HEADER_BYTES, blockSize, encodeBlock } from './blocks.js';
import {
  Kind,
  ORIGIN,
  TEMPORARY,
  encodeCheckpoint,
  encodeRecord,
  segmentName,
  type Checkpoint,
  type SegmentId,
} from './format.js';
import type { Segment, Tail } from './recovery.js';
import type { Steps } from './steps.js';

/** A segment is extended by as many zeros as it has bytes, within these limits. */
const MIN_EXTENSION_BYTES = 2048;
const MAX_EXTENSION_BYTES = 256 * 1024;
const ZEROS = new Uint8Array(MAX_EXTENSION_BYTES);

/** Encoded records for one block. */
export interface Body {
  readonly parts: Uint8Array[];
  length: number;
}

export function bodyOf(parts: Uint8Array[]): Body {
  return { parts, length: lengthOf(parts) };
}

/** Groups encoded records into bodies, and joins those that are adjacent in memory. */
export function* bodiesOfEntries(records: Iterable<Uint8Array>): Generator<Body, void> {
  let body = bodyOf([]);
  for (const record of records) {
    const last = body.parts.at(-1);
    if (last?.buffer === record.buffer && last.byteOffset + last.length === record.byteOffset) {
      body.parts[body.parts.length - 1] = new Uint8Array(last.buffer, last.byteOffset, last.length + record.length);
    } else body.parts.push(record);
    body.length += record.length;
    if (body.length < BLOCK_BYTES) continue;
    yield body;
    body = bodyOf([]);
  }
  if (body.length > 0) yield body;
}

/** Writes the segments of one generation. Each procedure returns false if a request has failed, which ends the generation. */
export class SegmentWriter {
  /** The size of the last segment, with the zeros after its blocks. */
  private allocated: number;
  private lastName: string | undefined;

  /** @param end the size of the blocks in the last segment */
  constructor(
    readonly segments: Segment[] = [],
    public end = 0,
  ) {
    this.allocated = end;
  }

  /**
   * Drops a torn tail, and writes the previous process's last block again, which may be the end of the previous segment. If its write
   * failed, the block is only in the page cache, where it is marked clean: a sync would not store it.
   */
  *resume(tails: readonly Tail[]): Steps<boolean> {
    for (const { name, offset, block } of tails.slice(-2)) {
      if ((yield { op: 'truncate', name, length: offset + block.length }).error !== undefined) return false;
      // The first block was durable before the segment got its name.
      if (offset > 0 && (yield { op: 'write', name, offset, parts: [block] }).error !== undefined) return false;
    }
    return true;
  }

  *append({ parts: body, length }: Body, committed: number): Steps<boolean> {
    const segment = this.segments.at(-1)!;
    const offset = this.end;
    invariant(
      offset > 0 && offset % BLOCK_HEADER_BYTES === 0,
      'a block is aligned, and follows the checkpoint',
      offset,
    );
    const parts = encodeBlock(segment.file, offset, body, committed);
    this.end += blockSize(length);
    if (this.end > this.allocated) {
      // Overwriting zeros changes no metadata, so that later syncs need not wait for the file system's journal.
      const wanted = Math.min(Math.max(this.end, MIN_EXTENSION_BYTES), MAX_EXTENSION_BYTES);
      const extension = 4 * length > MAX_EXTENSION_BYTES ? 0 : wanted;
      parts.push(ZEROS.subarray(0, extension));
      this.allocated = this.end + extension;
    }
    const name = (this.lastName ??= segmentName(segment));
    return (yield { op: 'write', name, offset, parts }).error === undefined;
  }

  /** Begins the generation with a segment that appears atomically. */
  *begin(id: SegmentId, checkpoint: Checkpoint, bodies: Iterable<Body>, committed: number): Steps<boolean> {
    const size = yield* create(id, checkpoint, bodies, committed);
    if (size === undefined) return false;
    this.use({ ...id, after: checkpoint.last.index }, size);
    return true;
  }

  /** Continues in a new segment. The old one refers to it, so that recovery notices if it is missing. */
  *roll(checkpoint: Checkpoint, committed: number): Steps<boolean> {
    const { generation, file } = this.segments.at(-1)!;
    const id = { generation, file: file + 1 };
    const size = yield* create(id, checkpoint, [], committed);
    this.allocated = Infinity;
    if (size === undefined || !(yield* this.append(bodyOf([encodeRecord(Kind.END, ORIGIN)]), committed))) return false;
    this.use({ ...id, after: checkpoint.last.index }, size);
    return true;
  }

  /** Gives up the segments that have no entry after `index`, and returns their names, oldest first. */
  release(index: number): string[] {
    const { segments } = this;
    let count = 0;
    while (count + 1 < segments.length && segments[count + 1]!.after <= index) count++;
    return segments.splice(0, count).map(segmentName);
  }

  private use(segment: Segment, size: number): void {
    const previous = this.segments.at(-1)?.file ?? segment.generation - 1;
    invariant(segment.file === previous + 1, 'the segments of a generation are consecutive', previous, segment.file);
    this.segments.push(segment);
    this.lastName = undefined;
    this.end = this.allocated = size;
  }
}

/** Returns the size of the file. */
function* create(
  id: SegmentId,
  checkpoint: Checkpoint,
  bodies: Iterable<Body>,
  committed: number,
): Steps<number | undefined> {
  const to = segmentName(id);
  const name = to + TEMPORARY;
  let offset = 0;
  for (const { parts, length } of [bodyOf(encodeCheckpoint(checkpoint)), ...bodies]) {
    const { error } = yield { op: 'write', name, offset, parts: encodeBlock(id.file, offset, parts, committed) };
    if (error !== undefined) return undefined;
    offset += blockSize(length);
  }
  return (yield { op: 'rename', name, to }).error === undefined ? offset : undefined;
}
