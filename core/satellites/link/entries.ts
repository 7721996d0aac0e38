import { MalformedMessage } from '../../base/message-view.js';
import type { MessageView } from '../../base/message-view.js';
import type { Place } from '../../relay/place.js';
import { Writer } from './writer.js';

/** Bytes of a place in a message. */
export const PLACE_BYTES = 16;

/*
 * What a frame holds, opened. To a satellite: flags, a zero byte, and the place up to which it has everything when it has applied the
 * unit; then entries. To a parent: entries alone. An entry is u8 type, u8 function, u16 group, u32 length, and its body.
 */

/** Types of entries, to a satellite and, from 32 on, to its parent. */
export const EntryType = {
  /** These come in the ring's order: see group-entries.ts. */
  MESSAGE: 1,
  CHANGE: 2,
  GROUP: 3,
  RING: 4,
  QUORUM: 5,
  KEYS: 6,
  FEED: 7,
  /**
   * u32 number, u32 opening: the parent speaks for the satellite, which has to send again what is behind the number. Only what it sends with this
   * opening counts.
   */
  TAKEN: 8,
  ANSWER: 9,
  MOVE: 10,
  /** See tunnel-entries.ts. */
  TUNNEL_DOWN: 11,
  LEFT: 12,
  CONFIRM: 13,
  COMPLETED: 14,
  /** The cluster has given the satellite up: its programs have to begin anew. */
  GIVEN_UP: 15,
  /** What the satellite sent with a number does not go to the ring, and why. */
  REFUSED: 16,
  /** A message for a group: the function in the head is CPG's on the ring. */
  SEND: 32,
  BEAT: 33,
  ASK: 34,
  TUNNEL_UP: 35,
  BYE: 36,
  /** The groups that the satellite is in at a place, behind which it wants to go on. */
  FOLLOW: 37,
} as const;
export type EntryType = (typeof EntryType)[keyof typeof EntryType];

/** The unit goes on in the next frame. */
const GOES_ON = 1;
/** The place in the head is how far the satellite has the ring's order, when it has applied the unit. */
const ORDERED = 2;
export const UNIT_HEAD = 2 + PLACE_BYTES;
export const ENTRY_HEAD = 8;
/** Bytes of a frame, after which the next begins. */
export const FRAME_BYTES = 64 << 10;

/** One entry of a frame, in place. */
export interface Entry {
  readonly type: number;
  readonly fn: number;
  readonly body: MessageView;
}

/** Writes what a frame holds. */
export class EntryWriter {
  private readonly writer = new Writer();

  /** With a place: for a satellite. */
  constructor(place?: Place, isOrdered = false) {
    if (place === undefined) return;
    this.writer.u8(isOrdered ? ORDERED : 0).u8(0);
    writePlace(this.writer, place);
  }

  /** Another place than was known at the begin. */
  endAt(place: Place): this {
    const head = new Writer();
    writePlace(head, place);
    this.writer.bytes.set(head.bytes, 2);
    return this;
  }

  /** Entries that are written already. */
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

  /** The unit goes on in the next frame. */
  goesOn(): this {
    this.writer.bytes[0]! |= GOES_ON;
    return this;
  }
}

/** What a frame to a satellite begins with. */
export interface UnitHead {
  readonly goesOn: boolean;
  readonly isOrdered: boolean;
  readonly place: Place;
}

export function readUnitHead(frame: MessageView): UnitHead {
  const flags = frame.u8(0);
  return { goesOn: (flags & GOES_ON) !== 0, isOrdered: (flags & ORDERED) !== 0, place: readPlace(frame, 2) };
}

/** The entries of a frame from `at` on. Throws MalformedMessage at one that is not whole. */
export function* entriesOf(frame: MessageView, at: number): Generator<Entry> {
  while (at < frame.length) {
    const length = frame.u32(at + 4);
    yield { type: frame.u8(at), fn: frame.u8(at + 1), body: frame.inner(at + ENTRY_HEAD, length) };
    at += ENTRY_HEAD + length;
  }
}

/** What the cluster decided about quorum, as its ring nodes know it. */
export interface QuorumWord {
  readonly quorate: boolean;
  readonly expected: number;
  readonly total: number;
  /** Votes needed. */
  readonly needed: number;
  /** As votequorum tells its clients. */
  readonly flags: number;
  readonly members: readonly number[];
}

export function writeQuorum(body: Writer, word: QuorumWord): void {
  body.u32(Number(word.quorate)).u32s([word.expected, word.total, word.needed, word.flags]).u32s(word.members);
}

export function readQuorum(body: MessageView): QuorumWord {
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
  if ((body.length - at) % 4 !== 0) throw new MalformedMessage(`${body.length - at} bytes are no list of numbers`);
  return Array.from({ length: (body.length - at) / 4 }, (_, i) => body.u32(at + 4 * i));
}

/** A key of the cluster's map that has a new value, or, without one, is gone. */
export interface KeyNews {
  readonly key: string;
  readonly type: number;
  readonly value?: Uint8Array;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function writeKey(body: Writer, { key, type, value }: KeyNews): void {
  const name = encoder.encode(key);
  body
    .u8(Number(value !== undefined))
    .u8(type)
    .u16(name.length);
  body.u32(value?.length ?? 0).put(name);
  if (value !== undefined) body.put(value);
}

export function readKeys(body: MessageView): KeyNews[] {
  const news: KeyNews[] = [];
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

/** Why a satellite is told to go to another parent. */
export const MoveReason = { QUORUM_LOST: 1, ASKED: 2, LEAVING: 3, BALANCE: 4 } as const;
export type MoveReason = (typeof MoveReason)[keyof typeof MoveReason];

/**
 * How long satellites of a parent that has lost quorum, or leaves, may look for another one before it tells them what they would better not
 * know, or ends their links.
 */
export const MOVING_MS = 3000;

/** Function of KEYS: all keys follow, in this entry and those behind it; what was told before counts for nothing. */
export const KEYS_ANEW = 1;

/** What a satellite may ask its parent. */
export const Question = { SATELLITES: 7, PROCESSES: 8 } as const;

export function writePlace(writer: Writer, { ringId, frame }: Place): void {
  writer.u32(frame).u32(ringId.representative).u64(ringId.seq);
}

export function readPlace(message: MessageView, at: number): Place {
  const ringId = { representative: message.u32(at + 4), seq: Number(message.u64(at + 8)) };
  return { ringId, frame: message.u32(at) };
}
