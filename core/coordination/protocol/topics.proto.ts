// Generated from topics.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export interface TopicName {
  topic: string;
}

export const TopicName = codec('TopicName', writeTopicName, readTopicName, false);

function writeTopicName(writer: protobuf.Writer, message: TopicName): void {
  if (message.topic !== '') writer.uint32(10).string(message.topic);
}

function readTopicName(reader: protobuf.Reader, length: number): TopicName {
  const end = reader.pos + length;
  const message: TopicName = {
    topic: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.topic = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface TopicMessage {
  topic: string;
  value: Uint8Array;
  /** The node of the publisher. */
  nodeId: number;
}

export const TopicMessage = codec('TopicMessage', writeTopicMessage, readTopicMessage, true);

function writeTopicMessage(writer: protobuf.Writer, message: TopicMessage): void {
  if (message.topic !== '') writer.uint32(10).string(message.topic);
  unlessEmpty(writer, 18, toBytes(message.value, 'TopicMessage.value'));
  if (message.nodeId !== 0) writer.uint32(24).uint32(message.nodeId);
}

function readTopicMessage(reader: protobuf.Reader, length: number): TopicMessage {
  const end = reader.pos + length;
  const message: TopicMessage = {
    topic: '',
    value: noBytes,
    nodeId: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.topic = reader.string();
        break;
      case 18:
        message.value = bytesOf(reader);
        break;
      case 24:
        message.nodeId = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A message of a topic that spans rings. */
export interface WideTopicMessage {
  message?: TopicMessage;
  /** The sending node's number for it. */
  number: number;
}

export const WideTopicMessage = codec('WideTopicMessage', writeWideTopicMessage, readWideTopicMessage, true);

function writeWideTopicMessage(writer: protobuf.Writer, message: WideTopicMessage): void {
  if (message.message !== undefined) nested(writer.uint32(10), message.message, writeTopicMessage);
  if (message.number !== 0) writer.uint32(16).uint64(whole(message.number));
}

function readWideTopicMessage(reader: protobuf.Reader, length: number): WideTopicMessage {
  const end = reader.pos + length;
  const message: WideTopicMessage = {
    number: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.message = readTopicMessage(reader, reader.uint32());
        break;
      case 16:
        message.number = whole(reader.uint64());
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
