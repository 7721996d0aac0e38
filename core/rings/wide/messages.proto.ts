// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** A process in a wide group. Its node differs from the record's if it runs on a satellite. */
export interface WideProcess {
  group: Uint8Array;
  nodeId: number;
  pid: number;
}

export const WideProcess = codec('WideProcess', writeWideProcess, readWideProcess, true);

function writeWideProcess(writer: protobuf.Writer, message: WideProcess): void {
  unlessEmpty(writer, 10, toBytes(message.group, 'WideProcess.group'));
  if (message.nodeId !== 0) writer.uint32(16).uint32(message.nodeId);
  if (message.pid !== 0) writer.uint32(24).uint32(message.pid);
}

function readWideProcess(reader: protobuf.Reader, length: number): WideProcess {
  const end = reader.pos + length;
  const message: WideProcess = {
    group: noBytes,
    nodeId: 0,
    pid: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.group = bytesOf(reader);
        break;
      case 16:
        message.nodeId = reader.uint32();
        break;
      case 24:
        message.pid = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** One node's part of the wide state. */
export interface NodeRecord {
  nodeId: number;
  /** Random; it names one run of the node's daemon. */
  run: number;
  ring: string;
  /** The number of its last batch in the order. */
  taken: number;
  /** The record of an absent node is kept, so that its batches are not ordered again when it returns. */
  isPresent: boolean;
  isQuorate: boolean;
  processes: WideProcess[];
}

export const NodeRecord = codec('NodeRecord', writeNodeRecord, readNodeRecord, true);

function writeNodeRecord(writer: protobuf.Writer, message: NodeRecord): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.run !== 0) writer.uint32(16).uint32(message.run);
  if (message.ring !== '') writer.uint32(26).string(message.ring);
  if (message.taken !== 0) writer.uint32(32).uint64(whole(message.taken));
  if (message.isPresent !== false) writer.uint32(40).bool(message.isPresent);
  if (message.isQuorate !== false) writer.uint32(48).bool(message.isQuorate);
  for (const one of message.processes) nested(writer.uint32(58), one, writeWideProcess);
}

function readNodeRecord(reader: protobuf.Reader, length: number): NodeRecord {
  const end = reader.pos + length;
  const message: NodeRecord = {
    nodeId: 0,
    run: 0,
    ring: '',
    taken: 0,
    isPresent: false,
    isQuorate: false,
    processes: [],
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
      case 26:
        message.ring = reader.string();
        break;
      case 32:
        message.taken = whole(reader.uint64());
        break;
      case 40:
        message.isPresent = reader.bool();
        break;
      case 48:
        message.isQuorate = reader.bool();
        break;
      case 58:
        message.processes.push(readWideProcess(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface GatewayName {
  nodeId: number;
  ring: string;
}

export const GatewayName = codec('GatewayName', writeGatewayName, readGatewayName, false);

function writeGatewayName(writer: protobuf.Writer, message: GatewayName): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.ring !== '') writer.uint32(18).string(message.ring);
}

function readGatewayName(reader: protobuf.Reader, length: number): GatewayName {
  const end = reader.pos + length;
  const message: GatewayName = {
    nodeId: 0,
    ring: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 18:
        message.ring = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The records that change, or all of them. */
export interface Update {
  nodes: NodeRecord[];
  /** All gateways on the backbone. */
  gateways: GatewayName[];
}

export const Update = codec('Update', writeUpdate, readUpdate, true);

function writeUpdate(writer: protobuf.Writer, message: Update): void {
  for (const one of message.nodes) nested(writer.uint32(10), one, writeNodeRecord);
  for (const one of message.gateways) nested(writer.uint32(18), one, writeGatewayName);
}

function readUpdate(reader: protobuf.Reader, length: number): Update {
  const end = reader.pos + length;
  const message: Update = {
    nodes: [],
    gateways: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.nodes.push(readNodeRecord(reader, reader.uint32()));
        break;
      case 18:
        message.gateways.push(readGatewayName(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface NodeRun {
  nodeId: number;
  run: number;
}

export const NodeRun = codec('NodeRun', writeNodeRun, readNodeRun, false);

function writeNodeRun(writer: protobuf.Writer, message: NodeRun): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.run !== 0) writer.uint32(16).uint32(message.run);
}

function readNodeRun(reader: protobuf.Reader, length: number): NodeRun {
  const end = reader.pos + length;
  const message: NodeRun = {
    nodeId: 0,
    run: 0,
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
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The nodes that a gateway serves, or is ready to. */
export interface Claim {
  ring: string;
  nodes: NodeRun[];
  /** Its ring is far behind the backbone. */
  isSlow: boolean;
  /** Of its ring's list of wide names. */
  namesDigest: number;
  /** Its ring has no node of release 9951e65b. */
  acceptsOtherLists: boolean;
}

export const Claim = codec('Claim', writeClaim, readClaim, false);

function writeClaim(writer: protobuf.Writer, message: Claim): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  for (const one of message.nodes) nested(writer.uint32(18), one, writeNodeRun);
  if (message.isSlow !== false) writer.uint32(24).bool(message.isSlow);
  if (message.namesDigest !== 0) writer.uint32(32).uint32(message.namesDigest);
  if (message.acceptsOtherLists !== false) writer.uint32(40).bool(message.acceptsOtherLists);
}

function readClaim(reader: protobuf.Reader, length: number): Claim {
  const end = reader.pos + length;
  const message: Claim = {
    ring: '',
    nodes: [],
    isSlow: false,
    namesDigest: 0,
    acceptsOtherLists: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.ring = reader.string();
        break;
      case 18:
        message.nodes.push(readNodeRun(reader, reader.uint32()));
        break;
      case 24:
        message.isSlow = reader.bool();
        break;
      case 32:
        message.namesDigest = reader.uint32();
        break;
      case 40:
        message.acceptsOtherLists = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The last batch of a node that another has delivered. */
export interface LastBatch {
  nodeId: number;
  run: number;
  taken: number;
}

export const LastBatch = codec('LastBatch', writeLastBatch, readLastBatch, false);

function writeLastBatch(writer: protobuf.Writer, message: LastBatch): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.run !== 0) writer.uint32(16).uint32(message.run);
  if (message.taken !== 0) writer.uint32(24).uint64(whole(message.taken));
}

function readLastBatch(reader: protobuf.Reader, length: number): LastBatch {
  const end = reader.pos + length;
  const message: LastBatch = {
    nodeId: 0,
    run: 0,
    taken: 0,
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
        message.taken = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A gateway's first message on a new backbone ring. */
export interface GatewayState {
  representative: number;
  seq: number;
  nonce: number;
  claim?: Claim;
  nodes: NodeRecord[];
  /** The last backbone ring on which it has merged; 0 if there is none. */
  lastRepresentative: number;
  lastSeq: number;
  /** Its node may have got more from another gateway than `nodes` has. */
  delivered: LastBatch[];
}

export const GatewayState = codec('GatewayState', writeGatewayState, readGatewayState, true);

function writeGatewayState(writer: protobuf.Writer, message: GatewayState): void {
  if (message.representative !== 0) writer.uint32(8).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(16).uint64(whole(message.seq));
  if (message.nonce !== 0) writer.uint32(24).uint32(message.nonce);
  if (message.claim !== undefined) nested(writer.uint32(34), message.claim, writeClaim);
  for (const one of message.nodes) nested(writer.uint32(42), one, writeNodeRecord);
  if (message.lastRepresentative !== 0) writer.uint32(48).uint32(message.lastRepresentative);
  if (message.lastSeq !== 0) writer.uint32(56).uint64(whole(message.lastSeq));
  for (const one of message.delivered) nested(writer.uint32(66), one, writeLastBatch);
}

function readGatewayState(reader: protobuf.Reader, length: number): GatewayState {
  const end = reader.pos + length;
  const message: GatewayState = {
    representative: 0,
    seq: 0,
    nonce: 0,
    nodes: [],
    lastRepresentative: 0,
    lastSeq: 0,
    delivered: [],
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
        message.nonce = reader.uint32();
        break;
      case 34:
        message.claim = readClaim(reader, reader.uint32());
        break;
      case 42:
        message.nodes.push(readNodeRecord(reader, reader.uint32()));
        break;
      case 48:
        message.lastRepresentative = reader.uint32();
        break;
      case 56:
        message.lastSeq = whole(reader.uint64());
        break;
      case 66:
        message.delivered.push(readLastBatch(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The records of nodes whose position the active gateway cannot continue. */
export interface Admission {
  position: Uint8Array;
  nodes: NodeRecord[];
}

export const Admission = codec('Admission', writeAdmission, readAdmission, true);

function writeAdmission(writer: protobuf.Writer, message: Admission): void {
  unlessEmpty(writer, 10, toBytes(message.position, 'Admission.position'));
  for (const one of message.nodes) nested(writer.uint32(18), one, writeNodeRecord);
}

function readAdmission(reader: protobuf.Reader, length: number): Admission {
  const end = reader.pos + length;
  const message: Admission = {
    position: noBytes,
    nodes: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.position = bytesOf(reader);
        break;
      case 18:
        message.nodes.push(readNodeRecord(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Moves admitted nodes from one position to another, at which the state is `state`. */
export interface Welcome {
  from: Uint8Array;
  to: Uint8Array;
  nodeIds: number[];
  state?: Update;
}

export const Welcome = codec('Welcome', writeWelcome, readWelcome, true);

function writeWelcome(writer: protobuf.Writer, message: Welcome): void {
  unlessEmpty(writer, 10, toBytes(message.from, 'Welcome.from'));
  unlessEmpty(writer, 18, toBytes(message.to, 'Welcome.to'));
  if (message.nodeIds.length > 0) {
    writer.uint32(26).fork();
    for (const one of message.nodeIds) writer.uint32(one);
    writer.ldelim();
  }
  if (message.state !== undefined) nested(writer.uint32(34), message.state, writeUpdate);
}

function readWelcome(reader: protobuf.Reader, length: number): Welcome {
  const end = reader.pos + length;
  const message: Welcome = {
    from: noBytes,
    to: noBytes,
    nodeIds: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.from = bytesOf(reader);
        break;
      case 18:
        message.to = bytesOf(reader);
        break;
      case 24:
        message.nodeIds.push(reader.uint32());
        break;
      case 26:
        for (const last = packedEnd(reader); reader.pos < last;) message.nodeIds.push(reader.uint32());
        break;
      case 34:
        message.state = readUpdate(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The backbone ring that a gateway is on. */
export interface BackboneReport {
  representative: number;
  seq: number;
  members: number[];
  rings: number;
  /** The number of nodes that the ring would see leave if it continued with this gateway's log. */
  loss: number;
  /** One of its rings has a node of release 9951e65b. */
  hasOldRelease: boolean;
  /** The rings whose list of wide names differs from the gateway's. */
  otherLists: string[];
}

export const BackboneReport = codec('BackboneReport', writeBackboneReport, readBackboneReport, false);

function writeBackboneReport(writer: protobuf.Writer, message: BackboneReport): void {
  if (message.representative !== 0) writer.uint32(8).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(16).uint64(whole(message.seq));
  if (message.members.length > 0) {
    writer.uint32(26).fork();
    for (const one of message.members) writer.uint32(one);
    writer.ldelim();
  }
  if (message.rings !== 0) writer.uint32(32).uint32(message.rings);
  if (message.loss !== 0) writer.uint32(40).uint32(message.loss);
  if (message.hasOldRelease !== false) writer.uint32(48).bool(message.hasOldRelease);
  for (const one of message.otherLists) writer.uint32(58).string(one);
}

function readBackboneReport(reader: protobuf.Reader, length: number): BackboneReport {
  const end = reader.pos + length;
  const message: BackboneReport = {
    representative: 0,
    seq: 0,
    members: [],
    rings: 0,
    loss: 0,
    hasOldRelease: false,
    otherLists: [],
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
        message.members.push(reader.uint32());
        break;
      case 26:
        for (const last = packedEnd(reader); reader.pos < last;) message.members.push(reader.uint32());
        break;
      case 32:
        message.rings = reader.uint32();
        break;
      case 40:
        message.loss = reader.uint32();
        break;
      case 48:
        message.hasOldRelease = reader.bool();
        break;
      case 58:
        message.otherLists.push(reader.string());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A member's input to the election. */
export interface Report {
  /** The sender's ring when it was sent. */
  ringSeq: number;
  ringsHeard: number;
  /** It has heard that many rings for a while. */
  isSteady: boolean;
  roundTripMs: number;
  isGateway: boolean;
  backbone?: BackboneReport;
  /** rings.wide in its configuration, sorted. */
  wide: string[];
  /** It has recently seen a node of release 9951e65b, so the list in force must stay. */
  holdsList: boolean;
}

export const Report = codec('Report', writeReport, readReport, false);

function writeReport(writer: protobuf.Writer, message: Report): void {
  if (message.ringSeq !== 0) writer.uint32(8).uint64(whole(message.ringSeq));
  if (message.ringsHeard !== 0) writer.uint32(16).uint32(message.ringsHeard);
  if (message.isSteady !== false) writer.uint32(24).bool(message.isSteady);
  if (message.roundTripMs !== 0) writer.uint32(32).uint32(message.roundTripMs);
  if (message.isGateway !== false) writer.uint32(40).bool(message.isGateway);
  if (message.backbone !== undefined) nested(writer.uint32(50), message.backbone, writeBackboneReport);
  for (const one of message.wide) writer.uint32(58).string(one);
  if (message.holdsList !== false) writer.uint32(64).bool(message.holdsList);
}

function readReport(reader: protobuf.Reader, length: number): Report {
  const end = reader.pos + length;
  const message: Report = {
    ringSeq: 0,
    ringsHeard: 0,
    isSteady: false,
    roundTripMs: 0,
    isGateway: false,
    wide: [],
    holdsList: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.ringSeq = whole(reader.uint64());
        break;
      case 16:
        message.ringsHeard = reader.uint32();
        break;
      case 24:
        message.isSteady = reader.bool();
        break;
      case 32:
        message.roundTripMs = reader.uint32();
        break;
      case 40:
        message.isGateway = reader.bool();
        break;
      case 50:
        message.backbone = readBackboneReport(reader, reader.uint32());
        break;
      case 58:
        message.wide.push(reader.string());
        break;
      case 64:
        message.holdsList = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A member's message in the synchronization of its own ring. */
export interface Hello {
  ring: string;
  /** Of the list of wide names. */
  namesDigest: number;
  run: number;
  position: Uint8Array;
  /** The number of its last batch that has come back. */
  taken: number;
  report?: Report;
  /** 0 in release 9951e65b, which lacks the fields below. */
  version: number;
  /** The list of wide names in force, and for how long it has been. */
  names: string[];
  namesAgeMs: number;
}

export const Hello = codec('Hello', writeHello, readHello, true);

function writeHello(writer: protobuf.Writer, message: Hello): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.namesDigest !== 0) writer.uint32(16).uint32(message.namesDigest);
  if (message.run !== 0) writer.uint32(24).uint32(message.run);
  unlessEmpty(writer, 34, toBytes(message.position, 'Hello.position'));
  if (message.taken !== 0) writer.uint32(40).uint64(whole(message.taken));
  if (message.report !== undefined) nested(writer.uint32(50), message.report, writeReport);
  if (message.version !== 0) writer.uint32(56).uint32(message.version);
  for (const one of message.names) writer.uint32(66).string(one);
  if (message.namesAgeMs !== 0) writer.uint32(72).uint64(whole(message.namesAgeMs));
}

function readHello(reader: protobuf.Reader, length: number): Hello {
  const end = reader.pos + length;
  const message: Hello = {
    ring: '',
    namesDigest: 0,
    run: 0,
    position: noBytes,
    taken: 0,
    version: 0,
    names: [],
    namesAgeMs: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.ring = reader.string();
        break;
      case 16:
        message.namesDigest = reader.uint32();
        break;
      case 24:
        message.run = reader.uint32();
        break;
      case 34:
        message.position = bytesOf(reader);
        break;
      case 40:
        message.taken = whole(reader.uint64());
        break;
      case 50:
        message.report = readReport(reader, reader.uint32());
        break;
      case 56:
        message.version = reader.uint32();
        break;
      case 66:
        message.names.push(reader.string());
        break;
      case 72:
        message.namesAgeMs = whole(reader.uint64());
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
