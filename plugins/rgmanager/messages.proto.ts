// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export interface Request {
  action: string;
  service: string;
  /** 0: the best node. */
  node: number;
  /** The program and user, for the history. */
  by: string;
}

export const Request = codec('Request', writeRequest, readRequest, false);

function writeRequest(writer: protobuf.Writer, message: Request): void {
  if (message.action !== '') writer.uint32(10).string(message.action);
  if (message.service !== '') writer.uint32(18).string(message.service);
  if (message.node !== 0) writer.uint32(24).uint32(message.node);
  if (message.by !== '') writer.uint32(34).string(message.by);
}

function readRequest(reader: protobuf.Reader, length: number): Request {
  const end = reader.pos + length;
  const message: Request = {
    action: '',
    service: '',
    node: 0,
    by: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.action = reader.string();
        break;
      case 18:
        message.service = reader.string();
        break;
      case 24:
        message.node = reader.uint32();
        break;
      case 34:
        message.by = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Text {
  text: string;
}

export const Text = codec('Text', writeText, readText, false);

function writeText(writer: protobuf.Writer, message: Text): void {
  if (message.text !== '') writer.uint32(10).string(message.text);
}

function readText(reader: protobuf.Reader, length: number): Text {
  const end = reader.pos + length;
  const message: Text = {
    text: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.text = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Json {
  json: string;
}

export const Json = codec('Json', writeJson, readJson, false);

function writeJson(writer: protobuf.Writer, message: Json): void {
  if (message.json !== '') writer.uint32(10).string(message.json);
}

function readJson(reader: protobuf.Reader, length: number): Json {
  const end = reader.pos + length;
  const message: Json = {
    json: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.json = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** It is void on another ring, where the sender may have no quorum. */
export interface OnRing {
  ring: string;
  json: string;
}

export const OnRing = codec('OnRing', writeOnRing, readOnRing, false);

function writeOnRing(writer: protobuf.Writer, message: OnRing): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.json !== '') writer.uint32(18).string(message.json);
}

function readOnRing(reader: protobuf.Reader, length: number): OnRing {
  const end = reader.pos + length;
  const message: OnRing = {
    ring: '',
    json: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.ring = reader.string();
        break;
      case 18:
        message.json = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** From a quorate node: an absent node runs nothing. */
export interface Release {
  ring: string;
  node: number;
  /** False: the configuration does without fencing. */
  isFenced: boolean;
}

export const Release = codec('Release', writeRelease, readRelease, false);

function writeRelease(writer: protobuf.Writer, message: Release): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.node !== 0) writer.uint32(16).uint32(message.node);
  if (message.isFenced !== false) writer.uint32(24).bool(message.isFenced);
}

function readRelease(reader: protobuf.Reader, length: number): Release {
  const end = reader.pos + length;
  const message: Release = {
    ring: '',
    node: 0,
    isFenced: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.ring = reader.string();
        break;
      case 16:
        message.node = reader.uint32();
        break;
      case 24:
        message.isFenced = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The sender has written this version of the flags to its disk, or has failed to. */
export interface Saved {
  version: number;
  hasFailed: boolean;
}

export const Saved = codec('Saved', writeSaved, readSaved, false);

function writeSaved(writer: protobuf.Writer, message: Saved): void {
  if (!Object.is(message.version, 0)) writer.uint32(9).double(message.version);
  if (message.hasFailed !== false) writer.uint32(16).bool(message.hasFailed);
}

function readSaved(reader: protobuf.Reader, length: number): Saved {
  const end = reader.pos + length;
  const message: Saved = {
    version: 0,
    hasFailed: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 9:
        message.version = reader.double();
        break;
      case 16:
        message.hasFailed = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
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
