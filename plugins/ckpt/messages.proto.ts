// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** SaCkptCheckpointCreationAttributesT. */
export interface Attributes {
  flags: number;
  checkpointSize: number;
  retentionDuration: bigint;
  maxSections: number;
  maxSectionSize: number;
  maxSectionIdSize: number;
  /** Only section sizes are limited; checkpointSize is not enforced. */
  anyTotal: boolean;
}

export const Attributes = codec('Attributes', writeAttributes, readAttributes, false);

function writeAttributes(writer: protobuf.Writer, message: Attributes): void {
  if (message.flags !== 0) writer.uint32(8).uint32(message.flags);
  if (message.checkpointSize !== 0) writer.uint32(16).uint64(whole(message.checkpointSize));
  if (message.retentionDuration !== 0n) writeWide(writer.uint32(25), message.retentionDuration);
  if (message.maxSections !== 0) writer.uint32(32).uint32(message.maxSections);
  if (message.maxSectionSize !== 0) writer.uint32(40).uint64(whole(message.maxSectionSize));
  if (message.maxSectionIdSize !== 0) writer.uint32(48).uint64(whole(message.maxSectionIdSize));
  if (message.anyTotal !== false) writer.uint32(56).bool(message.anyTotal);
}

function readAttributes(reader: protobuf.Reader, length: number): Attributes {
  const end = reader.pos + length;
  const message: Attributes = {
    flags: 0,
    checkpointSize: 0,
    retentionDuration: 0n,
    maxSections: 0,
    maxSectionSize: 0,
    maxSectionIdSize: 0,
    anyTotal: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.flags = reader.uint32();
        break;
      case 16:
        message.checkpointSize = whole(reader.uint64());
        break;
      case 25:
        message.retentionDuration = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 32:
        message.maxSections = reader.uint32();
        break;
      case 40:
        message.maxSectionSize = whole(reader.uint64());
        break;
      case 48:
        message.maxSectionIdSize = whole(reader.uint64());
        break;
      case 56:
        message.anyTotal = reader.bool();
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
  handle: number;
  name: Uint8Array;
  flags: number;
  /** With CREATE only. */
  attributes?: Attributes;
}

export const OpenRequest = codec('OpenRequest', writeOpenRequest, readOpenRequest, true);

function writeOpenRequest(writer: protobuf.Writer, message: OpenRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
  unlessEmpty(writer, 18, toBytes(message.name, 'OpenRequest.name'));
  if (message.flags !== 0) writer.uint32(24).uint32(message.flags);
  if (message.attributes !== undefined) nested(writer.uint32(34), message.attributes, writeAttributes);
}

function readOpenRequest(reader: protobuf.Reader, length: number): OpenRequest {
  const end = reader.pos + length;
  const message: OpenRequest = {
    handle: 0,
    name: noBytes,
    flags: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
        break;
      case 18:
        message.name = bytesOf(reader);
        break;
      case 24:
        message.flags = reader.uint32();
        break;
      case 34:
        message.attributes = readAttributes(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface OpenReply {
  /** The library needs the creation flags to detect some errors itself. */
  creationFlags: number;
}

export const OpenReply = codec('OpenReply', writeOpenReply, readOpenReply, false);

function writeOpenReply(writer: protobuf.Writer, message: OpenReply): void {
  if (message.creationFlags !== 0) writer.uint32(8).uint32(message.creationFlags);
}

function readOpenReply(reader: protobuf.Reader, length: number): OpenReply {
  const end = reader.pos + length;
  const message: OpenReply = {
    creationFlags: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.creationFlags = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Used by close and other requests without further arguments. */
export interface HandleRequest {
  handle: number;
}

export const HandleRequest = codec('HandleRequest', writeHandleRequest, readHandleRequest, false);

function writeHandleRequest(writer: protobuf.Writer, message: HandleRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
}

function readHandleRequest(reader: protobuf.Reader, length: number): HandleRequest {
  const end = reader.pos + length;
  const message: HandleRequest = {
    handle: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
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

export interface RetentionRequest {
  handle: number;
  duration: bigint;
}

export const RetentionRequest = codec('RetentionRequest', writeRetentionRequest, readRetentionRequest, false);

function writeRetentionRequest(writer: protobuf.Writer, message: RetentionRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
  if (message.duration !== 0n) writeWide(writer.uint32(17), message.duration);
}

function readRetentionRequest(reader: protobuf.Reader, length: number): RetentionRequest {
  const end = reader.pos + length;
  const message: RetentionRequest = {
    handle: 0,
    duration: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
        break;
      case 17:
        message.duration = signedWide(reader.fixed32(), reader.fixed32());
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
  sections: number;
  memoryUsed: number;
}

export const Status = codec('Status', writeStatus, readStatus, false);

function writeStatus(writer: protobuf.Writer, message: Status): void {
  if (message.attributes !== undefined) nested(writer.uint32(10), message.attributes, writeAttributes);
  if (message.sections !== 0) writer.uint32(16).uint32(message.sections);
  if (message.memoryUsed !== 0) writer.uint32(24).uint64(whole(message.memoryUsed));
}

function readStatus(reader: protobuf.Reader, length: number): Status {
  const end = reader.pos + length;
  const message: Status = {
    sections: 0,
    memoryUsed: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.attributes = readAttributes(reader, reader.uint32());
        break;
      case 16:
        message.sections = reader.uint32();
        break;
      case 24:
        message.memoryUsed = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface SectionCreateRequest {
  handle: number;
  /** If empty, the service generates the id. */
  id: Uint8Array;
  expiration: bigint;
  data: Uint8Array;
}

export const SectionCreateRequest = {
  ...codec('SectionCreateRequest', writeSectionCreateRequest, readSectionCreateRequest, true),
  parts(message: SectionCreateRequest): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeSectionCreateRequestHead(writer, message);
    const tail = toBytes(message.data, 'SectionCreateRequest.data');
    if (tail.length > 0) writer.uint32(34).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeSectionCreateRequest(writer: protobuf.Writer, message: SectionCreateRequest): void {
  writeSectionCreateRequestHead(writer, message);
  unlessEmpty(writer, 34, toBytes(message.data, 'SectionCreateRequest.data'));
}

function writeSectionCreateRequestHead(writer: protobuf.Writer, message: SectionCreateRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
  unlessEmpty(writer, 18, toBytes(message.id, 'SectionCreateRequest.id'));
  if (message.expiration !== 0n) writeWide(writer.uint32(25), message.expiration);
}

function readSectionCreateRequest(reader: protobuf.Reader, length: number): SectionCreateRequest {
  const end = reader.pos + length;
  const message: SectionCreateRequest = {
    handle: 0,
    id: noBytes,
    expiration: 0n,
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
        break;
      case 18:
        message.id = bytesOf(reader);
        break;
      case 25:
        message.expiration = signedWide(reader.fixed32(), reader.fixed32());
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

export interface SectionRequest {
  handle: number;
  id: Uint8Array;
}

export const SectionRequest = {
  ...codec('SectionRequest', writeSectionRequest, readSectionRequest, true),
  parts(message: SectionRequest): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeSectionRequestHead(writer, message);
    const tail = toBytes(message.id, 'SectionRequest.id');
    if (tail.length > 0) writer.uint32(18).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeSectionRequest(writer: protobuf.Writer, message: SectionRequest): void {
  writeSectionRequestHead(writer, message);
  unlessEmpty(writer, 18, toBytes(message.id, 'SectionRequest.id'));
}

function writeSectionRequestHead(writer: protobuf.Writer, message: SectionRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
}

function readSectionRequest(reader: protobuf.Reader, length: number): SectionRequest {
  const end = reader.pos + length;
  const message: SectionRequest = {
    handle: 0,
    id: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
        break;
      case 18:
        message.id = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface SectionId {
  id: Uint8Array;
}

export const SectionId = codec('SectionId', writeSectionId, readSectionId, true);

function writeSectionId(writer: protobuf.Writer, message: SectionId): void {
  unlessEmpty(writer, 10, toBytes(message.id, 'SectionId.id'));
}

function readSectionId(reader: protobuf.Reader, length: number): SectionId {
  const end = reader.pos + length;
  const message: SectionId = {
    id: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.id = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ExpirationRequest {
  handle: number;
  id: Uint8Array;
  expiration: bigint;
}

export const ExpirationRequest = codec('ExpirationRequest', writeExpirationRequest, readExpirationRequest, true);

function writeExpirationRequest(writer: protobuf.Writer, message: ExpirationRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
  unlessEmpty(writer, 18, toBytes(message.id, 'ExpirationRequest.id'));
  if (message.expiration !== 0n) writeWide(writer.uint32(25), message.expiration);
}

function readExpirationRequest(reader: protobuf.Reader, length: number): ExpirationRequest {
  const end = reader.pos + length;
  const message: ExpirationRequest = {
    handle: 0,
    id: noBytes,
    expiration: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
        break;
      case 18:
        message.id = bytesOf(reader);
        break;
      case 25:
        message.expiration = signedWide(reader.fixed32(), reader.fixed32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface OverwriteRequest {
  handle: number;
  id: Uint8Array;
  data: Uint8Array;
}

export const OverwriteRequest = {
  ...codec('OverwriteRequest', writeOverwriteRequest, readOverwriteRequest, true),
  parts(message: OverwriteRequest): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeOverwriteRequestHead(writer, message);
    const tail = toBytes(message.data, 'OverwriteRequest.data');
    if (tail.length > 0) writer.uint32(26).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeOverwriteRequest(writer: protobuf.Writer, message: OverwriteRequest): void {
  writeOverwriteRequestHead(writer, message);
  unlessEmpty(writer, 26, toBytes(message.data, 'OverwriteRequest.data'));
}

function writeOverwriteRequestHead(writer: protobuf.Writer, message: OverwriteRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
  unlessEmpty(writer, 18, toBytes(message.id, 'OverwriteRequest.id'));
}

function readOverwriteRequest(reader: protobuf.Reader, length: number): OverwriteRequest {
  const end = reader.pos + length;
  const message: OverwriteRequest = {
    handle: 0,
    id: noBytes,
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
        break;
      case 18:
        message.id = bytesOf(reader);
        break;
      case 26:
        message.data = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface WriteRequest {
  handle: number;
  elements: WriteElement[];
}

export const WriteRequest = codec('WriteRequest', writeWriteRequest, readWriteRequest, true);

function writeWriteRequest(writer: protobuf.Writer, message: WriteRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
  for (const one of message.elements) nested(writer.uint32(18), one, writeWriteElement);
}

function readWriteRequest(reader: protobuf.Reader, length: number): WriteRequest {
  const end = reader.pos + length;
  const message: WriteRequest = {
    handle: 0,
    elements: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
        break;
      case 18:
        message.elements.push(readWriteElement(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface WriteElement {
  id: Uint8Array;
  offset: number;
  data: Uint8Array;
}

export const WriteElement = {
  ...codec('WriteElement', writeWriteElement, readWriteElement, true),
  parts(message: WriteElement): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeWriteElementHead(writer, message);
    const tail = toBytes(message.data, 'WriteElement.data');
    if (tail.length > 0) writer.uint32(26).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeWriteElement(writer: protobuf.Writer, message: WriteElement): void {
  writeWriteElementHead(writer, message);
  unlessEmpty(writer, 26, toBytes(message.data, 'WriteElement.data'));
}

function writeWriteElementHead(writer: protobuf.Writer, message: WriteElement): void {
  unlessEmpty(writer, 10, toBytes(message.id, 'WriteElement.id'));
  if (message.offset !== 0) writer.uint32(16).uint64(whole(message.offset));
}

function readWriteElement(reader: protobuf.Reader, length: number): WriteElement {
  const end = reader.pos + length;
  const message: WriteElement = {
    id: noBytes,
    offset: 0,
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.id = bytesOf(reader);
        break;
      case 16:
        message.offset = whole(reader.uint64());
        break;
      case 26:
        message.data = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** An SaAisErrorT (1 is SA_AIS_OK) and the index of the failing element. */
export interface WriteReply {
  error: number;
  element: number;
  /** A human-readable cause. */
  cause?: string;
}

export const WriteReply = codec('WriteReply', writeWriteReply, readWriteReply, false);

function writeWriteReply(writer: protobuf.Writer, message: WriteReply): void {
  if (message.error !== 0) writer.uint32(8).uint32(message.error);
  if (message.element !== 0) writer.uint32(16).uint32(message.element);
  if (message.cause !== undefined) writer.uint32(26).string(message.cause);
}

function readWriteReply(reader: protobuf.Reader, length: number): WriteReply {
  const end = reader.pos + length;
  const message: WriteReply = {
    error: 0,
    element: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.error = reader.uint32();
        break;
      case 16:
        message.element = reader.uint32();
        break;
      case 26:
        message.cause = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ReadRequest {
  handle: number;
  elements: ReadElement[];
}

export const ReadRequest = codec('ReadRequest', writeReadRequest, readReadRequest, true);

function writeReadRequest(writer: protobuf.Writer, message: ReadRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
  for (const one of message.elements) nested(writer.uint32(18), one, writeReadElement);
}

function readReadRequest(reader: protobuf.Reader, length: number): ReadRequest {
  const end = reader.pos + length;
  const message: ReadRequest = {
    handle: 0,
    elements: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
        break;
      case 18:
        message.elements.push(readReadElement(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ReadElement {
  id: Uint8Array;
  offset: number;
  /** If absent, reads to the end of the section. */
  size?: number;
}

export const ReadElement = codec('ReadElement', writeReadElement, readReadElement, true);

function writeReadElement(writer: protobuf.Writer, message: ReadElement): void {
  unlessEmpty(writer, 10, toBytes(message.id, 'ReadElement.id'));
  if (message.offset !== 0) writer.uint32(16).uint64(whole(message.offset));
  if (message.size !== undefined) writer.uint32(24).uint64(whole(message.size));
}

function readReadElement(reader: protobuf.Reader, length: number): ReadElement {
  const end = reader.pos + length;
  const message: ReadElement = {
    id: noBytes,
    offset: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.id = bytesOf(reader);
        break;
      case 16:
        message.offset = whole(reader.uint64());
        break;
      case 24:
        message.size = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ReadReply {
  error: number;
  element: number;
  /** The size of each element's data, which is concatenated in order. */
  sizes: number[];
  data: Uint8Array;
  /** The number with which to request the remaining data; 0 if there is none. */
  rest: number;
  cause?: string;
}

export const ReadReply = codec('ReadReply', writeReadReply, readReadReply, true);

function writeReadReply(writer: protobuf.Writer, message: ReadReply): void {
  if (message.error !== 0) writer.uint32(8).uint32(message.error);
  if (message.element !== 0) writer.uint32(16).uint32(message.element);
  if (message.sizes.length > 0) {
    writer.uint32(26).fork();
    for (const one of message.sizes) writer.uint64(whole(one));
    writer.ldelim();
  }
  unlessEmpty(writer, 34, toBytes(message.data, 'ReadReply.data'));
  if (message.rest !== 0) writer.uint32(40).uint32(message.rest);
  if (message.cause !== undefined) writer.uint32(50).string(message.cause);
}

function readReadReply(reader: protobuf.Reader, length: number): ReadReply {
  const end = reader.pos + length;
  const message: ReadReply = {
    error: 0,
    element: 0,
    sizes: [],
    data: noBytes,
    rest: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.error = reader.uint32();
        break;
      case 16:
        message.element = reader.uint32();
        break;
      case 24:
        message.sizes.push(whole(reader.uint64()));
        break;
      case 26:
        for (const last = packedEnd(reader); reader.pos < last;) message.sizes.push(whole(reader.uint64()));
        break;
      case 34:
        message.data = bytesOf(reader);
        break;
      case 40:
        message.rest = reader.uint32();
        break;
      case 50:
        message.cause = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface RestRequest {
  rest: number;
  offset: number;
}

export const RestRequest = codec('RestRequest', writeRestRequest, readRestRequest, false);

function writeRestRequest(writer: protobuf.Writer, message: RestRequest): void {
  if (message.rest !== 0) writer.uint32(8).uint32(message.rest);
  if (message.offset !== 0) writer.uint32(16).uint64(whole(message.offset));
}

function readRestRequest(reader: protobuf.Reader, length: number): RestRequest {
  const end = reader.pos + length;
  const message: RestRequest = {
    rest: 0,
    offset: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.rest = reader.uint32();
        break;
      case 16:
        message.offset = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Piece {
  data: Uint8Array;
}

export const Piece = codec('Piece', writePiece, readPiece, true);

function writePiece(writer: protobuf.Writer, message: Piece): void {
  unlessEmpty(writer, 10, toBytes(message.data, 'Piece.data'));
}

function readPiece(reader: protobuf.Reader, length: number): Piece {
  const end = reader.pos + length;
  const message: Piece = {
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

export interface IterateRequest {
  handle: number;
  /** The client's number for the iteration. */
  iteration: number;
  /** SaCkptSectionsChosenT. */
  chosen: number;
  time: bigint;
}

export const IterateRequest = codec('IterateRequest', writeIterateRequest, readIterateRequest, false);

function writeIterateRequest(writer: protobuf.Writer, message: IterateRequest): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
  if (message.iteration !== 0) writer.uint32(16).uint32(message.iteration);
  if (message.chosen !== 0) writer.uint32(24).uint32(message.chosen);
  if (message.time !== 0n) writeWide(writer.uint32(33), message.time);
}

function readIterateRequest(reader: protobuf.Reader, length: number): IterateRequest {
  const end = reader.pos + length;
  const message: IterateRequest = {
    handle: 0,
    iteration: 0,
    chosen: 0,
    time: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
        break;
      case 16:
        message.iteration = reader.uint32();
        break;
      case 24:
        message.chosen = reader.uint32();
        break;
      case 33:
        message.time = signedWide(reader.fixed32(), reader.fixed32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface IterationRequest {
  iteration: number;
}

export const IterationRequest = codec('IterationRequest', writeIterationRequest, readIterationRequest, false);

function writeIterationRequest(writer: protobuf.Writer, message: IterationRequest): void {
  if (message.iteration !== 0) writer.uint32(8).uint32(message.iteration);
}

function readIterationRequest(reader: protobuf.Reader, length: number): IterationRequest {
  const end = reader.pos + length;
  const message: IterationRequest = {
    iteration: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.iteration = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Without a descriptor, there are no more sections. */
export interface NextReply {
  descriptor?: Descriptor;
}

export const NextReply = codec('NextReply', writeNextReply, readNextReply, true);

function writeNextReply(writer: protobuf.Writer, message: NextReply): void {
  if (message.descriptor !== undefined) nested(writer.uint32(10), message.descriptor, writeDescriptor);
}

function readNextReply(reader: protobuf.Reader, length: number): NextReply {
  const end = reader.pos + length;
  const message: NextReply = {};
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.descriptor = readDescriptor(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Descriptor {
  id: Uint8Array;
  expiration: bigint;
  size: number;
  lastUpdate: bigint;
}

export const Descriptor = codec('Descriptor', writeDescriptor, readDescriptor, true);

function writeDescriptor(writer: protobuf.Writer, message: Descriptor): void {
  unlessEmpty(writer, 10, toBytes(message.id, 'Descriptor.id'));
  if (message.expiration !== 0n) writeWide(writer.uint32(17), message.expiration);
  if (message.size !== 0) writer.uint32(24).uint64(whole(message.size));
  if (message.lastUpdate !== 0n) writeWide(writer.uint32(33), message.lastUpdate);
}

function readDescriptor(reader: protobuf.Reader, length: number): Descriptor {
  const end = reader.pos + length;
  const message: Descriptor = {
    id: noBytes,
    expiration: 0n,
    size: 0,
    lastUpdate: 0n,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.id = bytesOf(reader);
        break;
      case 17:
        message.expiration = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 24:
        message.size = whole(reader.uint64());
        break;
      case 33:
        message.lastUpdate = signedWide(reader.fixed32(), reader.fixed32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** One part of a request that is too large for one message. */
export interface PartRequest {
  transfer: number;
  data: Uint8Array;
}

export const PartRequest = {
  ...codec('PartRequest', writePartRequest, readPartRequest, true),
  parts(message: PartRequest): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writePartRequestHead(writer, message);
    const tail = toBytes(message.data, 'PartRequest.data');
    if (tail.length > 0) writer.uint32(18).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writePartRequest(writer: protobuf.Writer, message: PartRequest): void {
  writePartRequestHead(writer, message);
  unlessEmpty(writer, 18, toBytes(message.data, 'PartRequest.data'));
}

function writePartRequestHead(writer: protobuf.Writer, message: PartRequest): void {
  if (message.transfer !== 0) writer.uint32(8).uint32(message.transfer);
}

function readPartRequest(reader: protobuf.Reader, length: number): PartRequest {
  const end = reader.pos + length;
  const message: PartRequest = {
    transfer: 0,
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.transfer = reader.uint32();
        break;
      case 18:
        message.data = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Executes the request reassembled from the parts. */
export interface WholeRequest {
  transfer: number;
  /** The id of the request's operation. */
  operation: number;
}

export const WholeRequest = codec('WholeRequest', writeWholeRequest, readWholeRequest, false);

function writeWholeRequest(writer: protobuf.Writer, message: WholeRequest): void {
  if (message.transfer !== 0) writer.uint32(8).uint32(message.transfer);
  if (message.operation !== 0) writer.uint32(16).uint32(message.operation);
}

function readWholeRequest(reader: protobuf.Reader, length: number): WholeRequest {
  const end = reader.pos + length;
  const message: WholeRequest = {
    transfer: 0,
    operation: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.transfer = reader.uint32();
        break;
      case 16:
        message.operation = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface WholeReply {
  reply: Uint8Array;
}

export const WholeReply = codec('WholeReply', writeWholeReply, readWholeReply, true);

function writeWholeReply(writer: protobuf.Writer, message: WholeReply): void {
  unlessEmpty(writer, 10, toBytes(message.reply, 'WholeReply.reply'));
}

function readWholeReply(reader: protobuf.Reader, length: number): WholeReply {
  const end = reader.pos + length;
  const message: WholeReply = {
    reply: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.reply = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Synchronization records, in this order: the space, each checkpoint followed by its sections, then the parts. */
export interface StateRecord {
  space?: SpaceRecord;
  checkpoint?: CheckpointRecord;
  section?: SectionRecord;
  part?: PartRecord;
}

export const StateRecord = codec('StateRecord', writeStateRecord, readStateRecord, true);

function writeStateRecord(writer: protobuf.Writer, message: StateRecord): void {
  if (message.space !== undefined) nested(writer.uint32(10), message.space, writeSpaceRecord);
  if (message.checkpoint !== undefined) nested(writer.uint32(18), message.checkpoint, writeCheckpointRecord);
  if (message.section !== undefined) nested(writer.uint32(26), message.section, writeSectionRecord);
  if (message.part !== undefined) nested(writer.uint32(34), message.part, writePartRecord);
}

function readStateRecord(reader: protobuf.Reader, length: number): StateRecord {
  const end = reader.pos + length;
  const message: StateRecord = {};
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.space = readSpaceRecord(reader, reader.uint32());
        break;
      case 18:
        message.checkpoint = readCheckpointRecord(reader, reader.uint32());
        break;
      case 26:
        message.section = readSectionRecord(reader, reader.uint32());
        break;
      case 34:
        message.part = readPartRecord(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface SpaceRecord {
  lastStamp: number;
}

export const SpaceRecord = codec('SpaceRecord', writeSpaceRecord, readSpaceRecord, false);

function writeSpaceRecord(writer: protobuf.Writer, message: SpaceRecord): void {
  if (message.lastStamp !== 0) writer.uint32(8).uint64(whole(message.lastStamp));
}

function readSpaceRecord(reader: protobuf.Reader, length: number): SpaceRecord {
  const end = reader.pos + length;
  const message: SpaceRecord = {
    lastStamp: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.lastStamp = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface CheckpointRecord {
  id: string;
  name: Uint8Array;
  attributes?: Attributes;
  unlinked: boolean;
  /** The most recent rings in which the content changed, newest last. */
  history: ChangeRecord[];
  generated: number;
  /** The node of the active replica, and its run. */
  active: string;
  opens: OpenRecord[];
}

export const CheckpointRecord = codec('CheckpointRecord', writeCheckpointRecord, readCheckpointRecord, true);

function writeCheckpointRecord(writer: protobuf.Writer, message: CheckpointRecord): void {
  if (message.id !== '') writer.uint32(10).string(message.id);
  unlessEmpty(writer, 18, toBytes(message.name, 'CheckpointRecord.name'));
  if (message.attributes !== undefined) nested(writer.uint32(26), message.attributes, writeAttributes);
  if (message.unlinked !== false) writer.uint32(32).bool(message.unlinked);
  for (const one of message.history) nested(writer.uint32(42), one, writeChangeRecord);
  if (message.generated !== 0) writer.uint32(48).uint64(whole(message.generated));
  if (message.active !== '') writer.uint32(58).string(message.active);
  for (const one of message.opens) nested(writer.uint32(66), one, writeOpenRecord);
}

function readCheckpointRecord(reader: protobuf.Reader, length: number): CheckpointRecord {
  const end = reader.pos + length;
  const message: CheckpointRecord = {
    id: '',
    name: noBytes,
    unlinked: false,
    history: [],
    generated: 0,
    active: '',
    opens: [],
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
        message.history.push(readChangeRecord(reader, reader.uint32()));
        break;
      case 48:
        message.generated = whole(reader.uint64());
        break;
      case 58:
        message.active = reader.string();
        break;
      case 66:
        message.opens.push(readOpenRecord(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ChangeRecord {
  ring: string;
  count: number;
  node: number;
}

export const ChangeRecord = codec('ChangeRecord', writeChangeRecord, readChangeRecord, false);

function writeChangeRecord(writer: protobuf.Writer, message: ChangeRecord): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.count !== 0) writer.uint32(16).uint64(whole(message.count));
  if (message.node !== 0) writer.uint32(24).uint32(message.node);
}

function readChangeRecord(reader: protobuf.Reader, length: number): ChangeRecord {
  const end = reader.pos + length;
  const message: ChangeRecord = {
    ring: '',
    count: 0,
    node: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.ring = reader.string();
        break;
      case 16:
        message.count = whole(reader.uint64());
        break;
      case 24:
        message.node = reader.uint32();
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
  handle: number;
  flags: number;
}

export const OpenRecord = codec('OpenRecord', writeOpenRecord, readOpenRecord, false);

function writeOpenRecord(writer: protobuf.Writer, message: OpenRecord): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
  if (message.handle !== 0) writer.uint32(16).uint32(message.handle);
  if (message.flags !== 0) writer.uint32(24).uint32(message.flags);
}

function readOpenRecord(reader: protobuf.Reader, length: number): OpenRecord {
  const end = reader.pos + length;
  const message: OpenRecord = {
    owner: '',
    handle: 0,
    flags: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      case 16:
        message.handle = reader.uint32();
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

/** A section or, with an offset, further data of the preceding one. */
export interface SectionRecord {
  id: Uint8Array;
  expiration: bigint;
  lastUpdate: bigint;
  size: number;
  offset: number;
  data: Uint8Array;
  /** The number of the checkpoint change that created the section. */
  made: number;
}

export const SectionRecord = codec('SectionRecord', writeSectionRecord, readSectionRecord, true);

function writeSectionRecord(writer: protobuf.Writer, message: SectionRecord): void {
  unlessEmpty(writer, 10, toBytes(message.id, 'SectionRecord.id'));
  if (message.expiration !== 0n) writeWide(writer.uint32(17), message.expiration);
  if (message.lastUpdate !== 0n) writeWide(writer.uint32(25), message.lastUpdate);
  if (message.size !== 0) writer.uint32(32).uint64(whole(message.size));
  if (message.offset !== 0) writer.uint32(40).uint64(whole(message.offset));
  unlessEmpty(writer, 50, toBytes(message.data, 'SectionRecord.data'));
  if (message.made !== 0) writer.uint32(56).uint64(whole(message.made));
}

function readSectionRecord(reader: protobuf.Reader, length: number): SectionRecord {
  const end = reader.pos + length;
  const message: SectionRecord = {
    id: noBytes,
    expiration: 0n,
    lastUpdate: 0n,
    size: 0,
    offset: 0,
    data: noBytes,
    made: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.id = bytesOf(reader);
        break;
      case 17:
        message.expiration = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 25:
        message.lastUpdate = signedWide(reader.fixed32(), reader.fixed32());
        break;
      case 32:
        message.size = whole(reader.uint64());
        break;
      case 40:
        message.offset = whole(reader.uint64());
        break;
      case 50:
        message.data = bytesOf(reader);
        break;
      case 56:
        message.made = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface PartRecord {
  owner: string;
  transfer: number;
  data: Uint8Array;
}

export const PartRecord = {
  ...codec('PartRecord', writePartRecord, readPartRecord, true),
  parts(message: PartRecord): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writePartRecordHead(writer, message);
    const tail = toBytes(message.data, 'PartRecord.data');
    if (tail.length > 0) writer.uint32(26).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writePartRecord(writer: protobuf.Writer, message: PartRecord): void {
  writePartRecordHead(writer, message);
  unlessEmpty(writer, 26, toBytes(message.data, 'PartRecord.data'));
}

function writePartRecordHead(writer: protobuf.Writer, message: PartRecord): void {
  if (message.owner !== '') writer.uint32(10).string(message.owner);
  if (message.transfer !== 0) writer.uint32(16).uint32(message.transfer);
}

function readPartRecord(reader: protobuf.Reader, length: number): PartRecord {
  const end = reader.pos + length;
  const message: PartRecord = {
    owner: '',
    transfer: 0,
    data: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.owner = reader.string();
        break;
      case 16:
        message.transfer = reader.uint32();
        break;
      case 26:
        message.data = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Notice 1, to a client with an open handle: a merge replaced the content with that of another partition. */
export interface Replaced {
  handle: number;
}

export const Replaced = codec('Replaced', writeReplaced, readReplaced, false);

function writeReplaced(writer: protobuf.Writer, message: Replaced): void {
  if (message.handle !== 0) writer.uint32(8).uint32(message.handle);
}

function readReplaced(reader: protobuf.Reader, length: number): Replaced {
  const end = reader.pos + length;
  const message: Replaced = {
    handle: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.handle = reader.uint32();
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
