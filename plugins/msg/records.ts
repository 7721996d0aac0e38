import { keyBytes } from 'chorale/sdk/library';
import type { Message } from './area.js';
import { Record as StateRecord } from './messages.proto.js';
import type { MsgSpace } from './space.js';

/** The space's records, in lists that later changes do not affect. Messages are immutable, and encoded only when they are read. */
export function* recordListsOf(space: MsgSpace): Iterable<Iterable<Uint8Array>> {
  yield [StateRecord.encode({ stamps: space.stamps })];
  for (const queue of space.queues.values()) {
    yield [StateRecord.encode({ queue: queue.encode() })];
    for (const area of queue.areas) for (const messages of area.copies()) yield messageRecords(messages);
    yield encoded(queue.taken.map((taken) => ({ taken })));
  }
  for (const { name, policy, members, cursor } of space.groups.values()) {
    const group = { name: keyBytes(name), policy, members: [...members].map(keyBytes), cursor };
    yield [StateRecord.encode({ group })];
  }
  for (const request of space.requests.values()) yield [StateRecord.encode({ request })];
}

function* messageRecords(messages: Iterable<Message>): Iterable<Uint8Array> {
  for (const message of messages) yield StateRecord.encode({ message });
}

function* encoded(records: readonly StateRecord[]): Iterable<Uint8Array> {
  for (const record of records) yield StateRecord.encode(record);
}
