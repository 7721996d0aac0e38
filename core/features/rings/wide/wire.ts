import { setU32, u32At as uncheckedU32At } from '../../../base/bytes.js';
import { MalformedMessage } from '../../../base/message-view.js';
import { sameRing } from '../../../base/ring.js';
import type { Place } from '../../../replication/order-log/place.js';
import { Writer } from '../../../base/writer.js';
import { NO_MARK, type DeliveredMessage, type OutsideMark } from '../../../services/cpg/outside.js';

/* The fixed layouts of wide groups, all little-endian. messages.proto has the others. */

/** The kinds of messages on a channel. */
export const Kind = {
  /** On both rings: a node's batch on its way up. */
  BATCH: 0,
  /** On the own ring: two positions, and the batch or the Update between them. */
  DOWN_BATCH: 1,
  DOWN_UPDATE: 2,
  /** On the own ring: a node id. That node answers with OFFER, an Admission. */
  ASK: 3,
  OFFER: 4,
  WELCOME: 5,
  /** On the backbone. */
  STATE: 6,
  CLAIM: 7,
  ADMIT: 8,
  /** On the own ring: the low half of its sequence number. The sender has finished a round of `Resend`. */
  BARRIER: 9,
} as const;

/**
 * A point of the wide order: `frame` counts the chunks of a backbone ring. The digest covers those chunks, because the two sides of a
 * partition can end the same ring differently. Nodes at the same position have the same state.
 */
export interface WidePosition extends Place {
  readonly digest: number;
}

export const POSITION_BYTES = 20;

export function samePosition(a: WidePosition, b: WidePosition): boolean {
  return a.digest === b.digest && a.frame === b.frame && sameRing(a.ringId, b.ringId);
}

/** A position that is in no log. */
export function outsidePosition(seq: number, digest: number): WidePosition {
  return { ringId: { representative: 0, seq }, frame: 0, digest };
}

export function mix(digest: number, value: number): number {
  const mixed = Math.imul(digest ^ value, 0x9e3779b1);
  return (mixed ^ (mixed >>> 15)) >>> 0;
}

export function encodePositions(...positions: readonly WidePosition[]): Uint8Array {
  const bytes = new Uint8Array(POSITION_BYTES * positions.length);
  positions.forEach(({ ringId, frame, digest }, index) => {
    const at = POSITION_BYTES * index;
    setU32(bytes, at, ringId.representative);
    setU64(bytes, at + 4, ringId.seq);
    setU32(bytes, at + 12, frame);
    setU32(bytes, at + 16, digest);
  });
  return bytes;
}

export function decodePosition(bytes: Uint8Array, at = 0): WidePosition {
  const ringId = { representative: u32At(bytes, at), seq: u64At(bytes, at + 4) };
  return { ringId, frame: u32At(bytes, at + 12), digest: u32At(bytes, at + 16) };
}

/** Entries of one node. They are numbered, ordered and delivered as a whole. */
export interface Batch {
  readonly nodeId: number;
  readonly run: number;
  /** From 1 in each run. */
  readonly number: number;
  readonly isSafe: boolean;
  /** The header and the entries. */
  readonly bytes: Uint8Array;
}

/** u32 node, u32 run, u64 number, u32 safe. */
const BATCH_HEADER = 20;

export function decodeBatch(bytes: Uint8Array): Batch {
  return {
    nodeId: u32At(bytes, 0),
    run: u32At(bytes, 4),
    number: u64At(bytes, 8),
    isSafe: u32At(bytes, 16) === 1,
    bytes,
  };
}

export const EntryKind = { MESSAGE: 0, JOIN: 1, LEAVE: 2, TOPIC: 3, QUORUM: 4, HOLD: 16 } as const;

/** u8 kind, u8 length of the group's name, u8 detail, u8 0, u32 each: node, pid, length of the data, whole length, mark; name; data. */
const ENTRY_HEADER = 28;

export interface Entry {
  readonly kind: number;
  /** The reason of a leave, the type of a fragment, or 1 for quorate. */
  readonly detail: number;
  readonly nodeId: number;
  readonly pid: number;
  readonly group: Uint8Array;
  readonly data: Uint8Array;
  /** Of a fragment's message. */
  readonly wholeLength: number;
  /** Of a satellite's message. */
  readonly mark: OutsideMark;
}

export type EntryHead = Omit<Entry, 'data'>;

export function entryHead(
  kind: number,
  group: Uint8Array,
  nodeId: number,
  pid: number,
  detail = 0,
  wholeLength = 0,
): EntryHead {
  return { kind, detail, nodeId, pid, group, wholeLength, mark: NO_MARK };
}

export function partOf({ detail, wholeLength }: Entry): DeliveredMessage['part'] {
  return detail === 0 ? undefined : { messageLength: wholeLength, type: detail };
}

export function isMessage(kind: number): boolean {
  return kind === EntryKind.MESSAGE || kind === EntryKind.TOPIC;
}

/** Calls `visit` for each entry, or only for those that are no messages. Its arrays are views of the batch. */
export function forEachEntry({ bytes }: Batch, withMessages: boolean, visit: (entry: Entry) => void): void {
  let group: Uint8Array | undefined;
  for (let at = BATCH_HEADER, end; at < bytes.length; at = end) {
    const dataAt = at + ENTRY_HEADER + bytes[at + 1]!;
    end = dataAt + u32At(bytes, at + 12);
    if (end > bytes.length) throw new MalformedMessage(`an entry at ${at} is past the end of ${bytes.length} bytes`);
    if (!withMessages && isMessage(bytes[at]!)) continue;
    if (group === undefined || !hasGroup(bytes, at, group)) group = bytes.subarray(at + ENTRY_HEADER, dataAt);
    visit({
      kind: bytes[at]!,
      detail: bytes[at + 2]!,
      nodeId: uncheckedU32At(bytes, at + 4),
      pid: uncheckedU32At(bytes, at + 8),
      group,
      data: bytes.subarray(dataAt, end),
      wholeLength: uncheckedU32At(bytes, at + 16),
      mark: { run: uncheckedU32At(bytes, at + 20), number: uncheckedU32At(bytes, at + 24) },
    });
  }
}

function hasGroup(bytes: Uint8Array, entryAt: number, group: Uint8Array): boolean {
  for (let i = 0; i < group.length; i++) if (group[i] !== bytes[entryAt + ENTRY_HEADER + i]) return false;
  return group.length === bytes[entryAt + 1];
}

/** Collects the entries of the next batch. */
export class BatchWriter {
  private readonly writer = new Writer().put(new Uint8Array(BATCH_HEADER));
  private isSafe = false;

  /** The bytes of its entries. */
  get length(): number {
    return this.writer.length - BATCH_HEADER;
  }

  add(
    { kind, detail, nodeId, pid, group, wholeLength, mark }: EntryHead,
    data: readonly Uint8Array[],
    isSafe: boolean,
  ): void {
    const { writer } = this;
    let length = 0;
    for (const part of data) length += part.length;
    writer.u8(kind).u8(group.length).u8(detail).u8(0).u32(nodeId).u32(pid).u32(length).u32(wholeLength);
    writer.u32(mark.run).u32(mark.number).put(group);
    for (const part of data) writer.put(part);
    this.isSafe ||= isSafe;
  }

  finish(nodeId: number, run: number, number: number): Batch {
    const { isSafe } = this;
    const bytes = this.writer.bytes.slice();
    setU32(bytes, 0, nodeId);
    setU32(bytes, 4, run);
    setU64(bytes, 8, number);
    setU32(bytes, 16, Number(isSafe));
    this.writer.length = BATCH_HEADER;
    this.isSafe = false;
    return { nodeId, run, number, isSafe, bytes };
  }
}

export function u32At(bytes: Uint8Array, at: number): number {
  if (at + 4 > bytes.length) throw new MalformedMessage(`a field at ${at} is past the end of ${bytes.length} bytes`);
  return uncheckedU32At(bytes, at);
}

function u64At(bytes: Uint8Array, at: number): number {
  return u32At(bytes, at) + u32At(bytes, at + 4) * 2 ** 32;
}

function setU64(bytes: Uint8Array, at: number, value: number): void {
  setU32(bytes, at, value);
  setU32(bytes, at + 4, Math.floor(value / 2 ** 32));
}
