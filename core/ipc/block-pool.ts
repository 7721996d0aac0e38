/** Block sizes are powers of two, starting here. */
const MIN_BLOCK_BYTES = 64 * 1024;
/** Idle blocks beyond this total are left to the garbage collector. */
const MAX_IDLE_BYTES = 8 * 1024 * 1024;

/** A pool of reusable memory blocks. */
export class BlockPool {
  /** Idle blocks by the logarithm of their size. */
  private readonly idle: Uint8Array[][] = [];
  private idleBytes = 0;

  /** An uninitialized block of at least `length` bytes. */
  take(length: number): Uint8Array {
    const size = sizeFor(length);
    const block = this.idle[Math.log2(size)]?.pop();
    if (block === undefined) return new Uint8Array(size);
    this.idleBytes -= size;
    return block;
  }

  give(block: Uint8Array): void {
    if (this.idleBytes + block.length > MAX_IDLE_BYTES) return;
    this.idleBytes += block.length;
    (this.idle[Math.log2(block.length)] ??= []).push(block);
  }
}

function sizeFor(length: number): number {
  return length <= MIN_BLOCK_BYTES ? MIN_BLOCK_BYTES : 2 ** Math.ceil(Math.log2(length));
}
