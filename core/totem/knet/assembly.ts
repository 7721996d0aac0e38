import { LARGE_FRAME_BYTES, type FrameMemory } from '../net/frame-memory.js';
import type { DuplicateWindow } from './duplicates.js';
import type { KnetPacket } from './packet.js';

/** Maximum partial messages per host, and the number of newer messages after which a partial one is dropped. */
const MAX_PARTIALS = 32;

/** A partly received message. */
interface PartialMessage {
  readonly seq: number;
  readonly fragments: number;
  /** One flag per fragment, indexed from 1. */
  readonly has: boolean[];
  readonly frame: number;
  missing: number;
  /** The size of every fragment but the last. 0 if only the last has arrived, which then waits at the end of the frame. */
  fragmentBytes: number;
  lastBytes: number;
}

/** Reassembles one host's messages from fragments that arrive in any order. */
export class Assembly {
  private readonly partials: PartialMessage[] = [];

  constructor(
    private readonly frames: FrameMemory,
    private readonly window: DuplicateWindow,
  ) {}

  /** Bytes of the message that `take` completed. */
  bytes = 0;

  /**
   * Adds the fragment that `packet` describes, `length` bytes at `offset` of the frame memory. Returns the frame with the complete
   * message, which the caller then owns; -1 if fragments are missing or this one is inconsistent.
   */
  take({ seq, fragments, fragment }: KnetPacket, offset: number, length: number): number {
    this.dropStale();
    return this.add(seq, fragments, fragment, offset, length);
  }

  /**
   * Like `take`, for the `length` bytes of a run (see PacketBatch) whose first fragment `packet` describes. It takes over the run's
   * frame, which becomes the message's if the run begins the message.
   */
  takeRun({ seq, fragments, fragment }: KnetPacket, frame: number, length: number, fragmentBytes: number): number {
    this.dropStale();
    const at = this.frames.offsetOf(frame);
    const count = Math.ceil(length / fragmentBytes);
    if (fragment === 1 && this.find(seq) === undefined) {
      if (count === fragments) return this.complete(frame, length);
      const partial = this.begin(seq, fragments, frame);
      partial.has.fill(true, 1, count + 1);
      partial.missing -= count;
      partial.fragmentBytes = fragmentBytes;
      return -1;
    }
    let whole = -1;
    for (let i = 0; i < count && whole < 0; i++) {
      const offset = i * fragmentBytes;
      whole = this.add(seq, fragments, fragment + i, at + offset, Math.min(fragmentBytes, length - offset));
    }
    this.frames.release(frame);
    return whole;
  }

  private add(seq: number, fragments: number, fragment: number, offset: number, length: number): number {
    const isLast = fragment === fragments;
    let partial = this.find(seq);
    if (partial === undefined) {
      // The last fragment does not reveal the size of the others.
      const frame = this.frames.allocate(isLast ? LARGE_FRAME_BYTES : Math.min(fragments * length, LARGE_FRAME_BYTES));
      if (frame < 0) return -1;
      partial = this.begin(seq, fragments, frame);
    }
    if (!this.fits(partial, fragments, fragment, length)) return -1;
    const { bytes } = this.frames;
    const at = this.frames.offsetOf(partial.frame);
    if (isLast) partial.lastBytes = length;
    else if (partial.fragmentBytes === 0) {
      partial.fragmentBytes = length;
      // The last fragment arrived first, and its offset is known only now.
      if (partial.lastBytes > 0) {
        const end = at + LARGE_FRAME_BYTES;
        bytes.copyWithin(at + (fragments - 1) * length, end - partial.lastBytes, end);
      }
    }
    const place =
      isLast && partial.fragmentBytes === 0 ? LARGE_FRAME_BYTES - length : (fragment - 1) * partial.fragmentBytes;
    bytes.copyWithin(at + place, offset, offset + length);
    partial.has[fragment] = true;
    if (--partial.missing > 0) return -1;
    this.partials.splice(this.partials.indexOf(partial), 1);
    return this.complete(partial.frame, (fragments - 1) * partial.fragmentBytes + partial.lastBytes);
  }

  private complete(frame: number, bytes: number): number {
    this.bytes = bytes;
    return this.inSmallest(frame, this.frames.offsetOf(frame));
  }

  /** Newest first, because fragments usually arrive in order. Contains no closure, which would be allocated for each of them. */
  private find(seq: number): PartialMessage | undefined {
    for (let i = this.partials.length - 1; i >= 0; i--) if (this.partials[i]!.seq === seq) return this.partials[i];
    return undefined;
  }

  /** Moves a message to a small frame if it fits, because large frames are scarce and the ring keeps a message for a while. */
  private inSmallest(frame: number, at: number): number {
    const { frames } = this;
    if (this.bytes > frames.slotBytes || !frames.isLarge(frame)) return frame;
    const small = frames.allocate(this.bytes);
    if (small < 0) return frame;
    frames.bytes.copyWithin(frames.offsetOf(small), at, at + this.bytes);
    frames.release(frame);
    return small;
  }

  /** Drops all partial messages; called when the host becomes unreachable. */
  reset(): void {
    for (const { frame } of this.partials.splice(0)) this.frames.release(frame);
  }

  private begin(seq: number, fragments: number, frame: number): PartialMessage {
    if (this.partials.length === MAX_PARTIALS) this.frames.release(this.partials.shift()!.frame);
    const has = new Array<boolean>(fragments + 1).fill(false);
    const partial = { seq, fragments, has, frame, missing: fragments, fragmentBytes: 0, lastBytes: 0 };
    this.partials.push(partial);
    return partial;
  }

  /** All fragments but the last have the same length, and together they must fit a frame. */
  private fits(partial: PartialMessage, fragments: number, fragment: number, length: number): boolean {
    if (fragments !== partial.fragments || partial.has[fragment] !== false || length === 0) return false;
    const isLast = fragment === fragments;
    const fragmentBytes = isLast ? partial.fragmentBytes : length;
    if (!isLast && partial.fragmentBytes !== 0 && length !== partial.fragmentBytes) return false;
    const lastBytes = isLast ? length : partial.lastBytes;
    if (fragmentBytes !== 0 && lastBytes > fragmentBytes) return false;
    return (fragments - 1) * fragmentBytes + lastBytes <= LARGE_FRAME_BYTES;
  }

  private dropStale(): void {
    for (let i = this.partials.length - 1; i >= 0; i--) {
      if (this.window.newerThan(this.partials[i]!.seq) <= MAX_PARTIALS) continue;
      this.frames.release(this.partials[i]!.frame);
      this.partials.splice(i, 1);
    }
  }
}
