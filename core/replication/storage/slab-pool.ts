import type { Clock, Timer } from '../../base/clock.js';
import { slabOf, type Slab } from './entries.js';

/** The longest entry wastes a quarter of a slab. */
export const FULL_SLAB_BYTES = 4 * 1024 * 1024;
/** A log that takes no slab for so long returns the memory. Its garbage is then too little to matter. */
const IDLE_MS = 30_000;

/**
 * Reuses the slabs of compacted entries. They live so long that only a full garbage collection would free them, and V8 begins one
 * whenever buffers have grown by the size of its heap.
 */
export class SlabPool {
  private readonly idle: ArrayBuffer[] = [];
  /** Created on first use, because recordings number the timers. */
  private timer: Timer | undefined;

  constructor(private readonly clock: Clock) {}

  /** Its contents are arbitrary. */
  take(): Slab {
    this.timer?.start(IDLE_MS);
    return { ...slabOf(new Uint8Array(this.idle.pop() ?? new ArrayBuffer(FULL_SLAB_BYTES))), isPooled: true };
  }

  /** Detaches all views of the slab, so that a mistaken use throws instead of reading later entries. */
  give({ bytes }: Slab): void {
    this.idle.push((bytes.buffer as ArrayBuffer).transfer());
    this.timer ??= this.clock.timer(() => this.idle.splice(0).forEach((buffer) => buffer.transfer(0)));
    this.timer.start(IDLE_MS);
  }
}
