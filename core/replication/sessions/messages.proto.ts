// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** A change that a node makes on its own behalf. */
export interface Command {
  operation: number;
  body: Uint8Array;
}

export const Command = {
  ...codec('Command', writeCommand, readCommand, true),
  parts(message: Command): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeCommandHead(writer, message);
    const tail = toBytes(message.body, 'Command.body');
    if (tail.length > 0) writer.uint32(18).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeCommand(writer: protobuf.Writer, message: Command): void {
  writeCommandHead(writer, message);
  unlessEmpty(writer, 18, toBytes(message.body, 'Command.body'));
}

function writeCommandHead(writer: protobuf.Writer, message: Command): void {
  if (message.operation !== 0) writer.uint32(8).uint32(message.operation);
}

function readCommand(reader: protobuf.Reader, length: number): Command {
  const end = reader.pos + length;
  const message: Command = {
    operation: 0,
    body: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.operation = reader.uint32();
        break;
      case 18:
        message.body = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** One piece of an encoded CallBatch. */
export interface Broadcast {
  owner: string;
  bytes: Uint8Array;
  /** The sending node's number for the batch. */
  number: number;
  index: number;
  count: number;
}

export const Broadcast = codec('Broadcast', writeBroadcast, readBroadcast, true);

function writeBroadcast(writer: protobuf.Writer, message: Broadcast): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
  unlessEmpty(writer, 18, toBytes(message.bytes, 'Broadcast.bytes'));
  if (message.number !== 0) writer.uint32(24).uint64(whole(message.number));
  if (message.index !== 0) writer.uint32(32).uint32(message.index);
  if (message.count !== 0) writer.uint32(40).uint32(message.count);
}

function readBroadcast(reader: protobuf.Reader, length: number): Broadcast {
  const end = reader.pos + length;
  const message: Broadcast = {
    owner: '',
    bytes: noBytes,
    number: 0,
    index: 0,
    count: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      case 18:
        message.bytes = bytesOf(reader);
        break;
      case 24:
        message.number = whole(reader.uint64());
        break;
      case 32:
        message.index = reader.uint32();
        break;
      case 40:
        message.count = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Exited {
  owner: string;
}

export const Exited = codec('Exited', writeExited, readExited, false);

function writeExited(writer: protobuf.Writer, message: Exited): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
}

function readExited(reader: protobuf.Reader, length: number): Exited {
  const end = reader.pos + length;
  const message: Exited = {
    owner: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Counters {
  revision: number;
  timers: number;
}

export const Counters = codec('Counters', writeCounters, readCounters, false);

function writeCounters(writer: protobuf.Writer, message: Counters): void {
  if (message.revision !== 0) writer.uint32(8).uint64(whole(message.revision));
  if (message.timers !== 0) writer.uint32(16).uint64(whole(message.timers));
}

function readCounters(reader: protobuf.Reader, length: number): Counters {
  const end = reader.pos + length;
  const message: Counters = {
    revision: 0,
    timers: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.revision = whole(reader.uint64());
        break;
      case 16:
        message.timers = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Result {
  /** The code of an error, whose message is then the body. */
  error: string;
  body: Uint8Array;
}

export const Result = {
  ...codec('Result', writeResult, readResult, true),
  parts(message: Result): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeResultHead(writer, message);
    const tail = toBytes(message.body, 'Result.body');
    if (tail.length > 0) writer.uint32(18).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeResult(writer: protobuf.Writer, message: Result): void {
  writeResultHead(writer, message);
  unlessEmpty(writer, 18, toBytes(message.body, 'Result.body'));
}

function writeResultHead(writer: protobuf.Writer, message: Result): void {
  if (message.error !== '') writer.uint32(10).string(message.error);
}

function readResult(reader: protobuf.Reader, length: number): Result {
  const end = reader.pos + length;
  const message: Result = {
    error: '',
    body: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.error = reader.string();
        break;
      case 18:
        message.body = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface SessionRecord {
  id: string;
  owner?: string;
  node: number;
  satellite: number;
  pid: number;
  program: string;
  timeoutMs: number;
  attachment: number;
  incarnation: number;
  ended: boolean;
  forgotten: number;
  results: Result[];
  fragments: Uint8Array[];
}

export const SessionRecord = codec('SessionRecord', writeSessionRecord, readSessionRecord, true);

function writeSessionRecord(writer: protobuf.Writer, message: SessionRecord): void {
  if (message.id !== '') writer.uint32(10).string(message.id);
  if (message.owner !== undefined) writer.uint32(18).string(message.owner);
  if (message.node !== 0) writer.uint32(24).uint32(message.node);
  if (message.satellite !== 0) writer.uint32(32).uint32(message.satellite);
  if (message.pid !== 0) writer.uint32(40).uint32(message.pid);
  if (message.program !== '') writer.uint32(50).string(message.program);
  if (message.timeoutMs !== 0) writer.uint32(56).uint32(message.timeoutMs);
  if (message.attachment !== 0) writer.uint32(64).uint32(message.attachment);
  if (message.incarnation !== 0) writer.uint32(72).uint32(message.incarnation);
  if (message.ended !== false) writer.uint32(80).bool(message.ended);
  if (message.forgotten !== 0) writer.uint32(88).uint64(whole(message.forgotten));
  for (const one of message.results) nested(writer.uint32(98), one, writeResult);
  for (const one of message.fragments) writer.uint32(106).bytes(toBytes(one, 'SessionRecord.fragments'));
}

function readSessionRecord(reader: protobuf.Reader, length: number): SessionRecord {
  const end = reader.pos + length;
  const message: SessionRecord = {
    id: '',
    node: 0,
    satellite: 0,
    pid: 0,
    program: '',
    timeoutMs: 0,
    attachment: 0,
    incarnation: 0,
    ended: false,
    forgotten: 0,
    results: [],
    fragments: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.id = reader.string();
        break;
      case 18:
        message.owner = reader.string();
        break;
      case 24:
        message.node = reader.uint32();
        break;
      case 32:
        message.satellite = reader.uint32();
        break;
      case 40:
        message.pid = reader.uint32();
        break;
      case 50:
        message.program = reader.string();
        break;
      case 56:
        message.timeoutMs = reader.uint32();
        break;
      case 64:
        message.attachment = reader.uint32();
        break;
      case 72:
        message.incarnation = reader.uint32();
        break;
      case 80:
        message.ended = reader.bool();
        break;
      case 88:
        message.forgotten = whole(reader.uint64());
        break;
      case 98:
        message.results.push(readResult(reader, reader.uint32()));
        break;
      case 106:
        message.fragments.push(bytesOf(reader));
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

function bytesOf(reader: protobuf.Reader): Uint8Array {
  const bytes = reader.bytes();
  return bytes.length === 0 ? noBytes : bytes;
}

function unlessEmpty(writer: protobuf.Writer, tag: number, bytes: Uint8Array): void {
  if (bytes.length > 0) writer.uint32(tag).bytes(bytes);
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

const noBytes = new Uint8Array(0);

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
