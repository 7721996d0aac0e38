// Generated from map.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export const Action = {
  SET: 0,
  DELETE: 1,
  /** Only the condition counts. */
  CHECK: 2,
} as const;
/** One of the values above, or a value from a newer version. */
export type Action = number;

/** One key's part in a transaction. */
export interface Step {
  action: Action;
  key: string;
  value: Uint8Array;
  /** The key must have this revision. 0 means that it must not exist. */
  ifRevision?: number;
  /** The key is deleted after this time. 0 means never. */
  ttlMs: number;
  /** The key is deleted when the caller's session ends. */
  session: boolean;
}

export const Step = codec('Step', writeStep, readStep, true);

function writeStep(writer: protobuf.Writer, message: Step): void {
  if (message.action !== 0) writer.uint32(8).int32(message.action);
  if (message.key !== '') writer.uint32(18).string(message.key);
  unlessEmpty(writer, 26, toBytes(message.value, 'Step.value'));
  if (message.ifRevision !== undefined) writer.uint32(32).uint64(whole(message.ifRevision));
  if (message.ttlMs !== 0) writer.uint32(40).uint64(whole(message.ttlMs));
  if (message.session !== false) writer.uint32(48).bool(message.session);
}

function readStep(reader: protobuf.Reader, length: number): Step {
  const end = reader.pos + length;
  const message: Step = {
    action: 0,
    key: '',
    value: noBytes,
    ttlMs: 0,
    session: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.action = reader.int32();
        break;
      case 18:
        message.key = reader.string();
        break;
      case 26:
        message.value = bytesOf(reader);
        break;
      case 32:
        message.ifRevision = whole(reader.uint64());
        break;
      case 40:
        message.ttlMs = whole(reader.uint64());
        break;
      case 48:
        message.session = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Transaction {
  steps: Step[];
}

export const Transaction = codec('Transaction', writeTransaction, readTransaction, true);

function writeTransaction(writer: protobuf.Writer, message: Transaction): void {
  for (const one of message.steps) nested(writer.uint32(10), one, writeStep);
}

function readTransaction(reader: protobuf.Reader, length: number): Transaction {
  const end = reader.pos + length;
  const message: Transaction = {
    steps: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.steps.push(readStep(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Outcome {
  /** The revision of the changes, or the present one if nothing has changed. */
  revision: number;
  /** The number of keys that existed and were deleted. */
  deleted: number;
}

export const Outcome = codec('Outcome', writeOutcome, readOutcome, false);

function writeOutcome(writer: protobuf.Writer, message: Outcome): void {
  if (message.revision !== 0) writer.uint32(8).uint64(whole(message.revision));
  if (message.deleted !== 0) writer.uint32(16).uint32(message.deleted);
}

function readOutcome(reader: protobuf.Reader, length: number): Outcome {
  const end = reader.pos + length;
  const message: Outcome = {
    revision: 0,
    deleted: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.revision = whole(reader.uint64());
        break;
      case 16:
        message.deleted = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Key {
  key: string;
}

export const Key = codec('Key', writeKey, readKey, false);

function writeKey(writer: protobuf.Writer, message: Key): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
}

function readKey(reader: protobuf.Reader, length: number): Key {
  const end = reader.pos + length;
  const message: Key = {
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

/** A key's value since a revision. The value is empty if the key does not exist. */
export interface Item {
  key: string;
  value: Uint8Array;
  revision: number;
}

export const Item = codec('Item', writeItem, readItem, true);

function writeItem(writer: protobuf.Writer, message: Item): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
  unlessEmpty(writer, 18, toBytes(message.value, 'Item.value'));
  if (message.revision !== 0) writer.uint32(24).uint64(whole(message.revision));
}

function readItem(reader: protobuf.Reader, length: number): Item {
  const end = reader.pos + length;
  const message: Item = {
    key: '',
    value: noBytes,
    revision: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      case 18:
        message.value = bytesOf(reader);
        break;
      case 24:
        message.revision = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A key, or all keys that begin with it. */
export interface Range {
  key: string;
  prefix: boolean;
  /** The last key of the previous page. */
  after?: string;
}

export const Range = codec('Range', writeRange, readRange, false);

function writeRange(writer: protobuf.Writer, message: Range): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
  if (message.prefix !== false) writer.uint32(16).bool(message.prefix);
  if (message.after !== undefined) writer.uint32(26).string(message.after);
}

function readRange(reader: protobuf.Reader, length: number): Range {
  const end = reader.pos + length;
  const message: Range = {
    key: '',
    prefix: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      case 16:
        message.prefix = reader.bool();
        break;
      case 26:
        message.after = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The changes of a range after a revision. */
export interface Poll {
  key: string;
  prefix: boolean;
  after: number;
  /** If there is no change, the reply may wait for one. */
  wait: boolean;
}

export const Poll = codec('Poll', writePoll, readPoll, false);

function writePoll(writer: protobuf.Writer, message: Poll): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
  if (message.prefix !== false) writer.uint32(16).bool(message.prefix);
  if (message.after !== 0) writer.uint32(24).uint64(whole(message.after));
  if (message.wait !== false) writer.uint32(32).bool(message.wait);
}

function readPoll(reader: protobuf.Reader, length: number): Poll {
  const end = reader.pos + length;
  const message: Poll = {
    key: '',
    prefix: false,
    after: 0,
    wait: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      case 16:
        message.prefix = reader.bool();
        break;
      case 24:
        message.after = whole(reader.uint64());
        break;
      case 32:
        message.wait = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Keys in their order, or changes in theirs. */
export interface Page {
  items: Item[];
  /** Keys: the revision at which they were read. Changes: the revision up to which they are complete. */
  revision: number;
  more: boolean;
}

export const Page = codec('Page', writePage, readPage, true);

function writePage(writer: protobuf.Writer, message: Page): void {
  for (const one of message.items) nested(writer.uint32(10), one, writeItem);
  if (message.revision !== 0) writer.uint32(16).uint64(whole(message.revision));
  if (message.more !== false) writer.uint32(24).bool(message.more);
}

function readPage(reader: protobuf.Reader, length: number): Page {
  const end = reader.pos + length;
  const message: Page = {
    items: [],
    revision: 0,
    more: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.items.push(readItem(reader, reader.uint32()));
        break;
      case 16:
        message.revision = whole(reader.uint64());
        break;
      case 24:
        message.more = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A cmap client's change of a "cluster." key. The fields are those of the cluster map's Order. */
export interface CmapChange {
  change: number;
  key: string;
  type: number;
  value: Uint8Array;
  step: number;
  /** The sender's engine instance, and the number of the change within it. */
  run: number;
  number: number;
}

export const CmapChange = codec('CmapChange', writeCmapChange, readCmapChange, true);

function writeCmapChange(writer: protobuf.Writer, message: CmapChange): void {
  if (message.change !== 0) writer.uint32(8).uint32(message.change);
  if (message.key !== '') writer.uint32(18).string(message.key);
  if (message.type !== 0) writer.uint32(24).uint32(message.type);
  unlessEmpty(writer, 34, toBytes(message.value, 'CmapChange.value'));
  if (message.step !== 0) writer.uint32(40).sint32(message.step);
  if (message.run !== 0) writer.uint32(48).uint32(message.run);
  if (message.number !== 0) writer.uint32(56).uint64(whole(message.number));
}

function readCmapChange(reader: protobuf.Reader, length: number): CmapChange {
  const end = reader.pos + length;
  const message: CmapChange = {
    change: 0,
    key: '',
    type: 0,
    value: noBytes,
    step: 0,
    run: 0,
    number: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.change = reader.uint32();
        break;
      case 18:
        message.key = reader.string();
        break;
      case 24:
        message.type = reader.uint32();
        break;
      case 34:
        message.value = bytesOf(reader);
        break;
      case 40:
        message.step = reader.sint32();
        break;
      case 48:
        message.run = reader.uint32();
        break;
      case 56:
        message.number = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A "cluster." key in cmap's form. Type 0 means that it does not exist. */
export interface CmapKey {
  key: string;
  type: number;
  value: Uint8Array;
  /** In a snapshot: the number of its last change, and whether that was imported. */
  count: number;
  imported: boolean;
}

export const CmapKey = codec('CmapKey', writeCmapKey, readCmapKey, true);

function writeCmapKey(writer: protobuf.Writer, message: CmapKey): void {
  if (message.key !== '') writer.uint32(10).string(message.key);
  if (message.type !== 0) writer.uint32(16).uint32(message.type);
  unlessEmpty(writer, 26, toBytes(message.value, 'CmapKey.value'));
  if (message.count !== 0) writer.uint32(32).uint64(whole(message.count));
  if (message.imported !== false) writer.uint32(40).bool(message.imported);
}

function readCmapKey(reader: protobuf.Reader, length: number): CmapKey {
  const end = reader.pos + length;
  const message: CmapKey = {
    key: '',
    type: 0,
    value: noBytes,
    count: 0,
    imported: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.key = reader.string();
        break;
      case 16:
        message.type = reader.uint32();
        break;
      case 26:
        message.value = bytesOf(reader);
        break;
      case 32:
        message.count = whole(reader.uint64());
        break;
      case 40:
        message.imported = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Changes that were made in the cluster map's in-memory copy. */
export interface Import {
  keys: CmapKey[];
  /** The copy had all changes up to this number. */
  marker: number;
  /** From now on cmap clients change the copy, not the durable map. */
  shared: boolean;
  /** The number of changes that the copy has counted. */
  revision: number;
}

export const Import = codec('Import', writeImport, readImport, true);

function writeImport(writer: protobuf.Writer, message: Import): void {
  for (const one of message.keys) nested(writer.uint32(10), one, writeCmapKey);
  if (message.marker !== 0) writer.uint32(16).uint64(whole(message.marker));
  if (message.shared !== false) writer.uint32(24).bool(message.shared);
  if (message.revision !== 0) writer.uint32(32).uint64(whole(message.revision));
}

function readImport(reader: protobuf.Reader, length: number): Import {
  const end = reader.pos + length;
  const message: Import = {
    keys: [],
    marker: 0,
    shared: false,
    revision: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.keys.push(readCmapKey(reader, reader.uint32()));
        break;
      case 16:
        message.marker = whole(reader.uint64());
        break;
      case 24:
        message.shared = reader.bool();
        break;
      case 32:
        message.revision = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The counters of the "cluster." keys. */
export interface CmapCounters {
  count: number;
  confirmed: number;
  forgotten: number;
  lastImport: number;
  shared: boolean;
}

export const CmapCounters = codec('CmapCounters', writeCmapCounters, readCmapCounters, false);

function writeCmapCounters(writer: protobuf.Writer, message: CmapCounters): void {
  if (message.count !== 0) writer.uint32(8).uint64(whole(message.count));
  if (message.confirmed !== 0) writer.uint32(16).uint64(whole(message.confirmed));
  if (message.forgotten !== 0) writer.uint32(24).uint64(whole(message.forgotten));
  if (message.lastImport !== 0) writer.uint32(32).uint64(whole(message.lastImport));
  if (message.shared !== false) writer.uint32(40).bool(message.shared);
}

function readCmapCounters(reader: protobuf.Reader, length: number): CmapCounters {
  const end = reader.pos + length;
  const message: CmapCounters = {
    count: 0,
    confirmed: 0,
    forgotten: 0,
    lastImport: 0,
    shared: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.count = whole(reader.uint64());
        break;
      case 16:
        message.confirmed = whole(reader.uint64());
        break;
      case 24:
        message.forgotten = whole(reader.uint64());
        break;
      case 32:
        message.lastImport = whole(reader.uint64());
        break;
      case 40:
        message.shared = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The revisions between these two were skipped at a restore or an accepted loss. */
export interface Gap {
  after: number;
  before: number;
}

export const Gap = codec('Gap', writeGap, readGap, false);

function writeGap(writer: protobuf.Writer, message: Gap): void {
  if (message.after !== 0) writer.uint32(8).uint64(whole(message.after));
  if (message.before !== 0) writer.uint32(16).uint64(whole(message.before));
}

function readGap(reader: protobuf.Reader, length: number): Gap {
  const end = reader.pos + length;
  const message: Gap = {
    after: 0,
    before: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.after = whole(reader.uint64());
        break;
      case 16:
        message.before = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A snapshot record. It has one of these groups of fields. */
export interface MapRecord {
  entry?: Item;
  session: string;
  change?: Item;
  compacted?: number;
  counters?: CmapCounters;
  cmapKey?: CmapKey;
  gaps: Gap[];
}

export const MapRecord = codec('MapRecord', writeMapRecord, readMapRecord, true);

function writeMapRecord(writer: protobuf.Writer, message: MapRecord): void {
  if (message.entry !== undefined) nested(writer.uint32(10), message.entry, writeItem);
  if (message.session !== '') writer.uint32(18).string(message.session);
  if (message.change !== undefined) nested(writer.uint32(26), message.change, writeItem);
  if (message.compacted !== undefined) writer.uint32(32).uint64(whole(message.compacted));
  if (message.counters !== undefined) nested(writer.uint32(42), message.counters, writeCmapCounters);
  if (message.cmapKey !== undefined) nested(writer.uint32(50), message.cmapKey, writeCmapKey);
  for (const one of message.gaps) nested(writer.uint32(58), one, writeGap);
}

function readMapRecord(reader: protobuf.Reader, length: number): MapRecord {
  const end = reader.pos + length;
  const message: MapRecord = {
    session: '',
    gaps: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.entry = readItem(reader, reader.uint32());
        break;
      case 18:
        message.session = reader.string();
        break;
      case 26:
        message.change = readItem(reader, reader.uint32());
        break;
      case 32:
        message.compacted = whole(reader.uint64());
        break;
      case 42:
        message.counters = readCmapCounters(reader, reader.uint32());
        break;
      case 50:
        message.cmapKey = readCmapKey(reader, reader.uint32());
        break;
      case 58:
        message.gaps.push(readGap(reader, reader.uint32()));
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
