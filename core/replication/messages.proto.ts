// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** Function 1: a client has disconnected or, without `connection`, a node's engine is stopping. */
export interface Gone {
  run: number;
  connection?: number;
}

export const Gone = codec('Gone', writeGone, readGone, false);

function writeGone(writer: protobuf.Writer, message: Gone): void {
  if (message.run !== 0) writer.uint32(8).uint32(message.run);
  if (message.connection !== undefined) writer.uint32(16).uint32(message.connection);
}

function readGone(reader: protobuf.Reader, length: number): Gone {
  const end = reader.pos + length;
  const message: Gone = {
    run: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.run = reader.uint32();
        break;
      case 16:
        message.connection = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Function 2: a deadline has expired. */
export interface Expired {
  key: string;
  /** Identifies one deadline of the key. */
  stamp: number;
}

export const Expired = codec('Expired', writeExpired, readExpired, false);

function writeExpired(writer: protobuf.Writer, message: Expired): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
  if (message.stamp !== 0) writer.uint32(16).uint64(whole(message.stamp));
}

function readExpired(reader: protobuf.Reader, length: number): Expired {
  const end = reader.pos + length;
  const message: Expired = {
    key: '',
    stamp: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      case 16:
        message.stamp = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Function 3, in synchronization only: announces a participant and its state. */
export interface Hello {
  /** The ring being synchronized. Messages left over from another ring are ignored. */
  representative: number;
  seq: number;
  /** The incarnation of the sender's engine. */
  run: number;
  /** Engines with the same lineage have the same state. Empty if the engine has no state yet. */
  lineage: string;
  /** Ordered messages handled so far, the same within a lineage. */
  sequence: number;
  /** Service-specific data about this member. */
  announcement: Uint8Array;
  /** The sender's previous ring was quorate at its end. */
  quorate: boolean;
  /** The newest generation of the service's rules that the sender knows. */
  generation: number;
  /** When the sender's state first belonged to a quorate ring, in milliseconds since 1970. Missing if it never did. */
  since?: number;
  /** The sender's wall clock, in the same unit. 0 if the sender runs the first release, which does not know the fields from 8 on. */
  now: number;
  /** The sender knows the fields from here on, and can finish a transfer after synchronization. */
  catchesUp: boolean;
  /** The last ring on which the sender's state was quorate; 0: none. */
  quorateSeq: number;
  quorateMembers: number[];
  /** The sender has messages to retransmit, and later ones may still be queued: the members have to wait for `ready`. */
  resends: boolean;
}

export const Hello = codec('Hello', writeHello, readHello, true);

function writeHello(writer: protobuf.Writer, message: Hello): void {
  if (message.representative !== 0) writer.uint32(8).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(16).uint64(whole(message.seq));
  if (message.run !== 0) writer.uint32(24).uint32(message.run);
  if (message.lineage !== '') writer.uint32(34).string(message.lineage);
  if (message.sequence !== 0) writer.uint32(40).uint64(whole(message.sequence));
  unlessEmpty(writer, 50, toBytes(message.announcement, 'Hello.announcement'));
  if (message.quorate !== false) writer.uint32(56).bool(message.quorate);
  if (message.generation !== 0) writer.uint32(64).uint32(message.generation);
  if (message.since !== undefined) writer.uint32(72).uint64(whole(message.since));
  if (message.now !== 0) writer.uint32(80).uint64(whole(message.now));
  if (message.catchesUp !== false) writer.uint32(88).bool(message.catchesUp);
  if (message.quorateSeq !== 0) writer.uint32(96).uint64(whole(message.quorateSeq));
  if (message.quorateMembers.length > 0) {
    writer.uint32(106).fork();
    for (const one of message.quorateMembers) writer.uint32(one);
    writer.ldelim();
  }
  if (message.resends !== false) writer.uint32(112).bool(message.resends);
}

function readHello(reader: protobuf.Reader, length: number): Hello {
  const end = reader.pos + length;
  const message: Hello = {
    representative: 0,
    seq: 0,
    run: 0,
    lineage: '',
    sequence: 0,
    announcement: noBytes,
    quorate: false,
    generation: 0,
    now: 0,
    catchesUp: false,
    quorateSeq: 0,
    quorateMembers: [],
    resends: false,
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
      case 34:
        message.lineage = reader.string();
        break;
      case 40:
        message.sequence = whole(reader.uint64());
        break;
      case 50:
        message.announcement = bytesOf(reader);
        break;
      case 56:
        message.quorate = reader.bool();
        break;
      case 64:
        message.generation = reader.uint32();
        break;
      case 72:
        message.since = whole(reader.uint64());
        break;
      case 80:
        message.now = whole(reader.uint64());
        break;
      case 88:
        message.catchesUp = reader.bool();
        break;
      case 96:
        message.quorateSeq = whole(reader.uint64());
        break;
      case 104:
        message.quorateMembers.push(reader.uint32());
        break;
      case 106:
        for (const last = packedEnd(reader); reader.pos < last;) message.quorateMembers.push(reader.uint32());
        break;
      case 112:
        message.resends = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Function 4, in synchronization or in the catch-up after it: part of the state of the sender's lineage. */
export interface Chunk {
  representative: number;
  seq: number;
  records: Uint8Array[];
  /** The last record continues in the first record of the next chunk. */
  cut: boolean;
  /** This is the final chunk. */
  last: boolean;
  /** The records are deadlines, not service records. */
  deadlines: boolean;
  /** Carries no state. Every member's last message of a catch-up: it has loaded all states, and the messages that it queued before the ring changed are delivered. */
  ready: boolean;
  /** Carries no state, but lists blocks of the sender's snapshot. An empty list in synchronization announces that the rest will follow. */
  blocks?: BlockList;
  /** Carries no state, but answers a complete list of blocks. */
  request?: BlockRequest;
}

export const Chunk = codec('Chunk', writeChunk, readChunk, true);

function writeChunk(writer: protobuf.Writer, message: Chunk): void {
  if (message.representative !== 0) writer.uint32(8).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(16).uint64(whole(message.seq));
  for (const one of message.records) writer.uint32(26).bytes(toBytes(one, 'Chunk.records'));
  if (message.cut !== false) writer.uint32(32).bool(message.cut);
  if (message.last !== false) writer.uint32(40).bool(message.last);
  if (message.deadlines !== false) writer.uint32(48).bool(message.deadlines);
  if (message.ready !== false) writer.uint32(56).bool(message.ready);
  if (message.blocks !== undefined) nested(writer.uint32(66), message.blocks, writeBlockList);
  if (message.request !== undefined) nested(writer.uint32(74), message.request, writeBlockRequest);
}

function readChunk(reader: protobuf.Reader, length: number): Chunk {
  const end = reader.pos + length;
  const message: Chunk = {
    representative: 0,
    seq: 0,
    records: [],
    cut: false,
    last: false,
    deadlines: false,
    ready: false,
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
        message.records.push(bytesOf(reader));
        break;
      case 32:
        message.cut = reader.bool();
        break;
      case 40:
        message.last = reader.bool();
        break;
      case 48:
        message.deadlines = reader.bool();
        break;
      case 56:
        message.ready = reader.bool();
        break;
      case 66:
        message.blocks = readBlockList(reader, reader.uint32());
        break;
      case 74:
        message.request = readBlockRequest(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface BlockList {
  /** 16 bytes for each block. */
  digests: Uint8Array;
  /** The number of records in each block. */
  counts: number[];
  last: boolean;
}

export const BlockList = codec('BlockList', writeBlockList, readBlockList, true);

function writeBlockList(writer: protobuf.Writer, message: BlockList): void {
  unlessEmpty(writer, 10, toBytes(message.digests, 'BlockList.digests'));
  if (message.counts.length > 0) {
    writer.uint32(18).fork();
    for (const one of message.counts) writer.uint32(one);
    writer.ldelim();
  }
  if (message.last !== false) writer.uint32(24).bool(message.last);
}

function readBlockList(reader: protobuf.Reader, length: number): BlockList {
  const end = reader.pos + length;
  const message: BlockList = {
    digests: noBytes,
    counts: [],
    last: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.digests = bytesOf(reader);
        break;
      case 16:
        message.counts.push(reader.uint32());
        break;
      case 18:
        for (const last = packedEnd(reader); reader.pos < last;) message.counts.push(reader.uint32());
        break;
      case 24:
        message.last = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface BlockRequest {
  /** The member that listed the blocks. */
  node: number;
  /** A bit for each block that the sender lacks, the lowest bit first. */
  missing: Uint8Array;
}

export const BlockRequest = {
  ...codec('BlockRequest', writeBlockRequest, readBlockRequest, true),
  parts(message: BlockRequest): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeBlockRequestHead(writer, message);
    const tail = toBytes(message.missing, 'BlockRequest.missing');
    if (tail.length > 0) writer.uint32(18).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeBlockRequest(writer: protobuf.Writer, message: BlockRequest): void {
  writeBlockRequestHead(writer, message);
  unlessEmpty(writer, 18, toBytes(message.missing, 'BlockRequest.missing'));
}

function writeBlockRequestHead(writer: protobuf.Writer, message: BlockRequest): void {
  if (message.node !== 0) writer.uint32(8).uint32(message.node);
}

function readBlockRequest(reader: protobuf.Reader, length: number): BlockRequest {
  const end = reader.pos + length;
  const message: BlockRequest = {
    node: 0,
    missing: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.node = reader.uint32();
        break;
      case 18:
        message.missing = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A deadline, as a record of a chunk. */
export interface DeadlineRecord {
  key: string;
  stamp: number;
  /** Milliseconds until it expires. */
  remaining: number;
}

export const DeadlineRecord = codec('DeadlineRecord', writeDeadlineRecord, readDeadlineRecord, false);

function writeDeadlineRecord(writer: protobuf.Writer, message: DeadlineRecord): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
  if (message.stamp !== 0) writer.uint32(16).uint64(whole(message.stamp));
  if (!Object.is(message.remaining, 0)) writer.uint32(25).double(message.remaining);
}

function readDeadlineRecord(reader: protobuf.Reader, length: number): DeadlineRecord {
  const end = reader.pos + length;
  const message: DeadlineRecord = {
    key: '',
    stamp: 0,
    remaining: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      case 16:
        message.stamp = whole(reader.uint64());
        break;
      case 25:
        message.remaining = reader.double();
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
