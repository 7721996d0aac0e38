import { setU32, u32At } from '../base/bytes.js';
import { MessageView } from '../base/message-view.js';
import { EventList } from '../protocol/list.js';
import type { Carrier } from './carrier.js';
import { MessageQueue } from './message-queue.js';
import type { QueueBudget } from './message-queue.js';

/** The u32 fields in front of a queued list's header and entries. A single event has only the first, which is then 0. */
const COUNT_AT = 0;
const HEAD_BYTES_AT = 4;
const LENGTH_AT = 8;
const LIST_PREFIX_BYTES = 12;
const SINGLE_PREFIX = new Uint8Array(4);

const listPrefix = new Uint8Array(LIST_PREFIX_BYTES);

/** The events that do not fit into a client's buffer. A list stays a list, so that its header is stored once. */
export class EventQueue {
  /** The number of events. */
  length = 0;
  private readonly records: MessageQueue;
  /** The first record, if it is a list of which some events may have been sent. */
  private current: EventList | undefined;

  constructor(budget: QueueBudget) {
    this.records = new MessageQueue(budget);
  }

  get bytes(): number {
    return this.records.bytes - (this.current === undefined ? 0 : this.current.at);
  }

  push(parts: readonly Uint8Array[]): void {
    this.records.push(parts, SINGLE_PREFIX);
    this.length++;
  }

  pushList({ head, lengthAt, entries, at, count }: EventList): void {
    setU32(listPrefix, COUNT_AT, count);
    setU32(listPrefix, HEAD_BYTES_AT, head.length);
    setU32(listPrefix, LENGTH_AT, lengthAt);
    this.records.push([head, entries.subarray(at, entries.length - at)], listPrefix);
    this.length += count;
  }

  /** Sends as many events as fit. Returns true if none remain. */
  flush(carrier: Carrier): boolean {
    for (; this.length > 0; this.records.shift()) if (!this.sendFirst(carrier)) return false;
    return true;
  }

  clear(): void {
    this.records.clear();
    this.current = undefined;
    this.length = 0;
  }

  private sendFirst(carrier: Carrier): boolean {
    if (this.current === undefined) {
      const record = this.records.first;
      if (u32At(record, COUNT_AT) === 0) return this.sendSingle(carrier, record);
      this.current = listOf(record);
    }
    const { current } = this;
    const before = current.count;
    const isSent = sendList(carrier, current);
    this.length -= before - current.count;
    if (isSent) this.current = undefined;
    return isSent;
  }

  private sendSingle(carrier: Carrier, record: Uint8Array): boolean {
    const isSent = carrier.event([record.subarray(SINGLE_PREFIX.length)], false);
    if (isSent) this.length--;
    return isSent;
  }
}

/** Sends as many of the events as fit. Returns true if none remain. */
export function sendList(carrier: Carrier, list: EventList): boolean {
  for (; list.count > 0; list.shift()) {
    carrier.leadingEvents?.(list);
    if (list.count === 0) break;
    if (!carrier.event(list.first, false)) return false;
  }
  return true;
}

function listOf(record: Uint8Array): EventList {
  const entriesAt = LIST_PREFIX_BYTES + u32At(record, HEAD_BYTES_AT);
  const head = record.subarray(LIST_PREFIX_BYTES, entriesAt);
  const entries = MessageView.over(record.subarray(entriesAt));
  return new EventList().set(head, u32At(record, LENGTH_AT), entries, 0, u32At(record, COUNT_AT));
}
