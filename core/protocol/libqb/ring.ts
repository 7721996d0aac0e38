import { CHUNK_HEADER_WORDS, CHUNK_ROOM_BYTES, HeaderWord, Magic } from './layout.js';

/** The memory of one ring: both files, mapped. */
export interface RingMemory {
  /** The header file. */
  readonly header: ArrayBuffer;
  /** The data. Its length is that of whoever made the ring, never from shared memory. */
  readonly data: ArrayBuffer;
  /** Bytes of the data from its start that have memory; all if missing. */
  readonly backed?: number;
  /** Gives more of them memory, up to `end` at least if there is any. Returns how many bytes from the start have some. */
  back?(end: number): number;
}

/** Up to this length a part is copied byte by byte: that is cheaper than a call of TypedArray.set. */
const SHORT_PART_BYTES = 24;
/** What joins a message begins at a multiple of this, counted from the message's start. */
export const JOINT_BYTES = 8;
/** Where a message has its own length, in words from its start. */
const MESSAGE_SIZE_WORD = 2;

/** What `RingReader.peek` returns instead of a length. */
export const BAD_CHUNK = -1;

/** Views of a ring's memory, and what both sides do alike. The peer can write any of it at any time. */
abstract class Ring {
  protected readonly ring: Uint8Array;
  protected readonly header: Int32Array;
  protected readonly words: Int32Array;
  /** Words in the ring. */
  protected readonly size: number;

  constructor(memory: RingMemory) {
    this.ring = new Uint8Array(memory.data);
    this.words = new Int32Array(memory.data);
    this.header = new Int32Array(memory.header, 0, Math.floor(memory.header.byteLength / 4));
    this.size = this.words.length;
  }

  /** Both sides are attached: the reference count is 2. */
  get attached(): boolean {
    return Atomics.load(this.header, HeaderWord.REFERENCES) === 2;
  }

  protected next(at: number, length: number): number {
    return (at + CHUNK_HEADER_WORDS + ((length + 3) >>> 2)) % this.size;
  }

  protected magicAt(at: number): number {
    return (at + 1) % this.size;
  }
}

/**
 * The side of a ring that writes chunks. It keeps its own write pointer; of the shared words it reads the peer's read
 * pointer only, which is checked.
 */
export class RingWriter extends Ring {
  /** The peer put a read pointer where none can be. */
  broken = false;
  private at = 0;
  /** Bytes from `at` on that were free when the peer's read pointer was last looked at: it only ever makes more. */
  private known = 0;
  /** Bytes from the start that the peer may touch: where there is no memory it would be ended. */
  private backed: number;
  /** The message written last: where, how long, and its head if others may join it. */
  private last = 0;
  private lastLength = 0;
  private lastHead: Uint8Array | undefined;

  constructor(private readonly memory: RingMemory) {
    super(memory);
    this.backed = memory.backed ?? memory.data.byteLength;
  }

  /** Longest message that an empty ring has room for. */
  get most(): number {
    return this.size * 4 - CHUNK_ROOM_BYTES;
  }

  /** Bytes free for the next chunk, its header included; 0 when broken. */
  free(): number {
    const reader = Atomics.load(this.header, HeaderWord.READ);
    if (reader < 0 || reader >= this.size) {
      this.broken = true;
      return 0;
    }
    // Room is always left, so equal pointers mean an empty ring.
    if (this.at === reader) return this.size * 4;
    const ahead = reader > this.at ? reader - this.at : reader - this.at + this.size;
    return (ahead - 1) * 4;
  }

  /**
   * Writes one message; false, and nothing is changed, if there is no room. The semaphore is the caller's to post: what is written here is
   * there for whoever takes a unit of it, and for nobody before. Others may `join` a message whose first part is its head alone, if `joined`.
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
   * Puts what follows the head of a message behind the message written last, which grows to `most` bytes at most. Its semaphore may not have been
   * posted yet. False, and nothing is changed: that one has another head or takes no others, or there is no room.
   */
  join(parts: readonly Uint8Array[], most: number): boolean {
    if (parts[0] !== this.lastHead) return false;
    const { last, lastLength, words } = this;
    const start = (lastLength + JOINT_BYTES - 1) & -JOINT_BYTES;
    let length = start;
    for (let i = 1; i < parts.length; i++) length += parts[i]!.length;
    if (length > most) return false;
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

  /** Whether a message of `length` bytes at word `at` has memory, which it is given if there is any. */
  private hasMemory(at: number, length: number): boolean {
    const end = Math.min(4 * (at + CHUNK_HEADER_WORDS) + length, 4 * this.size);
    return end <= this.backed || end <= (this.backed = this.memory.back!(end));
  }

  private hasRoom(bytes: number): boolean {
    if (this.known >= bytes) return true;
    const free = this.free();
    // Of an empty ring a word stays free.
    this.known = Math.min(free, 4 * (this.size - 1));
    return free >= bytes;
  }

  /** Copies a part to byte `to`, and what is over to the ring's start. Returns where the next one goes. */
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

/** A message that crosses the end of its ring, in one piece. */
interface Joined {
  readonly bytes: Uint8Array;
  readonly data: DataView;
}

const empty = newJoined(0);
/** Memory for such messages that is not in use: rings are long, so that one will do. */
let spare = empty;

function newJoined(most: number): Joined {
  const bytes = new Uint8Array(most);
  return { bytes, data: new DataView(bytes.buffer) };
}

function takeJoined(most: number): Joined {
  const one = spare;
  spare = empty;
  return one.bytes.length >= most ? one : newJoined(most);
}

/** The side of a ring that takes chunks. It keeps its own read pointer and reads no other shared word than a chunk's two. */
export class RingReader extends Ring {
  /** What `peek` shows: the memory it is in, a view of all of that, where it begins there, and its length. */
  bytes: Uint8Array = empty.bytes;
  data: DataView = empty.data;
  offset = 0;
  length = 0;
  private readonly whole: DataView;
  private at = 0;
  /** Units of the semaphore that were taken for messages which nobody has asked for yet. */
  private taken = 0;

  constructor(memory: RingMemory) {
    super(memory);
    this.bytes = this.ring;
    this.data = this.whole = new DataView(memory.data);
  }

  /** How many messages the peer says are there. */
  get waiting(): number {
    return this.taken + Math.max(0, Atomics.load(this.header, HeaderWord.SEMAPHORE));
  }

  /** Whether a peer that writes no more has left a message, whoever has its unit of the semaphore. */
  get hasUnread(): boolean {
    const { header, words, at } = this;
    return Atomics.load(header, HeaderWord.WRITE) !== at && Atomics.load(words, this.magicAt(at)) === Magic.COMPLETE;
  }

  /** Whether a message is there. Units of the semaphore are taken all at once; its value is the low half of the C library's `sem_t`. */
  tryWait(): boolean {
    while (this.taken === 0) {
      const value = Atomics.load(this.header, HeaderWord.SEMAPHORE);
      if (value <= 0) return false;
      if (Atomics.compareExchange(this.header, HeaderWord.SEMAPHORE, value, 0) === value) this.taken = value;
    }
    this.taken--;
    return true;
  }

  /**
   * Shows the next message, for which a unit has been taken: its length, with `offset` and `length` set, or BAD_CHUNK if
   * there is no complete chunk of up to `most` bytes.
   */
  peek(most: number): number {
    const { at, words } = this;
    if (Atomics.load(words, this.magicAt(at)) !== Magic.COMPLETE) return BAD_CHUNK;
    const length = Atomics.load(words, at);
    if (length < 0 || length > most || length > this.size * 4 - CHUNK_ROOM_BYTES) return BAD_CHUNK;
    this.offset = ((at + CHUNK_HEADER_WORDS) % this.size) * 4;
    this.length = length;
    if (this.offset + length > this.ring.length) this.join(most);
    return length;
  }

  /** Gives the space of the message that `peek` showed back to the writer. */
  reclaim(): void {
    const { at, words } = this;
    if (this.bytes !== this.ring) this.part();
    words[at] = 0;
    words[this.magicAt(at)] = Magic.DEAD;
    this.at = this.next(at, this.length);
    Atomics.store(this.header, HeaderWord.READ, this.at);
  }

  private join(most: number): void {
    const { ring, offset, length } = this;
    const { bytes, data } = takeJoined(most);
    bytes.set(ring.subarray(offset));
    bytes.set(ring.subarray(0, offset + length - ring.length), ring.length - offset);
    this.bytes = bytes;
    this.data = data;
    this.offset = 0;
  }

  private part(): void {
    spare = { bytes: this.bytes, data: this.data };
    this.bytes = this.ring;
    this.data = this.whole;
  }
}
