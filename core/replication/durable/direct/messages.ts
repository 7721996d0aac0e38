import { setU32, u32At } from '../../../base/bytes.js';
import { Slab } from '../../../base/slab.js';
import { doubleAt, setDouble } from '../wire.js';

/** The messages between two members. Each has two numbers, and may have a body. */
export const Kind = {
  PING: 0,
  PONG: 1,
  /** The term, the node whose client waits, and the entry. */
  FORWARD: 2,
  APPEND: 3,
  /** The term. The oldest message that is held from the ring comes next. */
  TAKE: 4,
  /** An index. */
  STORED: 5,
  COMMITTED: 6,
  /** The question's number, and 1 if the answer must not be lost. */
  QUESTION: 7,
  /** The question's number, and the last index that the sender has reported as stored. */
  ANSWER: 8,
  /** The committed index, and a volatile operation for the receiver alone. */
  OPERATION: 9,
  /** The frame of the sender's `Stamp`, and the log positions that have changed since its last one. */
  STAMP: 10,
} as const;

const Field = { LENGTH: 0, KIND: 4, FIRST: 5, SECOND: 13, BODY: 21 } as const;
export const NO_BYTES: Uint8Array = new Uint8Array(0);
const slab = new Slab();

export interface Message {
  readonly kind: number;
  readonly first: number;
  readonly second: number;
  readonly body: Uint8Array;
}

export function encode(kind: number, first = 0, second = 0, body = NO_BYTES): Uint8Array {
  const bytes = slab.allocate(Field.BODY + body.length);
  setU32(bytes, Field.LENGTH, body.length);
  bytes[Field.KIND] = kind;
  setDouble(bytes, Field.FIRST, first);
  if (second !== 0) setDouble(bytes, Field.SECOND, second);
  if (body.length > 0) bytes.set(body, Field.BODY);
  return bytes;
}

export function copyOf(bytes: Uint8Array): Uint8Array {
  const copy = slab.allocate(bytes.length);
  copy.set(bytes);
  return copy;
}

export function joined(parts: readonly Uint8Array[]): Uint8Array {
  return parts.length === 1 ? parts[0]! : slab.concat(parts);
}

/** The length of the message at this offset, or a lower bound if its header is incomplete. */
export function lengthAt(bytes: Uint8Array, at: number): number {
  return Field.BODY + (bytes.length - at < Field.BODY ? 0 : u32At(bytes, at + Field.LENGTH));
}

export function decode(bytes: Uint8Array, at = 0): Message {
  const length = lengthAt(bytes, at);
  return {
    kind: bytes[at + Field.KIND]!,
    first: doubleAt(bytes, at + Field.FIRST),
    second: doubleAt(bytes, at + Field.SECOND),
    body: length === Field.BODY ? NO_BYTES : bytes.subarray(at + Field.BODY, at + length),
  };
}
