import { LARGE_FRAME_BYTES } from '../net/frame-memory.js';
import type { FrameMemory } from '../net/frame-memory.js';
import type { DuplicateWindow } from './duplicates.js';
import type { KnetPacket } from './packet.js';

/** Maximum partial messages per host, and the number of newer messages after which a partial one is dropped. */
const HALVES_MOST = 32;

/** A partly received message. */
interface Half {
  readonly seq: number;
  readonly fragments: number;
  /** One flag per fragment, indexed from 1. */
  readonly has: Uint8Array;
  readonly frame: number;
  missing: number;
  /** The size of every fragment but the last. 0 if only the last has arrived, which then waits at the end of the frame. */
  pieceBytes: number;
  lastBytes: number;
}

/** Reassembles one host's messages from fragments that arrive in any order. */
export class Assembly {
  private readonly halves: Half[] = [];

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
    this.giveUpOld();
    const isLast = fragment === fragments;
    const half =
      this.halves.find((one) => one.seq === seq) ??
      this.begin(seq, fragments, isLast ? LARGE_FRAME_BYTES : Math.min(fragments * length, LARGE_FRAME_BYTES));
    if (half === undefined || !this.fits(half, fragments, fragment, length)) return -1;
    const { bytes } = this.frames;
    const at = this.frames.offsetOf(half.frame);
    if (isLast) half.lastBytes = length;
    else if (half.pieceBytes === 0) {
      half.pieceBytes = length;
      // The last fragment arrived first, and its offset is known only now.
      if (half.lastBytes > 0) {
        const end = at + LARGE_FRAME_BYTES;
        bytes.copyWithin(at + (fragments - 1) * length, end - half.lastBytes, end);
      }
    }
    const place = isLast && half.pieceBytes === 0 ? LARGE_FRAME_BYTES - length : (fragment - 1) * half.pieceBytes;
    bytes.copyWithin(at + place, offset, offset + length);
    half.has[fragment] = 1;
    if (--half.missing > 0) return -1;
    this.halves.splice(this.halves.indexOf(half), 1);
    this.bytes = (fragments - 1) * half.pieceBytes + half.lastBytes;
    return this.inSmallest(half.frame, at);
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
    for (const { frame } of this.halves.splice(0)) this.frames.release(frame);
  }

  /** `room` is the maximum message size. The last fragment does not reveal the size of the others. */
  private begin(seq: number, fragments: number, room: number): Half | undefined {
    if (this.halves.length === HALVES_MOST) this.frames.release(this.halves.shift()!.frame);
    const frame = this.frames.allocate(room);
    if (frame < 0) return undefined;
    const has = new Uint8Array(fragments + 1);
    const half = { seq, fragments, has, frame, missing: fragments, pieceBytes: 0, lastBytes: 0 };
    this.halves.push(half);
    return half;
  }

  /** All fragments but the last have the same length, and together they must fit a frame. */
  private fits(half: Half, fragments: number, fragment: number, length: number): boolean {
    if (fragments !== half.fragments || half.has[fragment] !== 0 || length === 0) return false;
    const isLast = fragment === fragments;
    const pieceBytes = isLast ? half.pieceBytes : length;
    if (!isLast && half.pieceBytes !== 0 && length !== half.pieceBytes) return false;
    const lastBytes = isLast ? length : half.lastBytes;
    if (pieceBytes !== 0 && lastBytes > pieceBytes) return false;
    return (fragments - 1) * pieceBytes + lastBytes <= LARGE_FRAME_BYTES;
  }

  private giveUpOld(): void {
    for (let i = this.halves.length - 1; i >= 0; i--) {
      if (this.window.newerThan(this.halves[i]!.seq) <= HALVES_MOST) continue;
      this.frames.release(this.halves[i]!.frame);
      this.halves.splice(i, 1);
    }
  }
}
