// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** A message as passed by its sender. */
export interface Content {
  type: number;
  version: number;
  priority: number;
  senderName: Uint8Array;
  data: Uint8Array;
}

export const Content = {
  ...codec('Content', writeContent, readContent, true),
  parts(message: Content): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeContentHead(writer, message);
    const tail = toBytes(message.data, 'Content.data');
    if (tail.length > 0) writer.uint32(42).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeContent(writer: protobuf.Writer, message: Content): void {
  writeContentHead(writer, message);
  unlessEmpty(writer, 42, toBytes(message.data, 'Content.data'));
}

function writeContentHead(writer: protobuf.Writer, message: Content): void {
  if (message.type !== 0) writer.uint32(8).uint32(message.type);
  if (message.version !== 0) writer.uint32(16).uint32(message.version);
  if (message.priority !== 0) writer.uint32(24).uint32(message.priority);
  unlessEmpty(writer, 34, toBytes(message.senderName, 'Content.senderName'));
}

function readContent(reader: protobuf.Reader, length: number): Content {
  const end = reader.pos + length;
  const message: Content = {
    type: 0,
    version: 0,
    priority: 0,
    senderName: noBytes,
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.type = reader.uint32();
        break;
      case 16:
        message.version = reader.uint32();
        break;
      case 24:
        message.priority = reader.uint32();
        break;
      case 34:
        message.senderName = bytesOf(reader);
        break;
      case 42:
        message.data = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A queued message, identified by owner and call. */
export interface MessageRecord {
  content?: Content;
  /** The client that sent it. */
  owner: string;
  /** The position in the total order. Two partitions may assign different ones. */
  sequence: number;
  /** When it was sent, in nanoseconds since 1970. */
  time: bigint;
  /** Identifies the request to reply to; 0 if the sender expects no reply. */
  senderId: bigint;
  /** The number of the owner's call that sent it. */
  call: number;
  /** A previous reader may have received it. */
  redelivered: boolean;
}

export const MessageRecord = codec('MessageRecord', writeMessageRecord, readMessageRecord, true);

function writeMessageRecord(writer: protobuf.Writer, message: MessageRecord): void {
  if (message.content !== undefined) nested(writer.uint32(10), message.content, writeContent);
  if (message.owner !== '') writer.uint32(18).string(message.owner);
  if (message.sequence !== 0) writer.uint32(24).uint64(whole(message.sequence));
  if (message.time !== 0n) writeWide(writer.uint32(33), message.time);
  if (message.senderId !== 0n) writeWide(writer.uint32(41), message.senderId);
  if (message.call !== 0) writer.uint32(48).uint32(message.call);
  if (message.redelivered !== false) writer.uint32(56).bool(message.redelivered);
}

function readMessageRecord(reader: protobuf.Reader, length: number): MessageRecord {
  const end = reader.pos + length;
  const message: MessageRecord = {
    owner: '',
    sequence: 0,
    time: 0n,
    senderId: 0n,
    call: 0,
    redelivered: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.content = readContent(reader, reader.uint32());
        break;
      case 18:
        message.owner = reader.string();
        break;
      case 24:
        message.sequence = whole(reader.uint64());
        break;
      case 33:
        message.time = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 41:
        message.senderId = wide(reader.fixed32(), reader.fixed32());
        break;
      case 48:
        message.call = reader.uint32();
        break;
      case 56:
        message.redelivered = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Attributes {
  /** SaMsgQueueCreationFlagsT. */
  flags: number;
  /** Bytes, by priority. */
  size: number[];
  retention: bigint;
}

export const Attributes = codec('Attributes', writeAttributes, readAttributes, false);

function writeAttributes(writer: protobuf.Writer, message: Attributes): void {
  if (message.flags !== 0) writer.uint32(8).uint32(message.flags);
  if (message.size.length > 0) {
    writer.uint32(18).fork();
    for (const one of message.size) writer.uint64(whole(one));
    writer.ldelim();
  }
  if (message.retention !== 0n) writeWide(writer.uint32(25), message.retention);
}

function readAttributes(reader: protobuf.Reader, length: number): Attributes {
  const end = reader.pos + length;
  const message: Attributes = {
    flags: 0,
    size: [],
    retention: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.flags = reader.uint32();
        break;
      case 16:
        message.size.push(whole(reader.uint64()));
        break;
      case 18:
        for (const last = packedEnd(reader); reader.pos < last;) message.size.push(whole(reader.uint64()));
        break;
      case 25:
        message.retention = signedWide(reader.fixed32(), reader.fixed32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface OpenRequest {
  /** The client's number for the new handle. */
  queue: number;
  name: Uint8Array;
  /** If absent, the queue must exist. */
  create?: Attributes;
  /** SaMsgQueueOpenFlagsT. */
  flags: number;
}

export const OpenRequest = codec('OpenRequest', writeOpenRequest, readOpenRequest, true);

function writeOpenRequest(writer: protobuf.Writer, message: OpenRequest): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
  unlessEmpty(writer, 18, toBytes(message.name, 'OpenRequest.name'));
  if (message.create !== undefined) nested(writer.uint32(26), message.create, writeAttributes);
  if (message.flags !== 0) writer.uint32(32).uint32(message.flags);
}

function readOpenRequest(reader: protobuf.Reader, length: number): OpenRequest {
  const end = reader.pos + length;
  const message: OpenRequest = {
    queue: 0,
    name: noBytes,
    flags: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      case 18:
        message.name = bytesOf(reader);
        break;
      case 26:
        message.create = readAttributes(reader, reader.uint32());
        break;
      case 32:
        message.flags = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface QueueRequest {
  queue: number;
}

export const QueueRequest = codec('QueueRequest', writeQueueRequest, readQueueRequest, false);

function writeQueueRequest(writer: protobuf.Writer, message: QueueRequest): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
}

function readQueueRequest(reader: protobuf.Reader, length: number): QueueRequest {
  const end = reader.pos + length;
  const message: QueueRequest = {
    queue: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface RetentionRequest {
  queue: number;
  retention: bigint;
}

export const RetentionRequest = codec('RetentionRequest', writeRetentionRequest, readRetentionRequest, false);

function writeRetentionRequest(writer: protobuf.Writer, message: RetentionRequest): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
  if (message.retention !== 0n) writeWide(writer.uint32(17), message.retention);
}

function readRetentionRequest(reader: protobuf.Reader, length: number): RetentionRequest {
  const end = reader.pos + length;
  const message: RetentionRequest = {
    queue: 0,
    retention: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      case 17:
        message.retention = signedWide(reader.fixed32(), reader.fixed32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface NameRequest {
  name: Uint8Array;
}

export const NameRequest = codec('NameRequest', writeNameRequest, readNameRequest, true);

function writeNameRequest(writer: protobuf.Writer, message: NameRequest): void {
  unlessEmpty(writer, 10, toBytes(message.name, 'NameRequest.name'));
}

function readNameRequest(reader: protobuf.Reader, length: number): NameRequest {
  const end = reader.pos + length;
  const message: NameRequest = {
    name: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface SendRequest {
  destination: Uint8Array;
  content?: Content;
}

export const SendRequest = codec('SendRequest', writeSendRequest, readSendRequest, true);

function writeSendRequest(writer: protobuf.Writer, message: SendRequest): void {
  unlessEmpty(writer, 10, toBytes(message.destination, 'SendRequest.destination'));
  if (message.content !== undefined) nested(writer.uint32(18), message.content, writeContent);
}

function readSendRequest(reader: protobuf.Reader, length: number): SendRequest {
  const end = reader.pos + length;
  const message: SendRequest = {
    destination: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.destination = bytesOf(reader);
        break;
      case 18:
        message.content = readContent(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface TakeRequest {
  queue: number;
  /** The size of the caller's buffer in bytes; unlimited if absent. */
  capacity?: number;
  /** The caller will confirm that its program received the message. The queue retains it until then. */
  confirms: boolean;
}

export const TakeRequest = codec('TakeRequest', writeTakeRequest, readTakeRequest, false);

function writeTakeRequest(writer: protobuf.Writer, message: TakeRequest): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
  if (message.capacity !== undefined) writer.uint32(16).uint32(message.capacity);
  if (message.confirms !== false) writer.uint32(24).bool(message.confirms);
}

function readTakeRequest(reader: protobuf.Reader, length: number): TakeRequest {
  const end = reader.pos + length;
  const message: TakeRequest = {
    queue: 0,
    confirms: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      case 16:
        message.capacity = reader.uint32();
        break;
      case 24:
        message.confirms = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** If neither message nor needed is set, the queue is empty. */
export interface TakeReply {
  message?: MessageRecord;
  /** The message stays queued: it needs a buffer of this many bytes. */
  needed?: number;
  /** The queue retains the message until it is confirmed. */
  kept: boolean;
}

export const TakeReply = codec('TakeReply', writeTakeReply, readTakeReply, true);

function writeTakeReply(writer: protobuf.Writer, message: TakeReply): void {
  if (message.message !== undefined) nested(writer.uint32(10), message.message, writeMessageRecord);
  if (message.needed !== undefined) writer.uint32(16).uint32(message.needed);
  if (message.kept !== false) writer.uint32(24).bool(message.kept);
}

function readTakeReply(reader: protobuf.Reader, length: number): TakeReply {
  const end = reader.pos + length;
  const message: TakeReply = {
    kept: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.message = readMessageRecord(reader, reader.uint32());
        break;
      case 16:
        message.needed = reader.uint32();
        break;
      case 24:
        message.kept = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The outcome of a taken message. One of message, read and held is set. */
export interface GiveBackRequest {
  queue: number;
  /** The message never reached the reader. */
  message?: MessageRecord;
  /** The reader received the message. An older node refuses such a request, but retains no messages either. */
  read?: MessageId;
  /** The message waits in the reader's library, because the call that it was taken for had ended. */
  held?: MessageId;
}

export const GiveBackRequest = codec('GiveBackRequest', writeGiveBackRequest, readGiveBackRequest, true);

function writeGiveBackRequest(writer: protobuf.Writer, message: GiveBackRequest): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
  if (message.message !== undefined) nested(writer.uint32(18), message.message, writeMessageRecord);
  if (message.read !== undefined) nested(writer.uint32(26), message.read, writeMessageId);
  if (message.held !== undefined) nested(writer.uint32(34), message.held, writeMessageId);
}

function readGiveBackRequest(reader: protobuf.Reader, length: number): GiveBackRequest {
  const end = reader.pos + length;
  const message: GiveBackRequest = {
    queue: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      case 18:
        message.message = readMessageRecord(reader, reader.uint32());
        break;
      case 26:
        message.read = readMessageId(reader, reader.uint32());
        break;
      case 34:
        message.held = readMessageId(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface MessageId {
  owner: string;
  call: number;
}

export const MessageId = codec('MessageId', writeMessageId, readMessageId, false);

function writeMessageId(writer: protobuf.Writer, message: MessageId): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
  if (message.call !== 0) writer.uint32(16).uint32(message.call);
}

function readMessageId(reader: protobuf.Reader, length: number): MessageId {
  const end = reader.pos + length;
  const message: MessageId = {
    owner: '',
    call: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      case 16:
        message.call = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface SendReceiveRequest {
  destination: Uint8Array;
  content?: Content;
  /** The client's number for the request. */
  request: number;
  capacity?: number;
}

export const SendReceiveRequest = codec('SendReceiveRequest', writeSendReceiveRequest, readSendReceiveRequest, true);

function writeSendReceiveRequest(writer: protobuf.Writer, message: SendReceiveRequest): void {
  unlessEmpty(writer, 10, toBytes(message.destination, 'SendReceiveRequest.destination'));
  if (message.content !== undefined) nested(writer.uint32(18), message.content, writeContent);
  if (message.request !== 0) writer.uint32(24).uint32(message.request);
  if (message.capacity !== undefined) writer.uint32(32).uint32(message.capacity);
}

function readSendReceiveRequest(reader: protobuf.Reader, length: number): SendReceiveRequest {
  const end = reader.pos + length;
  const message: SendReceiveRequest = {
    destination: noBytes,
    request: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.destination = bytesOf(reader);
        break;
      case 18:
        message.content = readContent(reader, reader.uint32());
        break;
      case 24:
        message.request = reader.uint32();
        break;
      case 32:
        message.capacity = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Answer {
  content?: Content;
  time: bigint;
  /** The size of the reply, if it exceeds the caller's buffer. */
  needed?: number;
}

export const Answer = codec('Answer', writeAnswer, readAnswer, true);

function writeAnswer(writer: protobuf.Writer, message: Answer): void {
  if (message.content !== undefined) nested(writer.uint32(10), message.content, writeContent);
  if (message.time !== 0n) writeWide(writer.uint32(17), message.time);
  if (message.needed !== undefined) writer.uint32(24).uint32(message.needed);
}

function readAnswer(reader: protobuf.Reader, length: number): Answer {
  const end = reader.pos + length;
  const message: Answer = {
    time: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.content = readContent(reader, reader.uint32());
        break;
      case 17:
        message.time = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 24:
        message.needed = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface GiveUpRequest {
  request: number;
}

export const GiveUpRequest = codec('GiveUpRequest', writeGiveUpRequest, readGiveUpRequest, false);

function writeGiveUpRequest(writer: protobuf.Writer, message: GiveUpRequest): void {
  if (message.request !== 0) writer.uint32(8).uint32(message.request);
}

function readGiveUpRequest(reader: protobuf.Reader, length: number): GiveUpRequest {
  const end = reader.pos + length;
  const message: GiveUpRequest = {
    request: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.request = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ReplyRequest {
  senderId: bigint;
  content?: Content;
}

export const ReplyRequest = codec('ReplyRequest', writeReplyRequest, readReplyRequest, true);

function writeReplyRequest(writer: protobuf.Writer, message: ReplyRequest): void {
  if (message.senderId !== 0n) writeWide(writer.uint32(9), message.senderId);
  if (message.content !== undefined) nested(writer.uint32(18), message.content, writeContent);
}

function readReplyRequest(reader: protobuf.Reader, length: number): ReplyRequest {
  const end = reader.pos + length;
  const message: ReplyRequest = {
    senderId: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 9:
        message.senderId = wide(reader.fixed32(), reader.fixed32());
        break;
      case 18:
        message.content = readContent(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface GroupRequest {
  name: Uint8Array;
  /** SaMsgQueueGroupPolicyT. */
  policy: number;
}

export const GroupRequest = codec('GroupRequest', writeGroupRequest, readGroupRequest, true);

function writeGroupRequest(writer: protobuf.Writer, message: GroupRequest): void {
  unlessEmpty(writer, 10, toBytes(message.name, 'GroupRequest.name'));
  if (message.policy !== 0) writer.uint32(16).uint32(message.policy);
}

function readGroupRequest(reader: protobuf.Reader, length: number): GroupRequest {
  const end = reader.pos + length;
  const message: GroupRequest = {
    name: noBytes,
    policy: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = bytesOf(reader);
        break;
      case 16:
        message.policy = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface MemberRequest {
  name: Uint8Array;
  queue: Uint8Array;
}

export const MemberRequest = {
  ...codec('MemberRequest', writeMemberRequest, readMemberRequest, true),
  parts(message: MemberRequest): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeMemberRequestHead(writer, message);
    const tail = toBytes(message.queue, 'MemberRequest.queue');
    if (tail.length > 0) writer.uint32(18).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeMemberRequest(writer: protobuf.Writer, message: MemberRequest): void {
  writeMemberRequestHead(writer, message);
  unlessEmpty(writer, 18, toBytes(message.queue, 'MemberRequest.queue'));
}

function writeMemberRequestHead(writer: protobuf.Writer, message: MemberRequest): void {
  unlessEmpty(writer, 10, toBytes(message.name, 'MemberRequest.name'));
}

function readMemberRequest(reader: protobuf.Reader, length: number): MemberRequest {
  const end = reader.pos + length;
  const message: MemberRequest = {
    name: noBytes,
    queue: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = bytesOf(reader);
        break;
      case 18:
        message.queue = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface WaitRequest {
  queue: number;
  /** The client's number for this wait. */
  wait: number;
  /** Reply at once, without waiting. */
  poll: boolean;
  /** The reply should carry the message, if the service can dequeue it for the client. */
  takes: boolean;
  /** As in TakeRequest. */
  capacity?: number;
}

export const WaitRequest = codec('WaitRequest', writeWaitRequest, readWaitRequest, false);

function writeWaitRequest(writer: protobuf.Writer, message: WaitRequest): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
  if (message.wait !== 0) writer.uint32(16).uint32(message.wait);
  if (message.poll !== false) writer.uint32(24).bool(message.poll);
  if (message.takes !== false) writer.uint32(32).bool(message.takes);
  if (message.capacity !== undefined) writer.uint32(40).uint32(message.capacity);
}

function readWaitRequest(reader: protobuf.Reader, length: number): WaitRequest {
  const end = reader.pos + length;
  const message: WaitRequest = {
    queue: 0,
    wait: 0,
    poll: false,
    takes: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      case 16:
        message.wait = reader.uint32();
        break;
      case 24:
        message.poll = reader.bool();
        break;
      case 32:
        message.takes = reader.bool();
        break;
      case 40:
        message.capacity = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface WaitReply {
  ready: boolean;
  /** If absent, the client must take the message. */
  taken?: TakeReply;
}

export const WaitReply = codec('WaitReply', writeWaitReply, readWaitReply, true);

function writeWaitReply(writer: protobuf.Writer, message: WaitReply): void {
  if (message.ready !== false) writer.uint32(8).bool(message.ready);
  if (message.taken !== undefined) nested(writer.uint32(18), message.taken, writeTakeReply);
}

function readWaitReply(reader: protobuf.Reader, length: number): WaitReply {
  const end = reader.pos + length;
  const message: WaitReply = {
    ready: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.ready = reader.bool();
        break;
      case 18:
        message.taken = readTakeReply(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A node dequeues a message on behalf of a waiting client. */
export interface DeliverRequest {
  queue: number;
  capacity?: number;
  /** Confirmations of earlier messages. */
  read: MessageId[];
}

export const DeliverRequest = codec('DeliverRequest', writeDeliverRequest, readDeliverRequest, false);

function writeDeliverRequest(writer: protobuf.Writer, message: DeliverRequest): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
  if (message.capacity !== undefined) writer.uint32(16).uint32(message.capacity);
  for (const one of message.read) nested(writer.uint32(26), one, writeMessageId);
}

function readDeliverRequest(reader: protobuf.Reader, length: number): DeliverRequest {
  const end = reader.pos + length;
  const message: DeliverRequest = {
    queue: 0,
    read: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      case 16:
        message.capacity = reader.uint32();
        break;
      case 26:
        message.read.push(readMessageId(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** To the reader's node: the program has received a message. */
export interface GotRequest {
  queue: number;
  read?: MessageId;
}

export const GotRequest = codec('GotRequest', writeGotRequest, readGotRequest, false);

function writeGotRequest(writer: protobuf.Writer, message: GotRequest): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
  if (message.read !== undefined) nested(writer.uint32(18), message.read, writeMessageId);
}

function readGotRequest(reader: protobuf.Reader, length: number): GotRequest {
  const end = reader.pos + length;
  const message: GotRequest = {
    queue: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      case 18:
        message.read = readMessageId(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Status {
  attributes?: Attributes;
  closeTime: bigint;
  usage: Usage[];
}

export const Status = codec('Status', writeStatus, readStatus, false);

function writeStatus(writer: protobuf.Writer, message: Status): void {
  if (message.attributes !== undefined) nested(writer.uint32(10), message.attributes, writeAttributes);
  if (message.closeTime !== 0n) writeWide(writer.uint32(17), message.closeTime);
  for (const one of message.usage) nested(writer.uint32(26), one, writeUsage);
}

function readStatus(reader: protobuf.Reader, length: number): Status {
  const end = reader.pos + length;
  const message: Status = {
    closeTime: 0n,
    usage: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.attributes = readAttributes(reader, reader.uint32());
        break;
      case 17:
        message.closeTime = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 26:
        message.usage.push(readUsage(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Usage {
  used: number;
  messages: number;
}

export const Usage = codec('Usage', writeUsage, readUsage, false);

function writeUsage(writer: protobuf.Writer, message: Usage): void {
  if (message.used !== 0) writer.uint32(8).uint64(whole(message.used));
  if (message.messages !== 0) writer.uint32(16).uint32(message.messages);
}

function readUsage(reader: protobuf.Reader, length: number): Usage {
  const end = reader.pos + length;
  const message: Usage = {
    used: 0,
    messages: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.used = whole(reader.uint64());
        break;
      case 16:
        message.messages = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface TrackRequest {
  name: Uint8Array;
  changes: boolean;
}

export const TrackRequest = codec('TrackRequest', writeTrackRequest, readTrackRequest, true);

function writeTrackRequest(writer: protobuf.Writer, message: TrackRequest): void {
  unlessEmpty(writer, 10, toBytes(message.name, 'TrackRequest.name'));
  if (message.changes !== false) writer.uint32(16).bool(message.changes);
}

function readTrackRequest(reader: protobuf.Reader, length: number): TrackRequest {
  const end = reader.pos + length;
  const message: TrackRequest = {
    name: noBytes,
    changes: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = bytesOf(reader);
        break;
      case 16:
        message.changes = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface GroupView {
  policy: number;
  members: Uint8Array[];
}

export const GroupView = codec('GroupView', writeGroupView, readGroupView, true);

function writeGroupView(writer: protobuf.Writer, message: GroupView): void {
  if (message.policy !== 0) writer.uint32(8).uint32(message.policy);
  for (const one of message.members) writer.uint32(18).bytes(toBytes(one, 'GroupView.members'));
}

function readGroupView(reader: protobuf.Reader, length: number): GroupView {
  const end = reader.pos + length;
  const message: GroupView = {
    policy: 0,
    members: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.policy = reader.uint32();
        break;
      case 18:
        message.members.push(bytesOf(reader));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 1, to a reader with RECEIVE_CALLBACK: a message is available. */
export interface Received {
  queue: number;
}

export const Received = codec('Received', writeReceived, readReceived, false);

function writeReceived(writer: protobuf.Writer, message: Received): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
}

function readReceived(reader: protobuf.Reader, length: number): Received {
  const end = reader.pos + length;
  const message: Received = {
    queue: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 2, to the trackers of a group. */
export interface GroupChanged {
  name: Uint8Array;
  policy: number;
  changes: Change[];
  /** The group was deleted. */
  deleted: boolean;
}

export const GroupChanged = codec('GroupChanged', writeGroupChanged, readGroupChanged, true);

function writeGroupChanged(writer: protobuf.Writer, message: GroupChanged): void {
  unlessEmpty(writer, 10, toBytes(message.name, 'GroupChanged.name'));
  if (message.policy !== 0) writer.uint32(16).uint32(message.policy);
  for (const one of message.changes) nested(writer.uint32(26), one, writeChange);
  if (message.deleted !== false) writer.uint32(32).bool(message.deleted);
}

function readGroupChanged(reader: protobuf.Reader, length: number): GroupChanged {
  const end = reader.pos + length;
  const message: GroupChanged = {
    name: noBytes,
    policy: 0,
    changes: [],
    deleted: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = bytesOf(reader);
        break;
      case 16:
        message.policy = reader.uint32();
        break;
      case 26:
        message.changes.push(readChange(reader, reader.uint32()));
        break;
      case 32:
        message.deleted = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Change {
  queue: Uint8Array;
  /** SaMsgQueueGroupChangesT. */
  change: number;
}

export const Change = codec('Change', writeChange, readChange, true);

function writeChange(writer: protobuf.Writer, message: Change): void {
  unlessEmpty(writer, 10, toBytes(message.queue, 'Change.queue'));
  if (message.change !== 0) writer.uint32(16).uint32(message.change);
}

function readChange(reader: protobuf.Reader, length: number): Change {
  const end = reader.pos + length;
  const message: Change = {
    queue: noBytes,
    change: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.queue = bytesOf(reader);
        break;
      case 16:
        message.change = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 3, to the owner that lost its queue to another in a partition merge. */
export interface Lost {
  queue: number;
}

export const Lost = codec('Lost', writeLost, readLost, false);

function writeLost(writer: protobuf.Writer, message: Lost): void {
  if (message.queue !== 0) writer.uint32(8).uint32(message.queue);
}

function readLost(reader: protobuf.Reader, length: number): Lost {
  const end = reader.pos + length;
  const message: Lost = {
    queue: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.queue = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A synchronization record. One field is set. */
export interface Record {
  queue?: QueueRecord;
  /** Belongs to the preceding queue record. */
  message?: MessageRecord;
  group?: GroupRecord;
  request?: PendingRecord;
  stamps?: number;
  /** Belongs to the preceding queue record. */
  taken?: TakenRecord;
}

export const Record = codec('Record', writeRecord, readRecord, true);

function writeRecord(writer: protobuf.Writer, message: Record): void {
  if (message.queue !== undefined) nested(writer.uint32(10), message.queue, writeQueueRecord);
  if (message.message !== undefined) nested(writer.uint32(18), message.message, writeMessageRecord);
  if (message.group !== undefined) nested(writer.uint32(26), message.group, writeGroupRecord);
  if (message.request !== undefined) nested(writer.uint32(34), message.request, writePendingRecord);
  if (message.stamps !== undefined) writer.uint32(40).uint64(whole(message.stamps));
  if (message.taken !== undefined) nested(writer.uint32(50), message.taken, writeTakenRecord);
}

function readRecord(reader: protobuf.Reader, length: number): Record {
  const end = reader.pos + length;
  const message: Record = {};
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.queue = readQueueRecord(reader, reader.uint32());
        break;
      case 18:
        message.message = readMessageRecord(reader, reader.uint32());
        break;
      case 26:
        message.group = readGroupRecord(reader, reader.uint32());
        break;
      case 34:
        message.request = readPendingRecord(reader, reader.uint32());
        break;
      case 40:
        message.stamps = whole(reader.uint64());
        break;
      case 50:
        message.taken = readTakenRecord(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A message that the queue's owner has taken but not confirmed. */
export interface TakenRecord {
  message?: MessageRecord;
  /** A reader in another partition also has the message. */
  read: boolean;
  /** The message waits in the owner's library and has not reached the program. */
  held: boolean;
}

export const TakenRecord = codec('TakenRecord', writeTakenRecord, readTakenRecord, true);

function writeTakenRecord(writer: protobuf.Writer, message: TakenRecord): void {
  if (message.message !== undefined) nested(writer.uint32(10), message.message, writeMessageRecord);
  if (message.read !== false) writer.uint32(16).bool(message.read);
  if (message.held !== false) writer.uint32(24).bool(message.held);
}

function readTakenRecord(reader: protobuf.Reader, length: number): TakenRecord {
  const end = reader.pos + length;
  const message: TakenRecord = {
    read: false,
    held: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.message = readMessageRecord(reader, reader.uint32());
        break;
      case 16:
        message.read = reader.bool();
        break;
      case 24:
        message.held = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface QueueRecord {
  id: string;
  name: Uint8Array;
  attributes?: Attributes;
  unlinked: boolean;
  /** Empty if the queue is closed. */
  owner: string;
  handle: number;
  closeTime: bigint;
  stamp: number;
  consumed: Mark[];
  doubt?: Doubt;
  /** Messages taken by readers that were lost with their nodes. Only their partition knows whether they were received. */
  away: MessageId[];
}

export const QueueRecord = codec('QueueRecord', writeQueueRecord, readQueueRecord, true);

function writeQueueRecord(writer: protobuf.Writer, message: QueueRecord): void {
  if (message.id !== '') writer.uint32(10).string(message.id);
  unlessEmpty(writer, 18, toBytes(message.name, 'QueueRecord.name'));
  if (message.attributes !== undefined) nested(writer.uint32(26), message.attributes, writeAttributes);
  if (message.unlinked !== false) writer.uint32(32).bool(message.unlinked);
  if (message.owner !== '') writer.uint32(42).string(message.owner);
  if (message.handle !== 0) writer.uint32(48).uint32(message.handle);
  if (message.closeTime !== 0n) writeWide(writer.uint32(57), message.closeTime);
  if (message.stamp !== 0) writer.uint32(64).uint64(whole(message.stamp));
  for (const one of message.consumed) nested(writer.uint32(74), one, writeMark);
  if (message.doubt !== undefined) nested(writer.uint32(82), message.doubt, writeDoubt);
  for (const one of message.away) nested(writer.uint32(90), one, writeMessageId);
}

function readQueueRecord(reader: protobuf.Reader, length: number): QueueRecord {
  const end = reader.pos + length;
  const message: QueueRecord = {
    id: '',
    name: noBytes,
    unlinked: false,
    owner: '',
    handle: 0,
    closeTime: 0n,
    stamp: 0,
    consumed: [],
    away: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.id = reader.string();
        break;
      case 18:
        message.name = bytesOf(reader);
        break;
      case 26:
        message.attributes = readAttributes(reader, reader.uint32());
        break;
      case 32:
        message.unlinked = reader.bool();
        break;
      case 42:
        message.owner = reader.string();
        break;
      case 48:
        message.handle = reader.uint32();
        break;
      case 57:
        message.closeTime = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 64:
        message.stamp = whole(reader.uint64());
        break;
      case 74:
        message.consumed.push(readMark(reader, reader.uint32()));
        break;
      case 82:
        message.doubt = readDoubt(reader, reader.uint32());
        break;
      case 90:
        message.away.push(readMessageId(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A reader was lost with its node. In another partition it may continue to read the messages that were queued then. */
export interface Doubt {
  owner: string;
  /** The sequence of the last such message. */
  until: number;
}

export const Doubt = codec('Doubt', writeDoubt, readDoubt, false);

function writeDoubt(writer: protobuf.Writer, message: Doubt): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
  if (message.until !== 0) writer.uint32(16).uint64(whole(message.until));
}

function readDoubt(reader: protobuf.Reader, length: number): Doubt {
  const end = reader.pos + length;
  const message: Doubt = {
    owner: '',
    until: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      case 16:
        message.until = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Messages of this sender and priority up to this one were taken off the queue. */
export interface Mark {
  owner: string;
  priority: number;
  sequence: number;
  /** The call number of that message. */
  call: number;
}

export const Mark = codec('Mark', writeMark, readMark, false);

function writeMark(writer: protobuf.Writer, message: Mark): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
  if (message.priority !== 0) writer.uint32(16).uint32(message.priority);
  if (message.sequence !== 0) writer.uint32(24).uint64(whole(message.sequence));
  if (message.call !== 0) writer.uint32(32).uint32(message.call);
}

function readMark(reader: protobuf.Reader, length: number): Mark {
  const end = reader.pos + length;
  const message: Mark = {
    owner: '',
    priority: 0,
    sequence: 0,
    call: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      case 16:
        message.priority = reader.uint32();
        break;
      case 24:
        message.sequence = whole(reader.uint64());
        break;
      case 32:
        message.call = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface GroupRecord {
  name: Uint8Array;
  policy: number;
  members: Uint8Array[];
  cursor: number;
}

export const GroupRecord = codec('GroupRecord', writeGroupRecord, readGroupRecord, true);

function writeGroupRecord(writer: protobuf.Writer, message: GroupRecord): void {
  unlessEmpty(writer, 10, toBytes(message.name, 'GroupRecord.name'));
  if (message.policy !== 0) writer.uint32(16).uint32(message.policy);
  for (const one of message.members) writer.uint32(26).bytes(toBytes(one, 'GroupRecord.members'));
  if (message.cursor !== 0) writer.uint32(32).uint32(message.cursor);
}

function readGroupRecord(reader: protobuf.Reader, length: number): GroupRecord {
  const end = reader.pos + length;
  const message: GroupRecord = {
    name: noBytes,
    policy: 0,
    members: [],
    cursor: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = bytesOf(reader);
        break;
      case 16:
        message.policy = reader.uint32();
        break;
      case 26:
        message.members.push(bytesOf(reader));
        break;
      case 32:
        message.cursor = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A sender that waits for a reply. */
export interface PendingRecord {
  senderId: bigint;
  owner: string;
  call: number;
  request: number;
  capacity?: number;
}

export const PendingRecord = codec('PendingRecord', writePendingRecord, readPendingRecord, false);

function writePendingRecord(writer: protobuf.Writer, message: PendingRecord): void {
  if (message.senderId !== 0n) writeWide(writer.uint32(9), message.senderId);
  if (message.owner !== '') writer.uint32(18).string(message.owner);
  if (message.call !== 0) writer.uint32(24).uint32(message.call);
  if (message.request !== 0) writer.uint32(32).uint32(message.request);
  if (message.capacity !== undefined) writer.uint32(40).uint32(message.capacity);
}

function readPendingRecord(reader: protobuf.Reader, length: number): PendingRecord {
  const end = reader.pos + length;
  const message: PendingRecord = {
    senderId: 0n,
    owner: '',
    call: 0,
    request: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 9:
        message.senderId = wide(reader.fixed32(), reader.fixed32());
        break;
      case 18:
        message.owner = reader.string();
        break;
      case 24:
        message.call = reader.uint32();
        break;
      case 32:
        message.request = reader.uint32();
        break;
      case 40:
        message.capacity = reader.uint32();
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

function signedWide(low: number, high: number): bigint {
  halves.setUint32(0, low, true);
  halves.setUint32(4, high, true);
  return halves.getBigInt64(0, true);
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
