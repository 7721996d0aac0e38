import type { FrameBuffers } from '../../platform/native.js';

/** The largest UDP payload, and so the slot size of a large frame. */
export const LARGE_FRAME_BYTES = 65536;
/** A flag beside the hold count in `FrameBuffers.held`: the owner has released the frame while it was held. */
const HELD_RELEASED = 0x80;

/**
 * The memory for all frames of one node, owned by its driver. A frame is a number; its bytes are at `offsetOf(frame)` of `bytes`. The
 * driver writes received frames here, where they are read in place; outgoing frames are filled here once. A frame has one owner at a
 * time, which passes it on or releases it exactly once.
 *
 * A driver may hold a frame that it still reads. If the frame is released meanwhile, it becomes free when the driver drops it.
 *
 * The free stacks are plain shared memory. Native code and JavaScript run in turn on one thread, so allocating or releasing a frame
 * needs no native call.
 */
export class FrameMemory {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  readonly slotBytes: number;
  /** The underlying buffers. Code that shares them allocates from the same free stacks. */
  readonly lent: FrameBuffers;
  private readonly slots: number;
  private readonly largeBase: number;
  private readonly freeSmall: Int32Array;
  private readonly freeLarge: Int32Array;
  private readonly held: Uint8Array;

  constructor(buffers: FrameBuffers) {
    this.bytes = new Uint8Array(buffers.arena);
    this.view = new DataView(buffers.arena);
    this.slotBytes = buffers.slotBytes;
    this.lent = buffers;
    this.slots = buffers.slots;
    this.largeBase = buffers.slots * buffers.slotBytes;
    this.freeSmall = buffers.freeSmall;
    this.freeLarge = buffers.freeLarge;
    this.held = buffers.held;
  }

  /** Plain JavaScript memory with every frame free, for the simulator and the tests. */
  static create(slotBytes: number, slots: number, largeSlots: number): FrameMemory {
    const arena = new ArrayBuffer(slots * slotBytes + largeSlots * LARGE_FRAME_BYTES);
    const freeSmall = new Int32Array(slots + 1);
    const freeLarge = new Int32Array(largeSlots + 1);
    for (let i = 0; i < slots; i++) freeSmall[i + 1] = slots - 1 - i;
    for (let i = 0; i < largeSlots; i++) freeLarge[i + 1] = slots + largeSlots - 1 - i;
    freeSmall[0] = slots;
    freeLarge[0] = largeSlots;
    const held = new Uint8Array(slots + largeSlots);
    return new FrameMemory({ arena, freeSmall, freeLarge, slotBytes, slots, largeSlots, held });
  }

  /** Allocates a frame with room for `length` bytes (at most LARGE_FRAME_BYTES); -1 if none is free. */
  allocate(length: number): number {
    const stack = length <= this.slotBytes ? this.freeSmall : this.freeLarge;
    const count = stack[0]!;
    if (count === 0 || length > LARGE_FRAME_BYTES) return -1;
    stack[0] = count - 1;
    return stack[count]!;
  }

  release(frame: number): void {
    if (this.held[frame] !== 0) {
      this.held[frame]! |= HELD_RELEASED;
      return;
    }
    this.putBack(frame);
  }

  protected putBack(frame: number): void {
    const stack = frame < this.slots ? this.freeSmall : this.freeLarge;
    const count = stack[0]! + 1;
    stack[count] = frame;
    stack[0] = count;
  }

  /** For drivers in JavaScript; native drivers update `held` directly. */
  hold(frame: number): void {
    this.held[frame]!++;
  }

  drop(frame: number): void {
    if (--this.held[frame]! !== HELD_RELEASED) return;
    this.held[frame] = 0;
    this.putBack(frame);
  }

  offsetOf(frame: number): number {
    return frame < this.slots ? frame * this.slotBytes : this.largeBase + (frame - this.slots) * LARGE_FRAME_BYTES;
  }

  isLarge(frame: number): boolean {
    return frame >= this.slots;
  }

  /** False if more frames are free than exist, which means that one was released twice. */
  get isWhole(): boolean {
    return this.freeSmall[0]! <= this.slots && this.freeLarge[0]! <= this.lent.largeSlots;
  }

  /** The number of free small frames, on which back-pressure is based. */
  get free(): number {
    return this.freeSmall[0]!;
  }
}
