import { OVERHEAD_BYTES } from 'chorale/sdk/internal';
import type { Steps } from 'chorale/sdk/engine';
import { Block, MAX_PACKED_DATA, hashOf, type Message } from './block.js';

export type { Message };

/** An area with more messages stores further ones encoded. */
const UNPACKED_MESSAGES = 1024;

/** A step of a merge takes so many messages. */
export const MESSAGES_PER_STEP = 32;

/** The messages of one priority in a queue, ordered by sequence number. Its blocks differ between nodes, so no result depends on them. */
export class Area {
  /** Only a single block can be empty. */
  private blocks = [new Block()];
  length = 0;
  /** Total data bytes of the messages. */
  used = 0;
  /** The `overheadOf` the messages. */
  private messageOverhead = 0;

  /** The memory that the messages are assumed to take besides their data. */
  get overhead(): number {
    const { item, message } = OVERHEAD_BYTES;
    return this.messageOverhead + Math.min(this.length, UNPACKED_MESSAGES) * (item - message);
  }

  get first(): Message | undefined {
    return this.length === 0 ? undefined : this.blocks[0]!.at(0);
  }

  get last(): Message | undefined {
    return this.length === 0 ? undefined : this.blocks.at(-1)!.last;
  }

  push(message: Message): void {
    let block = this.blocks[this.blocks.length - 1]!;
    if (block.isFull) {
      block.trim();
      this.blocks.push((block = new Block()));
    }
    block.push(message, this.length >= UNPACKED_MESSAGES);
    this.added(message);
  }

  shift(): Message | undefined {
    if (this.length === 0) return undefined;
    const block = this.blocks[0]!;
    const message = block.shift();
    if (block.length === 0 && this.blocks.length > 1) this.blocks.shift();
    this.length--;
    this.used -= message.content.data.length;
    this.messageOverhead -= overheadOf(message.content);
    return message;
  }

  /** Inserts messages in order, skipping duplicates. Returns false if all were duplicates. */
  insert(messages: readonly Message[]): boolean {
    const ids = new Set(messages.map(lastingIdOf));
    for (const present of Block.candidates(this.blocks, messages.map(hashOf))) ids.delete(lastingIdOf(present));
    if (ids.size === 0) return false;
    for (const message of messages.filter((one) => ids.delete(lastingIdOf(one)))) {
      const { blocks } = this;
      // A returned message nearly always belongs in the first block.
      const isEarly = blocks.length === 1 || bySequence(message, blocks[0]!.last) < 0;
      const block = blocks[isEarly ? 0 : firstAfter(message, blocks.length - 1, (index) => blocks[index]!.last)]!;
      block.insert(
        firstAfter(message, block.length, (index) => block.at(index)),
        message,
      );
      this.added(message);
    }
    return true;
  }

  /** Takes over the messages of another area, which must not be used again. */
  replace({ blocks, length, used, messageOverhead }: Area): void {
    Object.assign(this, { blocks, length, used, messageOverhead });
  }

  /** The messages in short lists, each unaffected by later changes. */
  *copies(): Iterable<Iterable<Message>> {
    if (this.length > 0) for (const block of this.blocks) yield block.copy();
  }

  *[Symbol.iterator](): Iterator<Message, undefined> {
    for (const block of this.blocks) yield* block;
  }

  private added({ content }: Message): void {
    this.length++;
    this.used += content.data.length;
    this.messageOverhead += overheadOf(content);
  }
}

function overheadOf({ data, senderName }: Message['content']): number {
  return (data.length > MAX_PACKED_DATA ? OVERHEAD_BYTES.item : OVERHEAD_BYTES.message) + senderName.length;
}

/** Binary search: the first index whose message follows `message`, or `count`. */
function firstAfter(message: Message, count: number, at: (index: number) => Message): number {
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (bySequence(message, at(middle)) < 0) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Reads a list of messages, one ahead. */
class Cursor {
  head: Message | undefined;
  private readonly rest: Iterator<Message, undefined>;

  constructor(messages: Iterable<Message, undefined>) {
    this.rest = messages[Symbol.iterator]();
    this.head = this.rest.next().value;
  }

  take(): Message {
    const message = this.head!;
    this.head = this.rest.next().value;
    return message;
  }
}

/** Splits areas into their common messages and each one's remainder, which is usually small: they were equal before the split. */
export function* compareAreas(areas: readonly Area[]): Steps<{ alike: Area; others: readonly Area[] }> {
  const cursors = areas.map((area) => new Cursor(area));
  const alike = new Area();
  const others = areas.map(() => new Area());
  for (let count = 1; ; count++) {
    if (count % MESSAGES_PER_STEP === 0) yield;
    const message = cursors[0]!.head;
    const behind = cursors.findIndex(
      ({ head }) => head !== undefined && head.sequence < (message?.sequence ?? Infinity),
    );
    if (behind >= 0) others[behind]!.push(cursors[behind]!.take());
    else if (message === undefined) return { alike, others };
    else if (cursors.every(({ head }) => isAlike(message, head))) {
      alike.push(message);
      for (const cursor of cursors) cursor.take();
    } else others[0]!.push(cursors[0]!.take());
  }
}

/** Merges sorted lists. Among equal messages, those of the earlier list come first. */
export function* interleave(lists: readonly Iterable<Message, undefined>[]): Steps<Area> {
  const cursors = lists.map((list) => new Cursor(list));
  const all = new Area();
  for (;;) {
    let next: Cursor | undefined;
    for (const cursor of cursors) {
      if (cursor.head !== undefined && (next === undefined || bySequence(cursor.head, next.head!) < 0)) next = cursor;
    }
    if (next === undefined) return all;
    all.push(next.take());
    if (all.length % MESSAGES_PER_STEP === 0) yield;
  }
}

function isAlike(one: Message, other: Message | undefined): boolean {
  return (
    one.call === other?.call &&
    one.era === other.era &&
    one.sequence === other.sequence &&
    one.owner === other.owner &&
    one.redelivered === other.redelivered
  );
}

function lastingIdOf(message: Message): string {
  return `${idOf(message)}/${message.era ?? ''}`;
}

/** The id of a message among those that a reader has taken. */
export function idOf({ owner, call }: Pick<Message, 'owner' | 'call'>): string {
  return `${owner}/${call}`;
}

/** Messages from two partitions may have the same sequence number, so the owner breaks ties. */
export function bySequence(a: Message, b: Message): number {
  return a.sequence - b.sequence || (a.owner < b.owner ? -1 : 1);
}
