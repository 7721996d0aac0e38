import type { Steps } from 'chorale/sdk/engine';
import type { SaTime } from 'chorale/sdk/library';
import { copyInSteps } from './copy.js';
import { claim, isClaimable } from './transfers.js';

const EMPTY = new Uint8Array(0);
/** Maximum spare capacity that a section allocates for growth. */
const MAX_SPARE_BYTES = 16 * 1024 * 1024;
/** A longer copy would take too long for one step. */
const MAX_IN_PLACE_BYTES = 16 * 1024 * 1024;
/** Shorter data never arrives in parts by itself, so its request may be mostly something else. */
const MIN_CLAIMED_BYTES = 128 * 1024;

/** Receives a section's copy before its next change. It is weak, because nothing reports that a snapshot has been abandoned. */
export type Originals = WeakRef<Map<Section, Section>>;

/** A checkpoint section. Its id is held as a string with one character per byte. */
export class Section {
  private updatedAt: SaTime = 0n;
  private madeBy = 0;
  /** At least `size` bytes; the excess is undefined. */
  private bytes: Uint8Array = EMPTY;
  /** The buffer of `bytes`, if it has come from a long request. Only a full garbage collection would free it, so the section does. */
  private claimed: ArrayBuffer | undefined = undefined;
  size = 0;
  /** A snapshot has the same `bytes`, so a write must not change them. */
  private isShared = false;
  private originals: Originals | undefined = undefined;

  constructor(
    readonly id: string,
    private expiresAt: SaTime,
  ) {}

  get expiration(): SaTime {
    return this.expiresAt;
  }

  set expiration(time: SaTime) {
    this.preserve();
    this.expiresAt = time;
  }

  /** The time of the last create, write or overwrite. */
  get lastUpdate(): SaTime {
    return this.updatedAt;
  }

  set lastUpdate(time: SaTime) {
    this.preserve();
    this.updatedAt = time;
  }

  /** The number of the checkpoint change that created the section (see `History`); 0 unless all members support `unites`. */
  get made(): number {
    return this.madeBy;
  }

  set made(change: number) {
    this.preserve();
    this.madeBy = change;
  }

  /** A view, not a copy. */
  get data(): Uint8Array {
    return this.bytes.subarray(0, this.size);
  }

  /** At most `length` bytes from `offset`, not a copy. */
  view(offset: number, length = this.size): Uint8Array {
    const end = Math.min(this.size, offset + length);
    return offset === 0 && end === this.bytes.length ? this.bytes : this.bytes.subarray(offset, end);
  }

  /** Takes part in a snapshot, in place of any earlier one. */
  saveIn(originals: Originals): void {
    this.originals = originals;
    this.isShared = true;
  }

  /** Returns the section as it was at `saveIn`, only for reading. It works once. */
  takeSaved(originals: Originals): Section {
    if (this.originals === originals) this.preserve();
    const saved = originals.deref()!;
    const original = saved.get(this);
    if (original === undefined) throw new Error('a later snapshot has replaced this one');
    saved.delete(this);
    return original;
  }

  private preserve(): void {
    if (this.originals === undefined) return;
    const original = new Section(this.id, this.expiresAt);
    original.overwrite(this.data);
    original.updatedAt = this.updatedAt;
    original.madeBy = this.madeBy;
    this.originals.deref()?.set(this, original);
    this.originals = undefined;
  }

  /** Replaces the content and takes ownership of `data`. */
  overwrite(data: Uint8Array): void {
    this.preserve();
    this.bytes = data;
    this.claimed = data.length < MIN_CLAIMED_BYTES ? undefined : claim(data);
    this.size = data.length;
    this.isShared = false;
  }

  /**
   * Replaces the content by that of a long request, without a copy. Returns false, and changes nothing, for any other `data`. No reader
   * may have a view of the section.
   */
  takeOver(data: Uint8Array): boolean {
    if (data.length < MIN_CLAIMED_BYTES || !isClaimable(data)) return false;
    this.free();
    this.overwrite(data);
    return true;
  }

  /** Call it when the content is no longer needed, and no reader has a view of it. */
  free(): void {
    if (!this.isShared) this.claimed?.transfer(0);
    this.claimed = undefined;
  }

  /**
   * Replaces the content in the section's own memory, which only a full garbage collection would free. Returns false, and changes
   * nothing, if that memory does not fit.
   */
  overwriteInPlace(data: Uint8Array): boolean {
    const { length } = this.bytes;
    if (this.isShared || data.length > Math.min(length, MAX_IN_PLACE_BYTES) || 2 * data.length < length) return false;
    this.bytes.set(data);
    this.size = data.length;
    return true;
  }

  /** Writes within the present content. Returns false, and changes nothing, if that needs new memory. */
  writeInPlace(offset: number, data: Uint8Array): boolean {
    if (this.isShared || offset + data.length > this.size) return false;
    this.bytes.set(data, offset);
    return true;
  }

  /** Grows the section as needed, and fills gaps with zeros. */
  *write(offset: number, data: Uint8Array): Steps {
    if (data.length === 0) return;
    this.preserve();
    const end = offset + data.length;
    const { length } = this.bytes;
    if (end > length || this.isShared) {
      const own = new Uint8Array(end > length ? Math.max(end, length + Math.min(length, MAX_SPARE_BYTES)) : length);
      yield* copyInSteps(this.data, own, 0);
      this.bytes = own;
      this.claimed = undefined;
      this.isShared = false;
    } else if (offset > this.size) this.bytes.fill(0, this.size, offset);
    yield* copyInSteps(data, this.bytes, offset);
    this.size = Math.max(this.size, end);
  }
}
