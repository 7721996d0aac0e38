import { openKey, type Steps } from 'chorale/sdk/engine';
import { keyBytes, nameKey } from 'chorale/sdk/library';
import type { ChannelRecord, PublishRequest, PublishedEvent } from './messages.proto.js';

/** For work that takes a few lookups for each event. */
export const EVENTS_PER_STEP = 256;

/** The engine runs whose last event a channel remembers. */
const MAX_PUBLISHERS = 64;

export interface Retained {
  readonly event: PublishedEvent;
  readonly bytes: number;
}

/** A channel instance. Once unlinked, it has no name and exists only while it is open. */
export class Channel {
  unlinked = false;
  /** By `openKey`. */
  readonly opens = new Map<string, ChannelRecord['opens'][number]>();
  /** By the prefix of its id: the last event that can no longer be delivered. A node that does not know it has missed it. */
  readonly lastUnretained = new Map<number, bigint>();

  /** `ids`: the channel's own id and those of channels merged into it. `retained`: by event id, in publication order. */
  constructor(
    readonly name: string,
    readonly ids: bigint[],
    readonly retained = new Map<bigint, Retained>(),
  ) {}

  /** The channel is unreachable and can be deleted. */
  get unused(): boolean {
    return this.unlinked && this.opens.size === 0;
  }

  noteUnretained(id: bigint): void {
    const { lastUnretained } = this;
    const prefix = Number(id >> 32n);
    if (id > (lastUnretained.get(prefix) ?? 0n)) lastUnretained.set(prefix, id);
    if (lastUnretained.size > MAX_PUBLISHERS) lastUnretained.delete(lastUnretained.keys().next().value!);
  }

  record(): ChannelRecord {
    const { name, ids, unlinked, opens } = this;
    return {
      name: keyBytes(name),
      ids,
      unlinked,
      opens: [...opens.values()],
      lastUnretained: [...this.lastUnretained.values()],
    };
  }

  static of({ name, ids, unlinked, opens, lastUnretained }: ChannelRecord): Channel {
    const channel = new Channel(nameKey(name), ids);
    channel.unlinked = unlinked;
    for (const open of opens) channel.opens.set(openKey(open.owner, open.channel), open);
    for (const id of lastUnretained) channel.noteUnretained(id);
    return channel;
  }
}

/** Visits retained events, or their ids, in steps. */
export function* eachInSteps<T>(events: Iterable<T>, visit: (event: T) => void): Steps {
  let count = 0;
  for (const event of events) {
    visit(event);
    if (++count % EVENTS_PER_STEP === 0) yield;
  }
}

/** Whether two channels retain the same events in the same order. */
export function* sameRetained(one: Channel, other: Channel): Steps<boolean> {
  if (one.retained.size !== other.retained.size) return false;
  const ids = other.retained.keys();
  let isSame = true;
  yield* eachInSteps(one.retained.keys(), (id) => (isSame &&= ids.next().value === id));
  return isSame;
}

/** The approximate size of an event, for the limits. */
export function bytesOf({ patterns, publisher, data }: PublishedEvent | PublishRequest): number {
  return patterns.reduce((sum, pattern) => sum + pattern.length, 64 + publisher.length + data.length);
}
