import { setU32, u32At } from '../../base/bytes.js';
import { MalformedMessage } from '../../base/message-view.js';
import { Slab } from '../../base/slab.js';
import * as proto from './messages.proto.js';
import type { LogPosition } from './messages.proto.js';

/**
 * The ring functions of a durable service. They follow those of the in-memory mode, so that neither mode misreads the other during
 * a rolling upgrade. Fixed fields are little-endian, and epochs and indexes are doubles.
 */
export const Fn = {
  /** A `Report`. */
  REPORT: 5,
  /** A `Round`: ends it, and begins the next on the same ring. */
  RESTART: 6,
  /** A `Promised`. */
  PROMISED: 7,
  /** The epoch, then the entry. */
  ENTRY: 8,
  /** The epoch, the last index on the sender's disk or 0, and an `AckKind` as a u8. */
  ACK: 9,
  /** The epoch and the sender's number for the barrier, and a 1 for a probe; or the epoch, `COMPARISON` and a `Comparison`. */
  BARRIER: 10,
  /** A `Fetch`. */
  FETCH: 11,
  /** The epoch, the id of the receiver, then a `Part`. */
  PART: 12,
  /** The epoch, the sender's last index, and the next leader as a u32. Only the direct path sends this and the later ones. */
  LEAD: 13,
  /** See ../links/links.ts. */
  DATAGRAM: 14,
  /** See direct/entry-copies.ts. */
  COPY: 15,
} as const;

/** In place of the number of a `BARRIER`. */
export const COMPARISON = -1;
/** All members must compute the same election, so a new rule applies only when each of them reports its version. */
export const ELECTION_VERSION = 4;
/** The first version that knows `Voters.witness`. */
export const WITNESS_VERSION = 4;
/** An `ACK` with this epoch says that its sender's catch-up has progressed. */
export const NO_EPOCH = 0;
/** A member that has diverged reports this run, which no engine has. The others then release what its clients own. */
export const STOPPED_RUN = 0;

/** Whether the sender's disk works. The last two are those of commit-collector.ts. */
export const AckKind = { WORKING: 0, FAILING: 1, REPORT: 2, COMMIT: 3 } as const;

/** No log has this position, so the answer to a Fetch is a snapshot. */
export const NOWHERE = { epoch: 1, index: 0 };

export const EPOCH_BYTES = 8;
/** Two doubles. */
export const PAIR_BYTES = 16;

export const EntryKind = { START: 0, OPERATION: 1, GONE: 2, EXPIRED: 3 } as const;
export type EntryKind = (typeof EntryKind)[keyof typeof EntryKind];

/** An entry begins with four u32: its kind, and the node, the run and the number of its proposal. */
export const ENTRY_HEADER_BYTES = 16;
const slab = new Slab();
const BLANK_HEADER = new Uint8Array(ENTRY_HEADER_BYTES);
export const EntryField = { KIND: 0, NODE: 4, RUN: 8, NUMBER: 12 } as const;

/** The low bits of an epoch are random, so that two rings that cannot know of each other still take different ones. */
export const EPOCH_STEP = 2 ** 20;

type With<T, K extends keyof T> = T & Required<Pick<T, K>>;

function withFields<T, K extends keyof T & string>(message: T, ...fields: K[]): With<T, K> {
  const missing = fields.find((field) => message[field] === undefined);
  if (missing !== undefined) throw new MalformedMessage(`a message without its ${missing}`);
  return message as With<T, K>;
}

export type Report = With<proto.Report, 'round' | 'member' | 'configured' | 'metadata' | 'last'>;
export type EpochStart = With<proto.EpochStart, 'history' | 'voters'>;
export type Fetch = With<proto.Fetch, 'last' | 'committed'>;

export function decodeReport(bytes: Uint8Array): Report {
  return withFields(proto.Report.decode(bytes), 'round', 'member', 'configured', 'metadata', 'last');
}

export function decodeFetch(bytes: Uint8Array): Fetch {
  return withFields(proto.Fetch.decode(bytes), 'last', 'committed');
}

export function checkedStart(start: proto.EpochStart): EpochStart {
  return withFields(start, 'history', 'voters');
}

/** The content of an entry of kind START. */
export function startOf(entry: Uint8Array): EpochStart {
  return checkedStart(proto.EpochStart.decode(entry.subarray(ENTRY_HEADER_BYTES)));
}

export function entryOf(
  kind: EntryKind,
  node: number,
  run: number,
  number: number,
  parts: readonly Uint8Array[],
): Uint8Array {
  const entry = slab.concat([BLANK_HEADER, ...parts]);
  setU32(entry, EntryField.KIND, kind);
  setU32(entry, EntryField.NODE, node);
  setU32(entry, EntryField.RUN, run);
  setU32(entry, EntryField.NUMBER, number);
  return entry;
}

const scratch = new DataView(new ArrayBuffer(8));

export function doubleAt(bytes: Uint8Array, at: number): number {
  if (bytes.length < at + 8) throw new MalformedMessage('a message without its header');
  scratch.setUint32(0, u32At(bytes, at), true);
  scratch.setUint32(4, u32At(bytes, at + 4), true);
  return scratch.getFloat64(0, true);
}

export function setDouble(bytes: Uint8Array, at: number, value: number): void {
  scratch.setFloat64(0, value, true);
  setU32(bytes, at, scratch.getInt32(0, true));
  setU32(bytes, at + 4, scratch.getInt32(4, true));
}

/** Two doubles, followed by `rest`. */
export function pair(first: number, second: number, rest: ArrayLike<number> = []): Uint8Array {
  const bytes = new Uint8Array(PAIR_BYTES + rest.length);
  setDouble(bytes, 0, first);
  setDouble(bytes, 8, second);
  bytes.set(rest, PAIR_BYTES);
  return bytes;
}

/**
 * Whether a log has this position, given the first entries of its latest epochs and its last index. Undefined if the position is older
 * than those epochs.
 */
export function includes(
  epochs: readonly LogPosition[],
  lastIndex: number,
  { epoch, index }: LogPosition,
): boolean | undefined {
  const [oldest] = epochs;
  if (oldest === undefined || (epoch < oldest.epoch && index < oldest.index)) return undefined;
  return index <= lastIndex && epochs.findLast((first) => first.index <= index)?.epoch === epoch;
}

/** Positive if `a` is later. */
export function comparePositions(a: LogPosition, b: LogPosition): number {
  return a.epoch - b.epoch || a.index - b.index;
}
