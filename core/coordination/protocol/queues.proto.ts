// Generated from queues.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export interface AddJob {
  queue: string;
  delayMs: number;
  maxAttempts: number;
  backoffMs: number;
  /** 0: none. */
  ackTimeoutMs: number;
  data: Uint8Array;
}

export const AddJob = {
  ...codec('AddJob', writeAddJob, readAddJob, true),
  parts(message: AddJob): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeAddJobHead(writer, message);
    const tail = toBytes(message.data, 'AddJob.data');
    if (tail.length > 0) writer.uint32(50).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeAddJob(writer: protobuf.Writer, message: AddJob): void {
  writeAddJobHead(writer, message);
  unlessEmpty(writer, 50, toBytes(message.data, 'AddJob.data'));
}

function writeAddJobHead(writer: protobuf.Writer, message: AddJob): void {
  if (message.queue !== '') writer.uint32(10).string(message.queue);
  if (message.delayMs !== 0) writer.uint32(16).uint64(whole(message.delayMs));
  if (message.maxAttempts !== 0) writer.uint32(24).uint32(message.maxAttempts);
  if (message.backoffMs !== 0) writer.uint32(32).uint32(message.backoffMs);
  if (message.ackTimeoutMs !== 0) writer.uint32(40).uint32(message.ackTimeoutMs);
}

function readAddJob(reader: protobuf.Reader, length: number): AddJob {
  const end = reader.pos + length;
  const message: AddJob = {
    queue: '',
    delayMs: 0,
    maxAttempts: 0,
    backoffMs: 0,
    ackTimeoutMs: 0,
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.queue = reader.string();
        break;
      case 16:
        message.delayMs = whole(reader.uint64());
        break;
      case 24:
        message.maxAttempts = reader.uint32();
        break;
      case 32:
        message.backoffMs = reader.uint32();
        break;
      case 40:
        message.ackTimeoutMs = reader.uint32();
        break;
      case 50:
        message.data = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface JobId {
  id: number;
}

export const JobId = codec('JobId', writeJobId, readJobId, false);

function writeJobId(writer: protobuf.Writer, message: JobId): void {
  if (message.id !== 0) writer.uint32(8).uint64(whole(message.id));
}

function readJobId(reader: protobuf.Reader, length: number): JobId {
  const end = reader.pos + length;
  const message: JobId = {
    id: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.id = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Asks for one job, which arrives as a Delivery. */
export interface Take {
  queue: string;
  /** Chosen by the client, and unique in its session. */
  take: number;
}

export const Take = codec('Take', writeTake, readTake, false);

function writeTake(writer: protobuf.Writer, message: Take): void {
  if (message.queue !== '') writer.uint32(10).string(message.queue);
  if (message.take !== 0) writer.uint32(16).uint64(whole(message.take));
}

function readTake(reader: protobuf.Reader, length: number): Take {
  const end = reader.pos + length;
  const message: Take = {
    queue: '',
    take: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.queue = reader.string();
        break;
      case 16:
        message.take = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Delivery {
  take: number;
  id: number;
  attempt: number;
  ackTimeoutMs: number;
  /** Empty for a large job: the client asks for its JobData. */
  data: Uint8Array;
  /** The job may have killed its last worker: the client should have no other while it runs. */
  alone: boolean;
}

export const Delivery = codec('Delivery', writeDelivery, readDelivery, true);

function writeDelivery(writer: protobuf.Writer, message: Delivery): void {
  if (message.take !== 0) writer.uint32(8).uint64(whole(message.take));
  if (message.id !== 0) writer.uint32(16).uint64(whole(message.id));
  if (message.attempt !== 0) writer.uint32(24).uint32(message.attempt);
  if (message.ackTimeoutMs !== 0) writer.uint32(32).uint32(message.ackTimeoutMs);
  unlessEmpty(writer, 42, toBytes(message.data, 'Delivery.data'));
  if (message.alone !== false) writer.uint32(48).bool(message.alone);
}

function readDelivery(reader: protobuf.Reader, length: number): Delivery {
  const end = reader.pos + length;
  const message: Delivery = {
    take: 0,
    id: 0,
    attempt: 0,
    ackTimeoutMs: 0,
    data: noBytes,
    alone: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.take = whole(reader.uint64());
        break;
      case 16:
        message.id = whole(reader.uint64());
        break;
      case 24:
        message.attempt = reader.uint32();
        break;
      case 32:
        message.ackTimeoutMs = reader.uint32();
        break;
      case 42:
        message.data = bytesOf(reader);
        break;
      case 48:
        message.alone = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface JobData {
  /** Empty if the job has been removed. */
  data: Uint8Array;
}

export const JobData = codec('JobData', writeJobData, readJobData, true);

function writeJobData(writer: protobuf.Writer, message: JobData): void {
  unlessEmpty(writer, 10, toBytes(message.data, 'JobData.data'));
}

function readJobData(reader: protobuf.Reader, length: number): JobData {
  const end = reader.pos + length;
  const message: JobData = {
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.data = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Ends a Take. With an error the attempt has failed; without one the worker has not seen the job. */
export interface GiveBack {
  take: number;
  error?: string;
}

export const GiveBack = codec('GiveBack', writeGiveBack, readGiveBack, false);

function writeGiveBack(writer: protobuf.Writer, message: GiveBack): void {
  if (message.take !== 0) writer.uint32(8).uint64(whole(message.take));
  if (message.error !== undefined) writer.uint32(18).string(message.error);
}

function readGiveBack(reader: protobuf.Reader, length: number): GiveBack {
  const end = reader.pos + length;
  const message: GiveBack = {
    take: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.take = whole(reader.uint64());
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

/** A node's statement that the delays or timeouts of these jobs have passed. */
export interface JobsDue {
  jobs: DueJob[];
}

export const JobsDue = codec('JobsDue', writeJobsDue, readJobsDue, false);

function writeJobsDue(writer: protobuf.Writer, message: JobsDue): void {
  for (const one of message.jobs) nested(writer.uint32(10), one, writeDueJob);
}

function readJobsDue(reader: protobuf.Reader, length: number): JobsDue {
  const end = reader.pos + length;
  const message: JobsDue = {
    jobs: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.jobs.push(readDueJob(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface DueJob {
  id: number;
  version: number;
}

export const DueJob = codec('DueJob', writeDueJob, readDueJob, false);

function writeDueJob(writer: protobuf.Writer, message: DueJob): void {
  if (message.id !== 0) writer.uint32(8).uint64(whole(message.id));
  if (message.version !== 0) writer.uint32(16).uint32(message.version);
}

function readDueJob(reader: protobuf.Reader, length: number): DueJob {
  const end = reader.pos + length;
  const message: DueJob = {
    id: 0,
    version: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.id = whole(reader.uint64());
        break;
      case 16:
        message.version = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface SelectJobs {
  queue: string;
  /** Missing: all failed jobs. */
  id?: number;
}

export const SelectJobs = codec('SelectJobs', writeSelectJobs, readSelectJobs, false);

function writeSelectJobs(writer: protobuf.Writer, message: SelectJobs): void {
  if (message.queue !== '') writer.uint32(10).string(message.queue);
  if (message.id !== undefined) writer.uint32(16).uint64(whole(message.id));
}

function readSelectJobs(reader: protobuf.Reader, length: number): SelectJobs {
  const end = reader.pos + length;
  const message: SelectJobs = {
    queue: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.queue = reader.string();
        break;
      case 16:
        message.id = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface JobCount {
  count: number;
}

export const JobCount = codec('JobCount', writeJobCount, readJobCount, false);

function writeJobCount(writer: protobuf.Writer, message: JobCount): void {
  if (message.count !== 0) writer.uint32(8).uint32(message.count);
}

function readJobCount(reader: protobuf.Reader, length: number): JobCount {
  const end = reader.pos + length;
  const message: JobCount = {
    count: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.count = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ListQueues {
  /** Missing: all queues. */
  queue?: string;
}

export const ListQueues = codec('ListQueues', writeListQueues, readListQueues, false);

function writeListQueues(writer: protobuf.Writer, message: ListQueues): void {
  if (message.queue !== undefined) writer.uint32(10).string(message.queue);
}

function readListQueues(reader: protobuf.Reader, length: number): ListQueues {
  const end = reader.pos + length;
  const message: ListQueues = {};
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.queue = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface QueueEntry {
  name: string;
  ready: number;
  delayed: number;
  active: number;
  failed: number;
  idleWorkers: number;
}

export const QueueEntry = codec('QueueEntry', writeQueueEntry, readQueueEntry, false);

function writeQueueEntry(writer: protobuf.Writer, message: QueueEntry): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.ready !== 0) writer.uint32(16).uint32(message.ready);
  if (message.delayed !== 0) writer.uint32(24).uint32(message.delayed);
  if (message.active !== 0) writer.uint32(32).uint32(message.active);
  if (message.failed !== 0) writer.uint32(40).uint32(message.failed);
  if (message.idleWorkers !== 0) writer.uint32(48).uint32(message.idleWorkers);
}

function readQueueEntry(reader: protobuf.Reader, length: number): QueueEntry {
  const end = reader.pos + length;
  const message: QueueEntry = {
    name: '',
    ready: 0,
    delayed: 0,
    active: 0,
    failed: 0,
    idleWorkers: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 16:
        message.ready = reader.uint32();
        break;
      case 24:
        message.delayed = reader.uint32();
        break;
      case 32:
        message.active = reader.uint32();
        break;
      case 40:
        message.failed = reader.uint32();
        break;
      case 48:
        message.idleWorkers = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface QueueList {
  queues: QueueEntry[];
}

export const QueueList = codec('QueueList', writeQueueList, readQueueList, false);

function writeQueueList(writer: protobuf.Writer, message: QueueList): void {
  for (const one of message.queues) nested(writer.uint32(10), one, writeQueueEntry);
}

function readQueueList(reader: protobuf.Reader, length: number): QueueList {
  const end = reader.pos + length;
  const message: QueueList = {
    queues: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.queues.push(readQueueEntry(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ListFailed {
  queue: string;
  /** Only jobs with a higher id. */
  after: number;
}

export const ListFailed = codec('ListFailed', writeListFailed, readListFailed, false);

function writeListFailed(writer: protobuf.Writer, message: ListFailed): void {
  if (message.queue !== '') writer.uint32(10).string(message.queue);
  if (message.after !== 0) writer.uint32(16).uint64(whole(message.after));
}

function readListFailed(reader: protobuf.Reader, length: number): ListFailed {
  const end = reader.pos + length;
  const message: ListFailed = {
    queue: '',
    after: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.queue = reader.string();
        break;
      case 16:
        message.after = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface FailedEntry {
  id: number;
  attempts: number;
  error: string;
  data: Uint8Array;
}

export const FailedEntry = {
  ...codec('FailedEntry', writeFailedEntry, readFailedEntry, true),
  parts(message: FailedEntry): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeFailedEntryHead(writer, message);
    const tail = toBytes(message.data, 'FailedEntry.data');
    if (tail.length > 0) writer.uint32(34).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeFailedEntry(writer: protobuf.Writer, message: FailedEntry): void {
  writeFailedEntryHead(writer, message);
  unlessEmpty(writer, 34, toBytes(message.data, 'FailedEntry.data'));
}

function writeFailedEntryHead(writer: protobuf.Writer, message: FailedEntry): void {
  if (message.id !== 0) writer.uint32(8).uint64(whole(message.id));
  if (message.attempts !== 0) writer.uint32(16).uint32(message.attempts);
  if (message.error !== '') writer.uint32(26).string(message.error);
}

function readFailedEntry(reader: protobuf.Reader, length: number): FailedEntry {
  const end = reader.pos + length;
  const message: FailedEntry = {
    id: 0,
    attempts: 0,
    error: '',
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.id = whole(reader.uint64());
        break;
      case 16:
        message.attempts = reader.uint32();
        break;
      case 26:
        message.error = reader.string();
        break;
      case 34:
        message.data = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** One page; an empty one is the last. */
export interface FailedList {
  jobs: FailedEntry[];
}

export const FailedList = codec('FailedList', writeFailedList, readFailedList, true);

function writeFailedList(writer: protobuf.Writer, message: FailedList): void {
  for (const one of message.jobs) nested(writer.uint32(10), one, writeFailedEntry);
}

function readFailedList(reader: protobuf.Reader, length: number): FailedList {
  const end = reader.pos + length;
  const message: FailedList = {
    jobs: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.jobs.push(readFailedEntry(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A record of a snapshot: a job, or with an id of 0 a worker that waits for one. */
export interface JobRecord {
  queue: string;
  id: number;
  /** A value of `JobState`. */
  state: number;
  /** Counts the changes of state. */
  version: number;
  attempts: number;
  maxAttempts: number;
  backoffMs: number;
  ackTimeoutMs: number;
  /** The delay of a delayed job, and its end in milliseconds since 1970; 0 if that is unknown. */
  delayMs: number;
  dueAt: number;
  /** The worker of an active job. */
  session: string;
  take: number;
  /** Why the last attempt failed. */
  error: string;
  data: Uint8Array;
}

export const JobRecord = {
  ...codec('JobRecord', writeJobRecord, readJobRecord, true),
  parts(message: JobRecord): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeJobRecordHead(writer, message);
    const tail = toBytes(message.data, 'JobRecord.data');
    if (tail.length > 0) writer.uint32(114).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeJobRecord(writer: protobuf.Writer, message: JobRecord): void {
  writeJobRecordHead(writer, message);
  unlessEmpty(writer, 114, toBytes(message.data, 'JobRecord.data'));
}

function writeJobRecordHead(writer: protobuf.Writer, message: JobRecord): void {
  if (message.queue !== '') writer.uint32(10).string(message.queue);
  if (message.id !== 0) writer.uint32(16).uint64(whole(message.id));
  if (message.state !== 0) writer.uint32(24).uint32(message.state);
  if (message.version !== 0) writer.uint32(32).uint32(message.version);
  if (message.attempts !== 0) writer.uint32(40).uint32(message.attempts);
  if (message.maxAttempts !== 0) writer.uint32(48).uint32(message.maxAttempts);
  if (message.backoffMs !== 0) writer.uint32(56).uint32(message.backoffMs);
  if (message.ackTimeoutMs !== 0) writer.uint32(64).uint32(message.ackTimeoutMs);
  if (message.delayMs !== 0) writer.uint32(72).uint64(whole(message.delayMs));
  if (message.dueAt !== 0) writer.uint32(80).uint64(whole(message.dueAt));
  if (message.session !== '') writer.uint32(90).string(message.session);
  if (message.take !== 0) writer.uint32(96).uint64(whole(message.take));
  if (message.error !== '') writer.uint32(106).string(message.error);
}

function readJobRecord(reader: protobuf.Reader, length: number): JobRecord {
  const end = reader.pos + length;
  const message: JobRecord = {
    queue: '',
    id: 0,
    state: 0,
    version: 0,
    attempts: 0,
    maxAttempts: 0,
    backoffMs: 0,
    ackTimeoutMs: 0,
    delayMs: 0,
    dueAt: 0,
    session: '',
    take: 0,
    error: '',
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.queue = reader.string();
        break;
      case 16:
        message.id = whole(reader.uint64());
        break;
      case 24:
        message.state = reader.uint32();
        break;
      case 32:
        message.version = reader.uint32();
        break;
      case 40:
        message.attempts = reader.uint32();
        break;
      case 48:
        message.maxAttempts = reader.uint32();
        break;
      case 56:
        message.backoffMs = reader.uint32();
        break;
      case 64:
        message.ackTimeoutMs = reader.uint32();
        break;
      case 72:
        message.delayMs = whole(reader.uint64());
        break;
      case 80:
        message.dueAt = whole(reader.uint64());
        break;
      case 90:
        message.session = reader.string();
        break;
      case 96:
        message.take = whole(reader.uint64());
        break;
      case 106:
        message.error = reader.string();
        break;
      case 114:
        message.data = bytesOf(reader);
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
