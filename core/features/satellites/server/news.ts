import { u32Bytes } from '../../../base/bytes.js';
import type { Writer } from '../../../base/writer.js';
import { ValueType } from '../../../services/cmap/protocol.js';
import {
  EntryType,
  EntryWriter,
  FRAME_BYTES,
  KEYS_FULL,
  UNIT_HEAD,
  writeKey,
  writeQuorum,
  type KeyChange,
  type MoveReason,
} from '../link/entries.js';
import { beginOf } from '../../../replication/order-log/place.js';
import type { ClusterStatus, LinkTimes } from './messages.js';

/** Entries for satellites that are applied atomically. A unit may span several frames. */
export class Unit {
  private readonly frames: EntryWriter[] = [];

  constructor(private readonly status: ClusterStatus) {
    this.next();
  }

  get isEmpty(): boolean {
    return this.frames.length === 1 && this.frames[0]!.length === UNIT_HEAD;
  }

  get bodies(): Uint8Array[] {
    return this.frames.map((frame, i) => (i < this.frames.length - 1 ? frame.continues() : frame).bytes);
  }

  /** Adds the ring's members and quorum state. */
  cluster(): this {
    const { members, quorum } = this.status;
    this.last.add(EntryType.RING, (body) => body.u32s(members));
    this.last.add(EntryType.QUORUM, (body) => writeQuorum(body, quorum));
    return this;
  }

  /** With `isFull`, these keys replace all that were sent before. */
  keys(news: Iterable<KeyChange>, isFull = false): this {
    let pending: KeyChange[] = [];
    let bytes = 0;
    let first = isFull;
    const write = (): void => {
      if (pending.length === 0 && !first) return;
      this.last.add(EntryType.KEYS, (body) => pending.forEach((one) => writeKey(body, one)), first ? KEYS_FULL : 0);
      if (this.last.length > FRAME_BYTES) this.next();
      pending = [];
      bytes = 0;
      first = false;
    };
    for (const one of news) {
      pending.push(one);
      bytes += one.key.length + (one.value?.length ?? 0);
      if (bytes > FRAME_BYTES) write();
    }
    write();
    return this;
  }

  /** Announces that feed frames follow, encrypted with this key and starting at number `count`. */
  feed(number: number, key: Uint8Array, count: number): this {
    this.last.add(EntryType.FEED, (body) => body.u32(number).put(key).u64(count));
    return this;
  }

  /** Asks the readers to search for another parent. */
  move(reason: MoveReason): this {
    this.last.add(EntryType.MOVE, (body) => writeMove(body, reason));
    return this;
  }

  private get last(): EntryWriter {
    return this.frames.at(-1)!;
  }

  private next(): void {
    this.frames.push(new EntryWriter(beginOf(this.status.ringId)));
  }
}

/** `to` and `address` name the new parent. 0 means any parent. */
export function writeMove(body: Writer, reason: MoveReason, to = 0, address = ''): void {
  body.u8(reason).u32(to).text(address);
}

/** The link timeouts as cmap keys for satellites. */
export function timeKeys({ beatMs, leaseMs, goneMs }: LinkTimes): KeyChange[] {
  const times = { beat: beatMs, lease: leaseMs, gone: goneMs };
  return Object.entries(times).map(([name, ms]) => ({
    key: `satellites.${name}`,
    type: ValueType.U32,
    value: u32Bytes(Math.round(ms)),
  }));
}
