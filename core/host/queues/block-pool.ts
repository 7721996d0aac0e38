/** Block sizes are powers of two, starting here. */
const MIN_BLOCK_BYTES = 64 * 1024;
/** Idle blocks beyond this total are freed. */
const MAX_IDLE_BYTES = 8 * 1024 * 1024;

/** A pool of reusable memory blocks. */
export class BlockPool {
  /** Idle blocks by the logarithm of their size. */
  private readonly idle: (Uint8Array[] | undefined)[] = [];
  private idleBytes = 0;

  /** Without `free`, surplus blocks are left to the garbage collector. */
  constructor(private readonly free?: (block: Uint8Array) => void) {}

  /** An uninitialized block of at least `length` bytes. */
  take(length: number): Uint8Array {
    const size = sizeFor(length);
    const block = this.idle[Math.log2(size)]?.pop();
    if (block === undefined) return new Uint8Array(size);
    this.idleBytes -= size;
    return block;
  }

  give(block: Uint8Array): void {
    const own = (this.idle[Math.log2(block.length)] ??= []);
    if (!this.hasRoomFor(block)) this.dropOtherSizes(own);
    if (!this.hasRoomFor(block)) return this.free?.(block);
    this.idleBytes += block.length;
    own.push(block);
  }

  private hasRoomFor(block: Uint8Array): boolean {
    return this.idleBytes + block.length <= MAX_IDLE_BYTES;
  }

  /** Otherwise blocks of a size that is no longer needed would fill the pool for good. */
  private dropOtherSizes(own: readonly Uint8Array[]): void {
    for (const blocks of this.idle) {
      if (blocks === undefined || blocks === own) continue;
      for (const block of blocks) {
        this.idleBytes -= block.length;
        this.free?.(block);
      }
      blocks.length = 0;
    }
  }
}

/** The total size of all clients' queues, and their shared memory pool. */
export class QueueBudget {
  bytes = 0;

  constructor(readonly blocks = new BlockPool()) {}
}

function sizeFor(length: number): number {
  return length <= MIN_BLOCK_BYTES ? MIN_BLOCK_BYTES : 2 ** Math.ceil(Math.log2(length));
}
