import type { OwnerId } from 'chorale/sdk/engine';
import { keyBytes } from 'chorale/sdk/library';
import type { Checkpoint } from './checkpoint.js';
import type { SectionChange } from './messages.proto.js';
import { MAX_BATCH, PART_BYTES } from './protocol.js';
import type { Section } from './section.js';

/** Beyond this much memory for the ids of deleted sections, a follower is reset. The checkpoint bounds the other ids. */
export const MAX_DELETED_BYTES = 16 * 1024 * 1024;
/** The estimated memory of a noted change without its id. */
const ENTRY_BYTES = 128;

/** The bytes of a section that calls have changed. */
export interface Dirty {
  readonly from: number;
  readonly to: number;
  /** The number of the last of these calls. */
  readonly call: number;
  readonly deleted: boolean;
}

export interface Batch {
  readonly reset: boolean;
  readonly sections: SectionChange[];
  readonly more: boolean;
  /** No change before the mark is left. */
  readonly reached: boolean;
  /** Views of the sections' data, if the follower keeps a copy. */
  readonly parts: Uint8Array[];
}

/** The changes that one tracked handle has yet to fetch. It has ids, not data, so a section counts once however often it changes. */
export class Follower {
  /** In the order of `position`, which a section gets with its first change. */
  private readonly dirty = new Map<string, Dirty & { readonly position: number }>();
  private lastPosition = 0;
  private marked = 0;
  private deletedBytes = 0;
  /** After a reset: the sections that are still to come. It follows the changes of their map. */
  private scan: Iterator<Section, undefined> | undefined;
  /** Sections that are created during a scan are dirty, and must not prolong it. */
  private scanLeft = 0;
  private isReset = false;
  /** As of the last reset. The name no longer means this checkpoint, so the follower gets none of its sections. */
  isUnlinked = false;
  /** The client knows that it has something to fetch. */
  private isAwake = false;

  constructor(
    readonly owner: OwnerId,
    readonly handle: number,
    /** See `TrackRequest`. */
    readonly copies: boolean,
    public checkpoint: Checkpoint,
    private readonly notify: () => void,
  ) {}

  get isScanning(): boolean {
    return this.scan !== undefined;
  }

  note(id: string, change: Dirty): void {
    if (this.isUnlinked) return;
    const earlier = this.dirty.get(id);
    this.deletedBytes += (Number(change.deleted) - Number(earlier?.deleted ?? false)) * (ENTRY_BYTES + id.length);
    if (this.deletedBytes > MAX_DELETED_BYTES) return this.reset();
    const { from, to } = earlier ?? change;
    const position = earlier?.position ?? ++this.lastPosition;
    this.dirty.set(id, { ...change, position, from: Math.min(from, change.from), to: Math.max(to, change.to) });
    this.wake();
  }

  /** Sets the mark behind the changes that are pending now. */
  mark(): void {
    this.marked = this.lastPosition;
  }

  reset(): void {
    this.dirty.clear();
    this.deletedBytes = 0;
    this.scan = this.checkpoint.sections.values();
    this.isUnlinked = this.checkpoint.unlinked;
    this.scanLeft = this.isUnlinked ? 0 : this.checkpoint.sections.size;
    this.isReset = true;
    this.wake();
  }

  /** The next changes, as the sections are now. Only the last one can exceed the size of a part. */
  take(): Batch {
    const sections: SectionChange[] = [];
    const parts: Uint8Array[] = [];
    let bytes = 0;
    let lastCall: number | undefined;
    for (const [id, change] of this.pending()) {
      const section = this.checkpoint.sections.get(id);
      const { from, to } = change === undefined || this.copies ? { from: 0, to: Infinity } : change;
      const end = Math.min(to, section?.size ?? 0);
      const offset = Math.min(from, end);
      const sameCall = change !== undefined && change.call === lastCall;
      sections.push({ id: keyBytes(id), deleted: section === undefined, offset, size: end - offset, sameCall });
      lastCall = change?.call;
      if (this.copies && section !== undefined) parts.push(section.data);
      bytes += id.length + (this.copies ? end : 0);
      if (sections.length === MAX_BATCH || bytes >= PART_BYTES) break;
    }
    // A scan can end with a full batch. An empty batch after that would wake a C program without a callback.
    if (this.scanLeft <= 0) this.scan = undefined;
    const reset = this.isReset;
    this.isReset = false;
    this.isAwake = this.scan !== undefined || this.dirty.size > 0;
    const [oldest] = this.dirty.values();
    const reached = this.scan === undefined && (oldest?.position ?? Infinity) > this.marked;
    return { reset, sections, more: this.isAwake, reached, parts };
  }

  /** Removes what it yields. A section of the scan has no `Dirty`. */
  private *pending(): Generator<[id: string, change?: Dirty]> {
    while (this.scan !== undefined && this.scanLeft-- > 0) {
      const section = this.scan.next().value;
      if (section === undefined) break;
      this.dirty.delete(section.id);
      yield [section.id];
    }
    this.scan = undefined;
    for (const [id, change] of this.dirty) {
      this.dirty.delete(id);
      if (change.deleted) this.deletedBytes -= ENTRY_BYTES + id.length;
      yield [id, change];
    }
  }

  private wake(): void {
    if (!this.isAwake) this.notify();
    this.isAwake = true;
  }
}
