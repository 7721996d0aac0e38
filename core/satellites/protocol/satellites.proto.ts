// Generated from satellites.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** A satellite as all ring nodes know it. */
export interface SatelliteRecord {
  nodeId: number;
  /** The incarnation of its daemon: the second in which that started. */
  run: number;
  /** Counts the connections of this incarnation; only the newest is valid. */
  link: number;
  /** Its parent on the ring, or its last one if it has none now. */
  parent: number;
  /** It is connected to its parent. */
  attached: boolean;
  name: string;
  address: string;
  /** Milliseconds since 1970, by its parent's clock. */
  sinceMs: number;
}

export const SatelliteRecord = codec('SatelliteRecord', writeSatelliteRecord, readSatelliteRecord, false);

function writeSatelliteRecord(writer: protobuf.Writer, message: SatelliteRecord): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.run !== 0) writer.uint32(16).uint32(message.run);
  if (message.link !== 0) writer.uint32(24).uint32(message.link);
  if (message.parent !== 0) writer.uint32(32).uint32(message.parent);
  if (message.attached !== false) writer.uint32(40).bool(message.attached);
  if (message.name !== '') writer.uint32(50).string(message.name);
  if (message.address !== '') writer.uint32(58).string(message.address);
  if (!Object.is(message.sinceMs, 0)) writer.uint32(65).double(message.sinceMs);
}

function readSatelliteRecord(reader: protobuf.Reader, length: number): SatelliteRecord {
  const end = reader.pos + length;
  const message: SatelliteRecord = {
    nodeId: 0,
    run: 0,
    link: 0,
    parent: 0,
    attached: false,
    name: '',
    address: '',
    sinceMs: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 16:
        message.run = reader.uint32();
        break;
      case 24:
        message.link = reader.uint32();
        break;
      case 32:
        message.parent = reader.uint32();
        break;
      case 40:
        message.attached = reader.bool();
        break;
      case 50:
        message.name = reader.string();
        break;
      case 58:
        message.address = reader.string();
        break;
      case 65:
        message.sinceMs = reader.double();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The replicated state of a satellite's messages to groups. */
export interface ProxyRecord {
  nodeId: number;
  /** The incarnation of its daemon. */
  run: number;
  /** All messages up to this number are in the total order. The number wraps around. */
  taken: number;
  /** The ring node that is its proxy, and the incarnation of that node's engine; 0 if there is none. */
  proxyNode: number;
  proxyRun: number;
  /** The satellite's connection to that proxy. */
  link: number;
}

export const ProxyRecord = codec('ProxyRecord', writeProxyRecord, readProxyRecord, false);

function writeProxyRecord(writer: protobuf.Writer, message: ProxyRecord): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.run !== 0) writer.uint32(16).uint32(message.run);
  if (message.taken !== 0) writer.uint32(24).uint32(message.taken);
  if (message.proxyNode !== 0) writer.uint32(32).uint32(message.proxyNode);
  if (message.proxyRun !== 0) writer.uint32(40).uint32(message.proxyRun);
  if (message.link !== 0) writer.uint32(48).uint32(message.link);
}

function readProxyRecord(reader: protobuf.Reader, length: number): ProxyRecord {
  const end = reader.pos + length;
  const message: ProxyRecord = {
    nodeId: 0,
    run: 0,
    taken: 0,
    proxyNode: 0,
    proxyRun: 0,
    link: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 16:
        message.run = reader.uint32();
        break;
      case 24:
        message.taken = reader.uint32();
        break;
      case 32:
        message.proxyNode = reader.uint32();
        break;
      case 40:
        message.proxyRun = reader.uint32();
        break;
      case 48:
        message.link = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A chunk of the state, in synchronization. */
export interface SatelliteRecords {
  /** The stamp of the last expiry timer that was started. */
  stamp: number;
  satellites: SatelliteRecord[];
  proxies: ProxyRecord[];
}

export const SatelliteRecords = codec('SatelliteRecords', writeSatelliteRecords, readSatelliteRecords, false);

function writeSatelliteRecords(writer: protobuf.Writer, message: SatelliteRecords): void {
  if (message.stamp !== 0) writer.uint32(8).uint32(message.stamp);
  for (const one of message.satellites) nested(writer.uint32(18), one, writeSatelliteRecord);
  for (const one of message.proxies) nested(writer.uint32(26), one, writeProxyRecord);
}

function readSatelliteRecords(reader: protobuf.Reader, length: number): SatelliteRecords {
  const end = reader.pos + length;
  const message: SatelliteRecords = {
    stamp: 0,
    satellites: [],
    proxies: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.stamp = reader.uint32();
        break;
      case 18:
        message.satellites.push(readSatelliteRecord(reader, reader.uint32()));
        break;
      case 26:
        message.proxies.push(readProxyRecord(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A ring node's announcement in synchronization. */
export interface ParentAnnouncement {
  /** The address:port to which satellites connect. */
  address: string;
}

export const ParentAnnouncement = codec('ParentAnnouncement', writeParentAnnouncement, readParentAnnouncement, false);

function writeParentAnnouncement(writer: protobuf.Writer, message: ParentAnnouncement): void {
  if (message.address !== '') writer.uint32(10).string(message.address);
}

function readParentAnnouncement(reader: protobuf.Reader, length: number): ParentAnnouncement {
  const end = reader.pos + length;
  const message: ParentAnnouncement = {
    address: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.address = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A parent has a new connection to a satellite. */
export interface AttachOrder {
  nodeId: number;
  run: number;
  link: number;
  name: string;
  address: string;
  /** Its programs are in groups, and resume where the previous connection ended. */
  resumes: boolean;
}

export const AttachOrder = codec('AttachOrder', writeAttachOrder, readAttachOrder, false);

function writeAttachOrder(writer: protobuf.Writer, message: AttachOrder): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.run !== 0) writer.uint32(16).uint32(message.run);
  if (message.link !== 0) writer.uint32(24).uint32(message.link);
  if (message.name !== '') writer.uint32(34).string(message.name);
  if (message.address !== '') writer.uint32(42).string(message.address);
  if (message.resumes !== false) writer.uint32(48).bool(message.resumes);
}

function readAttachOrder(reader: protobuf.Reader, length: number): AttachOrder {
  const end = reader.pos + length;
  const message: AttachOrder = {
    nodeId: 0,
    run: 0,
    link: 0,
    name: '',
    address: '',
    resumes: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 16:
        message.run = reader.uint32();
        break;
      case 24:
        message.link = reader.uint32();
        break;
      case 34:
        message.name = reader.string();
        break;
      case 42:
        message.address = reader.string();
        break;
      case 48:
        message.resumes = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A parent has lost a connection. */
export interface DetachOrder {
  nodeId: number;
  run: number;
  link: number;
  /** Milliseconds since the satellite's last message. */
  silentMs: number;
  /** It leaves the cluster gracefully, so its lease need not expire first. */
  graceful: boolean;
}

export const DetachOrder = codec('DetachOrder', writeDetachOrder, readDetachOrder, false);

function writeDetachOrder(writer: protobuf.Writer, message: DetachOrder): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.run !== 0) writer.uint32(16).uint32(message.run);
  if (message.link !== 0) writer.uint32(24).uint32(message.link);
  if (message.silentMs !== 0) writer.uint32(32).uint32(message.silentMs);
  if (message.graceful !== false) writer.uint32(40).bool(message.graceful);
}

function readDetachOrder(reader: protobuf.Reader, length: number): DetachOrder {
  const end = reader.pos + length;
  const message: DetachOrder = {
    nodeId: 0,
    run: 0,
    link: 0,
    silentMs: 0,
    graceful: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 16:
        message.run = reader.uint32();
        break;
      case 24:
        message.link = reader.uint32();
        break;
      case 32:
        message.silentMs = reader.uint32();
        break;
      case 40:
        message.graceful = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A proxy has left the ring, and its unfinished messages are aborted. */
export interface ProxyLostOrder {
  proxyNode: number;
  proxyRun: number;
}

export const ProxyLostOrder = codec('ProxyLostOrder', writeProxyLostOrder, readProxyLostOrder, false);

function writeProxyLostOrder(writer: protobuf.Writer, message: ProxyLostOrder): void {
  if (message.proxyNode !== 0) writer.uint32(8).uint32(message.proxyNode);
  if (message.proxyRun !== 0) writer.uint32(16).uint32(message.proxyRun);
}

function readProxyLostOrder(reader: protobuf.Reader, length: number): ProxyLostOrder {
  const end = reader.pos + length;
  const message: ProxyLostOrder = {
    proxyNode: 0,
    proxyRun: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.proxyNode = reader.uint32();
        break;
      case 16:
        message.proxyRun = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Moves satellites to other ring nodes. */
export interface MoveOrder {
  /** By node id; empty: all. */
  satellites: number[];
  /** Only satellites of this ring node; 0: of any. */
  from: number;
  /** 0: to the ring nodes with the fewest satellites. */
  to: number;
}

export const MoveOrder = codec('MoveOrder', writeMoveOrder, readMoveOrder, false);

function writeMoveOrder(writer: protobuf.Writer, message: MoveOrder): void {
  if (message.satellites.length > 0) {
    writer.uint32(10).fork();
    for (const one of message.satellites) writer.uint32(one);
    writer.ldelim();
  }
  if (message.from !== 0) writer.uint32(16).uint32(message.from);
  if (message.to !== 0) writer.uint32(24).uint32(message.to);
}

function readMoveOrder(reader: protobuf.Reader, length: number): MoveOrder {
  const end = reader.pos + length;
  const message: MoveOrder = {
    satellites: [],
    from: 0,
    to: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.satellites.push(reader.uint32());
        break;
      case 10:
        for (const last = packedEnd(reader); reader.pos < last;) message.satellites.push(reader.uint32());
        break;
      case 16:
        message.from = reader.uint32();
        break;
      case 24:
        message.to = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface MoveReply {
  /** The number of satellites that were asked to move. */
  asked: number;
}

export const MoveReply = codec('MoveReply', writeMoveReply, readMoveReply, false);

function writeMoveReply(writer: protobuf.Writer, message: MoveReply): void {
  if (message.asked !== 0) writer.uint32(8).uint32(message.asked);
}

function readMoveReply(reader: protobuf.Reader, length: number): MoveReply {
  const end = reader.pos + length;
  const message: MoveReply = {
    asked: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.asked = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ListRequest {
  /** Only satellites with a higher node id. */
  after: number;
}

export const ListRequest = codec('ListRequest', writeListRequest, readListRequest, false);

function writeListRequest(writer: protobuf.Writer, message: ListRequest): void {
  if (message.after !== 0) writer.uint32(8).uint32(message.after);
}

function readListRequest(reader: protobuf.Reader, length: number): ListRequest {
  const end = reader.pos + length;
  const message: ListRequest = {
    after: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.after = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ListReply {
  satellites: SatelliteRecord[];
  /** More satellites follow: request those after the last. */
  more: boolean;
}

export const ListReply = codec('ListReply', writeListReply, readListReply, false);

function writeListReply(writer: protobuf.Writer, message: ListReply): void {
  for (const one of message.satellites) nested(writer.uint32(10), one, writeSatelliteRecord);
  if (message.more !== false) writer.uint32(16).bool(message.more);
}

function readListReply(reader: protobuf.Reader, length: number): ListReply {
  const end = reader.pos + length;
  const message: ListReply = {
    satellites: [],
    more: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.satellites.push(readSatelliteRecord(reader, reader.uint32()));
        break;
      case 16:
        message.more = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface FollowRequest {
  changes: boolean;
}

export const FollowRequest = codec('FollowRequest', writeFollowRequest, readFollowRequest, false);

function writeFollowRequest(writer: protobuf.Writer, message: FollowRequest): void {
  if (message.changes !== false) writer.uint32(8).bool(message.changes);
}

function readFollowRequest(reader: protobuf.Reader, length: number): FollowRequest {
  const end = reader.pos + length;
  const message: FollowRequest = {
    changes: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.changes = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A change of one satellite, sent to subscribed clients. */
export interface SatelliteChange {
  satellite?: SatelliteRecord;
  /** It has been removed from the cluster. */
  gone: boolean;
}

export const SatelliteChange = codec('SatelliteChange', writeSatelliteChange, readSatelliteChange, false);

function writeSatelliteChange(writer: protobuf.Writer, message: SatelliteChange): void {
  if (message.satellite !== undefined) nested(writer.uint32(10), message.satellite, writeSatelliteRecord);
  if (message.gone !== false) writer.uint32(16).bool(message.gone);
}

function readSatelliteChange(reader: protobuf.Reader, length: number): SatelliteChange {
  const end = reader.pos + length;
  const message: SatelliteChange = {
    gone: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.satellite = readSatelliteRecord(reader, reader.uint32());
        break;
      case 16:
        message.gone = reader.bool();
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
