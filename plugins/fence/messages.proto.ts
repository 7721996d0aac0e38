// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** A node's part of each synchronization. */
export interface Announcement {
  /** The node is in the fence domain. */
  joined: boolean;
  /** Its engine has allowed work since it started, so the node may have state. */
  served: boolean;
  /** Its kernel has DLM lockspaces or GFS2 mounts. */
  hasKernelState: boolean;
  /** As in Membership. */
  ready: boolean;
  watchdogMs: number;
  /** It changes when the machine restarts. Empty if it is unknown. */
  bootId: string;
}

export const Announcement = codec('Announcement', writeAnnouncement, readAnnouncement, false);

function writeAnnouncement(writer: protobuf.Writer, message: Announcement): void {
  if (message.joined !== false) writer.uint32(8).bool(message.joined);
  if (message.served !== false) writer.uint32(16).bool(message.served);
  if (message.hasKernelState !== false) writer.uint32(24).bool(message.hasKernelState);
  if (message.ready !== false) writer.uint32(32).bool(message.ready);
  if (!Object.is(message.watchdogMs, 0)) writer.uint32(41).double(message.watchdogMs);
  if (message.bootId !== '') writer.uint32(50).string(message.bootId);
}

function readAnnouncement(reader: protobuf.Reader, length: number): Announcement {
  const end = reader.pos + length;
  const message: Announcement = {
    joined: false,
    served: false,
    hasKernelState: false,
    ready: false,
    watchdogMs: 0,
    bootId: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.joined = reader.bool();
        break;
      case 16:
        message.served = reader.bool();
        break;
      case 24:
        message.hasKernelState = reader.bool();
        break;
      case 32:
        message.ready = reader.bool();
        break;
      case 41:
        message.watchdogMs = reader.double();
        break;
      case 50:
        message.bootId = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** From a quorate node: the nodes that failed are to be fenced. */
export interface Confirm {
  /** It is void on another ring, where the sender may have no quorum. */
  ring: string;
  /** The configured nodes that startup fencing applies to. */
  startup: number[];
  /** The configured time within which a watchdog resets them. */
  watchdogMs: number;
}

export const Confirm = codec('Confirm', writeConfirm, readConfirm, false);

function writeConfirm(writer: protobuf.Writer, message: Confirm): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.startup.length > 0) {
    writer.uint32(18).fork();
    for (const one of message.startup) writer.uint32(one);
    writer.ldelim();
  }
  if (!Object.is(message.watchdogMs, 0)) writer.uint32(25).double(message.watchdogMs);
}

function readConfirm(reader: protobuf.Reader, length: number): Confirm {
  const end = reader.pos + length;
  const message: Confirm = {
    ring: '',
    startup: [],
    watchdogMs: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.ring = reader.string();
        break;
      case 16:
        message.startup.push(reader.uint32());
        break;
      case 18:
        for (const last = packedEnd(reader); reader.pos < last;) message.startup.push(reader.uint32());
        break;
      case 25:
        message.watchdogMs = reader.double();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Begin {
  ring: string;
  node: number;
  caseId: string;
}

export const Begin = codec('Begin', writeBegin, readBegin, false);

function writeBegin(writer: protobuf.Writer, message: Begin): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.node !== 0) writer.uint32(16).uint32(message.node);
  if (message.caseId !== '') writer.uint32(26).string(message.caseId);
}

function readBegin(reader: protobuf.Reader, length: number): Begin {
  const end = reader.pos + length;
  const message: Begin = {
    ring: '',
    node: 0,
    caseId: '',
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
      case 26:
        message.caseId = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Result {
  node: number;
  attempt: number;
  ok: boolean;
  /** The method, or the errors. */
  text: string;
  /** The executor lost quorum, and ended the attempt. */
  cancelled: boolean;
}

export const Result = codec('Result', writeResult, readResult, false);

function writeResult(writer: protobuf.Writer, message: Result): void {
  if (message.node !== 0) writer.uint32(8).uint32(message.node);
  if (message.attempt !== 0) writer.uint32(16).uint64(whole(message.attempt));
  if (message.ok !== false) writer.uint32(24).bool(message.ok);
  if (message.text !== '') writer.uint32(34).string(message.text);
  if (message.cancelled !== false) writer.uint32(40).bool(message.cancelled);
}

function readResult(reader: protobuf.Reader, length: number): Result {
  const end = reader.pos + length;
  const message: Result = {
    node: 0,
    attempt: 0,
    ok: false,
    text: '',
    cancelled: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.node = reader.uint32();
        break;
      case 16:
        message.attempt = whole(reader.uint64());
        break;
      case 24:
        message.ok = reader.bool();
        break;
      case 34:
        message.text = reader.string();
        break;
      case 40:
        message.cancelled = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface NodeRequest {
  node: number;
  /** The program and user, for the history. */
  by: string;
}

export const NodeRequest = codec('NodeRequest', writeNodeRequest, readNodeRequest, false);

function writeNodeRequest(writer: protobuf.Writer, message: NodeRequest): void {
  if (message.node !== 0) writer.uint32(8).uint32(message.node);
  if (message.by !== '') writer.uint32(18).string(message.by);
}

function readNodeRequest(reader: protobuf.Reader, length: number): NodeRequest {
  const end = reader.pos + length;
  const message: NodeRequest = {
    node: 0,
    by: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.node = reader.uint32();
        break;
      case 18:
        message.by = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface FenceRequest {
  node: number;
  by: string;
  /** Milliseconds since 1970. A fencing that ended at or after this time answers the request. */
  sinceMs?: number;
}

export const FenceRequest = codec('FenceRequest', writeFenceRequest, readFenceRequest, false);

function writeFenceRequest(writer: protobuf.Writer, message: FenceRequest): void {
  if (message.node !== 0) writer.uint32(8).uint32(message.node);
  if (message.by !== '') writer.uint32(18).string(message.by);
  if (message.sinceMs !== undefined) writer.uint32(25).double(message.sinceMs);
}

function readFenceRequest(reader: protobuf.Reader, length: number): FenceRequest {
  const end = reader.pos + length;
  const message: FenceRequest = {
    node: 0,
    by: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.node = reader.uint32();
        break;
      case 18:
        message.by = reader.string();
        break;
      case 25:
        message.sinceMs = reader.double();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface NodeOnRing {
  ring: string;
  node: number;
}

export const NodeOnRing = codec('NodeOnRing', writeNodeOnRing, readNodeOnRing, false);

function writeNodeOnRing(writer: protobuf.Writer, message: NodeOnRing): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.node !== 0) writer.uint32(16).uint32(message.node);
}

function readNodeOnRing(reader: protobuf.Reader, length: number): NodeOnRing {
  const end = reader.pos + length;
  const message: NodeOnRing = {
    ring: '',
    node: 0,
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
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Membership {
  joined: boolean;
  /** Its process helper runs, so it can start an agent at once. */
  ready: boolean;
  /** Its watchdog resets it within this time of its last contact with a quorum; 0 if it does not. */
  watchdogMs: number;
}

export const Membership = codec('Membership', writeMembership, readMembership, false);

function writeMembership(writer: protobuf.Writer, message: Membership): void {
  if (message.joined !== false) writer.uint32(8).bool(message.joined);
  if (message.ready !== false) writer.uint32(16).bool(message.ready);
  if (!Object.is(message.watchdogMs, 0)) writer.uint32(25).double(message.watchdogMs);
}

function readMembership(reader: protobuf.Reader, length: number): Membership {
  const end = reader.pos + length;
  const message: Membership = {
    joined: false,
    ready: false,
    watchdogMs: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.joined = reader.bool();
        break;
      case 16:
        message.ready = reader.bool();
        break;
      case 25:
        message.watchdogMs = reader.double();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** From a quorate node: the victim's watchdog has expired. */
export interface Expired {
  ring: string;
  node: number;
  caseId: string;
}

export const Expired = codec('Expired', writeExpired, readExpired, false);

function writeExpired(writer: protobuf.Writer, message: Expired): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.node !== 0) writer.uint32(16).uint32(message.node);
  if (message.caseId !== '') writer.uint32(26).string(message.caseId);
}

function readExpired(reader: protobuf.Reader, length: number): Expired {
  const end = reader.pos + length;
  const message: Expired = {
    ring: '',
    node: 0,
    caseId: '',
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
      case 26:
        message.caseId = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Override {
  node: number;
  caseId: string;
}

export const Override = codec('Override', writeOverride, readOverride, false);

function writeOverride(writer: protobuf.Writer, message: Override): void {
  if (message.node !== 0) writer.uint32(8).uint32(message.node);
  if (message.caseId !== '') writer.uint32(18).string(message.caseId);
}

function readOverride(reader: protobuf.Reader, length: number): Override {
  const end = reader.pos + length;
  const message: Override = {
    node: 0,
    caseId: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.node = reader.uint32();
        break;
      case 18:
        message.caseId = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Monitored {
  device: string;
  /** Empty if the device works. */
  error: string;
}

export const Monitored = codec('Monitored', writeMonitored, readMonitored, false);

function writeMonitored(writer: protobuf.Writer, message: Monitored): void {
  if (message.device !== '') writer.uint32(10).string(message.device);
  if (message.error !== '') writer.uint32(18).string(message.error);
}

function readMonitored(reader: protobuf.Reader, length: number): Monitored {
  const end = reader.pos + length;
  const message: Monitored = {
    device: '',
    error: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.device = reader.string();
        break;
      case 18:
        message.error = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Name {
  name: string;
}

export const Name = codec('Name', writeName, readName, false);

function writeName(writer: protobuf.Writer, message: Name): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
}

function readName(reader: protobuf.Reader, length: number): Name {
  const end = reader.pos + length;
  const message: Name = {
    name: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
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

function packedEnd(reader: protobuf.Reader): number {
  const length = reader.uint32();
  return reader.pos + length;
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
