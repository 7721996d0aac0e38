import { setU32, u32At } from '../../../base/bytes.js';
import { Slab } from '../../../base/slab.js';
import type { LinkProtocol } from '../../links/links.js';
import { Fn, doubleAt, setDouble } from '../wire.js';

/**
 * The messages between two members. A term is the time in which one leader orders the entries of an epoch. A write takes the steps
 * `FORWARD`, `APPEND`, `STORED` and `COMMITTED`, and a read `QUESTION` and `ANSWER`.
 */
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

/**
 * The members measure their round trips to choose a leader. The datagram's header has the times, so these need no content. A `PONG`
 * answers a `PING`, and also goes to all members when its sender first knows how long it needs to reach a quorum.
 */
type Probe = Of<'PING' | 'PONG'>;
/** A proposer asks the leader to append an entry. `waiter` is the node whose client waits for its commit. */
type Forward = Of<'FORWARD', { term: number; waiter: number; entry: Uint8Array }>;
/** The leader has appended an entry. A link keeps its order, so the entry takes the receiver's next index. */
type Append = Of<'APPEND', { term: number; waiter: number; entry: Uint8Array }>;
/**
 * The oldest message from the ring that waits for its place in the log comes next: an entry, or a request to compare the copies. All
 * members get that message from the ring, so the leader does not repeat it.
 */
type Take = Of<'TAKE', { term: number }>;
/** The sender's disk has the log up to this index. */
type Stored = Of<'STORED', { index: number }>;
/**
 * The leader knows that a quorum has stored the log up to `index`. All members have received it up to `receivedByAll`, so nobody has to
 * repeat those entries on the ring (entry-copies.ts).
 */
type Committed = Of<'COMMITTED', { index: number; receivedByAll: number }>;
/**
 * Before a linearizable read, a member asks a voter whether it is still in the epoch, and what it has stored. `question` is a sequence
 * number. The first attempt and its answer may be lost; a repetition `isReliable`, and the link then retransmits both.
 */
type Question = Of<'QUESTION', { question: number; isReliable: boolean }>;
/**
 * The voter is still in the epoch, which answers this question and all earlier ones. `storedIndex` is the last index that it has
 * reported as stored. No commit beyond that has counted this voter, so the answers bound the index that the read has to wait for.
 */
type Answer = Of<'ANSWER', { question: number; storedIndex: number }>;
/** An operation that is not logged, for the receiver alone. It may depend on its sender's commits, which end at `committedIndex`. */
type Operation = Of<'OPERATION', { committedIndex: number; operation: Uint8Array }>;
/**
 * The sender had seen this frame of the ring before each `CausalMessage` that follows, so those wait until the receiver has the frame.
 * `positions` has the other services' logs that have advanced since the last stamp on this link.
 */
export type StampMessage = Of<'STAMP', { frame: number; positions: Uint8Array }>;

/** The leader's choice of the next entry. */
export type Decision = Append | Take;
/** These wait for the frame of their sender's stamp, and an entry is applied only after its positions: see stamped-links.ts. */
export type CausalMessage = Forward | Decision | Operation;
export type Message = Probe | CausalMessage | StampMessage | Stored | Committed | Question | Answer;

/** On the wire, every kind has the length of its body as a u32, its kind as a u8, two doubles and the body. */
const Field = { LENGTH: 0, KIND: 4, FIRST: 5, SECOND: 13, BODY: 21 } as const;
const NO_BYTES: Uint8Array = new Uint8Array(0);
const slab = new Slab();

/** These take the fields singly, so that sending allocates no message object. */
export const encode = {
  ping: () => bytesOf(Kind.PING),
  pong: () => bytesOf(Kind.PONG),
  forward: (term: number, waiter: number, entry: Uint8Array) => bytesOf(Kind.FORWARD, term, waiter, entry),
  append: (term: number, waiter: number, entry: Uint8Array) => bytesOf(Kind.APPEND, term, waiter, entry),
  take: (term: number) => bytesOf(Kind.TAKE, term),
  stored: (index: number) => bytesOf(Kind.STORED, index),
  committed: (index: number, receivedByAll: number) => bytesOf(Kind.COMMITTED, index, receivedByAll),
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

export const PROTOCOL: LinkProtocol<Message> = { fn: Fn.DATAGRAM, lengthAt, decode };

function lengthAt(bytes: Uint8Array, at: number): number {
  return Field.BODY + (bytes.length - at < Field.BODY ? 0 : u32At(bytes, at + Field.LENGTH));
}

function decode(bytes: Uint8Array, at: number): Message {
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
      return { kind, index: first };
    case Kind.COMMITTED:
      return { kind, index: first, receivedByAll: second };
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
