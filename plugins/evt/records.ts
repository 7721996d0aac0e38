import { EVENTS_PER_STEP } from './channel.js';
import type { EventSpace } from './event-space.js';
import { PublishedEvent, StateRecord } from './messages.proto.js';

/** The space's records, in lists that later changes do not affect. Events are immutable, and encoded only when they are read. */
export function* recordListsOf(space: EventSpace): Iterable<Iterable<Uint8Array>> {
  for (const [prefix, last] of space.ids.last) yield [record({ issued: [{ prefix, last }] })];
  for (const channel of space.channels) {
    yield [record({ channels: [channel.record()] })];
    const id = channel.ids[0]!;
    const events: PublishedEvent[] = [];
    for (const { event } of channel.retained.values())
      if (events.push(event) === EVENTS_PER_STEP) yield eventRecords(id, events.splice(0));
    yield eventRecords(id, events);
  }
}

function* eventRecords(channel: bigint, events: readonly PublishedEvent[]): Iterable<Uint8Array> {
  for (const event of events) yield record({ retained: [{ channel, event: PublishedEvent.encode(event) }] });
}

function record(fields: Partial<StateRecord>): Uint8Array {
  return StateRecord.encode({ issued: [], channels: [], retained: [], ...fields });
}
