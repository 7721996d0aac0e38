// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export const NodeState = {
  ACTIVE: 0,
  /** Listed without a vote until it is on the ring. */
  JOINING: 1,
  /** Listed without a vote until it has left the ring. */
  LEAVING: 2,
} as const;
/** One of the values above, or a value from a newer version. */
export type NodeState = number;

export const ChangeKind = {
  /** Replaces the file with `text`. */
  REPLACE: 0,
  /** Lists a node as joining. */
  ADD: 1,
  /** Gives a joining node its vote. */
  PROMOTE: 2,
  /** Marks a node as leaving. */
  DEMOTE: 3,
  /** Deletes a node's section. */
  DELETE: 4,
} as const;
/** One of the values above, or a value from a newer version. */
export type ChangeKind = number;

export const Step = {
  /** The sender runs `summary`, and has prepared no version above `version`. */
  STATE: 0,
  /** Asks all members to prepare `change` of version `base` as `version`. */
  PROPOSE: 1,
  /** The sender has prepared `proposal` with the result `summary`, or has a `problem`. */
  VOTE: 2,
  /** All members install `proposal`, whose result is `summary`. */
  COMMIT: 3,
  ABORT: 4,
  /** The sender has installed the committed change, or has a `problem`. It runs `summary`. */
  INSTALLED: 5,
  /** Asks node `node_id` for its file. */
  FETCH: 6,
  /** The sender's file of `version`, in `change`. */
  FILE: 7,
  /** The sender has been removed, and is about to leave. */
  RESIGN: 8,
} as const;
/** One of the values above, or a value from a newer version. */
export type Step = number;

export interface ListedNode {
  nodeId: number;
  name: string;
  votes: number;
  state: NodeState;
}

export const ListedNode = codec('ListedNode', writeListedNode, readListedNode, false);

function writeListedNode(writer: protobuf.Writer, message: ListedNode): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.name !== '') writer.uint32(18).string(message.name);
  if (message.votes !== 0) writer.uint32(24).uint32(message.votes);
  if (message.state !== 0) writer.uint32(32).int32(message.state);
}

function readListedNode(reader: protobuf.Reader, length: number): ListedNode {
  const end = reader.pos + length;
  const message: ListedNode = {
    nodeId: 0,
    name: '',
    votes: 0,
    state: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 18:
        message.name = reader.string();
        break;
      case 24:
        message.votes = reader.uint32();
        break;
      case 32:
        message.state = reader.int32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The facts of a configuration that the service needs. */
export interface Summary {
  /** totem.config_version. */
  version: number;
  /** In ascending order of their ids. */
  nodes: ListedNode[];
  expectedVotes: number;
}

export const Summary = codec('Summary', writeSummary, readSummary, false);

function writeSummary(writer: protobuf.Writer, message: Summary): void {
  if (message.version !== 0) writer.uint32(8).uint64(whole(message.version));
  for (const one of message.nodes) nested(writer.uint32(18), one, writeListedNode);
  if (message.expectedVotes !== 0) writer.uint32(24).uint32(message.expectedVotes);
}

function readSummary(reader: protobuf.Reader, length: number): Summary {
  const end = reader.pos + length;
  const message: Summary = {
    version: 0,
    nodes: [],
    expectedVotes: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.version = whole(reader.uint64());
        break;
      case 18:
        message.nodes.push(readListedNode(reader, reader.uint32()));
        break;
      case 24:
        message.expectedVotes = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Change {
  kind: ChangeKind;
  /** In base64, because a recording holds it as JSON. */
  text: string;
  nodeId: number;
  name: string;
  /** By link number; empty for a link that the cluster does not have. */
  addresses: string[];
}

export const Change = codec('Change', writeChange, readChange, false);

function writeChange(writer: protobuf.Writer, message: Change): void {
  if (message.kind !== 0) writer.uint32(8).int32(message.kind);
  if (message.text !== '') writer.uint32(18).string(message.text);
  if (message.nodeId !== 0) writer.uint32(24).uint32(message.nodeId);
  if (message.name !== '') writer.uint32(34).string(message.name);
  for (const one of message.addresses) writer.uint32(42).string(one);
}

function readChange(reader: protobuf.Reader, length: number): Change {
  const end = reader.pos + length;
  const message: Change = {
    kind: 0,
    text: '',
    nodeId: 0,
    name: '',
    addresses: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.kind = reader.int32();
        break;
      case 18:
        message.text = reader.string();
        break;
      case 24:
        message.nodeId = reader.uint32();
        break;
      case 34:
        message.name = reader.string();
        break;
      case 42:
        message.addresses.push(reader.string());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Function 0, the only one. */
export interface Message {
  /** The ring for which it was sent. On any other ring all nodes ignore it. */
  representative: number;
  seq: number;
  step: Step;
  /** A proposal's number, counted by its sender, and that sender. */
  proposal: number;
  nodeId: number;
  version: number;
  base: number;
  change?: Change;
  summary?: Summary;
  problem: string;
  /** Settings that take effect only at the next start. */
  notes: string[];
}

export const Message = codec('Message', writeMessage, readMessage, false);

function writeMessage(writer: protobuf.Writer, message: Message): void {
  if (message.representative !== 0) writer.uint32(8).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(16).uint64(whole(message.seq));
  if (message.step !== 0) writer.uint32(24).int32(message.step);
  if (message.proposal !== 0) writer.uint32(32).uint32(message.proposal);
  if (message.nodeId !== 0) writer.uint32(40).uint32(message.nodeId);
  if (message.version !== 0) writer.uint32(48).uint64(whole(message.version));
  if (message.base !== 0) writer.uint32(56).uint64(whole(message.base));
  if (message.change !== undefined) nested(writer.uint32(66), message.change, writeChange);
  if (message.summary !== undefined) nested(writer.uint32(74), message.summary, writeSummary);
  if (message.problem !== '') writer.uint32(82).string(message.problem);
  for (const one of message.notes) writer.uint32(90).string(one);
}

function readMessage(reader: protobuf.Reader, length: number): Message {
  const end = reader.pos + length;
  const message: Message = {
    representative: 0,
    seq: 0,
    step: 0,
    proposal: 0,
    nodeId: 0,
    version: 0,
    base: 0,
    problem: '',
    notes: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.representative = reader.uint32();
        break;
      case 16:
        message.seq = whole(reader.uint64());
        break;
      case 24:
        message.step = reader.int32();
        break;
      case 32:
        message.proposal = reader.uint32();
        break;
      case 40:
        message.nodeId = reader.uint32();
        break;
      case 48:
        message.version = whole(reader.uint64());
        break;
      case 56:
        message.base = whole(reader.uint64());
        break;
      case 66:
        message.change = readChange(reader, reader.uint32());
        break;
      case 74:
        message.summary = readSummary(reader, reader.uint32());
        break;
      case 82:
        message.problem = reader.string();
        break;
      case 90:
        message.notes.push(reader.string());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

function nested<T>(writer: protobuf.Writer, message: T, write: (writer: protobuf.Writer, message: T) => void): void {
  writer.fork();
  write(writer, message);
  writer.ldelim();
}

/** A 64-bit integer as a number. */
function whole(value: number | { low: number; high: number; unsigned: boolean }): number {
  const number =
    typeof value === 'number'
      ? value
      : (value.unsigned ? value.high >>> 0 : value.high) * 4294967296 + (value.low >>> 0);
  if (!Number.isSafeInteger(number)) throw new RangeError(`${number} is not an integer below 2^53`);
  return number;
}

/** Binary data is not copied, and a string is encoded as UTF-8. */
function toBytes(value: unknown, what: string): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (typeof value === 'string') return new TextEncoder().encode(value);
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  const type = Object.prototype.toString.call(value).slice(8, -1);
  if (type.endsWith('ArrayBuffer')) return new Uint8Array(value as ArrayBuffer);
  throw new TypeError(`${what} must be a string, an ArrayBuffer or a view such as a Uint8Array, not ${type}`);
}

interface Codec<T> {
  encode(message: T): Uint8Array;
  /** Copies bytes fields, so the caller may keep them. */
  decode(bytes: Uint8Array): T;
  /** Returns bytes fields as views of the input. */
  view(bytes: Uint8Array): T;
}

function codec<T>(
  name: string,
  write: (writer: protobuf.Writer, message: T) => void,
  read: (reader: protobuf.Reader, length: number) => T,
  holdsBytes: boolean,
): Codec<T> {
  return {
    encode: (message) => {
      const writer = protobuf.Writer.create();
      write(writer, message);
      return writer.finish();
    },
    // Copy the input once: many small allocations cost the garbage collector more than one large one.
    decode: (bytes) => decoded(name, holdsBytes ? new Uint8Array(toBytes(bytes, name)) : bytes, read),
    view: (bytes) => decoded(name, bytes, read),
  };
}

function decoded<T>(name: string, given: Uint8Array, read: (reader: protobuf.Reader, length: number) => T): T {
  const bytes = toBytes(given, name);
  // Views of a Buffer would be Buffers, whose `slice` does not copy.
  const plain =
    bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    return read(protobuf.Reader.create(plain), plain.length);
  } catch (error) {
    const malformed = new Error(`malformed ${name}: ${error instanceof Error ? error.message : String(error)}`);
    malformed.name = 'MalformedMessage';
    throw malformed;
  }
}
