// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export interface OpenRequest {
  /** The client's number for the new handle. */
  resource: number;
  name: Uint8Array;
  create: boolean;
  /** The client's process, for per-process rules such as deadlock detection. */
  process: string;
  /** The client's node adds it. Earlier releases neither send nor store it. */
  opener?: Opener;
}

export const OpenRequest = codec('OpenRequest', writeOpenRequest, readOpenRequest, true);

function writeOpenRequest(writer: protobuf.Writer, message: OpenRequest): void {
  if (message.resource !== 0) writer.uint32(8).uint32(message.resource);
  unlessEmpty(writer, 18, toBytes(message.name, 'OpenRequest.name'));
  if (message.create !== false) writer.uint32(24).bool(message.create);
  if (message.process !== '') writer.uint32(34).string(message.process);
  if (message.opener !== undefined) nested(writer.uint32(42), message.opener, writeOpener);
}

function readOpenRequest(reader: protobuf.Reader, length: number): OpenRequest {
  const end = reader.pos + length;
  const message: OpenRequest = {
    resource: 0,
    name: noBytes,
    create: false,
    process: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.resource = reader.uint32();
        break;
      case 18:
        message.name = bytesOf(reader);
        break;
      case 24:
        message.create = reader.bool();
        break;
      case 34:
        message.process = reader.string();
        break;
      case 42:
        message.opener = readOpener(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The program that opened a resource, for operators. */
export interface Opener {
  pid: number;
  program: string;
  /** The node id of the satellite that runs the program, or 0. */
  satellite: number;
}

export const Opener = codec('Opener', writeOpener, readOpener, false);

function writeOpener(writer: protobuf.Writer, message: Opener): void {
  if (message.pid !== 0) writer.uint32(8).uint32(message.pid);
  if (message.program !== '') writer.uint32(18).string(message.program);
  if (message.satellite !== 0) writer.uint32(24).uint32(message.satellite);
}

function readOpener(reader: protobuf.Reader, length: number): Opener {
  const end = reader.pos + length;
  const message: Opener = {
    pid: 0,
    program: '',
    satellite: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.pid = reader.uint32();
        break;
      case 18:
        message.program = reader.string();
        break;
      case 24:
        message.satellite = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Appended to an encoded OpenRequest, it sets that field. */
export interface OpenerField {
  opener?: Opener;
}

export const OpenerField = codec('OpenerField', writeOpenerField, readOpenerField, false);

function writeOpenerField(writer: protobuf.Writer, message: OpenerField): void {
  if (message.opener !== undefined) nested(writer.uint32(42), message.opener, writeOpener);
}

function readOpenerField(reader: protobuf.Reader, length: number): OpenerField {
  const end = reader.pos + length;
  const message: OpenerField = {};
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 42:
        message.opener = readOpener(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Used by close and purge. */
export interface ResourceRequest {
  resource: number;
}

export const ResourceRequest = codec('ResourceRequest', writeResourceRequest, readResourceRequest, false);

function writeResourceRequest(writer: protobuf.Writer, message: ResourceRequest): void {
  if (message.resource !== 0) writer.uint32(8).uint32(message.resource);
}

function readResourceRequest(reader: protobuf.Reader, length: number): ResourceRequest {
  const end = reader.pos + length;
  const message: ResourceRequest = {
    resource: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.resource = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LockRequest {
  resource: number;
  /** The client's number for the lock. */
  lock: number;
  /** SaLckLockModeT. */
  mode: number;
  /** SaLckLockFlagsT. */
  flags: number;
  signal: bigint;
  /** The request also waits for its own process, and even if it closes a wait-for cycle. */
  patient: boolean;
}

export const LockRequest = codec('LockRequest', writeLockRequest, readLockRequest, false);

function writeLockRequest(writer: protobuf.Writer, message: LockRequest): void {
  if (message.resource !== 0) writer.uint32(8).uint32(message.resource);
  if (message.lock !== 0) writer.uint32(16).uint32(message.lock);
  if (message.mode !== 0) writer.uint32(24).uint32(message.mode);
  if (message.flags !== 0) writer.uint32(32).uint32(message.flags);
  if (message.signal !== 0n) writeWide(writer.uint32(41), message.signal);
  if (message.patient !== false) writer.uint32(48).bool(message.patient);
}

function readLockRequest(reader: protobuf.Reader, length: number): LockRequest {
  const end = reader.pos + length;
  const message: LockRequest = {
    resource: 0,
    lock: 0,
    mode: 0,
    flags: 0,
    signal: 0n,
    patient: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.resource = reader.uint32();
        break;
      case 16:
        message.lock = reader.uint32();
        break;
      case 24:
        message.mode = reader.uint32();
        break;
      case 32:
        message.flags = reader.uint32();
        break;
      case 41:
        message.signal = wide(reader.fixed32(), reader.fixed32());
        break;
      case 48:
        message.patient = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Sent when the request has its final status, at once or after queueing. */
export interface LockReply {
  /** SaLckLockStatusT. */
  status: number;
}

export const LockReply = codec('LockReply', writeLockReply, readLockReply, false);

function writeLockReply(writer: protobuf.Writer, message: LockReply): void {
  if (message.status !== 0) writer.uint32(8).uint32(message.status);
}

function readLockReply(reader: protobuf.Reader, length: number): LockReply {
  const end = reader.pos + length;
  const message: LockReply = {
    status: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.status = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface UnlockRequest {
  lock: number;
}

export const UnlockRequest = codec('UnlockRequest', writeUnlockRequest, readUnlockRequest, false);

function writeUnlockRequest(writer: protobuf.Writer, message: UnlockRequest): void {
  if (message.lock !== 0) writer.uint32(8).uint32(message.lock);
}

function readUnlockRequest(reader: protobuf.Reader, length: number): UnlockRequest {
  const end = reader.pos + length;
  const message: UnlockRequest = {
    lock: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.lock = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 1, to a holder: its lock blocks another request. */
export interface Waiter {
  signal: bigint;
  lock: number;
  held: number;
  requested: number;
}

export const Waiter = codec('Waiter', writeWaiter, readWaiter, false);

function writeWaiter(writer: protobuf.Writer, message: Waiter): void {
  if (message.signal !== 0n) writeWide(writer.uint32(9), message.signal);
  if (message.lock !== 0) writer.uint32(16).uint32(message.lock);
  if (message.held !== 0) writer.uint32(24).uint32(message.held);
  if (message.requested !== 0) writer.uint32(32).uint32(message.requested);
}

function readWaiter(reader: protobuf.Reader, length: number): Waiter {
  const end = reader.pos + length;
  const message: Waiter = {
    signal: 0n,
    lock: 0,
    held: 0,
    requested: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 9:
        message.signal = wide(reader.fixed32(), reader.fixed32());
        break;
      case 16:
        message.lock = reader.uint32();
        break;
      case 24:
        message.held = reader.uint32();
        break;
      case 32:
        message.requested = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 2, to a holder whose lock was stripped in a partition merge. */
export interface Stripped {
  lock: number;
}

export const Stripped = codec('Stripped', writeStripped, readStripped, false);

function writeStripped(writer: protobuf.Writer, message: Stripped): void {
  if (message.lock !== 0) writer.uint32(8).uint32(message.lock);
}

function readStripped(reader: protobuf.Reader, length: number): Stripped {
  const end = reader.pos + length;
  const message: Stripped = {
    lock: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.lock = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** One resource, as transferred during synchronization. */
export interface ResourceRecord {
  name: Uint8Array;
  opens: OpenRecord[];
  /** In grant order. */
  granted: LockRecord[];
  /** Oldest first. */
  queue: LockRecord[];
}

export const ResourceRecord = codec('ResourceRecord', writeResourceRecord, readResourceRecord, true);

function writeResourceRecord(writer: protobuf.Writer, message: ResourceRecord): void {
  unlessEmpty(writer, 10, toBytes(message.name, 'ResourceRecord.name'));
  for (const one of message.opens) nested(writer.uint32(18), one, writeOpenRecord);
  for (const one of message.granted) nested(writer.uint32(26), one, writeLockRecord);
  for (const one of message.queue) nested(writer.uint32(34), one, writeLockRecord);
}

function readResourceRecord(reader: protobuf.Reader, length: number): ResourceRecord {
  const end = reader.pos + length;
  const message: ResourceRecord = {
    name: noBytes,
    opens: [],
    granted: [],
    queue: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = bytesOf(reader);
        break;
      case 18:
        message.opens.push(readOpenRecord(reader, reader.uint32()));
        break;
      case 26:
        message.granted.push(readLockRecord(reader, reader.uint32()));
        break;
      case 34:
        message.queue.push(readLockRecord(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface OpenRecord {
  owner: string;
  resource: number;
  process: string;
  opener?: Opener;
}

export const OpenRecord = codec('OpenRecord', writeOpenRecord, readOpenRecord, false);

function writeOpenRecord(writer: protobuf.Writer, message: OpenRecord): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
  if (message.resource !== 0) writer.uint32(16).uint32(message.resource);
  if (message.process !== '') writer.uint32(26).string(message.process);
  if (message.opener !== undefined) nested(writer.uint32(34), message.opener, writeOpener);
}

function readOpenRecord(reader: protobuf.Reader, length: number): OpenRecord {
  const end = reader.pos + length;
  const message: OpenRecord = {
    owner: '',
    resource: 0,
    process: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      case 16:
        message.resource = reader.uint32();
        break;
      case 26:
        message.process = reader.string();
        break;
      case 34:
        message.opener = readOpener(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LockRecord {
  owner: string;
  resource: number;
  lock: number;
  mode: number;
  flags: number;
  signal: bigint;
  /** The call number of the pending request. */
  call: number;
  /** The holder is gone. */
  orphan: boolean;
  process: string;
  patient: boolean;
}

export const LockRecord = codec('LockRecord', writeLockRecord, readLockRecord, false);

function writeLockRecord(writer: protobuf.Writer, message: LockRecord): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
  if (message.resource !== 0) writer.uint32(16).uint32(message.resource);
  if (message.lock !== 0) writer.uint32(24).uint32(message.lock);
  if (message.mode !== 0) writer.uint32(32).uint32(message.mode);
  if (message.flags !== 0) writer.uint32(40).uint32(message.flags);
  if (message.signal !== 0n) writeWide(writer.uint32(49), message.signal);
  if (message.call !== 0) writer.uint32(56).uint32(message.call);
  if (message.orphan !== false) writer.uint32(64).bool(message.orphan);
  if (message.process !== '') writer.uint32(74).string(message.process);
  if (message.patient !== false) writer.uint32(80).bool(message.patient);
}

function readLockRecord(reader: protobuf.Reader, length: number): LockRecord {
  const end = reader.pos + length;
  const message: LockRecord = {
    owner: '',
    resource: 0,
    lock: 0,
    mode: 0,
    flags: 0,
    signal: 0n,
    call: 0,
    orphan: false,
    process: '',
    patient: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      case 16:
        message.resource = reader.uint32();
        break;
      case 24:
        message.lock = reader.uint32();
        break;
      case 32:
        message.mode = reader.uint32();
        break;
      case 40:
        message.flags = reader.uint32();
        break;
      case 49:
        message.signal = wide(reader.fixed32(), reader.fixed32());
        break;
      case 56:
        message.call = reader.uint32();
        break;
      case 64:
        message.orphan = reader.bool();
        break;
      case 74:
        message.process = reader.string();
        break;
      case 80:
        message.patient = reader.bool();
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

const halves = new DataView(new ArrayBuffer(8));

function writeWide(writer: protobuf.Writer, value: bigint): void {
  if (value < -(2n ** 63n) || value >= 2n ** 64n) throw new RangeError(`${value} has more than 64 bits`);
  halves.setBigUint64(0, value, true);
  writer.fixed32(halves.getUint32(0, true)).fixed32(halves.getUint32(4, true));
}

function wide(low: number, high: number): bigint {
  halves.setUint32(0, low, true);
  halves.setUint32(4, high, true);
  return halves.getBigUint64(0, true);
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
