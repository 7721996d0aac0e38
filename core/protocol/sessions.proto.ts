// Generated from sessions.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export const EntryKind = {
  CHANGE_RESULT: 0,
  CALL_RESULT: 1,
  NOTICE: 2,
} as const;
/** One of the values above, or a value from a newer version. */
export type EntryKind = number;

export interface Call {
  operation: number;
  body: Uint8Array;
  /** A change has its number from its place in the batch. */
  number: number;
}

export const Call = codec('Call', writeCall, readCall, true);

function writeCall(writer: protobuf.Writer, message: Call): void {
  if (message.operation !== 0) writer.uint32(8).uint32(message.operation);
  unlessEmpty(writer, 18, toBytes(message.body, 'Call.body'));
  if (message.number !== 0) writer.uint32(24).uint64(whole(message.number));
}

function readCall(reader: protobuf.Reader, length: number): Call {
  const end = reader.pos + length;
  const message: Call = {
    operation: 0,
    body: noBytes,
    number: 0,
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
      case 24:
        message.number = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Consecutive changes of one session. */
export interface ChangeBatch {
  /** The attachment in which the client sends them. */
  attachment: number;
  /** The client has the results of all changes up to this number. */
  acknowledged: number;
  /** The number of the first call. */
  first: number;
  calls: Call[];
}

export const ChangeBatch = codec('ChangeBatch', writeChangeBatch, readChangeBatch, true);

function writeChangeBatch(writer: protobuf.Writer, message: ChangeBatch): void {
  if (message.attachment !== 0) writer.uint32(8).uint32(message.attachment);
  if (message.acknowledged !== 0) writer.uint32(16).uint64(whole(message.acknowledged));
  if (message.first !== 0) writer.uint32(24).uint64(whole(message.first));
  for (const one of message.calls) nested(writer.uint32(34), one, writeCall);
}

function readChangeBatch(reader: protobuf.Reader, length: number): ChangeBatch {
  const end = reader.pos + length;
  const message: ChangeBatch = {
    attachment: 0,
    acknowledged: 0,
    first: 0,
    calls: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.attachment = reader.uint32();
        break;
      case 16:
        message.acknowledged = whole(reader.uint64());
        break;
      case 24:
        message.first = whole(reader.uint64());
        break;
      case 34:
        message.calls.push(readCall(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Reads, queries or broadcasts. */
export interface CallBatch {
  calls: Call[];
}

export const CallBatch = codec('CallBatch', writeCallBatch, readCallBatch, true);

function writeCallBatch(writer: protobuf.Writer, message: CallBatch): void {
  for (const one of message.calls) nested(writer.uint32(10), one, writeCall);
}

function readCallBatch(reader: protobuf.Reader, length: number): CallBatch {
  const end = reader.pos + length;
  const message: CallBatch = {
    calls: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.calls.push(readCall(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface AttachRequest {
  session: string;
  /** Higher for each attempt of a client to attach. */
  attachment: number;
  acknowledged: number;
  /** The highest number of a change that the client has ever sent. */
  sent: number;
  timeoutMs: number;
  program: string;
  /** The node fills in the remaining fields. */
  pid: number;
  satellite: number;
}

export const AttachRequest = codec('AttachRequest', writeAttachRequest, readAttachRequest, false);

function writeAttachRequest(writer: protobuf.Writer, message: AttachRequest): void {
  if (message.session !== '') writer.uint32(10).string(message.session);
  if (message.attachment !== 0) writer.uint32(16).uint32(message.attachment);
  if (message.acknowledged !== 0) writer.uint32(24).uint64(whole(message.acknowledged));
  if (message.sent !== 0) writer.uint32(32).uint64(whole(message.sent));
  if (message.timeoutMs !== 0) writer.uint32(40).uint32(message.timeoutMs);
  if (message.program !== '') writer.uint32(50).string(message.program);
  if (message.pid !== 0) writer.uint32(56).uint32(message.pid);
  if (message.satellite !== 0) writer.uint32(64).uint32(message.satellite);
}

function readAttachRequest(reader: protobuf.Reader, length: number): AttachRequest {
  const end = reader.pos + length;
  const message: AttachRequest = {
    session: '',
    attachment: 0,
    acknowledged: 0,
    sent: 0,
    timeoutMs: 0,
    program: '',
    pid: 0,
    satellite: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.session = reader.string();
        break;
      case 16:
        message.attachment = reader.uint32();
        break;
      case 24:
        message.acknowledged = whole(reader.uint64());
        break;
      case 32:
        message.sent = whole(reader.uint64());
        break;
      case 40:
        message.timeoutMs = reader.uint32();
        break;
      case 50:
        message.program = reader.string();
        break;
      case 56:
        message.pid = reader.uint32();
        break;
      case 64:
        message.satellite = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Attached {
  attachment: number;
  /** Changes when the session has expired. */
  incarnation: number;
  /** The cluster has no results for the changes up to this number. */
  forgotten: number;
}

export const Attached = codec('Attached', writeAttached, readAttached, false);

function writeAttached(writer: protobuf.Writer, message: Attached): void {
  if (message.attachment !== 0) writer.uint32(8).uint32(message.attachment);
  if (message.incarnation !== 0) writer.uint32(16).uint32(message.incarnation);
  if (message.forgotten !== 0) writer.uint32(24).uint64(whole(message.forgotten));
}

function readAttached(reader: protobuf.Reader, length: number): Attached {
  const end = reader.pos + length;
  const message: Attached = {
    attachment: 0,
    incarnation: 0,
    forgotten: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.attachment = reader.uint32();
        break;
      case 16:
        message.incarnation = reader.uint32();
        break;
      case 24:
        message.forgotten = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Detached {
  attachment: number;
}

export const Detached = codec('Detached', writeDetached, readDetached, false);

function writeDetached(writer: protobuf.Writer, message: Detached): void {
  if (message.attachment !== 0) writer.uint32(8).uint32(message.attachment);
}

function readDetached(reader: protobuf.Reader, length: number): Detached {
  const end = reader.pos + length;
  const message: Detached = {
    attachment: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.attachment = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface NodeState {
  available: boolean;
  /** Why the node is not available. */
  reason: string;
  /** Requests may have been lost: the client sends its unanswered changes and reads again. */
  resend: boolean;
  nodeId: number;
  /** The node id of the satellite on which the client runs; 0 on a ring node. */
  satellite: number;
  /** Too few members of the ring have the service, so waiting is of no use. */
  unsupported: boolean;
}

export const NodeState = codec('NodeState', writeNodeState, readNodeState, false);

function writeNodeState(writer: protobuf.Writer, message: NodeState): void {
  if (message.available !== false) writer.uint32(8).bool(message.available);
  if (message.reason !== '') writer.uint32(18).string(message.reason);
  if (message.resend !== false) writer.uint32(24).bool(message.resend);
  if (message.nodeId !== 0) writer.uint32(32).uint32(message.nodeId);
  if (message.satellite !== 0) writer.uint32(40).uint32(message.satellite);
  if (message.unsupported !== false) writer.uint32(48).bool(message.unsupported);
}

function readNodeState(reader: protobuf.Reader, length: number): NodeState {
  const end = reader.pos + length;
  const message: NodeState = {
    available: false,
    reason: '',
    resend: false,
    nodeId: 0,
    satellite: 0,
    unsupported: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.available = reader.bool();
        break;
      case 18:
        message.reason = reader.string();
        break;
      case 24:
        message.resend = reader.bool();
        break;
      case 32:
        message.nodeId = reader.uint32();
        break;
      case 40:
        message.satellite = reader.uint32();
        break;
      case 48:
        message.unsupported = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Count {
  value: number;
}

export const Count = codec('Count', writeCount, readCount, false);

function writeCount(writer: protobuf.Writer, message: Count): void {
  if (message.value !== 0) writer.uint32(8).uint64(whole(message.value));
}

function readCount(reader: protobuf.Reader, length: number): Count {
  const end = reader.pos + length;
  const message: Count = {
    value: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.value = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface OutputEntry {
  kind: EntryKind;
  /** The number of the call, or the id of the notice. */
  id: number;
  /** The code of an error, whose message is then the body. */
  error: string;
  body: Uint8Array;
}

export const OutputEntry = {
  ...codec('OutputEntry', writeOutputEntry, readOutputEntry, true),
  parts(message: OutputEntry): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeOutputEntryHead(writer, message);
    const tail = toBytes(message.body, 'OutputEntry.body');
    if (tail.length > 0) writer.uint32(34).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeOutputEntry(writer: protobuf.Writer, message: OutputEntry): void {
  writeOutputEntryHead(writer, message);
  unlessEmpty(writer, 34, toBytes(message.body, 'OutputEntry.body'));
}

function writeOutputEntryHead(writer: protobuf.Writer, message: OutputEntry): void {
  if (message.kind !== 0) writer.uint32(8).int32(message.kind);
  if (message.id !== 0) writer.uint32(16).uint64(whole(message.id));
  if (message.error !== '') writer.uint32(26).string(message.error);
}

function readOutputEntry(reader: protobuf.Reader, length: number): OutputEntry {
  const end = reader.pos + length;
  const message: OutputEntry = {
    kind: 0,
    id: 0,
    error: '',
    body: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.kind = reader.int32();
        break;
      case 16:
        message.id = whole(reader.uint64());
        break;
      case 26:
        message.error = reader.string();
        break;
      case 34:
        message.body = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Results and notices for one client, in order. */
export interface Output {
  entries: OutputEntry[];
}

export const Output = codec('Output', writeOutput, readOutput, true);

function writeOutput(writer: protobuf.Writer, message: Output): void {
  for (const one of message.entries) nested(writer.uint32(10), one, writeOutputEntry);
}

function readOutput(reader: protobuf.Reader, length: number): Output {
  const end = reader.pos + length;
  const message: Output = {
    entries: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.entries.push(readOutputEntry(reader, reader.uint32()));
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
