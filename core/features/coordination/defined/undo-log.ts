import type { Clock } from '../../../base/clock.js';
import { Fifo } from '../../../base/fifo.js';
import type { ClientEnd } from '../../../replication/sessions/client-end.js';
import { NO_BYTES } from '../protocol/defined.js';
import type { BaseLayer } from '../store/layer.js';

const MAX_BYTES = 8 * 2 ** 20;
/** A client does not hold a message for longer. One of release 0.7.0 holds it as long as it gets earlier results. */
const MAX_AGE_MS = 50;
/** The estimated memory of a record without its key and its value. */
const RECORD_BYTES = 256;

interface Replaced {
  readonly index: number;
  readonly time: number;
  readonly key: string;
  readonly value: Uint8Array;
}

const sizeOf = ({ key, value }: Replaced): number => RECORD_BYTES + 2 * key.length + value.length;

/** Keeps the values that the latest changes have replaced, so that a watch can read the state in which a message was published. */
export class UndoLog {
  /** The clients that have used a watch, with the index at which their last one began. Without them nothing is kept. */
  readonly watchers = new Map<ClientEnd, number>();
  private readonly records = new Fifo<Replaced>();
  private bytes = 0;
  /** The first index whose state can be restored. */
  private oldest = 0;

  constructor(private readonly clock: Clock) {}

  watch(end: ClientEnd, index: number): void {
    const { watchers } = this;
    if (!watchers.has(end)) for (const other of watchers.keys()) if (!other.isOpen) watchers.delete(other);
    watchers.set(end, index);
  }

  /** The entry at `index` is about to write this key. */
  writing(index: number, key: string, keys: BaseLayer): void {
    const { records } = this;
    if (!this.isWatched()) return this.reset(index);
    const old = keys.get(key)?.value;
    const record = { index, time: this.clock.now(), key, value: old === undefined ? NO_BYTES : new Uint8Array(old) };
    records.push(record);
    this.bytes += sizeOf(record);
    this.trim();
  }

  /** Call it before a read too: after the last change of a burst, a watch would otherwise take a round trip for each of its results. */
  trim(): void {
    const { records } = this;
    while (records.length > 0 && (this.bytes > MAX_BYTES || records.at(0)!.time < this.clock.now() - MAX_AGE_MS)) {
      this.oldest = records.at(0)!.index;
      this.bytes -= sizeOf(records.shift()!);
    }
  }

  reset(index: number): void {
    if (this.bytes > 0) this.records.clear();
    this.bytes = 0;
    this.oldest = index;
  }

  /** Whether the state at this index can be restored, and differs from the present one. */
  has(index: number): boolean {
    const { records } = this;
    return index >= this.oldest && records.length > 0 && index < records.at(records.length - 1)!.index;
  }

  /** The values at this index of the keys that were written later. An empty one was absent. */
  valuesAt(index: number): Map<string, Uint8Array> {
    const values = new Map<string, Uint8Array>();
    for (let at = this.records.length - 1; at >= 0; at--) {
      const record = this.records.at(at)!;
      if (record.index <= index) break;
      values.set(record.key, record.value);
    }
    return values;
  }

  private isWatched(): boolean {
    if (this.watchers.size === 0) return false;
    for (const end of this.watchers.keys()) if (end.isOpen) return true;
    this.watchers.clear();
    return false;
  }
}
