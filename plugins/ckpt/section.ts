import type { Steps } from 'chorale/sdk/engine';
import type { SaTime } from 'chorale/sdk/library';
import { copyInSteps } from './copy.js';

const EMPTY = new Uint8Array(0);
/** Maximum spare capacity that a section allocates for growth. */
const MAX_SPARE_BYTES = 16 * 1024 * 1024;

/** A checkpoint section. Its id is held as a string with one character per byte. */
export class Section {
  /** The time of the last create, write or overwrite. */
  lastUpdate: SaTime = 0n;
  /** The number of the checkpoint change that created the section (see `History`); 0 unless all members support UNITES. */
  made = 0;
  /** At least `size` bytes; the excess is undefined. */
  private bytes: Uint8Array = EMPTY;
  size = 0;
  /** A snapshot has the same `bytes`, so a write must not change them. */
  private isShared = false;

  constructor(
    readonly id: string,
    public expiration: SaTime,
  ) {}

  /** A view, not a copy. */
  get data(): Uint8Array {
    return this.bytes.subarray(0, this.size);
  }

  /** At most `length` bytes from `offset`, not a copy. */
  view(offset: number, length = this.size): Uint8Array {
    const end = Math.min(this.size, offset + length);
    return offset === 0 && end === this.bytes.length ? this.bytes : this.bytes.subarray(offset, end);
  }

  /** Returns the memory of the content, which later writes leave as it is. */
  share(): Uint8Array {
    this.isShared = true;
    return this.bytes;
  }

  /** Replaces the content and takes ownership of `data`. */
  overwrite(data: Uint8Array): void {
    this.bytes = data;
    this.size = data.length;
    this.isShared = false;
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
    const end = offset + data.length;
    const { length } = this.bytes;
    if (end > length || this.isShared) {
      const own = new Uint8Array(end > length ? Math.max(end, length + Math.min(length, MAX_SPARE_BYTES)) : length);
      yield* copyInSteps(this.data, own, 0);
      this.bytes = own;
      this.isShared = false;
    } else if (offset > this.size) this.bytes.fill(0, this.size, offset);
    yield* copyInSteps(data, this.bytes, offset);
    this.size = Math.max(this.size, end);
  }
}
