import { FrameMemory, LARGE_FRAME_BYTES } from '../net/frame-memory.js';
import type { FrameBuffers } from '../platform/native.js';

/** Words that are poisoned when a frame is released, to expose a use after free; more than any header. */
const POISON_WORDS = 16;
const POISON = 0xdbdbdbdb | 0;
/** Words of a lent frame that are checked for changes; more than any header. */
const WATCHED_WORDS = 16;

/** A frame that was sent, with its first words at that time. */
interface Lent {
  frame: number;
  readonly words: Int32Array;
}

/**
 * Frame memory that checks the ownership rules: a frame is released exactly once and not read afterwards, and a multicast frame is not
 * written while an RDMA card may read it. Arenas are large and a run has many node incarnations, so `recycle` clears them for reuse.
 */
export class SimFrameMemory extends FrameMemory {
  private static readonly idle = new Map<string, SimFrameMemory[]>();

  /** Frames that were released without being in use: each is a bug of the engine. */
  wrongReleases = 0;
  /** Frames that were changed while they were lent: each is a bug of the engine, too. */
  wrongWrites = 0;
  /** The same memory as `bytes`. */
  readonly words: Int32Array;
  private readonly taken: Uint8Array;
  private readonly loans: Lent[] = [];
  private loanCount = 0;
  private highest = -1;

  private constructor(
    private readonly buffers: FrameBuffers,
    private readonly key: string,
  ) {
    super(buffers);
    this.words = new Int32Array(buffers.arena);
    this.taken = new Uint8Array(buffers.slots + buffers.largeSlots);
  }

  static take(slotBytes: number, slots: number, largeSlots: number): SimFrameMemory {
    const key = `${slotBytes} ${slots} ${largeSlots}`;
    const idle = this.idle.get(key)?.pop();
    if (idle !== undefined) return idle;
    const buffers: FrameBuffers = {
      arena: new ArrayBuffer(slots * slotBytes + largeSlots * LARGE_FRAME_BYTES),
      freeSmall: new Int32Array(slots + 1),
      freeLarge: new Int32Array(largeSlots + 1),
      slotBytes,
      slots,
      largeSlots,
      held: new Uint8Array(slots + largeSlots),
    };
    const memory = new SimFrameMemory(buffers, key);
    memory.clear();
    return memory;
  }

  override allocate(length: number): number {
    const frame = super.allocate(length);
    if (frame < 0) return frame;
    this.taken[frame] = 1;
    if (frame < this.buffers.slots && frame > this.highest) this.highest = frame;
    return frame;
  }

  override release(frame: number): void {
    if (this.taken[frame] !== 1) {
      this.wrongReleases++;
      return;
    }
    this.taken[frame] = 0;
    super.release(frame);
  }

  protected override putBack(frame: number): void {
    const first = this.offsetOf(frame) >> 2;
    for (let i = 0; i < POISON_WORDS; i++) this.words[first + i] = POISON;
    super.putBack(frame);
  }

  /** Lends a frame to a card, which reads it at some time until the frames are taken back. */
  lend(frame: number): void {
    const lent = (this.loans[this.loanCount++] ??= { frame, words: new Int32Array(WATCHED_WORDS) });
    lent.frame = frame;
    const first = this.offsetOf(frame) >> 2;
    for (let i = 0; i < WATCHED_WORDS; i++) lent.words[i] = this.words[first + i]!;
    this.hold(frame);
  }

  takeBack(): void {
    for (let at = 0; at < this.loanCount; at++) {
      const { frame, words } = this.loans[at]!;
      const first = this.offsetOf(frame) >> 2;
      let isSame = true;
      for (let i = 0; i < WATCHED_WORDS; i++) isSame &&= words[i] === this.words[first + i];
      if (!isSame) this.wrongWrites++;
      this.drop(frame);
    }
    this.loanCount = 0;
  }

  /** For the next node; this one is gone. */
  recycle(): void {
    this.clear();
    const list = SimFrameMemory.idle.get(this.key);
    if (list === undefined) SimFrameMemory.idle.set(this.key, [this]);
    else list.push(this);
  }

  private clear(): void {
    const { slots, largeSlots, slotBytes, freeSmall, freeLarge } = this.buffers;
    this.bytes.fill(0, 0, (this.highest + 1) * slotBytes);
    this.bytes.fill(0, slots * slotBytes);
    for (let i = 0; i < slots; i++) freeSmall[i + 1] = slots - 1 - i;
    for (let i = 0; i < largeSlots; i++) freeLarge[i + 1] = slots + largeSlots - 1 - i;
    freeSmall[0] = slots;
    freeLarge[0] = largeSlots;
    this.taken.fill(0);
    this.wrongReleases = this.wrongWrites = 0;
    this.loanCount = 0;
    this.buffers.held.fill(0);
    this.highest = -1;
  }
}
