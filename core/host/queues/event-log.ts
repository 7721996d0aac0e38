import { setU32 } from '../../base/bytes.js';
import type { QueueBudget } from './block-pool.js';

/** A record begins with its u32 length, which does not count these bytes. */
export const RECORD_HEADER_BYTES = 4;
/** A block has room for several records of its first one's size, so that little of it stays unused. */
const RECORDS_PER_BLOCK = 8;
const MAX_BLOCK_BYTES = 4 * 1024 * 1024;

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
  private blocks = 0;

  constructor(private readonly budget: QueueBudget) {}

  get isEmpty(): boolean {
    return this.blocks === 0;
  }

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
    this.blocks--;
    this.budget.bytes -= block.end;
    this.budget.blocks.give(block.bytes);
  }

  private blockFor(length: number): LogBlock {
    const { tail } = this;
    if (tail !== undefined && tail.bytes.length - tail.end >= length) return tail;
    const size = Math.max(length, Math.min(RECORDS_PER_BLOCK * length, MAX_BLOCK_BYTES));
    this.blocks++;
    return (this.tail = { log: this, bytes: this.budget.blocks.take(size), end: 0, cursors: 0 });
  }
}

/** The logs of the events that several clients get, by their source. */
export class SharedLogs {
  private readonly logs = new WeakMap<object, EventLog>();
  private readonly used = new Set<EventLog>();

  constructor(private readonly budget: QueueBudget) {}

  /** The number of logs that hold events. */
  get count(): number {
    return this.used.size;
  }

  /** For a caller that is about to queue an event. */
  open(source: object): EventLog {
    let log = this.logs.get(source);
    if (log === undefined) this.logs.set(source, (log = new EventLog(this.budget)));
    if (log.isEmpty) this.used.add(log);
    return log;
  }

  /** A cursor has left a block, which need not be of a shared log. */
  release(block: LogBlock): void {
    block.log.release(block);
    if (block.log.isEmpty) this.used.delete(block.log);
  }
}
