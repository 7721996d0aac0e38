import { FrameMemory } from '../../totem/net/frame-memory.js';
import type { FrameBuffers } from '../../platform/native.js';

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

  /** Reports a broken rule, which is a bug of the engine. */
  misused: ((text: string) => void) | undefined;
  /** The same memory as `bytes`. */
  readonly words: Int32Array;
  private readonly taken: Uint8Array;
  private readonly loans: Lent[] = [];
  private loanCount = 0;
  private highest = -1;

  /** @param pool the idle arenas of this size */
  private constructor(
    buffers: FrameBuffers,
    private readonly pool: SimFrameMemory[],
  ) {
    super(buffers);
    this.words = new Int32Array(buffers.arena);
    this.taken = new Uint8Array(buffers.slots + buffers.largeSlots);
  }

  /** Large frames are hardly used: one is for the token (single-ring.ts), one is spare. */
  static take(slotBytes: number, slots: number, largeSlots = 2): SimFrameMemory {
    const key = `${slotBytes} ${slots} ${largeSlots}`;
    const pool = this.idle.get(key) ?? [];
    this.idle.set(key, pool);
    return pool.pop() ?? new SimFrameMemory(FrameMemory.create(slotBytes, slots, largeSlots).lent, pool);
  }

  override allocate(length: number): number {
    const frame = super.allocate(length);
    if (frame < 0) return frame;
    this.taken[frame] = 1;
    if (frame < this.lent.slots && frame > this.highest) this.highest = frame;
    return frame;
  }

  override release(frame: number): void {
    if (this.taken[frame] !== 1) return this.misused?.('released a frame that was not in use');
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
      if (!isSame) this.misused?.('changed a frame while it was being sent');
      this.drop(frame);
    }
    this.loanCount = 0;
  }

  /** For the next node; this one is gone. */
  recycle(): void {
    const { slots, largeSlots, slotBytes, freeSmall, freeLarge } = this.lent;
    this.bytes.fill(0, 0, (this.highest + 1) * slotBytes);
    this.bytes.fill(0, slots * slotBytes);
    for (let i = 0; i < slots; i++) freeSmall[i + 1] = slots - 1 - i;
    for (let i = 0; i < largeSlots; i++) freeLarge[i + 1] = slots + largeSlots - 1 - i;
    freeSmall[0] = slots;
    freeLarge[0] = largeSlots;
    this.taken.fill(0);
    this.misused = undefined;
    this.loanCount = 0;
    this.lent.held.fill(0);
    this.highest = -1;
    this.pool.push(this);
  }
}
