import { aligned } from '../list.js';
import { CHUNK_HEADER_WORDS, CHUNK_ROOM_BYTES, HeaderWord, Magic } from './layout.js';

/** The memory of one ring: both files, mapped. */
export interface RingMemory {
  /** The header file. */
  readonly header: ArrayBuffer;
  /** The data. Its length is the one known at creation, and is never read from shared memory. */
  readonly data: ArrayBuffer;
  /** The number of leading data bytes that are allocated; all if missing. */
  readonly backed?: number;
  /** Allocates at least up to `end`, if memory is available. Returns the number of leading bytes that are allocated. */
  back?(end: number): number;
}

/** Up to this length a part is copied byte by byte: that is cheaper than a call of TypedArray.set. */
const SHORT_PART_BYTES = 24;
/** The offset of a message's length field, in words. */
const MESSAGE_SIZE_WORD = 2;

/** The results of `RingReader.peek` that are not a length. */
export const BAD_CHUNK = -1;

/** Views of a ring's memory, and the code common to reader and writer. The peer can write any of the memory at any time. */
abstract class Ring {
  readonly ring: Uint8Array;
  protected readonly header: Int32Array;
  protected readonly words: Int32Array;
  /** Words in the ring. */
  protected readonly size: number;
  /** The word at which this side's next chunk begins. */
  protected at = 0;

  constructor(memory: RingMemory) {
    this.ring = new Uint8Array(memory.data);
    this.words = new Int32Array(memory.data);
    this.header = new Int32Array(memory.header, 0, Math.floor(memory.header.byteLength / 4));
    this.size = this.words.length;
  }

  /** The byte at which this side's next chunk begins. */
  get position(): number {
    return 4 * this.at;
  }

  protected next(at: number, length: number): number {
    return (at + CHUNK_HEADER_WORDS + ((length + 3) >>> 2)) % this.size;
  }

  protected magicAt(at: number): number {
    return (at + 1) % this.size;
  }
}

/**
 * The writing side of a ring. It keeps its own write pointer. The only shared word that it reads is the peer's read pointer, which it
 * validates.
 */
export class RingWriter extends Ring {
  /** The peer has stored an invalid read pointer. */
  broken = false;
  /** The free bytes after `at` when the peer's read pointer was last read. The peer can only increase them. */
  private known = 0;
  /** The allocated leading bytes. The peer could be killed if it touched others. */
  private backed: number;
  /** The last message written: its offset, its length, and its header if data may be appended to it. */
  private last = 0;
  private lastLength = 0;
  private lastHead: Uint8Array | undefined;

  constructor(private readonly memory: RingMemory) {
    super(memory);
    this.backed = memory.backed ?? memory.data.byteLength;
  }

  /** Longest message that an empty ring has room for. */
  get maxBytes(): number {
    return this.size * 4 - CHUNK_ROOM_BYTES;
  }

  get isEmpty(): boolean {
    return Atomics.load(this.header, HeaderWord.READ) === this.at;
  }

  /** Bytes free for the next chunk, its header included; 0 when broken. */
  free(): number {
    const reader = Atomics.load(this.header, HeaderWord.READ);
    if (reader < 0 || reader >= this.size) {
      this.broken = true;
      return 0;
    }
    // A gap is always left, so equal pointers mean an empty ring.
    if (this.at === reader) return this.size * 4;
    const ahead = reader > this.at ? reader - this.at : reader - this.at + this.size;
    return (ahead - 1) * 4;
  }

  /**
   * Writes one message; returns false, and changes nothing, if there is no room. The caller posts the semaphore, which publishes the
   * message. With `joined`, the first part is the header alone, and `join` may append to the message.
   */
  write(parts: readonly Uint8Array[], joined = false): boolean {
    let length = 0;
    for (const part of parts) length += part.length;
    if (!this.hasRoom(length + CHUNK_ROOM_BYTES)) return false;
    const { at, words } = this;
    if (!this.hasMemory(at, length)) return false;
    const magic = this.magicAt(at);
    let to = ((at + CHUNK_HEADER_WORDS) % this.size) * 4;
    for (const part of parts) to = this.put(part, to);
    words[at] = length;
    words[magic] = Magic.COMPLETE;
    this.last = at;
    this.lastLength = length;
    this.lastHead = joined ? parts[0] : undefined;
    this.at = this.next(at, length);
    this.known -= 4 * (CHUNK_HEADER_WORDS + ((length + 3) >>> 2));
    this.header[HeaderWord.WRITE] = this.at;
    return true;
  }

  /**
   * Appends the parts after the header to the last message, up to a total of `limit` bytes. That message's semaphore must not have
   * been posted yet. Returns false, and changes nothing, if it has another header, is not joinable, or there is no room.
   */
  join(parts: readonly Uint8Array[], limit: number): boolean {
    if (parts[0] !== this.lastHead) return false;
    const { last, lastLength, words } = this;
    const start = aligned(lastLength);
    let length = start;
    for (let i = 1; i < parts.length; i++) length += parts[i]!.length;
    if (length > limit) return false;
    const more = 4 * (((length + 3) >>> 2) - ((lastLength + 3) >>> 2));
    if (!this.hasRoom(more + CHUNK_ROOM_BYTES) || !this.hasMemory(last, length)) return false;
    let to = (4 * (last + CHUNK_HEADER_WORDS) + start) % this.ring.length;
    for (let i = 1; i < parts.length; i++) to = this.put(parts[i]!, to);
    words[last] = length;
    words[(last + CHUNK_HEADER_WORDS + MESSAGE_SIZE_WORD) % this.size] = length;
    this.lastLength = length;
    this.at = this.next(last, length);
    this.known -= more;
    this.header[HeaderWord.WRITE] = this.at;
    return true;
  }

  /** The byte up to which a caller may write chunks itself, from `position` on. It then calls `advanceTo`. */
  contiguousEnd(): number {
    const gap = CHUNK_ROOM_BYTES - 4 * CHUNK_HEADER_WORDS;
    return Math.max(0, Math.min(this.position + this.free() - gap, this.backed, this.ring.length));
  }

  advanceTo(position: number): void {
    if (position === this.position) return;
    this.at = (position / 4) % this.size;
    this.known = 0;
    this.lastHead = undefined;
    this.header[HeaderWord.WRITE] = this.at;
  }

  /** Allocates memory for a message of `length` bytes at word `at`. Returns false if none is available. */
  private hasMemory(at: number, length: number): boolean {
    const end = Math.min(4 * (at + CHUNK_HEADER_WORDS) + length, 4 * this.size);
    return end <= this.backed || end <= (this.backed = this.memory.back!(end));
  }

  private hasRoom(bytes: number): boolean {
    if (this.known >= bytes) return true;
    const free = this.free();
    // One word of an empty ring stays free.
    this.known = Math.min(free, 4 * (this.size - 1));
    return free >= bytes;
  }

  /** Copies a part to byte `to`, wrapping around at the ring's end. Returns the offset for the next part. */
  private put(part: Uint8Array, to: number): number {
    const { ring } = this;
    const { length } = part;
    const over = to + length - ring.length;
    if (over <= 0) {
      if (length > SHORT_PART_BYTES) ring.set(part, to);
      else for (let i = 0; i < length; i++) ring[to + i] = part[i]!;
      return to + length;
    }
    ring.set(part.subarray(0, part.length - over), to);
    ring.set(part.subarray(part.length - over));
    return over;
  }
}

/** An idle buffer for the contiguous copy of a message that wraps around the end of its ring. Rings are long, so one is enough. */
let spare: Uint8Array | undefined;

/** The reading side of a ring. It keeps its own read pointer, and reads only a chunk's two header words from shared memory. */
export class RingReader extends Ring {
  /** The message selected by `peek`: its memory, a view of all that memory, its offset and its length. */
  bytes: Uint8Array;
  data: DataView;
  offset = 0;
  length = 0;
  private readonly whole: DataView;
  /** Semaphore units already taken for messages that have not been read yet. */
  private taken = 0;

  constructor(memory: RingMemory) {
    super(memory);
    this.bytes = this.ring;
    this.data = this.whole = new DataView(memory.data);
  }

  /** The number of pending messages, according to the peer. */
  get waiting(): number {
    return this.taken + Math.max(0, Atomics.load(this.header, HeaderWord.SEMAPHORE));
  }

  /** Their size, according to the peer. */
  get waitingBytes(): number {
    return 4 * ((Atomics.load(this.header, HeaderWord.WRITE) - this.at + this.size) % this.size);
  }

  /** Whether a peer that has stopped writing has left a message, regardless of the semaphore. */
  get hasUnread(): boolean {
    const { header, words, at } = this;
    return Atomics.load(header, HeaderWord.WRITE) !== at && Atomics.load(words, this.magicAt(at)) === Magic.COMPLETE;
  }

  /** Whether a message is there. */
  tryWait(): boolean {
    if (this.taken === 0 && this.takeAll() === 0) return false;
    this.taken--;
    return true;
  }

  /** Takes all units of the semaphore, whose value is the low half of the C library's `sem_t`. Returns the number of unused units. */
  takeAll(): number {
    for (;;) {
      const value = Atomics.load(this.header, HeaderWord.SEMAPHORE);
      if (value <= 0) return this.taken;
      if (Atomics.compareExchange(this.header, HeaderWord.SEMAPHORE, value, 0) === value) return (this.taken += value);
    }
  }

  /**
   * Selects the next message, for which a semaphore unit has been taken. Returns its length and sets `offset` and `length`, or returns
   * BAD_CHUNK if there is no complete chunk of up to `limit` bytes.
   */
  peek(limit: number): number {
    const { at, words } = this;
    if (Atomics.load(words, this.magicAt(at)) !== Magic.COMPLETE) return BAD_CHUNK;
    const length = Atomics.load(words, at);
    if (length < 0 || length > limit || length > this.size * 4 - CHUNK_ROOM_BYTES) return BAD_CHUNK;
    this.offset = ((at + CHUNK_HEADER_WORDS) % this.size) * 4;
    this.length = length;
    if (this.offset + length > this.ring.length) this.join(limit);
    return length;
  }

  /** Returns the space of the message selected by `peek` to the writer. */
  reclaim(): void {
    const { at, words } = this;
    if (this.bytes !== this.ring) this.part();
    words[at] = 0;
    words[this.magicAt(at)] = Magic.DEAD;
    this.at = this.next(at, this.length);
    Atomics.store(this.header, HeaderWord.READ, this.at);
  }

  /** For a caller that has itself consumed `count` chunks up to `position`, beginning with the selected one. */
  reclaimTo(position: number, count: number): void {
    this.taken -= count - 1;
    this.at = (position / 4) % this.size;
    Atomics.store(this.header, HeaderWord.READ, this.at);
  }

  private join(limit: number): void {
    const { ring, offset, length } = this;
    const bytes = spare !== undefined && spare.length >= limit ? spare : new Uint8Array(limit);
    spare = undefined;
    bytes.set(ring.subarray(offset));
    bytes.set(ring.subarray(0, offset + length - ring.length), ring.length - offset);
    this.bytes = bytes;
    this.data = new DataView(bytes.buffer);
    this.offset = 0;
  }

  private part(): void {
    spare = this.bytes;
    this.bytes = this.ring;
    this.data = this.whole;
  }
}
