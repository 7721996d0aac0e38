import type { Clock } from '../../../base/clock.js';
import type { Position, RingId } from '../../../base/ring.js';
import type { Writer } from '../../../base/writer.js';
import { isAfter, type Place } from '../../../replication/order-log/place.js';
import type { OrderChunk, Section } from '../../../replication/order-log/order-log.js';
import { EntryWriter, type EntryType } from '../link/entries.js';

/** The frame number of an entry that precedes the first message of its ring. */
export const AT_BEGIN = -1;
/** Entries go to the server at this interval or at this size, because the token passes much more often. */
const FLUSH_MS = 1;
const FLUSH_BYTES = 64 << 10;

export interface OrderTapOptions {
  readonly clock: Clock;
  readonly position: () => Position;
  /** Calls the listener once, after the next token. */
  readonly afterToken: (listener: () => void) => void;
  /** A frame with which a chunk has to end. `tell` then moves it. */
  readonly border?: () => number | undefined;
  readonly tell: (chunk: OrderChunk) => void;
}

/**
 * Records the ordered entries for satellites, and passes them on once every ring member has received them. Any surviving member then
 * has the same entries up to that point.
 *
 * The last entries of a ring may not be known to be on all members. They go out atomically with the ring change (the "step").
 */
export class OrderTap {
  private writer = new EntryWriter();
  private frames: number[] = [];
  private ends: number[] = [];
  private sections: Section[] = [];
  /** CPG has not synchronized the current ring yet, or not all members are known to have done so. */
  private isStep = false;
  /** The frame that completed the step. */
  private completedAt: number | undefined;
  /** The members of the current ring have compared what they received from satellites. */
  private isCompared = false;
  /** Satellites from which other nodes had received more than this node when they merged. */
  private unheard = new Set<number>();
  private waits = false;
  private flushedAt = -Infinity;
  /** The end of the last chunk. */
  private told: Place | undefined;

  constructor(private readonly options: OrderTapOptions) {}

  /** Called when a new ring is installed. */
  begin(ringId: RingId): void {
    this.sections.push({ ringId, first: this.frames.length });
    this.isStep = true;
    this.completedAt = undefined;
    this.isCompared = false;
  }

  /** CPG has synchronized the ring. The entries of the current message end the step. */
  completed(): void {
    const at = this.options.position().highDelivered;
    this.completedAt = at;
    const { first } = this.sections.at(-1)!;
    this.frames.forEach((frame, i) => {
      if (i >= first && frame === AT_BEGIN) this.frames[i] = at;
    });
  }

  /** The nodes have compared what they received from satellites. This node lacks messages of those in `unheard`. */
  compared(unheard: readonly number[]): void {
    this.isCompared = true;
    for (const satellite of unheard) this.unheard.add(satellite);
  }

  add(type: EntryType, write: (body: Writer) => void, fn = 0): void {
    const { length } = this.writer.add(type, write, fn);
    // Until the comparison, each side of a merge has entries of its own, which belong to its step.
    const isOfStep = this.isStep && (this.completedAt === undefined || !this.isCompared);
    this.frames.push(isOfStep ? (this.completedAt ?? AT_BEGIN) : this.options.position().highDelivered);
    this.ends.push(length);
    this.await();
  }

  /** The position up to which all entries have been passed on, or undefined before the first chunk. */
  get place(): Place | undefined {
    this.flush();
    if (this.isStep || this.frames.length > 0 || this.told === undefined) return this.told;
    const frame = this.settled;
    if (isAfter(frame, this.told.frame)) this.told = { ringId: this.told.ringId, frame };
    return this.told;
  }

  /** The frame of the last entry, until that is passed on. */
  get lastFrame(): number | undefined {
    return this.frames.at(-1);
  }

  private get settled(): number {
    const { safeThrough, highDelivered } = this.options.position();
    return isAfter(safeThrough, highDelivered) ? highDelivered : safeThrough;
  }

  private await(): void {
    if (this.waits) return;
    this.waits = true;
    this.options.afterToken(() => {
      this.waits = false;
      const { clock } = this.options;
      if (this.writer.length >= FLUSH_BYTES || clock.now() - this.flushedAt >= FLUSH_MS) this.flush();
      if (this.frames.length > 0) this.await();
    });
  }

  private flush(): void {
    const through = this.isStep ? this.stepEnd : this.settled;
    if (through === undefined) return;
    let border;
    while ((border = this.options.border?.()) !== undefined && isAfter(through, border) && this.flushThrough(border));
    this.flushThrough(through);
  }

  /** Returns false if there was no entry to pass on. */
  private flushThrough(through: number): boolean {
    const first = this.isStep ? this.sections.at(-1)!.first : 0;
    let count = this.frames.length;
    while (count > first && this.frames[count - 1] !== AT_BEGIN && isAfter(this.frames[count - 1]!, through)) count--;
    if (count > 0) this.give(count, through);
    return count > 0;
  }

  /** The last frame of the step, which is the same on all nodes. Undefined while the step cannot be relayed. */
  private get stepEnd(): number | undefined {
    const { completedAt, isCompared } = this;
    return isCompared && completedAt !== undefined && !isAfter(completedAt, this.settled) ? completedAt : undefined;
  }

  private give(count: number, through: number): void {
    const { writer, isStep, frames, ends } = this;
    const bytes = writer.bytes.slice(0, ends[count - 1]);
    const { ringId } = this.sections.at(-1)!;
    const chunk = {
      sections: this.sections,
      isStep,
      unheard: [...this.unheard],
      through,
      // No reader has a position in a ring whose synchronization did not complete.
      frames: Uint32Array.from(frames.slice(0, count), (frame) => Math.max(0, frame)),
      ends: Uint32Array.from(ends.slice(0, count)),
      bytes,
    };
    const rest = writer.bytes.slice(bytes.length);
    this.writer = new EntryWriter().put(rest);
    this.frames = frames.slice(count);
    this.ends = ends.slice(count).map((end) => end - bytes.length);
    this.sections = [{ ringId, first: 0 }];
    this.isStep = false;
    this.unheard.clear();
    this.told = { ringId, frame: through };
    this.flushedAt = this.options.clock.now();
    this.options.tell(chunk);
  }
}
