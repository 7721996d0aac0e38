// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export interface OpenRequest {
  /** The client's number for the new handle. */
  channel: number;
  name: Uint8Array;
  /** SaEvtChannelOpenFlagsT. */
  flags: number;
}

export const OpenRequest = codec('OpenRequest', writeOpenRequest, readOpenRequest, true);

function writeOpenRequest(writer: protobuf.Writer, message: OpenRequest): void {
  if (message.channel !== 0) writer.uint32(8).uint32(message.channel);
  unlessEmpty(writer, 18, toBytes(message.name, 'OpenRequest.name'));
  if (message.flags !== 0) writer.uint32(24).uint32(message.flags);
}

function readOpenRequest(reader: protobuf.Reader, length: number): OpenRequest {
  const end = reader.pos + length;
  const message: OpenRequest = {
    channel: 0,
    name: noBytes,
    flags: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.channel = reader.uint32();
        break;
      case 18:
        message.name = bytesOf(reader);
        break;
      case 24:
        message.flags = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface CloseRequest {
  channel: number;
}

export const CloseRequest = codec('CloseRequest', writeCloseRequest, readCloseRequest, false);

function writeCloseRequest(writer: protobuf.Writer, message: CloseRequest): void {
  if (message.channel !== 0) writer.uint32(8).uint32(message.channel);
}

function readCloseRequest(reader: protobuf.Reader, length: number): CloseRequest {
  const end = reader.pos + length;
  const message: CloseRequest = {
    channel: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.channel = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface UnlinkRequest {
  name: Uint8Array;
}

export const UnlinkRequest = codec('UnlinkRequest', writeUnlinkRequest, readUnlinkRequest, true);

function writeUnlinkRequest(writer: protobuf.Writer, message: UnlinkRequest): void {
  unlessEmpty(writer, 10, toBytes(message.name, 'UnlinkRequest.name'));
}

function readUnlinkRequest(reader: protobuf.Reader, length: number): UnlinkRequest {
  const end = reader.pos + length;
  const message: UnlinkRequest = {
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

export interface PublishRequest {
  channel: number;
  patterns: Uint8Array[];
  priority: number;
  /** Nanoseconds. */
  retention: bigint;
  publisher: Uint8Array;
  data: Uint8Array;
}

export const PublishRequest = {
  ...codec('PublishRequest', writePublishRequest, readPublishRequest, true),
  parts(message: PublishRequest): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writePublishRequestHead(writer, message);
    const tail = toBytes(message.data, 'PublishRequest.data');
    if (tail.length > 0) writer.uint32(50).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writePublishRequest(writer: protobuf.Writer, message: PublishRequest): void {
  writePublishRequestHead(writer, message);
  unlessEmpty(writer, 50, toBytes(message.data, 'PublishRequest.data'));
}

function writePublishRequestHead(writer: protobuf.Writer, message: PublishRequest): void {
  if (message.channel !== 0) writer.uint32(8).uint32(message.channel);
  for (const one of message.patterns) writer.uint32(18).bytes(toBytes(one, 'PublishRequest.patterns'));
  if (message.priority !== 0) writer.uint32(24).uint32(message.priority);
  if (message.retention !== 0n) writeWide(writer.uint32(33), message.retention);
  unlessEmpty(writer, 42, toBytes(message.publisher, 'PublishRequest.publisher'));
}

function readPublishRequest(reader: protobuf.Reader, length: number): PublishRequest {
  const end = reader.pos + length;
  const message: PublishRequest = {
    channel: 0,
    patterns: [],
    priority: 0,
    retention: 0n,
    publisher: noBytes,
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.channel = reader.uint32();
        break;
      case 18:
        message.patterns.push(bytesOf(reader));
        break;
      case 24:
        message.priority = reader.uint32();
        break;
      case 33:
        message.retention = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 42:
        message.publisher = bytesOf(reader);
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

export interface PublishReply {
  id: bigint;
  /** Nanoseconds since 1970. */
  time: bigint;
}

export const PublishReply = codec('PublishReply', writePublishReply, readPublishReply, false);

function writePublishReply(writer: protobuf.Writer, message: PublishReply): void {
  if (message.id !== 0n) writeWide(writer.uint32(9), message.id);
  if (message.time !== 0n) writeWide(writer.uint32(17), message.time);
}

function readPublishReply(reader: protobuf.Reader, length: number): PublishReply {
  const end = reader.pos + length;
  const message: PublishReply = {
    id: 0n,
    time: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 9:
        message.id = wide(reader.fixed32(), reader.fixed32());
        break;
      case 17:
        message.time = signedWide(reader.fixed32(), reader.fixed32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface SubscribeRequest {
  channel: number;
  /** The client's number for the subscription. */
  subscription: number;
  filters: Filter[];
  /** As in openais: a filter for which an event has no pattern matches. */
  ignoreSurplusFilters: boolean;
}

export const SubscribeRequest = codec('SubscribeRequest', writeSubscribeRequest, readSubscribeRequest, true);

function writeSubscribeRequest(writer: protobuf.Writer, message: SubscribeRequest): void {
  if (message.channel !== 0) writer.uint32(8).uint32(message.channel);
  if (message.subscription !== 0) writer.uint32(16).uint32(message.subscription);
  for (const one of message.filters) nested(writer.uint32(26), one, writeFilter);
  if (message.ignoreSurplusFilters !== false) writer.uint32(32).bool(message.ignoreSurplusFilters);
}

function readSubscribeRequest(reader: protobuf.Reader, length: number): SubscribeRequest {
  const end = reader.pos + length;
  const message: SubscribeRequest = {
    channel: 0,
    subscription: 0,
    filters: [],
    ignoreSurplusFilters: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.channel = reader.uint32();
        break;
      case 16:
        message.subscription = reader.uint32();
        break;
      case 26:
        message.filters.push(readFilter(reader, reader.uint32()));
        break;
      case 32:
        message.ignoreSurplusFilters = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Filter {
  /** SaEvtEventFilterTypeT. */
  type: number;
  pattern: Uint8Array;
}

export const Filter = {
  ...codec('Filter', writeFilter, readFilter, true),
  parts(message: Filter): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeFilterHead(writer, message);
    const tail = toBytes(message.pattern, 'Filter.pattern');
    if (tail.length > 0) writer.uint32(18).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeFilter(writer: protobuf.Writer, message: Filter): void {
  writeFilterHead(writer, message);
  unlessEmpty(writer, 18, toBytes(message.pattern, 'Filter.pattern'));
}

function writeFilterHead(writer: protobuf.Writer, message: Filter): void {
  if (message.type !== 0) writer.uint32(8).uint32(message.type);
}

function readFilter(reader: protobuf.Reader, length: number): Filter {
  const end = reader.pos + length;
  const message: Filter = {
    type: 0,
    pattern: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.type = reader.uint32();
        break;
      case 18:
        message.pattern = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface UnsubscribeRequest {
  subscription: number;
}

export const UnsubscribeRequest = codec('UnsubscribeRequest', writeUnsubscribeRequest, readUnsubscribeRequest, false);

function writeUnsubscribeRequest(writer: protobuf.Writer, message: UnsubscribeRequest): void {
  if (message.subscription !== 0) writer.uint32(8).uint32(message.subscription);
}

function readUnsubscribeRequest(reader: protobuf.Reader, length: number): UnsubscribeRequest {
  const end = reader.pos + length;
  const message: UnsubscribeRequest = {
    subscription: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.subscription = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ClearRequest {
  channel: number;
  event: bigint;
}

export const ClearRequest = codec('ClearRequest', writeClearRequest, readClearRequest, false);

function writeClearRequest(writer: protobuf.Writer, message: ClearRequest): void {
  if (message.channel !== 0) writer.uint32(8).uint32(message.channel);
  if (message.event !== 0n) writeWide(writer.uint32(17), message.event);
}

function readClearRequest(reader: protobuf.Reader, length: number): ClearRequest {
  const end = reader.pos + length;
  const message: ClearRequest = {
    channel: 0,
    event: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.channel = reader.uint32();
        break;
      case 17:
        message.event = wide(reader.fixed32(), reader.fixed32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Flow control: the client has dispatched or dropped events, which reopens the window. */
export interface Taken {
  priorities: TakenPriority[];
  /** Subscriptions whose loss notice was dispatched. */
  losses: number[];
  /** Retained events that were dropped because their subscription ended before they were dispatched. */
  undelivered: Undelivered[];
}

export const Taken = codec('Taken', writeTaken, readTaken, false);

function writeTaken(writer: protobuf.Writer, message: Taken): void {
  for (const one of message.priorities) nested(writer.uint32(10), one, writeTakenPriority);
  if (message.losses.length > 0) {
    writer.uint32(18).fork();
    for (const one of message.losses) writer.uint32(one);
    writer.ldelim();
  }
  for (const one of message.undelivered) nested(writer.uint32(26), one, writeUndelivered);
}

function readTaken(reader: protobuf.Reader, length: number): Taken {
  const end = reader.pos + length;
  const message: Taken = {
    priorities: [],
    losses: [],
    undelivered: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.priorities.push(readTakenPriority(reader, reader.uint32()));
        break;
      case 16:
        message.losses.push(reader.uint32());
        break;
      case 18:
        for (const last = packedEnd(reader); reader.pos < last;) message.losses.push(reader.uint32());
        break;
      case 26:
        message.undelivered.push(readUndelivered(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Undelivered {
  channel: number;
  event: bigint;
}

export const Undelivered = codec('Undelivered', writeUndelivered, readUndelivered, false);

function writeUndelivered(writer: protobuf.Writer, message: Undelivered): void {
  if (message.channel !== 0) writer.uint32(8).uint32(message.channel);
  if (message.event !== 0n) writeWide(writer.uint32(17), message.event);
}

function readUndelivered(reader: protobuf.Reader, length: number): Undelivered {
  const end = reader.pos + length;
  const message: Undelivered = {
    channel: 0,
    event: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.channel = reader.uint32();
        break;
      case 17:
        message.event = wide(reader.fixed32(), reader.fixed32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface TakenPriority {
  priority: number;
  events: number;
  /** The total encoded size. */
  bytes: number;
}

export const TakenPriority = codec('TakenPriority', writeTakenPriority, readTakenPriority, false);

function writeTakenPriority(writer: protobuf.Writer, message: TakenPriority): void {
  if (message.priority !== 0) writer.uint32(8).uint32(message.priority);
  if (message.events !== 0) writer.uint32(16).uint32(message.events);
  if (message.bytes !== 0) writer.uint32(24).uint32(message.bytes);
}

function readTakenPriority(reader: protobuf.Reader, length: number): TakenPriority {
  const end = reader.pos + length;
  const message: TakenPriority = {
    priority: 0,
    events: 0,
    bytes: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.priority = reader.uint32();
        break;
      case 16:
        message.events = reader.uint32();
        break;
      case 24:
        message.bytes = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 1, to a subscriber. */
export interface Delivery {
  subscription: number;
  /** A PublishedEvent. */
  event: Uint8Array;
}

export const Delivery = {
  ...codec('Delivery', writeDelivery, readDelivery, true),
  parts(message: Delivery): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeDeliveryHead(writer, message);
    const tail = toBytes(message.event, 'Delivery.event');
    if (tail.length > 0) writer.uint32(18).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeDelivery(writer: protobuf.Writer, message: Delivery): void {
  writeDeliveryHead(writer, message);
  unlessEmpty(writer, 18, toBytes(message.event, 'Delivery.event'));
}

function writeDeliveryHead(writer: protobuf.Writer, message: Delivery): void {
  if (message.subscription !== 0) writer.uint32(8).uint32(message.subscription);
}

function readDelivery(reader: protobuf.Reader, length: number): Delivery {
  const end = reader.pos + length;
  const message: Delivery = {
    subscription: 0,
    event: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.subscription = reader.uint32();
        break;
      case 18:
        message.event = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 2, to a subscriber: events were dropped. */
export interface Lost {
  subscription: number;
  /** Nanoseconds since the last loss. A client that has read an earlier notice since then can ignore this one. */
  age: bigint;
}

export const Lost = codec('Lost', writeLost, readLost, false);

function writeLost(writer: protobuf.Writer, message: Lost): void {
  if (message.subscription !== 0) writer.uint32(8).uint32(message.subscription);
  if (message.age !== 0n) writeWide(writer.uint32(17), message.age);
}

function readLost(reader: protobuf.Reader, length: number): Lost {
  const end = reader.pos + length;
  const message: Lost = {
    subscription: 0,
    age: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.subscription = reader.uint32();
        break;
      case 17:
        message.age = signedWide(reader.fixed32(), reader.fixed32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface PublishedEvent {
  id: bigint;
  time: bigint;
  patterns: Uint8Array[];
  priority: number;
  retention: bigint;
  publisher: Uint8Array;
  data: Uint8Array;
}

export const PublishedEvent = {
  ...codec('PublishedEvent', writePublishedEvent, readPublishedEvent, true),
  parts(message: PublishedEvent): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writePublishedEventHead(writer, message);
    const tail = toBytes(message.data, 'PublishedEvent.data');
    if (tail.length > 0) writer.uint32(58).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writePublishedEvent(writer: protobuf.Writer, message: PublishedEvent): void {
  writePublishedEventHead(writer, message);
  unlessEmpty(writer, 58, toBytes(message.data, 'PublishedEvent.data'));
}

function writePublishedEventHead(writer: protobuf.Writer, message: PublishedEvent): void {
  if (message.id !== 0n) writeWide(writer.uint32(9), message.id);
  if (message.time !== 0n) writeWide(writer.uint32(17), message.time);
  for (const one of message.patterns) writer.uint32(26).bytes(toBytes(one, 'PublishedEvent.patterns'));
  if (message.priority !== 0) writer.uint32(32).uint32(message.priority);
  if (message.retention !== 0n) writeWide(writer.uint32(41), message.retention);
  unlessEmpty(writer, 50, toBytes(message.publisher, 'PublishedEvent.publisher'));
}

function readPublishedEvent(reader: protobuf.Reader, length: number): PublishedEvent {
  const end = reader.pos + length;
  const message: PublishedEvent = {
    id: 0n,
    time: 0n,
    patterns: [],
    priority: 0,
    retention: 0n,
    publisher: noBytes,
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 9:
        message.id = wide(reader.fixed32(), reader.fixed32());
        break;
      case 17:
        message.time = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 26:
        message.patterns.push(bytesOf(reader));
        break;
      case 32:
        message.priority = reader.uint32();
        break;
      case 41:
        message.retention = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 50:
        message.publisher = bytesOf(reader);
        break;
      case 58:
        message.data = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A synchronization record. One field is set. */
export interface StateRecord {
  issued: IssuedRecord[];
  channels: ChannelRecord[];
  retained: RetainedRecord[];
}

export const StateRecord = codec('StateRecord', writeStateRecord, readStateRecord, true);

function writeStateRecord(writer: protobuf.Writer, message: StateRecord): void {
  for (const one of message.issued) nested(writer.uint32(10), one, writeIssuedRecord);
  for (const one of message.channels) nested(writer.uint32(18), one, writeChannelRecord);
  for (const one of message.retained) nested(writer.uint32(26), one, writeRetainedRecord);
}

function readStateRecord(reader: protobuf.Reader, length: number): StateRecord {
  const end = reader.pos + length;
  const message: StateRecord = {
    issued: [],
    channels: [],
    retained: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.issued.push(readIssuedRecord(reader, reader.uint32()));
        break;
      case 18:
        message.channels.push(readChannelRecord(reader, reader.uint32()));
        break;
      case 26:
        message.retained.push(readRetainedRecord(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The ids that one engine run has issued to events and channels. */
export interface IssuedRecord {
  /** The upper half of the ids. */
  prefix: number;
  /** The highest lower half. */
  last: number;
}

export const IssuedRecord = codec('IssuedRecord', writeIssuedRecord, readIssuedRecord, false);

function writeIssuedRecord(writer: protobuf.Writer, message: IssuedRecord): void {
  if (message.prefix !== 0) writer.uint32(8).uint32(message.prefix);
  if (message.last !== 0) writer.uint32(16).uint32(message.last);
}

function readIssuedRecord(reader: protobuf.Reader, length: number): IssuedRecord {
  const end = reader.pos + length;
  const message: IssuedRecord = {
    prefix: 0,
    last: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.prefix = reader.uint32();
        break;
      case 16:
        message.last = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ChannelRecord {
  /** The channel's own id and those of channels merged into it. */
  ids: bigint[];
  name: Uint8Array;
  unlinked: boolean;
  opens: OpenRecord[];
}

export const ChannelRecord = codec('ChannelRecord', writeChannelRecord, readChannelRecord, true);

function writeChannelRecord(writer: protobuf.Writer, message: ChannelRecord): void {
  if (message.ids.length > 0) {
    writer.uint32(10).fork();
    for (const one of message.ids) writeWide(writer, one);
    writer.ldelim();
  }
  unlessEmpty(writer, 18, toBytes(message.name, 'ChannelRecord.name'));
  if (message.unlinked !== false) writer.uint32(24).bool(message.unlinked);
  for (const one of message.opens) nested(writer.uint32(34), one, writeOpenRecord);
}

function readChannelRecord(reader: protobuf.Reader, length: number): ChannelRecord {
  const end = reader.pos + length;
  const message: ChannelRecord = {
    ids: [],
    name: noBytes,
    unlinked: false,
    opens: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 9:
        message.ids.push(wide(reader.fixed32(), reader.fixed32()));
        break;
      case 10:
        for (const last = packedEnd(reader); reader.pos < last;)
          message.ids.push(wide(reader.fixed32(), reader.fixed32()));
        break;
      case 18:
        message.name = bytesOf(reader);
        break;
      case 24:
        message.unlinked = reader.bool();
        break;
      case 34:
        message.opens.push(readOpenRecord(reader, reader.uint32()));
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
  channel: number;
  flags: number;
}

export const OpenRecord = codec('OpenRecord', writeOpenRecord, readOpenRecord, false);

function writeOpenRecord(writer: protobuf.Writer, message: OpenRecord): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
  if (message.channel !== 0) writer.uint32(16).uint32(message.channel);
  if (message.flags !== 0) writer.uint32(24).uint32(message.flags);
}

function readOpenRecord(reader: protobuf.Reader, length: number): OpenRecord {
  const end = reader.pos + length;
  const message: OpenRecord = {
    owner: '',
    channel: 0,
    flags: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      case 16:
        message.channel = reader.uint32();
        break;
      case 24:
        message.flags = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface RetainedRecord {
  /** The channel's id. */
  channel: bigint;
  /** A PublishedEvent. */
  event: Uint8Array;
}

export const RetainedRecord = {
  ...codec('RetainedRecord', writeRetainedRecord, readRetainedRecord, true),
  parts(message: RetainedRecord): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeRetainedRecordHead(writer, message);
    const tail = toBytes(message.event, 'RetainedRecord.event');
    if (tail.length > 0) writer.uint32(18).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeRetainedRecord(writer: protobuf.Writer, message: RetainedRecord): void {
  writeRetainedRecordHead(writer, message);
  unlessEmpty(writer, 18, toBytes(message.event, 'RetainedRecord.event'));
}

function writeRetainedRecordHead(writer: protobuf.Writer, message: RetainedRecord): void {
  if (message.channel !== 0n) writeWide(writer.uint32(9), message.channel);
}

function readRetainedRecord(reader: protobuf.Reader, length: number): RetainedRecord {
  const end = reader.pos + length;
  const message: RetainedRecord = {
    channel: 0n,
    event: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 9:
        message.channel = wide(reader.fixed32(), reader.fixed32());
        break;
      case 18:
        message.event = bytesOf(reader);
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
