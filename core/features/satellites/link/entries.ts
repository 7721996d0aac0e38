import { MalformedMessage, type MessageView } from '../../../base/message-view.js';
import type { Place } from '../../../replication/order-log/place.js';
import { Writer } from '../../../base/writer.js';

export const PLACE_BYTES = 16;

/*
 * Layout of a decrypted frame. To a satellite: flags, a zero byte, the position that the satellite reaches by applying the unit, then
 * entries. To a parent: entries only. An entry is u8 type, u8 function, u16 group, u32 length, body.
 */

/** Types below 32 go to the satellite, the others to its parent. */
export const EntryType = {
  /** Group entries arrive in the ring's total order: see group-entries.ts. */
  MESSAGE: 1,
  CHANGE: 2,
  GROUP: 3,
  RING: 4,
  QUORUM: 5,
  KEYS: 6,
  FEED: 7,
  /**
   * u32 number, u32 opening. The parent is now the satellite's proxy, and the satellite must retransmit its messages after that
   * number. The parent accepts only messages that carry this opening.
   */
  TAKEN: 8,
  ANSWER: 9,
  MOVE: 10,
  /** See tunnel-entries.ts. */
  TUNNEL_DOWN: 11,
  LEFT: 12,
  CONFIRM: 13,
  COMPLETED: 14,
  /** The cluster has removed the satellite, so its programs must reconnect. */
  GIVEN_UP: 15,
  /** The number of a message that the parent refuses to multicast, and the reason. */
  REFUSED: 16,
  /** See group-entries.ts. */
  COHORT: 17,
  HOLD: 18,
  /** A message for a group. The function in the header is CPG's ring function. */
  SEND: 32,
  BEAT: 33,
  ASK: 34,
  TUNNEL_UP: 35,
  BYE: 36,
  /** The position after which the satellite wants to resume, and its groups at that position. */
  FOLLOW: 37,
} as const;
export type EntryType = (typeof EntryType)[keyof typeof EntryType];

/** The unit continues in the next frame. */
const CONTINUES = 1;
/** The position in the header is the satellite's position in the total order once it has applied the unit. */
const ORDERED = 2;
export const UNIT_HEAD = 2 + PLACE_BYTES;
export const ENTRY_HEAD = 8;
/** A new frame starts when the current one exceeds this size. */
export const FRAME_BYTES = 64 << 10;

/** One entry of a frame. The body is a view, not a copy. */
export interface Entry {
  readonly type: number;
  readonly fn: number;
  readonly body: MessageView;
}

/** Writes the plaintext of a frame. */
export class EntryWriter {
  private readonly writer = new Writer();

  /** Frames to a satellite need `place`. */
  constructor(place?: Place, isOrdered = false) {
    if (place === undefined) return;
    this.writer.u8(isOrdered ? ORDERED : 0).u8(0);
    writePlace(this.writer, place);
  }

  /** Overwrites the position in the header. */
  endAt(place: Place): this {
    const head = new Writer();
    writePlace(head, place);
    this.writer.bytes.set(head.bytes, 2);
    return this;
  }

  /** Appends entries that are already encoded. */
  put(entries: Uint8Array): this {
    this.writer.put(entries);
    return this;
  }

  get bytes(): Uint8Array {
    return this.writer.bytes;
  }

  get length(): number {
    return this.writer.length;
  }

  add(type: EntryType, write: (body: Writer) => void, fn = 0): this {
    const { writer } = this;
    writer.u8(type).u8(fn).u16(0).u32(0);
    const begin = writer.length;
    write(writer);
    writer.patchU32(begin - 4, writer.length - begin);
    return this;
  }

  /** Marks the unit as continued in the next frame. */
  continues(): this {
    this.writer.bytes[0]! |= CONTINUES;
    return this;
  }
}

/** The header of a frame to a satellite. */
export function readUnitHead(frame: MessageView): { continues: boolean; isOrdered: boolean; place: Place } {
  const flags = frame.u8(0);
  return { continues: (flags & CONTINUES) !== 0, isOrdered: (flags & ORDERED) !== 0, place: readPlace(frame, 2) };
}

/** The entries of a frame from offset `at`. Throws MalformedMessage at a truncated entry. */
export function* entriesOf(frame: MessageView, at: number): Generator<Entry> {
  while (at < frame.length) {
    const length = frame.u32(at + 4);
    yield { type: frame.u8(at), fn: frame.u8(at + 1), body: frame.inner(at + ENTRY_HEAD, length) };
    at += ENTRY_HEAD + length;
  }
}

/** The quorum state of the ring. */
export interface QuorumState {
  readonly quorate: boolean;
  readonly expected: number;
  readonly total: number;
  /** Votes needed for quorum. */
  readonly needed: number;
  /** The flags that votequorum reports to its clients. */
  readonly flags: number;
  readonly members: readonly number[];
}

export function writeQuorum(body: Writer, word: QuorumState): void {
  body.u32(Number(word.quorate)).u32s([word.expected, word.total, word.needed, word.flags]).u32s(word.members);
}

export function readQuorum(body: MessageView): QuorumState {
  return {
    quorate: body.u32(0) !== 0,
    expected: body.u32(4),
    total: body.u32(8),
    needed: body.u32(12),
    flags: body.u32(16),
    members: numbersFrom(body, 20),
  };
}

/** All u32s from `at` on. */
export function numbersFrom(body: MessageView, at: number): number[] {
  if ((body.length - at) % 4 !== 0)
    throw new MalformedMessage(`${body.length - at} bytes are not a list of 32-bit numbers`);
  return Array.from({ length: (body.length - at) / 4 }, (_, i) => body.u32(at + 4 * i));
}

/** A change of a cmap key. Without a value, the key was deleted. */
export interface KeyChange {
  readonly key: string;
  readonly type: number;
  readonly value?: Uint8Array;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function writeKey(body: Writer, { key, type, value }: KeyChange): void {
  const name = encoder.encode(key);
  body
    .u8(Number(value !== undefined))
    .u8(type)
    .u16(name.length);
  body.u32(value?.length ?? 0).put(name);
  if (value !== undefined) body.put(value);
}

export function readKeys(body: MessageView): KeyChange[] {
  const news: KeyChange[] = [];
  for (let at = 0; at < body.length;) {
    const length = body.u16(at + 2);
    const valueLength = body.u32(at + 4);
    const key = decoder.decode(body.subarray(at + 8, length));
    const value = body.copy(at + 8 + length, valueLength);
    news.push({ key, type: body.u8(at + 1), ...(body.u8(at) !== 0 && { value }) });
    at += 8 + length + valueLength;
  }
  return news;
}

/** Why a satellite is asked to move to another parent. */
export const MoveReason = { QUORUM_LOST: 1, ASKED: 2, LEAVING: 3, BALANCE: 4 } as const;
export type MoveReason = (typeof MoveReason)[keyof typeof MoveReason];

/**
 * Time that satellites get to find another parent when theirs loses quorum or leaves. After it, the parent reports the loss of quorum
 * or closes their links.
 */
export const MOVING_MS = 3000;

/** Function of KEYS: this entry and the following ones hold all keys, and replace those sent before. */
export const KEYS_FULL = 1;

/** Queries from a satellite to its parent. */
export const Question = { SATELLITES: 7, PROCESSES: 8 } as const;

export function writePlace(writer: Writer, { ringId, frame }: Place): void {
  writer.u32(frame).u32(ringId.representative).u64(ringId.seq);
}

export function readPlace(message: MessageView, at: number): Place {
  const ringId = { representative: message.u32(at + 4), seq: Number(message.u64(at + 8)) };
  return { ringId, frame: message.u32(at) };
}
