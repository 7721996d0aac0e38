// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** Ring message 0: add to a counter. All nodes deliver these in the same order. */
export interface Add {
  counter: string;
  /** Negative to subtract. */
  amount: number;
  /** The run of the sending node: see Share. */
  run: number;
  /** Identifies the request on the sending node. */
  request: number;
}

export const Add = codec('Add', writeAdd, readAdd, false);

function writeAdd(writer: protobuf.Writer, message: Add): void {
  if (message.counter !== '') writer.uint32(10).string(message.counter);
  if (message.amount !== 0) writer.uint32(16).sint64(whole(message.amount));
  if (message.run !== 0) writer.uint32(24).uint32(message.run);
  if (message.request !== 0) writer.uint32(32).uint32(message.request);
}

function readAdd(reader: protobuf.Reader, length: number): Add {
  const end = reader.pos + length;
  const message: Add = {
    counter: '',
    amount: 0,
    run: 0,
    request: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.counter = reader.string();
        break;
      case 16:
        message.amount = whole(reader.sint64());
        break;
      case 24:
        message.run = reader.uint32();
        break;
      case 32:
        message.request = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Ring message 1, during synchronization only: a batch of the sender's shares. */
export interface State {
  shares: Share[];
}

export const State = codec('State', writeState, readState, false);

function writeState(writer: protobuf.Writer, message: State): void {
  for (const one of message.shares) nested(writer.uint32(10), one, writeShare);
}

function readState(reader: protobuf.Reader, length: number): State {
  const end = reader.pos + length;
  const message: State = {
    shares: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.shares.push(readShare(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The totals that one run of one node has added to and subtracted from a counter. Both only grow. */
export interface Share {
  counter: string;
  node: number;
  run: number;
  added: number;
  taken: number;
}

export const Share = codec('Share', writeShare, readShare, false);

function writeShare(writer: protobuf.Writer, message: Share): void {
  if (message.counter !== '') writer.uint32(10).string(message.counter);
  if (message.node !== 0) writer.uint32(16).uint32(message.node);
  if (message.run !== 0) writer.uint32(24).uint32(message.run);
  if (message.added !== 0) writer.uint32(32).uint64(whole(message.added));
  if (message.taken !== 0) writer.uint32(40).uint64(whole(message.taken));
}

function readShare(reader: protobuf.Reader, length: number): Share {
  const end = reader.pos + length;
  const message: Share = {
    counter: '',
    node: 0,
    run: 0,
    added: 0,
    taken: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.counter = reader.string();
        break;
      case 16:
        message.node = reader.uint32();
        break;
      case 24:
        message.run = reader.uint32();
        break;
      case 32:
        message.added = whole(reader.uint64());
        break;
      case 40:
        message.taken = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Request 0, answered by Value when this node has applied the addition. */
export interface AddRequest {
  counter: string;
  amount: number;
}

export const AddRequest = codec('AddRequest', writeAddRequest, readAddRequest, false);

function writeAddRequest(writer: protobuf.Writer, message: AddRequest): void {
  if (message.counter !== '') writer.uint32(10).string(message.counter);
  if (message.amount !== 0) writer.uint32(16).sint64(whole(message.amount));
}

function readAddRequest(reader: protobuf.Reader, length: number): AddRequest {
  const end = reader.pos + length;
  const message: AddRequest = {
    counter: '',
    amount: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.counter = reader.string();
        break;
      case 16:
        message.amount = whole(reader.sint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Request 1, answered by Value at once. Request 2 (watch) and its response have no body. */
export interface GetRequest {
  counter: string;
}

export const GetRequest = codec('GetRequest', writeGetRequest, readGetRequest, false);

function writeGetRequest(writer: protobuf.Writer, message: GetRequest): void {
  if (message.counter !== '') writer.uint32(10).string(message.counter);
}

function readGetRequest(reader: protobuf.Reader, length: number): GetRequest {
  const end = reader.pos + length;
  const message: GetRequest = {
    counter: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.counter = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Value {
  value: number;
}

export const Value = codec('Value', writeValue, readValue, false);

function writeValue(writer: protobuf.Writer, message: Value): void {
  if (message.value !== 0) writer.uint32(8).sint64(whole(message.value));
}

function readValue(reader: protobuf.Reader, length: number): Value {
  const end = reader.pos + length;
  const message: Value = {
    value: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.value = whole(reader.sint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Event 0, to clients that watch. */
export interface Changed {
  counter: string;
  value: number;
}

export const Changed = codec('Changed', writeChanged, readChanged, false);

function writeChanged(writer: protobuf.Writer, message: Changed): void {
  if (message.counter !== '') writer.uint32(10).string(message.counter);
  if (message.value !== 0) writer.uint32(16).sint64(whole(message.value));
}

function readChanged(reader: protobuf.Reader, length: number): Changed {
  const end = reader.pos + length;
  const message: Changed = {
    counter: '',
    value: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.counter = reader.string();
        break;
      case 16:
        message.value = whole(reader.sint64());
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
