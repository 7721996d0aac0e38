import { MessageRecord, type Content } from './messages.proto.js';

/** A queued message. Immutable. */
export type Message = MessageRecord & { readonly content: Content };

const BLOCK_MESSAGES = 256;
/** Larger data is not worth a copy, and the queues of a broadcast group share it. */
export const MAX_PACKED_DATA = 2048;
/** An encoded message follows its length, of which the low byte comes first. */
const LENGTH_BYTES = 3;
const FILTER_SIZE = 2 ** 17;

const NO_BYTES = new Uint8Array(0);

/**
 * Consecutive messages of an area. As objects, a million small messages would take three times the memory, and the garbage collector
 * would stop the event loop to trace them. A block therefore keeps the messages of a long queue encoded in one buffer.
 */
export class Block {
  /** A number is the offset of an encoded message. */
  private readonly entries: (Message | number)[] = [];
  /** The `hashOf` each entry. */
  private readonly hashes: number[] = [];
  private bytes = NO_BYTES;
  private end = 0;
  /** Messages pushed since the block was empty. */
  private pushed = 0;

  get length(): number {
    return this.entries.length;
  }

  get isFull(): boolean {
    return this.pushed >= BLOCK_MESSAGES;
  }

  get last(): Message {
    return this.at(this.length - 1);
  }

  /** The message stays decoded, because it is about to be read again. */
  at(index: number): Message {
    return (this.entries[index] = this.messageOf(this.entries[index]!));
  }

  push(message: Message, mayPack: boolean): void {
    this.entries.push(mayPack && message.content.data.length <= MAX_PACKED_DATA ? this.pack(message) : message);
    this.hashes.push(hashOf(message));
    this.pushed++;
  }

  insert(index: number, message: Message): void {
    this.entries.splice(index, 0, message);
    this.hashes.splice(index, 0, hashOf(message));
  }

  shift(): Message {
    const message = this.messageOf(this.entries.shift()!);
    this.hashes.shift();
    if (this.length === 0) {
      this.bytes = NO_BYTES;
      this.end = this.pushed = 0;
    }
    return message;
  }

  /** Frees the spare room of the buffer. */
  trim(): void {
    if (this.end < this.bytes.length) this.resize(this.end);
  }

  /** The present messages, unaffected by later changes. It shares the buffer, which is only appended to or replaced. */
  copy(): Iterable<Message> {
    return Object.assign(new Block(), { entries: this.entries.slice(), bytes: this.bytes });
  }

  *[Symbol.iterator](): Iterator<Message, undefined> {
    for (const entry of this.entries) yield this.messageOf(entry);
  }

  /** The messages with one of these hashes. No other message is decoded. */
  static candidates(blocks: readonly Block[], hashes: readonly number[]): Message[] {
    const wanted = new Set(hashes);
    // An array is several times as fast as the set, and rules out nearly all.
    const filter = new Uint8Array(FILTER_SIZE);
    for (const hash of hashes) filter[hash & (FILTER_SIZE - 1)] = 1;
    const found: Message[] = [];
    for (const block of blocks) block.collect(filter, wanted, found);
    return found;
  }

  private collect(filter: Uint8Array, wanted: ReadonlySet<number>, found: Message[]): void {
    const { hashes } = this;
    for (let index = 0; index < hashes.length; index++) {
      const hash = hashes[index]!;
      if (filter[hash & (FILTER_SIZE - 1)] === 1 && wanted.has(hash)) found.push(this.at(index));
    }
  }

  private pack(message: Message): number {
    const record = MessageRecord.encode(message);
    const offset = this.end;
    const end = offset + LENGTH_BYTES + record.length;
    if (end > this.bytes.length) this.resize(4 * end);
    for (let at = 0; at < LENGTH_BYTES; at++) this.bytes[offset + at] = record.length >>> (8 * at);
    this.bytes.set(record, offset + LENGTH_BYTES);
    this.end = end;
    return offset;
  }

  private resize(size: number): void {
    const bytes = new Uint8Array(size);
    bytes.set(this.bytes.subarray(0, this.end));
    this.bytes = bytes;
  }

  private messageOf(entry: Message | number): Message {
    if (typeof entry !== 'number') return entry;
    const start = entry + LENGTH_BYTES;
    const { bytes } = this;
    const length = bytes[entry]! | (bytes[entry + 1]! << 8) | (bytes[entry + 2]! << 16);
    return MessageRecord.decode(bytes.subarray(start, start + length)) as Message;
  }
}

/** FNV-1a of a message's id, in 30 bits so that V8 needs no object for it. */
export function hashOf({ owner, call }: Pick<Message, 'owner' | 'call'>): number {
  let hash = 0x811c_9dc5;
  for (let at = 0; at < owner.length; at++) hash = Math.imul(hash ^ owner.charCodeAt(at), 0x0100_0193);
  return Math.imul(hash ^ call, 0x0100_0193) & (2 ** 30 - 1);
}
