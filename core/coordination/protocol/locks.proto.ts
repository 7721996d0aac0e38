// Generated from locks.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export interface Acquire {
  name: string;
  /** Chosen by the client, and unique in its session. */
  id: number;
  /** Without it, a lock that is held is refused. */
  wait: boolean;
  /** The length of the client's lease. */
  leaseMs: number;
  lockDelayMs: number;
  /** An encoded value for those who watch the leader; empty: none. */
  value: Uint8Array;
}

export const Acquire = {
  ...codec('Acquire', writeAcquire, readAcquire, true),
  parts(message: Acquire): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeAcquireHead(writer, message);
    const tail = toBytes(message.value, 'Acquire.value');
    if (tail.length > 0) writer.uint32(50).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeAcquire(writer: protobuf.Writer, message: Acquire): void {
  writeAcquireHead(writer, message);
  unlessEmpty(writer, 50, toBytes(message.value, 'Acquire.value'));
}

function writeAcquireHead(writer: protobuf.Writer, message: Acquire): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.id !== 0) writer.uint32(16).uint64(whole(message.id));
  if (message.wait !== false) writer.uint32(24).bool(message.wait);
  if (message.leaseMs !== 0) writer.uint32(32).uint32(message.leaseMs);
  if (message.lockDelayMs !== 0) writer.uint32(40).uint32(message.lockDelayMs);
}

function readAcquire(reader: protobuf.Reader, length: number): Acquire {
  const end = reader.pos + length;
  const message: Acquire = {
    name: '',
    id: 0,
    wait: false,
    leaseMs: 0,
    lockDelayMs: 0,
    value: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 16:
        message.id = whole(reader.uint64());
        break;
      case 24:
        message.wait = reader.bool();
        break;
      case 32:
        message.leaseMs = reader.uint32();
        break;
      case 40:
        message.lockDelayMs = reader.uint32();
        break;
      case 50:
        message.value = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The reply to Acquire, where a token of 0 means "not granted", and the notice of a later grant. */
export interface Grant {
  id: number;
  token: number;
}

export const Grant = codec('Grant', writeGrant, readGrant, false);

function writeGrant(writer: protobuf.Writer, message: Grant): void {
  if (message.id !== 0) writer.uint32(8).uint64(whole(message.id));
  if (message.token !== 0) writer.uint32(16).uint64(whole(message.token));
}

function readGrant(reader: protobuf.Reader, length: number): Grant {
  const end = reader.pos + length;
  const message: Grant = {
    id: 0,
    token: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.id = whole(reader.uint64());
        break;
      case 16:
        message.token = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Releases a lock, or withdraws a request that waits. */
export interface Release {
  id: number;
  /** The holder has given the lock up in the middle of its work, so its lock delay applies. */
  lost: boolean;
}

export const Release = codec('Release', writeRelease, readRelease, false);

function writeRelease(writer: protobuf.Writer, message: Release): void {
  if (message.id !== 0) writer.uint32(8).uint64(whole(message.id));
  if (message.lost !== false) writer.uint32(16).bool(message.lost);
}

function readRelease(reader: protobuf.Reader, length: number): Release {
  const end = reader.pos + length;
  const message: Release = {
    id: 0,
    lost: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.id = whole(reader.uint64());
        break;
      case 16:
        message.lost = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Changes the length of the lease for all locks and requests of a session. */
export interface SetLease {
  leaseMs: number;
}

export const SetLease = codec('SetLease', writeSetLease, readSetLease, false);

function writeSetLease(writer: protobuf.Writer, message: SetLease): void {
  if (message.leaseMs !== 0) writer.uint32(8).uint32(message.leaseMs);
}

function readSetLease(reader: protobuf.Reader, length: number): SetLease {
  const end = reader.pos + length;
  const message: SetLease = {
    leaseMs: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.leaseMs = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Renewal {
  /** The length of lease that suits the ring's present failure detection. */
  leaseMs: number;
  /** The time since the node was last sure that it belongs to the ring that serves. Missing if it does not. */
  ageMs?: number;
}

export const Renewal = codec('Renewal', writeRenewal, readRenewal, false);

function writeRenewal(writer: protobuf.Writer, message: Renewal): void {
  if (message.leaseMs !== 0) writer.uint32(8).uint32(message.leaseMs);
  if (message.ageMs !== undefined) writer.uint32(16).uint32(message.ageMs);
}

function readRenewal(reader: protobuf.Reader, length: number): Renewal {
  const end = reader.pos + length;
  const message: Renewal = {
    leaseMs: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.leaseMs = reader.uint32();
        break;
      case 16:
        message.ageMs = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A node's statement that these lost holders must have stopped. */
export interface Expire {
  locks: Expiry[];
}

export const Expire = codec('Expire', writeExpire, readExpire, false);

function writeExpire(writer: protobuf.Writer, message: Expire): void {
  for (const one of message.locks) nested(writer.uint32(10), one, writeExpiry);
}

function readExpire(reader: protobuf.Reader, length: number): Expire {
  const end = reader.pos + length;
  const message: Expire = {
    locks: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.locks.push(readExpiry(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Expiry {
  name: string;
  token: number;
}

export const Expiry = codec('Expiry', writeExpiry, readExpiry, false);

function writeExpiry(writer: protobuf.Writer, message: Expiry): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.token !== 0) writer.uint32(16).uint64(whole(message.token));
}

function readExpiry(reader: protobuf.Reader, length: number): Expiry {
  const end = reader.pos + length;
  const message: Expiry = {
    name: '',
    token: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 16:
        message.token = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Party {
  /** The satellite's id for a program on a satellite. */
  node: number;
  pid: number;
  program: string;
  /** 0 for a waiter. */
  token: number;
  value: Uint8Array;
}

export const Party = {
  ...codec('Party', writeParty, readParty, true),
  parts(message: Party): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writePartyHead(writer, message);
    const tail = toBytes(message.value, 'Party.value');
    if (tail.length > 0) writer.uint32(42).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeParty(writer: protobuf.Writer, message: Party): void {
  writePartyHead(writer, message);
  unlessEmpty(writer, 42, toBytes(message.value, 'Party.value'));
}

function writePartyHead(writer: protobuf.Writer, message: Party): void {
  if (message.node !== 0) writer.uint32(8).uint32(message.node);
  if (message.pid !== 0) writer.uint32(16).uint32(message.pid);
  if (message.program !== '') writer.uint32(26).string(message.program);
  if (message.token !== 0) writer.uint32(32).uint64(whole(message.token));
}

function readParty(reader: protobuf.Reader, length: number): Party {
  const end = reader.pos + length;
  const message: Party = {
    node: 0,
    pid: 0,
    program: '',
    token: 0,
    value: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.node = reader.uint32();
        break;
      case 16:
        message.pid = reader.uint32();
        break;
      case 26:
        message.program = reader.string();
        break;
      case 32:
        message.token = whole(reader.uint64());
        break;
      case 42:
        message.value = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface FindHolder {
  name: string;
  /** For a query: the reply waits while the holder's token is this one. 0 stands for no holder. */
  token: number;
}

export const FindHolder = codec('FindHolder', writeFindHolder, readFindHolder, false);

function writeFindHolder(writer: protobuf.Writer, message: FindHolder): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.token !== 0) writer.uint32(16).uint64(whole(message.token));
}

function readFindHolder(reader: protobuf.Reader, length: number): FindHolder {
  const end = reader.pos + length;
  const message: FindHolder = {
    name: '',
    token: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 16:
        message.token = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface FoundHolder {
  holder?: Party;
}

export const FoundHolder = codec('FoundHolder', writeFoundHolder, readFoundHolder, true);

function writeFoundHolder(writer: protobuf.Writer, message: FoundHolder): void {
  if (message.holder !== undefined) nested(writer.uint32(10), message.holder, writeParty);
}

function readFoundHolder(reader: protobuf.Reader, length: number): FoundHolder {
  const end = reader.pos + length;
  const message: FoundHolder = {};
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.holder = readParty(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LockEntry {
  name: string;
  holder?: Party;
  /** The holder has lost the lock, which passes on when the holder must have stopped. */
  lost: boolean;
  waiters: Party[];
}

export const LockEntry = codec('LockEntry', writeLockEntry, readLockEntry, true);

function writeLockEntry(writer: protobuf.Writer, message: LockEntry): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.holder !== undefined) nested(writer.uint32(18), message.holder, writeParty);
  if (message.lost !== false) writer.uint32(24).bool(message.lost);
  for (const one of message.waiters) nested(writer.uint32(34), one, writeParty);
}

function readLockEntry(reader: protobuf.Reader, length: number): LockEntry {
  const end = reader.pos + length;
  const message: LockEntry = {
    name: '',
    lost: false,
    waiters: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 18:
        message.holder = readParty(reader, reader.uint32());
        break;
      case 24:
        message.lost = reader.bool();
        break;
      case 34:
        message.waiters.push(readParty(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ListLocks {
  prefix: string;
}

export const ListLocks = codec('ListLocks', writeListLocks, readListLocks, false);

function writeListLocks(writer: protobuf.Writer, message: ListLocks): void {
  if (message.prefix !== '') writer.uint32(10).string(message.prefix);
}

function readListLocks(reader: protobuf.Reader, length: number): ListLocks {
  const end = reader.pos + length;
  const message: ListLocks = {
    prefix: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.prefix = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LockList {
  locks: LockEntry[];
}

export const LockList = codec('LockList', writeLockList, readLockList, true);

function writeLockList(writer: protobuf.Writer, message: LockList): void {
  for (const one of message.locks) nested(writer.uint32(10), one, writeLockEntry);
}

function readLockList(reader: protobuf.Reader, length: number): LockList {
  const end = reader.pos + length;
  const message: LockList = {
    locks: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.locks.push(readLockEntry(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A record of a snapshot. A lock's holder comes first, then its waiters in order. */
export interface ClaimRecord {
  name: string;
  session: string;
  id: number;
  node: number;
  satellite: number;
  pid: number;
  program: string;
  leaseMs: number;
  lockDelayMs: number;
  token: number;
  /** A value of `Loss`. */
  loss: number;
  value: Uint8Array;
}

export const ClaimRecord = {
  ...codec('ClaimRecord', writeClaimRecord, readClaimRecord, true),
  parts(message: ClaimRecord): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeClaimRecordHead(writer, message);
    const tail = toBytes(message.value, 'ClaimRecord.value');
    if (tail.length > 0) writer.uint32(98).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeClaimRecord(writer: protobuf.Writer, message: ClaimRecord): void {
  writeClaimRecordHead(writer, message);
  unlessEmpty(writer, 98, toBytes(message.value, 'ClaimRecord.value'));
}

function writeClaimRecordHead(writer: protobuf.Writer, message: ClaimRecord): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.session !== '') writer.uint32(18).string(message.session);
  if (message.id !== 0) writer.uint32(24).uint64(whole(message.id));
  if (message.node !== 0) writer.uint32(32).uint32(message.node);
  if (message.satellite !== 0) writer.uint32(40).uint32(message.satellite);
  if (message.pid !== 0) writer.uint32(48).uint32(message.pid);
  if (message.program !== '') writer.uint32(58).string(message.program);
  if (message.leaseMs !== 0) writer.uint32(64).uint32(message.leaseMs);
  if (message.lockDelayMs !== 0) writer.uint32(72).uint32(message.lockDelayMs);
  if (message.token !== 0) writer.uint32(80).uint64(whole(message.token));
  if (message.loss !== 0) writer.uint32(88).uint32(message.loss);
}

function readClaimRecord(reader: protobuf.Reader, length: number): ClaimRecord {
  const end = reader.pos + length;
  const message: ClaimRecord = {
    name: '',
    session: '',
    id: 0,
    node: 0,
    satellite: 0,
    pid: 0,
    program: '',
    leaseMs: 0,
    lockDelayMs: 0,
    token: 0,
    loss: 0,
    value: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 18:
        message.session = reader.string();
        break;
      case 24:
        message.id = whole(reader.uint64());
        break;
      case 32:
        message.node = reader.uint32();
        break;
      case 40:
        message.satellite = reader.uint32();
        break;
      case 48:
        message.pid = reader.uint32();
        break;
      case 58:
        message.program = reader.string();
        break;
      case 64:
        message.leaseMs = reader.uint32();
        break;
      case 72:
        message.lockDelayMs = reader.uint32();
        break;
      case 80:
        message.token = whole(reader.uint64());
        break;
      case 88:
        message.loss = reader.uint32();
        break;
      case 98:
        message.value = bytesOf(reader);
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
