import { setU32, u32At } from '../../base/bytes.js';
import { Fifo } from '../../base/fifo.js';
import { MessageView } from '../../base/message-view.js';
import { EventList, type SharedEvent } from '../../client/protocol/list.js';
import { EventLog, RECORD_HEADER_BYTES, type LogBlock, type SharedLogs } from './event-log.js';
import type { QueueBudget } from './block-pool.js';

/** The u32 fields in front of a queued list's header and entries. A single event has only the first, which is then 0. */
const COUNT_AT = 0;
const HEAD_BYTES_AT = 4;
const LENGTH_AT = 8;
const LIST_PREFIX_BYTES = 12;
const SINGLE_PREFIX = new Uint8Array(4);

const listPrefix = new Uint8Array(LIST_PREFIX_BYTES);

/** The buffer from which a client reads its events. */
export interface EventBuffer {
  /** Returns false, sending nothing, if the buffer is full. `joined`: see `Client.event`. */
  event(parts: readonly Uint8Array[], joined: boolean): boolean;
  /** Sends those events at the start of the list that it can send in one step, which may be none. */
  leadingEvents?(list: EventList): void;
  /** A value that changes when the client reads, even if that leaves too little room for the next event. */
  readonly readMark: number;
}

/** A client's unread records in one block. */
interface Cursor {
  readonly block: LogBlock;
  at: number;
  end: number;
}

/**
 * The events that do not fit into a client's buffer, as cursors into shared logs and a log of its own. A list stays a list, so that
 * its header is stored once. A second queue holds the client's responses.
 */
export class EventQueue {
  /** The number of events. */
  length = 0;
  private recordBytes = 0;
  private readonly cursors = new Fifo<Cursor>();
  private readonly own: EventLog;
  /** The first record, if it is a list of which some events may have been sent. */
  private current: EventList | undefined;

  constructor(
    budget: QueueBudget,
    private readonly logs: SharedLogs,
  ) {
    this.own = new EventLog(budget);
  }

  get bytes(): number {
    return this.recordBytes - (this.current === undefined ? 0 : this.current.at);
  }

  push(parts: readonly Uint8Array[], shared?: SharedEvent): void {
    const log = shared === undefined ? this.own : this.logs.open(shared);
    if (!isStored(log, shared)) log.append(SINGLE_PREFIX, parts);
    this.takeLast(log, shared, 1);
  }

  /** Pass `shared` only for a whole list. */
  pushList({ head, lengthAt, entries, at, count }: EventList, shared?: SharedEvent): void {
    const log = shared === undefined ? this.own : this.logs.open(shared);
    if (!isStored(log, shared)) {
      setU32(listPrefix, COUNT_AT, count);
      setU32(listPrefix, HEAD_BYTES_AT, head.length);
      setU32(listPrefix, LENGTH_AT, lengthAt);
      log.append(listPrefix, [head, entries.subarray(at, entries.length - at)]);
    }
    this.takeLast(log, shared, count);
  }

  /** Sends as many events as fit. Returns true if none remain. */
  flush(buffer: EventBuffer): boolean {
    while (this.length > 0) {
      const cursor = this.cursors.at(0)!;
      const { bytes } = cursor.block;
      const size = RECORD_HEADER_BYTES + u32At(bytes, cursor.at);
      if (!this.send(buffer, bytes, cursor.at + RECORD_HEADER_BYTES, cursor.at + size)) return false;
      this.recordBytes -= size;
      cursor.at += size;
      if (cursor.at === cursor.end) this.dropFirstCursor();
    }
    return true;
  }

  clear(): void {
    while (this.cursors.length > 0) this.dropFirstCursor();
    this.current = undefined;
    this.length = this.recordBytes = 0;
  }

  private dropFirstCursor(): void {
    const { block } = this.cursors.shift()!;
    block.log.release(block);
  }

  /** Adds the log's last record to this queue. */
  private takeLast(log: EventLog, shared: SharedEvent | undefined, events: number): void {
    const { cursors } = this;
    const block = log.tail!;
    const last = cursors.length === 0 ? undefined : cursors.at(cursors.length - 1);
    if (last?.block === block && last.end === log.lastAt) last.end = block.end;
    else {
      block.cursors++;
      cursors.push({ block, at: log.lastAt, end: block.end });
    }
    if (shared !== undefined) log.lastSerial = shared.serial;
    this.recordBytes += block.end - log.lastAt;
    this.length += events;
  }

  private send(buffer: EventBuffer, bytes: Uint8Array, at: number, end: number): boolean {
    if (u32At(bytes, at + COUNT_AT) === 0) {
      const isSent = buffer.event([bytes.subarray(at + SINGLE_PREFIX.length, end)], false);
      if (isSent) this.length--;
      return isSent;
    }
    const current = (this.current ??= listOf(bytes.subarray(at, end)));
    const before = current.count;
    const isSent = sendList(buffer, current);
    this.length -= before - current.count;
    if (isSent) this.current = undefined;
    return isSent;
  }
}

/** Sends as many of the events as fit. Returns true if none remain. */
export function sendList(buffer: EventBuffer, list: EventList): boolean {
  for (; list.count > 0; list.shift()) {
    buffer.leadingEvents?.(list);
    if (list.count === 0) break;
    if (!buffer.event(list.first, false)) return false;
  }
  return true;
}

/** Whether another client has queued the same event. */
function isStored(log: EventLog, shared: SharedEvent | undefined): boolean {
  return log.tail !== undefined && log.lastSerial === shared?.serial;
}

function listOf(record: Uint8Array): EventList {
  const entriesAt = LIST_PREFIX_BYTES + u32At(record, HEAD_BYTES_AT);
  const head = record.subarray(LIST_PREFIX_BYTES, entriesAt);
  const entries = MessageView.over(record.subarray(entriesAt));
  return new EventList().set(head, u32At(record, LENGTH_AT), entries, 0, u32At(record, COUNT_AT));
}
