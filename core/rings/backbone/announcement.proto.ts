// Generated from announcement.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export const Kind = {
  /** Multicast. It needs no reply. */
  HELLO: 0,
  PROBE: 1,
  REPLY: 2,
  /** The answer to a probe with an unknown key. It has only the cluster name, the ring's name and the node id. */
  OTHER_KEY: 3,
} as const;
/** One of the values above, or a value from a newer version. */
export type Kind = number;

/** A ring as its configuration describes it. */
export interface RingIdentity {
  clusterName: string;
  name: string;
  /** A digest of the list of wide groups that is in force. */
  wide: string;
  nodeIds: number[];
  /** For each node, a short digest of its address in the nodelist. Two rings of one name differ in these. */
  addressTags: number[];
  /** The first and last id of each range of satellites.nodeids. */
  satelliteIds: number[];
  /** A digest of the ring sections, which define the majority. */
  votes: string;
  /** The ring has no node of release 9951e65b, which needs one list of wide groups in all rings. */
  acceptsOtherLists: boolean;
}

export const RingIdentity = codec('RingIdentity', writeRingIdentity, readRingIdentity, false);

function writeRingIdentity(writer: protobuf.Writer, message: RingIdentity): void {
  if (message.clusterName !== '') writer.uint32(10).string(message.clusterName);
  if (message.name !== '') writer.uint32(18).string(message.name);
  if (message.wide !== '') writer.uint32(26).string(message.wide);
  if (message.nodeIds.length > 0) {
    writer.uint32(34).fork();
    for (const one of message.nodeIds) writer.uint32(one);
    writer.ldelim();
  }
  if (message.addressTags.length > 0) {
    writer.uint32(42).fork();
    for (const one of message.addressTags) writer.uint32(one);
    writer.ldelim();
  }
  if (message.satelliteIds.length > 0) {
    writer.uint32(50).fork();
    for (const one of message.satelliteIds) writer.uint32(one);
    writer.ldelim();
  }
  if (message.votes !== '') writer.uint32(58).string(message.votes);
  if (message.acceptsOtherLists !== false) writer.uint32(64).bool(message.acceptsOtherLists);
}

function readRingIdentity(reader: protobuf.Reader, length: number): RingIdentity {
  const end = reader.pos + length;
  const message: RingIdentity = {
    clusterName: '',
    name: '',
    wide: '',
    nodeIds: [],
    addressTags: [],
    satelliteIds: [],
    votes: '',
    acceptsOtherLists: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.clusterName = reader.string();
        break;
      case 18:
        message.name = reader.string();
        break;
      case 26:
        message.wide = reader.string();
        break;
      case 32:
        message.nodeIds.push(reader.uint32());
        break;
      case 34:
        for (const last = packedEnd(reader); reader.pos < last;) message.nodeIds.push(reader.uint32());
        break;
      case 40:
        message.addressTags.push(reader.uint32());
        break;
      case 42:
        for (const last = packedEnd(reader); reader.pos < last;) message.addressTags.push(reader.uint32());
        break;
      case 48:
        message.satelliteIds.push(reader.uint32());
        break;
      case 50:
        for (const last = packedEnd(reader); reader.pos < last;) message.satelliteIds.push(reader.uint32());
        break;
      case 58:
        message.votes = reader.string();
        break;
      case 64:
        message.acceptsOtherLists = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A congested path from a gateway to another ring. */
export interface Limit {
  ring: string;
  bitsPerSecond: number;
}

export const Limit = codec('Limit', writeLimit, readLimit, false);

function writeLimit(writer: protobuf.Writer, message: Limit): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.bitsPerSecond !== 0) writer.uint32(16).uint64(whole(message.bitsPerSecond));
}

function readLimit(reader: protobuf.Reader, length: number): Limit {
  const end = reader.pos + length;
  const message: Limit = {
    ring: '',
    bitsPerSecond: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.ring = reader.string();
        break;
      case 16:
        message.bitsPerSecond = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The state of a gateway's paths. */
export interface Paths {
  /** The gateways that reply to it. */
  reached: number[];
  /** The slowest of those that limit its rate. */
  limit?: Limit;
  /** The time for which its backbone has ordered nothing, although it should. */
  stalledMs: number;
}

export const Paths = codec('Paths', writePaths, readPaths, false);

function writePaths(writer: protobuf.Writer, message: Paths): void {
  if (message.reached.length > 0) {
    writer.uint32(10).fork();
    for (const one of message.reached) writer.uint32(one);
    writer.ldelim();
  }
  if (message.limit !== undefined) nested(writer.uint32(18), message.limit, writeLimit);
  if (message.stalledMs !== 0) writer.uint32(24).uint32(message.stalledMs);
}

function readPaths(reader: protobuf.Reader, length: number): Paths {
  const end = reader.pos + length;
  const message: Paths = {
    reached: [],
    stalledMs: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.reached.push(reader.uint32());
        break;
      case 10:
        for (const last = packedEnd(reader); reader.pos < last;) message.reached.push(reader.uint32());
        break;
      case 18:
        message.limit = readLimit(reader, reader.uint32());
        break;
      case 24:
        message.stalledMs = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Announcement {
  kind: Kind;
  ring?: RingIdentity;
  nodeId: number;
  /** Random for each start of a daemon. */
  incarnation: number;
  /** Milliseconds since that start; greater in each announcement. */
  uptimeMs: number;
  /** The receiver's incarnation, if the sender knows it. */
  toIncarnation: number;
  /** In a reply, the uptime of the probe. It proves that the reply is new, and measures the round trip. */
  echoMs: number;
  isGateway: boolean;
  /** The sender's ring has recently been on a backbone with other rings. */
  isEstablished: boolean;
  /** A gateway's estimate of the backbone's rotation. */
  rotationMs: number;
  /** In a reply, the addresses of gateways of other rings than the sender's. */
  gateways: string[];
  /** In a reply, why the sender refuses the receiver; empty if it does not. */
  refusal: string;
  /** From a gateway that has congestion control; release 9951e65b has none. */
  paths?: Paths;
}

export const Announcement = codec('Announcement', writeAnnouncement, readAnnouncement, false);

function writeAnnouncement(writer: protobuf.Writer, message: Announcement): void {
  if (message.kind !== 0) writer.uint32(8).int32(message.kind);
  if (message.ring !== undefined) nested(writer.uint32(18), message.ring, writeRingIdentity);
  if (message.nodeId !== 0) writer.uint32(24).uint32(message.nodeId);
  if (message.incarnation !== 0) writer.uint32(32).uint64(whole(message.incarnation));
  if (!Object.is(message.uptimeMs, 0)) writer.uint32(41).double(message.uptimeMs);
  if (message.toIncarnation !== 0) writer.uint32(48).uint64(whole(message.toIncarnation));
  if (!Object.is(message.echoMs, 0)) writer.uint32(57).double(message.echoMs);
  if (message.isGateway !== false) writer.uint32(64).bool(message.isGateway);
  if (message.isEstablished !== false) writer.uint32(72).bool(message.isEstablished);
  if (!Object.is(message.rotationMs, 0)) writer.uint32(81).double(message.rotationMs);
  for (const one of message.gateways) writer.uint32(90).string(one);
  if (message.refusal !== '') writer.uint32(98).string(message.refusal);
  if (message.paths !== undefined) nested(writer.uint32(106), message.paths, writePaths);
}

function readAnnouncement(reader: protobuf.Reader, length: number): Announcement {
  const end = reader.pos + length;
  const message: Announcement = {
    kind: 0,
    nodeId: 0,
    incarnation: 0,
    uptimeMs: 0,
    toIncarnation: 0,
    echoMs: 0,
    isGateway: false,
    isEstablished: false,
    rotationMs: 0,
    gateways: [],
    refusal: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.kind = reader.int32();
        break;
      case 18:
        message.ring = readRingIdentity(reader, reader.uint32());
        break;
      case 24:
        message.nodeId = reader.uint32();
        break;
      case 32:
        message.incarnation = whole(reader.uint64());
        break;
      case 41:
        message.uptimeMs = reader.double();
        break;
      case 48:
        message.toIncarnation = whole(reader.uint64());
        break;
      case 57:
        message.echoMs = reader.double();
        break;
      case 64:
        message.isGateway = reader.bool();
        break;
      case 72:
        message.isEstablished = reader.bool();
        break;
      case 81:
        message.rotationMs = reader.double();
        break;
      case 90:
        message.gateways.push(reader.string());
        break;
      case 98:
        message.refusal = reader.string();
        break;
      case 106:
        message.paths = readPaths(reader, reader.uint32());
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
