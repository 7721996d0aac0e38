import { RETIRED_TAGS } from '../../migrations/files/recordings.js';
import type { Kept } from '../../base/store.js';
import type { LogRecord } from '../../client/protocol/overview.js';
import type { NodeOptions } from '../node/node-options.js';

/**
 * A recording is MAGIC followed by blocks. Each block has a little-endian header of BLOCK_HEADER_BYTES {u32 kind, u32 payload length,
 * u32 block number from 0, u32 CRC-32 of the payload}. The payloads of the data blocks form one stream: a RecordingHeader as
 * length-prefixed JSON, then records. A record is a tag and its fields, which are unsigned LEB128 integers and length-prefixed byte
 * strings.
 *
 * An input record begins with the microseconds since the previous input. It is followed by the results of the node's queries to its
 * bindings while it handled that input.
 *
 * At its size limit the writer goes on in the middle of the file. The first half can still be replayed. The second has the newest blocks,
 * whose numbers give their order, and marks from which a reader can take up the stream.
 */
export const MAGIC = Uint8Array.from('chorale flight 1', (char) => char.charCodeAt(0));

export const BLOCK_HEADER_BYTES = 16;
export const DATA_BLOCK = 0x62524643;
/** Ends the recording; its payload is a StopReason. */
export const END_BLOCK = 0x65524643;

/** Stands between two inputs; its payload is a Mark as JSON, and no part of the stream. Only the second half of a file has them. */
export const MARK_BLOCK = 0x6d524643;

export interface Mark {
  /** Microseconds since the beginning. */
  readonly timeUs: number;
  /** The number of the next connection. */
  readonly connections: number;
  /** The log since the previous mark, because no replay can reproduce it once earlier inputs are gone. */
  readonly lines: readonly LogRecord[];
}

/** The reason a recording ended: the node stopped, the header left no room in the file, or the recorder could not continue. */
export type StopReason = 'closed' | 'full' | 'behind' | 'write failed' | 'reentered';

export const STOP_REASONS: readonly StopReason[] = ['closed', 'full', 'behind', 'write failed', 'reentered'];

export const Tag = {
  /** A batch of frames: their count, then the bytes of each. */
  RECEIVE: 1,
  /** 1: the interface is up. */
  INTERFACE: 2,
  /** Number of the expired timer; timers are numbered in order of creation. */
  TIMER: 3,
  /** A client: service, pid, uid, gid. Connections are numbered in this order. */
  OPEN: 4,
  /** Number of the connection, then the request. */
  REQUEST: 5,
  /** Number of the connection whose held request is retried. */
  REQUEST_AGAIN: 6,
  /** Number of the connection. */
  CLOSE: 7,
  START: 8,
  LEAVE: 9,
  /** The second phase of a graceful shutdown. */
  FAREWELL: 10,
  CRASH: 11,
  /** JSON. */
  RECONFIGURE: 12,
  REFORM: 13,
  /** A command of the embedding program: a name and JSON. */
  COMMAND: 14,
  /** Id of a node that the failure detector reports as exited. */
  ENDED: 15,
  /** Number of the connection, and its ReaderState. */
  BACKLOG: 17,
  /** Number of a connection that has closed while requests of it wait. */
  EXITING: 18,
  /** As OPEN, followed by the JSON of the client's grant. */
  OPEN_GRANTED: 19,

  /** A reading of the clock: microseconds since the last input or reading. */
  NOW: 32,
  ENTROPY: 33,
  /** 0: not found; 1 and the bytes; 2 and the error message. */
  LOADED: 34,
  /** 1: saved; 0 and the error message. */
  SAVED: 35,
  /** Number of frames discarded after a pause. */
  DISCARDED: 36,
  /** A non-default result from the transport or the lease table: the calls since the last such result, and the result plus 1. */
  UNUSUAL: 37,
  /** The inputs up to OUT_END arrived during an outgoing call. One number: the outgoing calls since the last one with inputs. */
  OUT: 38,
  OUT_END: 39,
  /** Whether a saved value is durable, as an index into KEPT. Without this record, as in older recordings, it is. */
  KEPT: 40,
  /** Count and 32-bit digest of all outputs so far, for each kind in OUTPUTS. */
  DIGEST: 48,
  ...RETIRED_TAGS,
} as const;

/** The results of `Store.kept`, indexed as in a recording. */
export const KEPT: readonly Kept[] = ['yes', 'not yet', 'no'];

/** The kinds of output that are digested separately. */
export const OUTPUTS = ['frames sent', 'answers to clients', 'bytes stored', 'membership'] as const;
export type OutputKind = (typeof OUTPUTS)[number];

/** A client's request has at most 1 MiB, but a configuration as JSON may be longer. */
export const MAX_FIELD_BYTES = 16 * 1024 * 1024;
export const MAX_BATCH_FRAMES = 65536;

export interface RecordingHeader {
  /** Chorale's version: another one may behave differently on the same inputs. */
  readonly version: string;
  /** The wall clock at the start, in milliseconds since 1970. */
  readonly startedMs: number;
  /** The monotonic clock at the start. */
  readonly clockUs: number;
  readonly options: NodeOptions;
  /** The dimensions of the frame memory. */
  readonly slotBytes: number;
  readonly slots: number;
  readonly largeSlots: number;
  /** Services whose requests are not recorded, because they belong to the embedding program. */
  readonly outside: readonly string[];
  /** The data from which that program rebuilds the node. */
  readonly composition: unknown;
}

/** JSON that also encodes bigint, Map, Set and Uint8Array. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, (_key, one: unknown) => {
    if (typeof one === 'bigint') return { $bigint: one.toString() };
    if (one instanceof Map) return { $map: [...(one as Map<unknown, unknown>)] };
    if (one instanceof Set) return { $set: [...(one as Set<unknown>)] };
    if (one instanceof Uint8Array) return { $bytes: Buffer.from(one).toString('base64') };
    return one;
  });
}

interface Packed {
  readonly $bigint?: string;
  readonly $map?: [unknown, unknown][];
  readonly $set?: unknown[];
  readonly $bytes?: string;
}

/** The inverse of `toJson`; throws a SyntaxError. */
export function fromJson(text: string): unknown {
  return JSON.parse(text, (_key, one: unknown) => {
    if (typeof one !== 'object' || one === null) return one;
    const { $bigint, $map, $set, $bytes } = one as Packed;
    if (typeof $bigint === 'string') return BigInt($bigint);
    if (Array.isArray($map)) return new Map($map);
    if (Array.isArray($set)) return new Set($set);
    if (typeof $bytes === 'string') return new Uint8Array(Buffer.from($bytes, 'base64'));
    return one;
  });
}

/**
 * Readings of `FrameMemory.free` are capped at this value and recorded only below it. With a daemon's frame memory it is far more than
 * the longest message needs.
 */
export function freeCapOf(slots: number): number {
  return slots >> 2;
}
