import { SA_TIME_ONE_MILLISECOND, keyBytes, nameKey } from 'chorale/sdk/library';
import type { OwnerId } from 'chorale/sdk/engine';
import { Area } from './area.js';
import type { Message } from './area.js';
import type { Attributes, Content, Doubt, MessageId, QueueRecord } from './messages.proto.js';
import { CreationFlags, PRIORITIES } from './operations.js';

/** Messages of one queue, of whatever size: also those without data cost memory. */
export const MAX_MESSAGES = 65_536;
/** Senders of whose messages a queue remembers which were taken, for the merge after a partition. */
const MAX_MARKS = 1024;

/** Messages that a reader may have got without saying so; of more, the oldest count as read. */
const MAX_TAKEN = 1024;

/** A message that the owner has taken, and has not said yet that he got it. */
export interface TakenMessage {
  readonly message: Message;
  /** The reader of another side of a partition has it besides: it does not come back. */
  readonly read: boolean;
  /** It waits in the owner's library for his next call: nobody has got it. */
  readonly held: boolean;
}

/** Of a message: the call that sent it, among those of its owner, and its place in the order of all messages. */
interface Place {
  readonly call: number;
  readonly sequence: number;
}

/** A message queue. */
export class Queue {
  /** By priority. */
  readonly areas: readonly Area[] = Array.from({ length: PRIORITIES }, () => new Area());
  /** Of each sender and priority, the last message that was taken; the key is `markKey`. The most recent last. */
  readonly consumed = new Map<string, Place>();
  /**
   * What the owner has taken and not confirmed, the oldest first: it is the queue's still, and comes back when he is gone. Where
   * not all members know this rule, nothing is in it.
   */
  taken: readonly TakenMessage[] = [];
  /** A reader before who is out of reach, and may have read what was there then. */
  doubt: Doubt | undefined;
  /** What readers had taken, and not confirmed, who were lost with their nodes: only their side knows whether they got it. */
  away: readonly MessageId[] = [];
  /** Who has it open; '': nobody. */
  owner: OwnerId = '';
  /** The owner's number for it. */
  handle = 0;
  /** 0: it is open, or was closed and nobody has told the time yet. */
  closeTime = 0n;
  /** Of its retention time that runs. */
  stamp = 0;
  /** It has no name any more, its owner may still read. */
  unlinked = false;

  constructor(
    /** The same on every node, never used again. */
    readonly id: string,
    /** The key of its name. */
    readonly name: string,
    public attributes: Attributes,
  ) {}

  get count(): number {
    return this.areas.reduce((sum, { length }) => sum + length, 0);
  }

  get persistent(): boolean {
    return (this.attributes.flags & CreationFlags.PERSISTENT) !== 0;
  }

  get isOpen(): boolean {
    return this.owner !== '';
  }

  /** Milliseconds from close to deletion; Infinity: it stays. */
  get retentionMs(): number {
    return this.persistent ? Infinity : Number(this.attributes.retention / SA_TIME_ONE_MILLISECOND);
  }

  /** Bytes free for a priority. */
  room(priority: number): number {
    return this.attributes.size[priority]! - this.areas[priority]!.used;
  }

  takes({ priority, data }: Content): boolean {
    // A size of 0 takes nothing, not even a message without data.
    return this.attributes.size[priority]! > 0 && data.length <= this.room(priority) && this.count < MAX_MESSAGES;
  }

  /** Whether a message that was taken has room again: those that were taken and those that came since may be as many. */
  takesBack({ priority, data }: Content): boolean {
    const { used } = this.areas[priority]!;
    return used + data.length <= 2 * this.attributes.size[priority]! && this.count < 2 * MAX_MESSAGES;
  }

  get first(): Message | undefined {
    return this.areas.find(({ length }) => length > 0)?.first;
  }

  /** Takes the first message off: of the highest priority, the one that came first. */
  take(): Message | undefined {
    const message = this.areas.find(({ length }) => length > 0)?.shift();
    if (message === undefined) return undefined;
    this.mark(message);
    const isDoubted = !message.redelivered && this.doubt !== undefined && message.sequence <= this.doubt.until;
    return isDoubted ? { ...message, redelivered: true } : message;
  }

  /** Keeps a message that was just taken until it is confirmed. */
  keep(message: Message): void {
    const taken = [...this.taken, { message, read: false, held: false }];
    const room = this.attributes.size.reduce((sum, size) => sum + size, 0);
    let used = taken.reduce((sum, one) => sum + one.message.content.data.length, 0);
    // A reader who never confirms holds no more than the queue itself may have.
    while (taken.length > MAX_TAKEN || (taken.length > 1 && used > room)) {
      used -= taken.shift()!.message.content.data.length;
    }
    this.taken = taken;
  }

  /** The owner has said what became of a message that is kept; undefined: it is not kept (any more). */
  settle({ owner, call }: Pick<Message, 'owner' | 'call'>): TakenMessage | undefined {
    const found = this.taken.find(({ message }) => message.call === call && message.owner === owner);
    if (found !== undefined) this.taken = this.taken.filter((one) => one !== found);
    return found;
  }

  /** The owner has told that nobody has got a message yet. */
  hold({ owner, call }: MessageId): void {
    this.taken = this.taken.map((one) =>
      one.message.call === call && one.message.owner === owner ? { ...one, held: true } : one,
    );
  }

  /** The owner is gone: what he held is there again, for the next one. The rest counts as got, so that nothing comes twice. */
  takeBack(): void {
    const back = this.taken.filter(({ read, held }) => held && !read).map(({ message }) => message);
    this.areas.forEach((area, priority) => {
      const messages = back.filter(({ content }) => content.priority === priority);
      if (messages.length > 0) area.insert(messages);
    });
    this.taken = [];
  }

  /** The owner may have got what he has taken, also what was held, without a chance to confirm it. */
  doubtTaken(): void {
    this.taken = this.taken.map((one) => ({ ...one, message: { ...one.message, redelivered: true } }));
  }

  /** The owner is out of reach: he may read on, on another side of a partition. */
  doubtOwner(): void {
    const messages = [...this.areas.flatMap((area) => area.last ?? []), ...this.taken.map(({ message }) => message)];
    const unknown = this.taken.filter(({ read, held }) => !read && !held);
    this.away = [...this.away, ...unknown.map(({ message: { owner, call } }) => ({ owner, call }))].slice(-MAX_TAKEN);
    this.takeBack();
    if (messages.length === 0) return;
    this.doubt = { owner: this.owner, until: Math.max(...messages.map(({ sequence }) => sequence)) };
  }

  empty(): void {
    while (this.take() !== undefined);
  }

  /** Whether this queue has had the message, and it was taken; who has it in `away` may not have got it. */
  hasConsumed({ owner, call, content }: Message): boolean {
    const last = this.consumed.get(markKey(owner, content.priority));
    return last !== undefined && !isAfter(call, last.call);
  }

  remember(key: string, { call, sequence }: Place): void {
    const before = this.consumed.get(key);
    this.consumed.delete(key);
    this.consumed.set(key, before === undefined || isAfter(call, before.call) ? { call, sequence } : before);
    if (this.consumed.size > MAX_MARKS) this.consumed.delete(this.consumed.keys().next().value!);
  }

  encode(): QueueRecord {
    const { id, name, attributes, unlinked, owner, handle, closeTime, stamp, doubt, away } = this;
    const consumed = [...this.consumed].map(([key, { call, sequence }]) => ({
      owner: key.slice(2),
      priority: Number(key[0]),
      sequence,
      call,
    }));
    const about = {
      id,
      name: keyBytes(name),
      attributes,
      unlinked,
      owner,
      handle,
      closeTime,
      stamp,
      consumed,
      away: [...away],
    };
    return doubt === undefined ? about : { ...about, doubt };
  }

  static decode({ id, name, attributes, consumed, ...rest }: QueueRecord): Queue {
    const queue = new Queue(id, nameKey(name), attributes!);
    Object.assign(queue, rest);
    for (const { owner, priority, call, sequence } of consumed) {
      queue.consumed.set(markKey(owner, priority), { call, sequence });
    }
    return queue;
  }

  private mark({ owner, call, sequence, content }: Message): void {
    this.remember(markKey(owner, content.priority), { call, sequence });
  }
}

function markKey(owner: OwnerId, priority: number): string {
  return `${priority}/${owner}`;
}

/** Whether a client made this call after that one. The numbers of calls begin again at 2^30. */
function isAfter(call: number, other: number): boolean {
  const steps = (call - other) & (2 ** 30 - 1);
  return steps !== 0 && steps < 2 ** 29;
}
