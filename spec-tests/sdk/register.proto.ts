// Generated from register.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export interface Put {
  key: string;
  value: string;
  held: boolean;
  /** Milliseconds until it expires; 0: never. */
  ttl: number;
}

export const Put = codec('Put', writePut, readPut, false);

function writePut(writer: protobuf.Writer, message: Put): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
  if (message.value !== '') writer.uint32(18).string(message.value);
  if (message.held !== false) writer.uint32(24).bool(message.held);
  if (message.ttl !== 0) writer.uint32(32).uint32(message.ttl);
}

function readPut(reader: protobuf.Reader, length: number): Put {
  const end = reader.pos + length;
  const message: Put = {
    key: '',
    value: '',
    held: false,
    ttl: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      case 18:
        message.value = reader.string();
        break;
      case 24:
        message.held = reader.bool();
        break;
      case 32:
        message.ttl = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Get {
  key: string;
}

export const Get = codec('Get', writeGet, readGet, false);

function writeGet(writer: protobuf.Writer, message: Get): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
}

function readGet(reader: protobuf.Reader, length: number): Get {
  const end = reader.pos + length;
  const message: Get = {
    key: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Entry {
  key: string;
  value: string;
  /** Of the message that set it. */
  version: number;
  owner: string;
}

export const Entry = codec('Entry', writeEntry, readEntry, false);

function writeEntry(writer: protobuf.Writer, message: Entry): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
  if (message.value !== '') writer.uint32(18).string(message.value);
  if (message.version !== 0) writer.uint32(24).uint64(whole(message.version));
  if (message.owner !== '') writer.uint32(34).string(message.owner);
}

function readEntry(reader: protobuf.Reader, length: number): Entry {
  const end = reader.pos + length;
  const message: Entry = {
    key: '',
    value: '',
    version: 0,
    owner: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      case 18:
        message.value = reader.string();
        break;
      case 24:
        message.version = whole(reader.uint64());
        break;
      case 34:
        message.owner = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Changed {
  key: string;
}

export const Changed = codec('Changed', writeChanged, readChanged, false);

function writeChanged(writer: protobuf.Writer, message: Changed): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
}

function readChanged(reader: protobuf.Reader, length: number): Changed {
  const end = reader.pos + length;
  const message: Changed = {
    key: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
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
