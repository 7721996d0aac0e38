import { setU32, u32At } from '../../../base/bytes.js';
import { Slab } from '../../../base/slab.js';
import { doubleAt, setDouble } from '../wire.js';

/** The messages between two members. A term is the time in which one leader orders the entries of an epoch. */
export const Kind = {
  PING: 0,
  PONG: 1,
  FORWARD: 2,
  APPEND: 3,
  TAKE: 4,
  STORED: 5,
  COMMITTED: 6,
  QUESTION: 7,
  ANSWER: 8,
  OPERATION: 9,
  STAMP: 10,
} as const;

type Of<Name extends keyof typeof Kind, Fields = object> = Readonly<{ kind: (typeof Kind)[Name] } & Fields>;

/** These need no content: the header of their datagram has the times from which the members learn their distances. */
type Probe = Of<'PING' | 'PONG'>;
/** A proposer asks the leader to append an entry. `waiter` is the node whose client waits for its commit. */
type Forward = Of<'FORWARD', { term: number; waiter: number; entry: Uint8Array }>;
/** The leader has appended an entry. A link keeps its order, so the entry takes the receiver's next index. */
type Append = Of<'APPEND', { term: number; waiter: number; entry: Uint8Array }>;
/** The leader has appended the oldest entry that came by the ring. All members get that entry there, so it is not repeated. */
type Take = Of<'TAKE', { term: number }>;
/** The sender's disk has the log up to this index. */
type Stored = Of<'STORED', { index: number }>;
/** The leader knows that a quorum has stored the log up to this index. */
type Committed = Of<'COMMITTED', { index: number }>;
/** A reader asks a voter whether it is still in the epoch. A repeated question `isReliable`: its answer must not be lost. */
type Question = Of<'QUESTION', { question: number; isReliable: boolean }>;
/** The voter is still in the epoch. A commit counts only reported indexes, so its last one limits what can have been committed. */
type Answer = Of<'ANSWER', { question: number; storedIndex: number }>;
/** A volatile operation for the receiver alone. It may depend on the commits that its sender knew, so it names them. */
type Operation = Of<'OPERATION', { committedIndex: number; operation: Uint8Array }>;
/** The sender had seen this frame of the ring before its next messages. `positions` has the logs that advanced since its last stamp. */
export type StampMessage = Of<'STAMP', { frame: number; positions: Uint8Array }>;

/** The leader's choice of the next entry. */
export type Decision = Append | Take;
/** These take effect only after all that their sender had seen: see stamped-links.ts. */
export type CausalMessage = Forward | Decision | Operation;
export type Message = Probe | CausalMessage | StampMessage | Stored | Committed | Question | Answer;

/** On the wire, every kind has the length of its body as a u32, its kind as a u8, two doubles and the body. */
const Field = { LENGTH: 0, KIND: 4, FIRST: 5, SECOND: 13, BODY: 21 } as const;
export const NO_BYTES: Uint8Array = new Uint8Array(0);
const slab = new Slab();

/** These take the fields singly, so that sending allocates no message object. */
export const encode = {
  ping: () => bytesOf(Kind.PING),
  pong: () => bytesOf(Kind.PONG),
  forward: (term: number, waiter: number, entry: Uint8Array) => bytesOf(Kind.FORWARD, term, waiter, entry),
  append: (term: number, waiter: number, entry: Uint8Array) => bytesOf(Kind.APPEND, term, waiter, entry),
  take: (term: number) => bytesOf(Kind.TAKE, term),
  stored: (index: number) => bytesOf(Kind.STORED, index),
  committed: (index: number) => bytesOf(Kind.COMMITTED, index),
  question: (question: number) => bytesOf(Kind.QUESTION, question),
  reliableQuestion: (question: number) => bytesOf(Kind.QUESTION, question, 1),
  answer: (question: number, storedIndex: number) => bytesOf(Kind.ANSWER, question, storedIndex),
  operation: (committedIndex: number, operation: Uint8Array) => bytesOf(Kind.OPERATION, committedIndex, 0, operation),
  stamp: (frame: number, positions: Uint8Array) => bytesOf(Kind.STAMP, frame, 0, positions),
};

function bytesOf(kind: number, first = 0, second = 0, body = NO_BYTES): Uint8Array {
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
  const kind = bytes[at + Field.KIND] as Message['kind'];
  const first = doubleAt(bytes, at + Field.FIRST);
  const second = doubleAt(bytes, at + Field.SECOND);
  const body = length === Field.BODY ? NO_BYTES : bytes.subarray(at + Field.BODY, at + length);
  switch (kind) {
    case Kind.FORWARD:
    case Kind.APPEND:
      return { kind, term: first, waiter: second, entry: body };
    case Kind.TAKE:
      return { kind, term: first };
    case Kind.STORED:
    case Kind.COMMITTED:
      return { kind, index: first };
    case Kind.QUESTION:
      return { kind, question: first, isReliable: second === 1 };
    case Kind.ANSWER:
      return { kind, question: first, storedIndex: second };
    case Kind.OPERATION:
      return { kind, committedIndex: first, operation: body };
    case Kind.STAMP:
      return { kind, frame: first, positions: body };
    default:
      // A kind of a later release comes here too, and the receiver ignores it.
      return { kind };
  }
}
