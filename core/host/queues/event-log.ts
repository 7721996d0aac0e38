import { setU32 } from '../../base/bytes.js';
import type { QueueBudget } from './block-pool.js';

/** A record begins with its u32 length, which does not count these bytes. */
export const RECORD_HEADER_BYTES = 4;
/** A block has room for several records of its first one's size, so that little of it stays unused. */
const RECORDS_PER_BLOCK = 8;
const MAX_BLOCK_BYTES = 4 * 1024 * 1024;
/** A long log takes blocks that the C library maps one by one, so that each returns to the system when it is freed. */
const LONG_LOG_BYTES = 8 * 1024 * 1024;

/** Consecutive records of a log. */
export interface LogBlock {
  readonly log: EventLog;
  readonly bytes: Uint8Array;
  end: number;
  /** The number of cursors that have records to read here. */
  cursors: number;
}

/** Stores queued events once for any number of readers. A block is freed when the last of them has left it. */
export class EventLog {
  /** The last record begins at `lastAt` of the block `tail`, and holds the event with this `SharedEvent.serial`. */
  tail: LogBlock | undefined;
  lastAt = 0;
  lastSerial = -1;
  private blockBytes = 0;

  constructor(private readonly budget: QueueBudget) {}

  append(prefix: Uint8Array, parts: readonly Uint8Array[]): void {
    let length = prefix.length;
    for (const part of parts) length += part.length;
    const block = this.blockFor(RECORD_HEADER_BYTES + length);
    this.lastAt = block.end;
    setU32(block.bytes, block.end, length);
    block.bytes.set(prefix, block.end + RECORD_HEADER_BYTES);
    block.end += RECORD_HEADER_BYTES + prefix.length;
    for (const part of parts) {
      block.bytes.set(part, block.end);
      block.end += part.length;
    }
    this.budget.bytes += RECORD_HEADER_BYTES + length;
  }

  /** A cursor has left the block. */
  release(block: LogBlock): void {
    if (--block.cursors > 0) return;
    if (block === this.tail) this.tail = undefined;
    this.blockBytes -= block.bytes.length;
    this.budget.bytes -= block.end;
    this.budget.blocks.give(block.bytes);
  }

  private blockFor(length: number): LogBlock {
    const { tail } = this;
    if (tail !== undefined && tail.bytes.length - tail.end >= length) return tail;
    const wanted = this.blockBytes < LONG_LOG_BYTES ? RECORDS_PER_BLOCK * length : MAX_BLOCK_BYTES;
    const bytes = this.budget.blocks.take(Math.max(length, Math.min(wanted, MAX_BLOCK_BYTES)));
    this.blockBytes += bytes.length;
    return (this.tail = { log: this, bytes, end: 0, cursors: 0 });
  }
}

/** The logs of the events that several clients get, by their source. */
export class SharedLogs {
  private readonly logs = new WeakMap<object, EventLog>();

  constructor(private readonly budget: QueueBudget) {}

  open(source: object): EventLog {
    let log = this.logs.get(source);
    if (log === undefined) this.logs.set(source, (log = new EventLog(this.budget)));
    return log;
  }
}
