// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export const Change = {
  SET: 0,
  DELETE: 1,
  ADJUST: 2,
  /** Changes no key. It confirms a change whose outcome a membership change left uncertain. */
  CONFIRM: 3,
} as const;
/** One of the values above, or a value from a newer version. */
export type Change = number;

/** A version of the map. Within one history, a later version contains all changes acknowledged earlier. */
export interface Version {
  /** The number of the ring on which the map was last changed. */
  ring: number;
  /** The number of changes so far. */
  revision: number;
  /** A digest of all these changes in their order. */
  digest: number;
  /** The digest of the first change, which distinguishes unrelated maps. 0 if the map has never been changed. */
  history: number;
}

export const Version = codec('Version', writeVersion, readVersion, false);

function writeVersion(writer: protobuf.Writer, message: Version): void {
  if (message.ring !== 0) writer.uint32(8).uint64(whole(message.ring));
  if (message.revision !== 0) writer.uint32(16).uint64(whole(message.revision));
  if (message.digest !== 0) writer.uint32(24).uint64(whole(message.digest));
  if (message.history !== 0) writer.uint32(32).uint64(whole(message.history));
}

function readVersion(reader: protobuf.Reader, length: number): Version {
  const end = reader.pos + length;
  const message: Version = {
    ring: 0,
    revision: 0,
    digest: 0,
    history: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.ring = whole(reader.uint64());
        break;
      case 16:
        message.revision = whole(reader.uint64());
        break;
      case 24:
        message.digest = whole(reader.uint64());
        break;
      case 32:
        message.history = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Function 0: a change requested by a client of the sender. */
export interface Order {
  /** The ring for which it was sent. On any other ring all nodes ignore it. */
  representative: number;
  seq: number;
  /** The instance of the sender's engine, and the number of the change within it. Both are 0 for an export of the durable map. */
  run: number;
  number: number;
  change: Change;
  key: string;
  type: number;
  value: Uint8Array;
  step: number;
}

export const Order = codec('Order', writeOrder, readOrder, true);

function writeOrder(writer: protobuf.Writer, message: Order): void {
  if (message.representative !== 0) writer.uint32(8).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(16).uint64(whole(message.seq));
  if (message.run !== 0) writer.uint32(24).uint32(message.run);
  if (message.number !== 0) writer.uint32(32).uint32(message.number);
  if (message.change !== 0) writer.uint32(40).int32(message.change);
  if (message.key !== '') writer.uint32(50).string(message.key);
  if (message.type !== 0) writer.uint32(56).uint32(message.type);
  unlessEmpty(writer, 66, toBytes(message.value, 'Order.value'));
  if (message.step !== 0) writer.uint32(72).sint32(message.step);
}

function readOrder(reader: protobuf.Reader, length: number): Order {
  const end = reader.pos + length;
  const message: Order = {
    representative: 0,
    seq: 0,
    run: 0,
    number: 0,
    change: 0,
    key: '',
    type: 0,
    value: noBytes,
    step: 0,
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
        message.run = reader.uint32();
        break;
      case 32:
        message.number = reader.uint32();
        break;
      case 40:
        message.change = reader.int32();
        break;
      case 50:
        message.key = reader.string();
        break;
      case 56:
        message.type = reader.uint32();
        break;
      case 66:
        message.value = bytesOf(reader);
        break;
      case 72:
        message.step = reader.sint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Function 1, at the start of synchronization: the version of the sender's map. */
export interface Hello {
  representative: number;
  seq: number;
  version?: Version;
  /** The map is visible to the sender's clients. Otherwise it was loaded from disk and may be stale. */
  open: boolean;
  /** The number of changes of these keys in the sender's durable map. Missing if it has no durable map, as in release 4eb924b. */
  durable?: number;
}

export const Hello = codec('Hello', writeHello, readHello, false);

function writeHello(writer: protobuf.Writer, message: Hello): void {
  if (message.representative !== 0) writer.uint32(8).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(16).uint64(whole(message.seq));
  if (message.version !== undefined) nested(writer.uint32(26), message.version, writeVersion);
  if (message.open !== false) writer.uint32(32).bool(message.open);
  if (message.durable !== undefined) writer.uint32(40).uint64(whole(message.durable));
}

function readHello(reader: protobuf.Reader, length: number): Hello {
  const end = reader.pos + length;
  const message: Hello = {
    representative: 0,
    seq: 0,
    open: false,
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
      case 26:
        message.version = readVersion(reader, reader.uint32());
        break;
      case 32:
        message.open = reader.bool();
        break;
      case 40:
        message.durable = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Function 2, in synchronization: some entries of the ring's map. */
export interface Chunk {
  representative: number;
  seq: number;
  entries: Uint8Array[];
  last: boolean;
}

export const Chunk = codec('Chunk', writeChunk, readChunk, true);

function writeChunk(writer: protobuf.Writer, message: Chunk): void {
  if (message.representative !== 0) writer.uint32(8).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(16).uint64(whole(message.seq));
  for (const one of message.entries) writer.uint32(26).bytes(toBytes(one, 'Chunk.entries'));
  if (message.last !== false) writer.uint32(32).bool(message.last);
}

function readChunk(reader: protobuf.Reader, length: number): Chunk {
  const end = reader.pos + length;
  const message: Chunk = {
    representative: 0,
    seq: 0,
    entries: [],
    last: false,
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
      case 26:
        message.entries.push(bytesOf(reader));
        break;
      case 32:
        message.last = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A key and its value. */
export interface Entry {
  key: string;
  type: number;
  value: Uint8Array;
  /** The number of the ring on which it was set. */
  ring: number;
}

export const Entry = codec('Entry', writeEntry, readEntry, true);

function writeEntry(writer: protobuf.Writer, message: Entry): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
  if (message.type !== 0) writer.uint32(16).uint32(message.type);
  unlessEmpty(writer, 26, toBytes(message.value, 'Entry.value'));
  if (message.ring !== 0) writer.uint32(32).uint64(whole(message.ring));
}

function readEntry(reader: protobuf.Reader, length: number): Entry {
  const end = reader.pos + length;
  const message: Entry = {
    key: '',
    type: 0,
    value: noBytes,
    ring: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      case 16:
        message.type = reader.uint32();
        break;
      case 26:
        message.value = bytesOf(reader);
        break;
      case 32:
        message.ring = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The file in the state directory. */
export interface Stored {
  version?: Version;
  entries: Uint8Array[];
  /** The end marker: a file without it is truncated. */
  whole: boolean;
}

export const Stored = codec('Stored', writeStored, readStored, true);

function writeStored(writer: protobuf.Writer, message: Stored): void {
  if (message.version !== undefined) nested(writer.uint32(10), message.version, writeVersion);
  for (const one of message.entries) writer.uint32(18).bytes(toBytes(one, 'Stored.entries'));
  if (message.whole !== false) writer.uint32(24).bool(message.whole);
}

function readStored(reader: protobuf.Reader, length: number): Stored {
  const end = reader.pos + length;
  const message: Stored = {
    entries: [],
    whole: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.version = readVersion(reader, reader.uint32());
        break;
      case 18:
        message.entries.push(bytesOf(reader));
        break;
      case 24:
        message.whole = reader.bool();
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
