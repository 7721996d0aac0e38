import { invariant } from '../../base/invariant.js';
import { viewOf } from '../../base/bytes.js';
import { ORIGIN, RECORD_HEADER_BYTES, type Position } from './format.js';

/** Memory that holds encoded records, which never change. */
export interface Slab {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** See `SlabPool`. */
  readonly isPooled?: true;
}

export function slabOf(bytes: Uint8Array): Slab {
  return { bytes, view: viewOf(bytes) };
}

/** The entries of a log in memory: references to their records, without an object for each. */
export class Entries {
  /** The position before the first entry. */
  base: Position = ORIGIN;
  /** The size of all records. */
  bytes = 0;
  private slabs: Slab[] = [];
  private offsets: number[] = [];

  get lastIndex(): number {
    return this.base.index + this.slabs.length;
  }

  get last(): Position {
    return this.positionAt(this.lastIndex);
  }

  positionAt(index: number): Position {
    return { epoch: this.epochAt(index), index };
  }

  epochAt(index: number): number {
    if (index === this.base.index) return this.base.epoch;
    const place = this.placeOf(index);
    return this.slabs[place]!.view.getFloat64(this.offsets[place]! + 8, true);
  }

  /** The entry's payload, or with `skip` 0 its whole record. */
  bytesAt(index: number, skip = RECORD_HEADER_BYTES): Uint8Array {
    const place = this.placeOf(index);
    const at = this.offsets[place]!;
    return this.slabs[place]!.bytes.subarray(at + skip, at + this.sizeOf(place));
  }

  /** The whole records of the entries after `after`, up to `through`. */
  *records(after: number, through = this.lastIndex): Generator<Uint8Array, void> {
    for (let index = after + 1; index <= through; index++) yield this.bytesAt(index, 0);
  }

  sizeAt(index: number): number {
    return this.sizeOf(this.placeOf(index));
  }

  push(slab: Slab, offset: number): void {
    const index = slab.view.getFloat64(offset + 16, true);
    invariant(index === this.lastIndex + 1, 'the indices of entries are consecutive', this.lastIndex, index);
    this.offsets.push(offset);
    this.bytes += this.sizeOf(this.slabs.push(slab) - 1);
  }

  /** Drops the entries after `index`. */
  truncate(index: number): void {
    const count = index - this.base.index;
    invariant(count >= 0 && index <= this.lastIndex, 'a log is truncated within its entries', index, this.base.index);
    for (let place = count; place < this.slabs.length; place++) this.bytes -= this.sizeOf(place);
    this.slabs.length = this.offsets.length = count;
  }

  /** Drops the entries up to `index`. Returns the slabs that only they had, except the last, which may get further records. */
  dropThrough(index: number): Slab[] {
    const count = index - this.base.index;
    if (count <= 0) return [];
    this.base = this.positionAt(index);
    const unused: Slab[] = [];
    for (let place = 0; place < count; place++) {
      this.bytes -= this.sizeOf(place);
      if (this.slabs[place] !== (this.slabs[place + 1] ?? this.slabs[place])) unused.push(this.slabs[place]!);
    }
    this.slabs = this.slabs.slice(count);
    this.offsets = this.offsets.slice(count);
    invariant(this.bytes >= RECORD_HEADER_BYTES * this.slabs.length, 'the size covers all entries', this.bytes);
    return unused;
  }

  reset({ epoch, index }: Position): void {
    this.base = { epoch, index };
    this.bytes = 0;
    this.slabs = [];
    this.offsets = [];
  }

  private sizeOf(place: number): number {
    return RECORD_HEADER_BYTES + this.slabs[place]!.view.getUint32(this.offsets[place]! + 4, true);
  }

  private placeOf(index: number): number {
    const place = index - this.base.index - 1;
    if (place >= 0 && place < this.slabs.length) return place;
    throw new RangeError(`the log has the entries ${this.base.index + 1} to ${this.lastIndex}, not ${index}`);
  }
}
