import type { Steps } from 'chorale/sdk/engine';
import type { Content, MessageRecord } from './messages.proto.js';

/** A queued message. Immutable. */
export type Message = MessageRecord & { readonly content: Content };

/** The messages of one priority in a queue, ordered by sequence number. */
export class Area {
  private messages: Message[] = [];
  /** Messages before this index have been removed. */
  private head = 0;
  /** Total data bytes of the messages. */
  used = 0;

  get length(): number {
    return this.messages.length - this.head;
  }

  get first(): Message | undefined {
    return this.messages[this.head];
  }

  get last(): Message | undefined {
    return this.length === 0 ? undefined : this.messages.at(-1);
  }

  push(message: Message): void {
    this.messages.push(message);
    this.used += message.content.data.length;
  }

  shift(): Message | undefined {
    const { first } = this;
    if (first === undefined) return undefined;
    this.used -= first.content.data.length;
    this.head++;
    // Compacting only when half of the array is consumed keeps the amortized cost per message constant.
    if (this.head * 2 > this.messages.length) {
      this.messages = this.messages.slice(this.head);
      this.head = 0;
    }
    return first;
  }

  /** Inserts messages in order, skipping duplicates. Returns false if all were duplicates. */
  insert(messages: readonly Message[]): boolean {
    const ids = new Set(messages.map(idOf));
    const calls = new Set(messages.map(({ call }) => call));
    const present = this.toArray();
    for (const one of present) if (calls.has(one.call)) ids.delete(idOf(one));
    if (ids.size === 0) return false;
    this.replace(present.concat(messages.filter((message) => ids.delete(idOf(message)))).sort(bySequence));
    return true;
  }

  replace(messages: readonly Message[]): void {
    this.messages = [...messages];
    this.head = 0;
    this.used = messages.reduce((sum, { content }) => sum + content.data.length, 0);
  }

  toArray(): Message[] {
    return this.messages.slice(this.head);
  }

  *[Symbol.iterator](): Iterator<Message> {
    for (let at = this.head; at < this.messages.length; at++) yield this.messages[at]!;
  }
}

/** Splits areas into their common messages and each one's remainder, which is usually small: they were equal before the split. */
export function* compareAreas(areas: readonly Area[]): Steps<{ alike: Message[]; others: readonly Message[][] }> {
  const [first, ...rest] = areas.map((area) => area.toArray());
  const alike: Message[] = [];
  const others: Message[][] = areas.map(() => []);
  const places = rest.map(() => 0);
  for (const message of first!) {
    yield;
    let isEverywhere = true;
    rest.forEach((messages, i) => {
      // All areas are sorted by sequence number.
      while (places[i]! < messages.length && messages[places[i]!]!.sequence < message.sequence) {
        others[i + 1]!.push(messages[places[i]!++]!);
      }
      isEverywhere &&= isAlike(message, messages[places[i]!]);
    });
    if (isEverywhere) {
      alike.push(message);
      for (let i = 0; i < places.length; i++) places[i]!++;
    } else others[0]!.push(message);
  }
  rest.forEach((messages, i) => {
    for (const message of messages.slice(places[i])) others[i + 1]!.push(message);
  });
  return { alike, others };
}

function isAlike(one: Message, other: Message | undefined): boolean {
  return (
    one.call === other?.call &&
    one.sequence === other.sequence &&
    one.owner === other.owner &&
    one.redelivered === other.redelivered
  );
}

/** The cluster-wide id of a message. */
export function idOf({ owner, call }: Pick<Message, 'owner' | 'call'>): string {
  return `${owner}/${call}`;
}

/** Messages from two partitions may have the same sequence number, so the owner breaks ties. */
export function bySequence(a: Message, b: Message): number {
  return a.sequence - b.sequence || (a.owner < b.owner ? -1 : 1);
}
