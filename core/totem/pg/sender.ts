import { invariant } from '../../base/invariant.js';
import { CsError } from '../../base/errors.js';
import { Guarantee } from '../../base/ring.js';
import { MCAST_HEADER_BYTES, type RingPort } from '../srp/port.js';
import type { Assembly } from './assembly.js';
import type { PackingCounters } from './counters.js';
import { FillingFrame } from './filling-frame.js';
import { HeldFrames } from './held-frames.js';
import { LAST_FRAGMENT, fragmentBefore, maxMessageBytes, nextFragment, RESET } from './packet.js';

/**
 * A message that does not fit is started in the current frame only if this much room is left. Fragmentation costs every receiver a
 * copy, so small messages are not fragmented.
 */
const MIN_FRAGMENT_BYTES = 128;
/** A message of this length fills any room. Only frames of equal length leave in one GSO burst, which saves more than the copy costs. */
const LONG_MESSAGE_BYTES = 512;
/** Parts up to this length are copied byte by byte: that is cheaper than a call of TypedArray.set. */
const SHORT_PART_BYTES = 24;

const NO_PARTS: readonly Uint8Array[] = [];

/**
 * The sending half: copies messages straight into the frame being filled. Small messages share a frame, and large ones are fragmented
 * at frame boundaries. The next message is packed after the tail of a large one, which a Corosync 3.1.7 receiver accepts (its own
 * senders do the same with the tails of small parts).
 *
 * Between calls at most one frame is partly filled, its last message is complete, and a queue slot is reserved for it. Enqueueing that
 * frame therefore always succeeds and ends the chain of fragments, so the queue can be switched between any two calls.
 */
export class Sender {
  private readonly filling: FillingFrame;
  private readonly held: HeldFrames;
  private readonly frameBytes: number;
  private readonly maxLength: number;

  /** The message being fragmented: its prefix (part -1), its parts, and the copy position. */
  private prefix: Uint8Array = new Uint8Array(0);
  private parts = NO_PARTS;
  private part = 0;
  private partOffset = 0;

  /** The last message sent is within one frame. */
  private isLastWhole = false;

  /** The node on whose behalf the current message is sent; undefined for this node's own. */
  private name: number | undefined;

  /** Whether the transitional queue is active. */
  private transitional = false;
  /** Whether messages wait for the end of synchronization instead of being enqueued. */
  private holding = false;
  /** Slots in an empty queue. */
  private readonly capacity: number;
  /**
   * For the normal and the transitional queue: the frames needed to resend the head of any queued message. New messages leave this
   * much memory free; otherwise a resend could wait for memory held by the frames queued after it.
   */
  private readonly resendFrames = new Int32Array(2);
  /** Free slots of the normal queue while the transitional queue is active. */
  private normalSlots: number;

  /**
   * `reserveFrames` small frames are left free for incoming messages. Synchronization may use three quarters of them: its messages
   * must get through even if ordinary messages, which cannot be sent meanwhile, fill the memory.
   */
  constructor(
    private readonly port: RingPort,
    private readonly counters: PackingCounters,
    private readonly reserveFrames: number,
    private readonly littleEndian: boolean,
  ) {
    this.filling = new FillingFrame(port.frames, port.payloadBytes, littleEndian);
    this.held = new HeldFrames(port);
    this.frameBytes = MCAST_HEADER_BYTES + port.payloadBytes;
    this.maxLength = maxMessageBytes(port.payloadBytes);
    this.capacity = this.normalSlots = port.available;
  }

  /** Whether `multicast` would accept a message of `length` bytes, prefix included. */
  canTake(length: number): boolean {
    return length <= this.maxLength && (length <= this.filling.room || this.isRoomFor(length));
  }

  /**
   * Copies a message into frames, which are enqueued when they are full or the token arrives. Returns false, and copies nothing, if
   * the queue or the memory lacks room for all of them. Throws CS_ERR_TOO_BIG.
   */
  multicast(prefix: Uint8Array, parts: readonly Uint8Array[], guarantee: Guarantee): boolean {
    let length = prefix.length;
    for (let i = 0; i < parts.length; i++) length += parts[i]!.length;
    if (length <= this.filling.room) {
      let at = this.filling.add(length, guarantee);
      at = this.copyPart(prefix, at);
      for (let i = 0; i < parts.length; i++) at = this.copyPart(parts[i]!, at);
      this.isLastWhole = true;
    } else {
      if (length > this.maxLength) throw tooBig(length - prefix.length, this.maxLength - prefix.length);
      if (!this.isRoomFor(length)) {
        this.counters.refused++;
        return false;
      }
      this.checkLastMessage();
      this.prefix = prefix;
      this.parts = parts;
      this.part = -1;
      this.partOffset = 0;
      this.cut(length, guarantee);
      this.parts = NO_PARTS;
      this.isLastWhole = false;
    }
    this.counters.sent++;
    return true;
  }

  /**
   * Appends `parts` to message number `message`, and adds their length to the i32 at its offset `sizeAt`. Returns false, and changes
   * nothing, if another message has followed it, or if its frame is already enqueued or has no room.
   */
  lengthen(message: number, parts: readonly Uint8Array[], sizeAt: number): boolean {
    if (message !== this.counters.sent || !this.isLastWhole) return false;
    let length = 0;
    for (let i = 0; i < parts.length; i++) length += parts[i]!.length;
    const { filling, littleEndian } = this;
    if (length > filling.room) return false;
    const { at, chunk } = filling.lengthen(length);
    let to = at;
    for (let i = 0; i < parts.length; i++) to = this.copyPart(parts[i]!, to);
    const { view } = this.port.frames;
    view.setInt32(chunk + sizeAt, view.getInt32(chunk + sizeAt, littleEndian) + length, littleEndian);
    return true;
  }

  /**
   * Like `multicast`, on behalf of a node outside the ring. The message gets its own frames and fragment numbers. Also returns false
   * while messages are held until the end of synchronization.
   */
  multicastAs(name: number, prefix: Uint8Array, parts: readonly Uint8Array[], guarantee: Guarantee): boolean {
    if (this.holding) return false;
    this.flush();
    return this.as(name, () => {
      // No frame is being filled, so this begins one.
      const taken = this.multicast(prefix, parts, guarantee);
      this.flush();
      return taken;
    });
  }

  /**
   * Aborts, on every member, any unfinished message of a node outside the ring, whichever proxy sent it. Returns false if there is no
   * room for the reset frames now.
   */
  abortMessage(name: number): boolean {
    const { filling, port } = this;
    this.flush();
    if (this.holding || port.available < 2 || !this.isMemoryFor(2, this.reserveFrames >> 2)) return false;
    this.as(name, () => {
      // The first frame ends no message, so nothing is delivered if it happens to continue one. The second then cannot match.
      for (const fragmented of [1, 0]) {
        filling.open(port.frames.allocate(this.frameBytes), RESET.length, LAST_FRAGMENT);
        port.frames.bytes.set(RESET, filling.add(RESET.length, Guarantee.AGREED));
        this.close(fragmented);
      }
    });
    return true;
  }

  get hasPartialFrame(): boolean {
    return this.filling.frame >= 0 && !this.holding;
  }

  /** Enqueues the partly filled frame for this token visit, unless messages are being held. */
  tokenReceived(): void {
    this.checkLastMessage();
    if (this.holding) return;
    // The queue is empty, so no membership change can split a message.
    if (this.filling.frame < 0 && this.port.available === this.capacity) this.resendFrames[this.queue] = 0;
    this.flush();
  }

  /** Enqueues the partly filled frame. */
  flush(): void {
    if (this.filling.frame >= 0) this.close(0);
  }

  /** See RingPortListener.queueChanging. */
  queueChanging(transitional: boolean): void {
    this.flush();
    this.holding = false;
    if (transitional && !this.transitional) this.normalSlots = this.port.available;
    this.transitional = transitional;
  }

  /**
   * A new ring's synchronization begins. Its first message must begin a frame, not follow the tail of a message whose head new members
   * have not received. Frames held by an interrupted synchronization stay held.
   */
  beginSynchronization(): void {
    this.flush();
    this.holding = false;
  }

  /**
   * Holds further messages until `release`. This node's part of synchronization is queued, and a message that followed it in the
   * transitional queue could reach the members after they have switched assembly sets.
   */
  hold(): void {
    if (!this.transitional) return;
    this.flush();
    this.holding = true;
  }

  /** Moves the held frames to the normal queue, which is active again. */
  release(): void {
    this.held.enqueue();
  }

  /**
   * Prepends to the active queue a reset frame and a copy of the head of this node's unfinished message (see StreamRepair). Returns
   * false, and does nothing, if memory is short. The frames have the agreed guarantee even for a safe message: it is delivered with
   * its last frame, which waits for all earlier ones.
   */
  resendHead(head: Assembly, name?: number): boolean {
    this.flush();
    return this.as(name, () => this.prependHead(head));
  }

  private prependHead(head: Assembly): boolean {
    const { filling } = this;
    const { length, lastFragment } = head;
    const fragments = Math.ceil(length / filling.maxChunkBytes);
    if (!this.isMemoryFor(fragments + 1, this.reserveFrames >> 2)) return false;

    // Last fragment first, because each is prepended.
    for (let i = fragments - 1; i >= 0; i--) {
      const offset = i * filling.maxChunkBytes;
      const number = fragmentBefore(lastFragment, fragments - 1 - i);
      const chunk = head.buffer.bytes.subarray(offset, Math.min(length, offset + filling.maxChunkBytes));
      this.prepend(chunk, i === 0 ? 0 : fragmentBefore(number, 1), number);
    }
    this.prepend(RESET, nextFragment(lastFragment), 0);
    return true;
  }

  private prepend(chunk: Uint8Array, continuation: number, fragmented: number): void {
    const { filling, port } = this;
    const frame = port.frames.allocate(this.frameBytes);
    filling.open(frame, chunk.length, continuation);
    port.frames.bytes.set(chunk, filling.add(chunk.length, Guarantee.AGREED));
    port.prepend(frame, filling.finish(fragmented), Guarantee.AGREED, this.name);
  }

  private as<T>(name: number | undefined, send: () => T): T {
    this.name = name;
    try {
      return send();
    } finally {
      this.name = undefined;
    }
  }

  /** Releases the held frames. */
  discard(): void {
    this.held.discard();
  }

  /** The queue for new messages: 0 for the normal queue, 1 for the transitional one. */
  private get queue(): 0 | 1 {
    return this.transitional && !this.holding ? 1 : 0;
  }

  /** Frames that may be enqueued, the partly filled one included. */
  private get freeSlots(): number {
    return this.holding ? this.normalSlots - this.held.count : this.port.available;
  }

  /**
   * An exception during fragmentation leaves part of a message in the queue. The engine that sent it may catch that exception, so the
   * next token visit checks again before it sends anything.
   */
  private checkLastMessage(): void {
    invariant(this.parts === NO_PARTS, 'the last message was packed completely');
  }

  /** Whether there are queue slots and memory for a message that does not fit the frame being filled. */
  private isRoomFor(length: number): boolean {
    const { frame, room, maxChunkBytes } = this.filling;
    const cut = room >= minFragmentBytes(length) ? room : 0;
    const fresh = Math.ceil((length - cut) / maxChunkBytes);
    if (fresh + (frame < 0 ? 0 : 1) > this.freeSlots) return false;
    const minReserve = this.reserveFrames >> 2;
    const resendFrames = Math.max(this.resendFrames[this.queue]!, framesToResend(fresh, cut > 0));
    return this.isMemoryFor(
      fresh,
      Math.max(this.transitional ? minReserve : this.reserveFrames, resendFrames + minReserve),
      resendFrames,
    );
  }

  /** Whether `count` frames are free, plus `reserve` small or `large` large ones. */
  private isMemoryFor(count: number, reserve: number, large = 0): boolean {
    const { frames } = this.port;
    if (this.frameBytes <= frames.slotBytes) return frames.free - count >= reserve;
    return canAllocate(frames, this.frameBytes, count + large);
  }

  /** Copies a message that does not fit the frame being filled. The caller has checked `isRoomFor`. */
  private cut(length: number, guarantee: Guarantee): void {
    const { filling } = this;
    if (filling.frame >= 0 && filling.room < minFragmentBytes(length)) this.close(0);
    const cut = filling.frame >= 0;
    const fresh = Math.ceil((length - (cut ? filling.room : 0)) / filling.maxChunkBytes);
    this.resendFrames[this.queue] = Math.max(this.resendFrames[this.queue]!, framesToResend(fresh, cut));
    let fragment = 0;
    for (let rest = length; rest > 0;) {
      if (filling.frame < 0) {
        const frame = this.port.frames.allocate(this.frameBytes);
        filling.open(frame, Math.min(rest, filling.maxChunkBytes), fragment);
      }
      const chunk = Math.min(rest, filling.room);
      this.copyNext(filling.add(chunk, guarantee), chunk);
      rest -= chunk;
      if (rest > 0) {
        fragment = nextFragment(fragment);
        this.close(fragment);
      }
    }
    this.port.wantToken();
  }

  /** Completes the frame being filled, and enqueues or holds it. */
  private close(fragmented: number): void {
    const { frame, guarantee } = this.filling;
    const length = this.filling.finish(fragmented);
    if (this.holding) this.held.add(frame, length, guarantee);
    else this.port.enqueue(frame, length, guarantee, this.name);
  }

  /** Copies a whole part to `at` and returns the offset after it. */
  private copyPart(part: Uint8Array, at: number): number {
    const { bytes } = this.port.frames;
    const { length } = part;
    if (length > SHORT_PART_BYTES) bytes.set(part, at);
    else for (let i = 0; i < length; i++) bytes[at + i] = part[i]!;
    return at + length;
  }

  /** Copies the next `length` bytes of the message being fragmented. */
  private copyNext(at: number, length: number): void {
    for (let rest = length; rest > 0;) {
      const part = this.part < 0 ? this.prefix : this.parts[this.part]!;
      const size = Math.min(rest, part.length - this.partOffset);
      if (size === part.length) at = this.copyPart(part, at);
      else at = this.copyPart(part.subarray(this.partOffset, this.partOffset + size), at);
      rest -= size;
      this.partOffset += size;
      if (this.partOffset === part.length) {
        this.part++;
        this.partOffset = 0;
      }
    }
  }
}

function minFragmentBytes(messageBytes: number): number {
  return messageBytes < LONG_MESSAGE_BYTES ? MIN_FRAGMENT_BYTES : 1;
}

/** Whether `count` large frames are free. There are few, so they are counted by allocating them. */
function canAllocate(frames: RingPort['frames'], bytes: number, count: number): boolean {
  const taken: number[] = [];
  while (taken.length < count) {
    const frame = frames.allocate(bytes);
    if (frame < 0) break;
    taken.push(frame);
  }
  for (const frame of taken) frames.release(frame);
  return taken.length === count;
}

/** The most frames that `resendHead` needs for a message in `fresh` frames plus, if `cut`, one that was partly filled. */
function framesToResend(fresh: number, cut: boolean): number {
  return fresh > 1 || cut ? fresh + 1 : 0;
}

function tooBig(length: number, limit: number): CsError {
  return new CsError(
    'ERR_TOO_BIG',
    `${length} bytes are over the ring's limit of ${limit} for a message; send it in parts`,
  );
}
