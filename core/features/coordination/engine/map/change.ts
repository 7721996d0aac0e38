import type { Item } from '../../protocol/map.proto.js';

const BUFFER_BYTES = 16 * 1024;
/** A longer value gets a buffer of its own, which bounds the unused end of a shared one. */
const MAX_SHARED_BYTES = 1024;

/**
 * The memory of some values. It lives so long that only a full garbage collection would free it, so its last holder does. The holders
 * are the history and the snapshots, once for each change, and the allocator.
 */
class Values {
  readonly bytes: Uint8Array<ArrayBuffer>;
  holders = 0;

  constructor(length: number) {
    this.bytes = new Uint8Array(length);
  }

  release(): void {
    if (--this.holders === 0) this.bytes.buffer.transfer(0);
  }
}

/** A change in the history. It is never modified, so a snapshot in progress can share it. An empty value is a deletion. */
export class Change implements Item {
  /** The caller is the first holder. */
  constructor(
    readonly key: string,
    readonly revision: number,
    private readonly values: Values,
    private readonly offset: number,
    readonly length: number,
  ) {
    this.hold();
  }

  /** A view, which is valid while the change has a holder. */
  get value(): Uint8Array {
    return this.values.bytes.subarray(this.offset, this.offset + this.length);
  }

  hold(): void {
    this.values.holders++;
  }

  release(): void {
    this.values.release();
  }
}

/**
 * Packs the values of consecutive changes into shared buffers, so that the garbage collector does not have to move them. A `Slab` would
 * keep a view of each value in the heap.
 */
export class ChangeAllocator {
  private shared: Values | undefined;
  private used = 0;

  copy({ key, value, revision }: Item): Change {
    const { length } = value;
    const isShared = length <= MAX_SHARED_BYTES;
    const values = isShared ? this.sharedWithRoom(length) : new Values(length);
    const offset = isShared ? this.used : 0;
    if (isShared) this.used += length;
    values.bytes.set(value, offset);
    return new Change(key, revision, values, offset, length);
  }

  private sharedWithRoom(length: number): Values {
    if (this.shared !== undefined && this.used + length <= BUFFER_BYTES) return this.shared;
    this.shared?.release();
    this.shared = new Values(BUFFER_BYTES);
    this.shared.holders++;
    this.used = 0;
    return this.shared;
  }
}
