import { concat } from '../base/bytes.js';
import type { BlockList } from './messages.proto.js';
import { DIGEST_BYTES, type Block, type SnapshotRecord } from './snapshot-blocks.js';

/** Blocks that one message lists. */
const MAX_LISTED = 1024;

/** Blocks by the keys of their digests. */
export type BlockIndex<S> = ReadonlyMap<string, Block<S>>;

export function indexOf<S>(blocks: readonly Block<S>[]): BlockIndex<S> {
  return new Map(blocks.map((block) => [keyOf(block.digest), block]));
}

/** The messages that list the blocks of a snapshot. */
export function* listsOf<S>(blocks: readonly Block<S>[]): Generator<BlockList, void> {
  for (let at = 0; at === 0 || at < blocks.length; at += MAX_LISTED) {
    const some = blocks.slice(at, at + MAX_LISTED);
    yield {
      digests: concat(some.map(({ digest }) => digest)),
      counts: some.map(({ records }) => records.length),
      last: at + MAX_LISTED >= blocks.length,
    };
  }
}

/**
 * The transfer of one branch's snapshot to members that have a similar one. The sender lists its blocks, each member of another
 * branch requests those that its own snapshot lacks, and the sender multicasts the blocks that any member has requested. All members
 * deliver the same lists and requests, so they know which blocks these are.
 */
export class SnapshotDelta<S> {
  /** The list of blocks is complete. */
  listed = false;
  private readonly blocks: { readonly key: string; readonly count: number; requested: boolean }[] = [];
  /** Records that have arrived and are not loaded yet. */
  private readonly arrived: Uint8Array[] = [];

  /** `awaited`: the members of the other branches. */
  constructor(private readonly awaited: Set<number>) {}

  get allRequested(): boolean {
    return this.awaited.size === 0;
  }

  list({ digests, counts, last }: BlockList): void {
    counts.forEach((count, at) => {
      const key = keyOf(digests.subarray(at * DIGEST_BYTES, (at + 1) * DIGEST_BYTES));
      this.blocks.push({ key, count, requested: false });
    });
    this.listed = last;
  }

  /** A bit for each listed block that `own` lacks. */
  missingIn(own: BlockIndex<S>): Uint8Array {
    const bits = new Uint8Array(Math.ceil(this.blocks.length / 8));
    this.blocks.forEach(({ key }, at) => {
      if (!own.has(key)) bits[at >> 3]! |= 1 << (at & 7);
    });
    return bits;
  }

  request(member: number, bits: Uint8Array): void {
    if (!this.awaited.delete(member)) return;
    this.blocks.forEach((block, at) => (block.requested ||= ((bits[at >> 3] ?? 0) & (1 << (at & 7))) !== 0));
  }

  /** The records that the sender of `blocks` has to send. */
  requestedOf(blocks: readonly Block<S>[]): SnapshotRecord<S>[] {
    return blocks.flatMap(({ records }, at) => (this.blocks[at]!.requested ? records : []));
  }

  add(record: Uint8Array): void {
    this.arrived.push(record);
  }

  /** The whole snapshot, from `own` and from what arrives. Undefined: the next record has not arrived yet. */
  records(own: BlockIndex<S>): Iterable<SnapshotRecord<S> | undefined> {
    // The last block first, so that the memory of each can be freed once it is loaded.
    const sources = this.blocks.map(({ key, count, requested }) => (requested ? count : own.get(key)!)).reverse();
    return this.read(sources);
  }

  /** A number stands for that many records from the sender. */
  private *read(sources: (Block<S> | number)[]): Generator<SnapshotRecord<S> | undefined, void> {
    for (let source = sources.pop(); source !== undefined; source = sources.pop()) {
      if (typeof source === 'number') {
        while (this.arrived.length < source) yield undefined;
        yield* this.arrived.splice(0, source);
      } else {
        // A copy, because a stage may keep and change a record, and another stage may need the same block.
        for (const record of source.records) yield 'content' in record ? record : new Uint8Array(record);
      }
    }
  }
}

export function* keysOf(digests: Uint8Array): Iterable<string> {
  for (let at = 0; at < digests.length; at += DIGEST_BYTES) yield keyOf(digests.subarray(at, at + DIGEST_BYTES));
}

export function keyOf(digest: Uint8Array): string {
  return String.fromCharCode(...digest);
}
