// Generated from control.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

/** One plugin of the node. */
export interface PluginState {
  name: string;
  version: string;
  service: string;
  id: number;
  /** loaded, waiting, running, failed or stopped. */
  state: string;
  /** Exceptions caused by the plugin itself. */
  bugs: number;
  /** The reason why it is isolated. */
  failure?: string;
  clients: number;
  /** Messages received and sent by function number. */
  rx: number[];
  tx: number[];
  /** It is exchanging its state with other nodes, and its requests wait. */
  transferring?: boolean;
}

export const PluginState = codec('PluginState', writePluginState, readPluginState, false);

function writePluginState(writer: protobuf.Writer, message: PluginState): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.version !== '') writer.uint32(18).string(message.version);
  if (message.service !== '') writer.uint32(26).string(message.service);
  if (message.id !== 0) writer.uint32(32).uint32(message.id);
  if (message.state !== '') writer.uint32(42).string(message.state);
  if (message.bugs !== 0) writer.uint32(48).uint64(whole(message.bugs));
  if (message.failure !== undefined) writer.uint32(58).string(message.failure);
  if (message.clients !== 0) writer.uint32(64).uint32(message.clients);
  if (message.rx.length > 0) {
    writer.uint32(74).fork();
    for (const one of message.rx) writer.uint64(whole(one));
    writer.ldelim();
  }
  if (message.tx.length > 0) {
    writer.uint32(82).fork();
    for (const one of message.tx) writer.uint64(whole(one));
    writer.ldelim();
  }
  if (message.transferring !== undefined) writer.uint32(88).bool(message.transferring);
}

function readPluginState(reader: protobuf.Reader, length: number): PluginState {
  const end = reader.pos + length;
  const message: PluginState = {
    name: '',
    version: '',
    service: '',
    id: 0,
    state: '',
    bugs: 0,
    clients: 0,
    rx: [],
    tx: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 18:
        message.version = reader.string();
        break;
      case 26:
        message.service = reader.string();
        break;
      case 32:
        message.id = reader.uint32();
        break;
      case 42:
        message.state = reader.string();
        break;
      case 48:
        message.bugs = whole(reader.uint64());
        break;
      case 58:
        message.failure = reader.string();
        break;
      case 64:
        message.clients = reader.uint32();
        break;
      case 72:
        message.rx.push(whole(reader.uint64()));
        break;
      case 74:
        for (const last = packedEnd(reader); reader.pos < last;) message.rx.push(whole(reader.uint64()));
        break;
      case 80:
        message.tx.push(whole(reader.uint64()));
        break;
      case 82:
        for (const last = packedEnd(reader); reader.pos < last;) message.tx.push(whole(reader.uint64()));
        break;
      case 88:
        message.transferring = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A summary of the node's state. */
export interface StatusReply {
  nodeId: number;
  state: string;
  /** Missing before the first configuration. */
  ringId?: string;
  members: number[];
  rotationMs: number;
  sentPerSecond: number;
  deliveredPerSecond: number;
  retransmittedPerSecond: number;
  tokensPerSecond: number;
  plugins: PluginState[];
  /** Missing from a daemon without window tuning. */
  tuning?: TuningView;
  /** The reason why the ring makes no progress, with the remedy. */
  trouble?: string;
}

export const StatusReply = codec('StatusReply', writeStatusReply, readStatusReply, false);

function writeStatusReply(writer: protobuf.Writer, message: StatusReply): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.state !== '') writer.uint32(18).string(message.state);
  if (message.ringId !== undefined) writer.uint32(26).string(message.ringId);
  if (message.members.length > 0) {
    writer.uint32(34).fork();
    for (const one of message.members) writer.uint32(one);
    writer.ldelim();
  }
  if (!Object.is(message.rotationMs, 0)) writer.uint32(41).double(message.rotationMs);
  if (!Object.is(message.sentPerSecond, 0)) writer.uint32(49).double(message.sentPerSecond);
  if (!Object.is(message.deliveredPerSecond, 0)) writer.uint32(57).double(message.deliveredPerSecond);
  if (!Object.is(message.retransmittedPerSecond, 0)) writer.uint32(65).double(message.retransmittedPerSecond);
  if (!Object.is(message.tokensPerSecond, 0)) writer.uint32(73).double(message.tokensPerSecond);
  for (const one of message.plugins) nested(writer.uint32(82), one, writePluginState);
  if (message.tuning !== undefined) nested(writer.uint32(90), message.tuning, writeTuningView);
  if (message.trouble !== undefined) writer.uint32(98).string(message.trouble);
}

function readStatusReply(reader: protobuf.Reader, length: number): StatusReply {
  const end = reader.pos + length;
  const message: StatusReply = {
    nodeId: 0,
    state: '',
    members: [],
    rotationMs: 0,
    sentPerSecond: 0,
    deliveredPerSecond: 0,
    retransmittedPerSecond: 0,
    tokensPerSecond: 0,
    plugins: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 18:
        message.state = reader.string();
        break;
      case 26:
        message.ringId = reader.string();
        break;
      case 32:
        message.members.push(reader.uint32());
        break;
      case 34:
        for (const last = packedEnd(reader); reader.pos < last;) message.members.push(reader.uint32());
        break;
      case 41:
        message.rotationMs = reader.double();
        break;
      case 49:
        message.sentPerSecond = reader.double();
        break;
      case 57:
        message.deliveredPerSecond = reader.double();
        break;
      case 65:
        message.retransmittedPerSecond = reader.double();
        break;
      case 73:
        message.tokensPerSecond = reader.double();
        break;
      case 82:
        message.plugins.push(readPluginState(reader, reader.uint32()));
        break;
      case 90:
        message.tuning = readTuningView(reader, reader.uint32());
        break;
      case 98:
        message.trouble = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The ring's windows in use, in frames. */
export interface TuningView {
  /** All members agreed on these values; otherwise they are the configured ones. */
  agreed: boolean;
  windowSize: number;
  maxMessages: number;
}

export const TuningView = codec('TuningView', writeTuningView, readTuningView, false);

function writeTuningView(writer: protobuf.Writer, message: TuningView): void {
  if (message.agreed !== false) writer.uint32(8).bool(message.agreed);
  if (message.windowSize !== 0) writer.uint32(16).uint32(message.windowSize);
  if (message.maxMessages !== 0) writer.uint32(24).uint32(message.maxMessages);
}

function readTuningView(reader: protobuf.Reader, length: number): TuningView {
  const end = reader.pos + length;
  const message: TuningView = {
    agreed: false,
    windowSize: 0,
    maxMessages: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.agreed = reader.bool();
        break;
      case 16:
        message.windowSize = reader.uint32();
        break;
      case 24:
        message.maxMessages = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The node's complete state, as JSON. */
export interface DumpReply {
  json: string;
}

export const DumpReply = codec('DumpReply', writeDumpReply, readDumpReply, false);

function writeDumpReply(writer: protobuf.Writer, message: DumpReply): void {
  if (message.json !== '') writer.uint32(10).string(message.json);
}

function readDumpReply(reader: protobuf.Reader, length: number): DumpReply {
  const end = reader.pos + length;
  const message: DumpReply = {
    json: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.json = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LoadRequest {
  /** As in "service { name: ... }". */
  specifier: string;
  /** The user's working directory, against which paths are resolved first. */
  typedIn?: string;
}

export const LoadRequest = codec('LoadRequest', writeLoadRequest, readLoadRequest, false);

function writeLoadRequest(writer: protobuf.Writer, message: LoadRequest): void {
  if (message.specifier !== '') writer.uint32(10).string(message.specifier);
  if (message.typedIn !== undefined) writer.uint32(18).string(message.typedIn);
}

function readLoadRequest(reader: protobuf.Reader, length: number): LoadRequest {
  const end = reader.pos + length;
  const message: LoadRequest = {
    specifier: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.specifier = reader.string();
        break;
      case 18:
        message.typedIn = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface AcceptLossRequest {
  service: string;
  /** Among states of different clusters, keeps that of this node. */
  keep: boolean;
}

export const AcceptLossRequest = codec('AcceptLossRequest', writeAcceptLossRequest, readAcceptLossRequest, false);

function writeAcceptLossRequest(writer: protobuf.Writer, message: AcceptLossRequest): void {
  if (message.service !== '') writer.uint32(10).string(message.service);
  if (message.keep !== false) writer.uint32(16).bool(message.keep);
}

function readAcceptLossRequest(reader: protobuf.Reader, length: number): AcceptLossRequest {
  const end = reader.pos + length;
  const message: AcceptLossRequest = {
    service: '',
    keep: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.service = reader.string();
        break;
      case 16:
        message.keep = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface ServiceRequest {
  /** The name of the service. */
  service: string;
  /** restart: reads the plugin's file again first. */
  fresh: boolean;
}

export const ServiceRequest = codec('ServiceRequest', writeServiceRequest, readServiceRequest, false);

function writeServiceRequest(writer: protobuf.Writer, message: ServiceRequest): void {
  if (message.service !== '') writer.uint32(10).string(message.service);
  if (message.fresh !== false) writer.uint32(16).bool(message.fresh);
}

function readServiceRequest(reader: protobuf.Reader, length: number): ServiceRequest {
  const end = reader.pos + length;
  const message: ServiceRequest = {
    service: '',
    fresh: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.service = reader.string();
        break;
      case 16:
        message.fresh = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The result of a command, or the reason why it failed. A failed command also has an error code in the header. */
export interface TextReply {
  text: string;
}

export const TextReply = codec('TextReply', writeTextReply, readTextReply, false);

function writeTextReply(writer: protobuf.Writer, message: TextReply): void {
  if (message.text !== '') writer.uint32(10).string(message.text);
}

function readTextReply(reader: protobuf.Reader, length: number): TextReply {
  const end = reader.pos + length;
  const message: TextReply = {
    text: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.text = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A node that is configured or known to votequorum, from this node's point of view. */
export interface NodeView {
  nodeId: number;
  name?: string;
  /** By link. */
  addresses: string[];
  /** This node. */
  local: boolean;
  /** On the ring of the last regular configuration. */
  member: boolean;
  /** Missing without votequorum. */
  votes?: number;
}

export const NodeView = codec('NodeView', writeNodeView, readNodeView, false);

function writeNodeView(writer: protobuf.Writer, message: NodeView): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.name !== undefined) writer.uint32(18).string(message.name);
  for (const one of message.addresses) writer.uint32(26).string(one);
  if (message.local !== false) writer.uint32(32).bool(message.local);
  if (message.member !== false) writer.uint32(40).bool(message.member);
  if (message.votes !== undefined) writer.uint32(48).uint32(message.votes);
}

function readNodeView(reader: protobuf.Reader, length: number): NodeView {
  const end = reader.pos + length;
  const message: NodeView = {
    nodeId: 0,
    addresses: [],
    local: false,
    member: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 18:
        message.name = reader.string();
        break;
      case 26:
        message.addresses.push(reader.string());
        break;
      case 32:
        message.local = reader.bool();
        break;
      case 40:
        message.member = reader.bool();
        break;
      case 48:
        message.votes = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The quorum device of this node. */
export interface QdeviceView {
  name: string;
  votes: number;
  alive: boolean;
  castsVote: boolean;
  masterWins: boolean;
}

export const QdeviceView = codec('QdeviceView', writeQdeviceView, readQdeviceView, false);

function writeQdeviceView(writer: protobuf.Writer, message: QdeviceView): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.votes !== 0) writer.uint32(16).uint32(message.votes);
  if (message.alive !== false) writer.uint32(24).bool(message.alive);
  if (message.castsVote !== false) writer.uint32(32).bool(message.castsVote);
  if (message.masterWins !== false) writer.uint32(40).bool(message.masterWins);
}

function readQdeviceView(reader: protobuf.Reader, length: number): QdeviceView {
  const end = reader.pos + length;
  const message: QdeviceView = {
    name: '',
    votes: 0,
    alive: false,
    castsVote: false,
    masterWins: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 16:
        message.votes = reader.uint32();
        break;
      case 24:
        message.alive = reader.bool();
        break;
      case 32:
        message.castsVote = reader.bool();
        break;
      case 40:
        message.masterWins = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface QuorumView {
  /** corosync_votequorum, or none: then the node is always quorate and the numbers are 0. */
  provider: string;
  quorate: boolean;
  /** Votes needed. */
  needed: number;
  totalVotes: number;
  expectedVotes: number;
  highestExpected: number;
  /** As corosync-quorumtool names them: 2Node, Quorate, WaitForAll ... */
  flags: string[];
  waitingForAll: boolean;
  qdevice?: QdeviceView;
}

export const QuorumView = codec('QuorumView', writeQuorumView, readQuorumView, false);

function writeQuorumView(writer: protobuf.Writer, message: QuorumView): void {
  if (message.provider !== '') writer.uint32(10).string(message.provider);
  if (message.quorate !== false) writer.uint32(16).bool(message.quorate);
  if (message.needed !== 0) writer.uint32(24).uint32(message.needed);
  if (message.totalVotes !== 0) writer.uint32(32).uint32(message.totalVotes);
  if (message.expectedVotes !== 0) writer.uint32(40).uint32(message.expectedVotes);
  if (message.highestExpected !== 0) writer.uint32(48).uint32(message.highestExpected);
  for (const one of message.flags) writer.uint32(58).string(one);
  if (message.waitingForAll !== false) writer.uint32(64).bool(message.waitingForAll);
  if (message.qdevice !== undefined) nested(writer.uint32(74), message.qdevice, writeQdeviceView);
}

function readQuorumView(reader: protobuf.Reader, length: number): QuorumView {
  const end = reader.pos + length;
  const message: QuorumView = {
    provider: '',
    quorate: false,
    needed: 0,
    totalVotes: 0,
    expectedVotes: 0,
    highestExpected: 0,
    flags: [],
    waitingForAll: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.provider = reader.string();
        break;
      case 16:
        message.quorate = reader.bool();
        break;
      case 24:
        message.needed = reader.uint32();
        break;
      case 32:
        message.totalVotes = reader.uint32();
        break;
      case 40:
        message.expectedVotes = reader.uint32();
        break;
      case 48:
        message.highestExpected = reader.uint32();
        break;
      case 58:
        message.flags.push(reader.string());
        break;
      case 64:
        message.waitingForAll = reader.bool();
        break;
      case 74:
        message.qdevice = readQdeviceView(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LinkView {
  link: number;
  transport: string;
  /** Of this node. */
  address: string;
  port: number;
  /** The number of other nodes reachable over this link, and of all other nodes. */
  reached: number;
  others: number;
  /** The encryption of its packets: cipher/hash, or none. Missing from a daemon without encryption. */
  sealing?: string;
  /** With knet, the other nodes. */
  hosts: LinkHostView[];
}

export const LinkView = codec('LinkView', writeLinkView, readLinkView, false);

function writeLinkView(writer: protobuf.Writer, message: LinkView): void {
  if (message.link !== 0) writer.uint32(8).uint32(message.link);
  if (message.transport !== '') writer.uint32(18).string(message.transport);
  if (message.address !== '') writer.uint32(26).string(message.address);
  if (message.port !== 0) writer.uint32(32).uint32(message.port);
  if (message.reached !== 0) writer.uint32(40).uint32(message.reached);
  if (message.others !== 0) writer.uint32(48).uint32(message.others);
  if (message.sealing !== undefined) writer.uint32(58).string(message.sealing);
  for (const one of message.hosts) nested(writer.uint32(66), one, writeLinkHostView);
}

function readLinkView(reader: protobuf.Reader, length: number): LinkView {
  const end = reader.pos + length;
  const message: LinkView = {
    link: 0,
    transport: '',
    address: '',
    port: 0,
    reached: 0,
    others: 0,
    hosts: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.link = reader.uint32();
        break;
      case 18:
        message.transport = reader.string();
        break;
      case 26:
        message.address = reader.string();
        break;
      case 32:
        message.port = reader.uint32();
        break;
      case 40:
        message.reached = reader.uint32();
        break;
      case 48:
        message.others = reader.uint32();
        break;
      case 58:
        message.sealing = reader.string();
        break;
      case 66:
        message.hosts.push(readLinkHostView(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A link to one other node. */
export interface LinkHostView {
  nodeId: number;
  up: boolean;
  /** Messages to the node currently use this link. */
  used: boolean;
  /** The maximum payload of a packet, in bytes. */
  mtu: number;
  latencyUs: number;
}

export const LinkHostView = codec('LinkHostView', writeLinkHostView, readLinkHostView, false);

function writeLinkHostView(writer: protobuf.Writer, message: LinkHostView): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.up !== false) writer.uint32(16).bool(message.up);
  if (message.used !== false) writer.uint32(24).bool(message.used);
  if (message.mtu !== 0) writer.uint32(32).uint32(message.mtu);
  if (message.latencyUs !== 0) writer.uint32(40).uint32(message.latencyUs);
}

function readLinkHostView(reader: protobuf.Reader, length: number): LinkHostView {
  const end = reader.pos + length;
  const message: LinkHostView = {
    nodeId: 0,
    up: false,
    used: false,
    mtu: 0,
    latencyUs: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 16:
        message.up = reader.bool();
        break;
      case 24:
        message.used = reader.bool();
        break;
      case 32:
        message.mtu = reader.uint32();
        break;
      case 40:
        message.latencyUs = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A connection of a program to a service. */
export interface ClientView {
  id: number;
  service: string;
  pid: number;
  /** The process name. */
  program: string;
  /** The CPG group, if any. */
  group?: string;
  requests: number;
  events: number;
  /** Requests that were delayed or rejected by flow control. */
  delayed: number;
  /** Events that wait for the client to read. */
  queued: number;
}

export const ClientView = codec('ClientView', writeClientView, readClientView, false);

function writeClientView(writer: protobuf.Writer, message: ClientView): void {
  if (message.id !== 0) writer.uint32(8).uint32(message.id);
  if (message.service !== '') writer.uint32(18).string(message.service);
  if (message.pid !== 0) writer.uint32(24).uint32(message.pid);
  if (message.program !== '') writer.uint32(34).string(message.program);
  if (message.group !== undefined) writer.uint32(42).string(message.group);
  if (message.requests !== 0) writer.uint32(48).uint64(whole(message.requests));
  if (message.events !== 0) writer.uint32(56).uint64(whole(message.events));
  if (message.delayed !== 0) writer.uint32(64).uint64(whole(message.delayed));
  if (message.queued !== 0) writer.uint32(72).uint32(message.queued);
}

function readClientView(reader: protobuf.Reader, length: number): ClientView {
  const end = reader.pos + length;
  const message: ClientView = {
    id: 0,
    service: '',
    pid: 0,
    program: '',
    requests: 0,
    events: 0,
    delayed: 0,
    queued: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.id = reader.uint32();
        break;
      case 18:
        message.service = reader.string();
        break;
      case 24:
        message.pid = reader.uint32();
        break;
      case 34:
        message.program = reader.string();
        break;
      case 42:
        message.group = reader.string();
        break;
      case 48:
        message.requests = whole(reader.uint64());
        break;
      case 56:
        message.events = whole(reader.uint64());
        break;
      case 64:
        message.delayed = whole(reader.uint64());
        break;
      case 72:
        message.queued = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A group of CPG, cluster-wide. */
export interface GroupView {
  name: string;
  processes: number;
  nodes: number[];
}

export const GroupView = codec('GroupView', writeGroupView, readGroupView, false);

function writeGroupView(writer: protobuf.Writer, message: GroupView): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.processes !== 0) writer.uint32(16).uint32(message.processes);
  if (message.nodes.length > 0) {
    writer.uint32(26).fork();
    for (const one of message.nodes) writer.uint32(one);
    writer.ldelim();
  }
}

function readGroupView(reader: protobuf.Reader, length: number): GroupView {
  const end = reader.pos + length;
  const message: GroupView = {
    name: '',
    processes: 0,
    nodes: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 16:
        message.processes = reader.uint32();
        break;
      case 24:
        message.nodes.push(reader.uint32());
        break;
      case 26:
        for (const last = packedEnd(reader); reader.pos < last;) message.nodes.push(reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The last regular configuration. */
export interface ChangeView {
  /** Milliseconds since 1970. */
  timeMs: number;
  joined: number[];
  left: number[];
  /** Regular configurations since the start, this one included. */
  count: number;
  /** The reasons why nodes left; empty from older daemons. */
  departures: DepartureView[];
}

export const ChangeView = codec('ChangeView', writeChangeView, readChangeView, false);

function writeChangeView(writer: protobuf.Writer, message: ChangeView): void {
  if (!Object.is(message.timeMs, 0)) writer.uint32(9).double(message.timeMs);
  if (message.joined.length > 0) {
    writer.uint32(18).fork();
    for (const one of message.joined) writer.uint32(one);
    writer.ldelim();
  }
  if (message.left.length > 0) {
    writer.uint32(26).fork();
    for (const one of message.left) writer.uint32(one);
    writer.ldelim();
  }
  if (message.count !== 0) writer.uint32(32).uint32(message.count);
  for (const one of message.departures) nested(writer.uint32(42), one, writeDepartureView);
}

function readChangeView(reader: protobuf.Reader, length: number): ChangeView {
  const end = reader.pos + length;
  const message: ChangeView = {
    timeMs: 0,
    joined: [],
    left: [],
    count: 0,
    departures: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 9:
        message.timeMs = reader.double();
        break;
      case 16:
        message.joined.push(reader.uint32());
        break;
      case 18:
        for (const last = packedEnd(reader); reader.pos < last;) message.joined.push(reader.uint32());
        break;
      case 24:
        message.left.push(reader.uint32());
        break;
      case 26:
        for (const last = packedEnd(reader); reader.pos < last;) message.left.push(reader.uint32());
        break;
      case 32:
        message.count = reader.uint32();
        break;
      case 42:
        message.departures.push(readDepartureView(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface DepartureView {
  nodeId: number;
  why: string;
}

export const DepartureView = codec('DepartureView', writeDepartureView, readDepartureView, false);

function writeDepartureView(writer: protobuf.Writer, message: DepartureView): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.why !== '') writer.uint32(18).string(message.why);
}

function readDepartureView(reader: protobuf.Reader, length: number): DepartureView {
  const end = reader.pos + length;
  const message: DepartureView = {
    nodeId: 0,
    why: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 18:
        message.why = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Since the start. */
export interface TotalsView {
  sent: number;
  delivered: number;
  /** Frames retransmitted for other nodes, and retransmissions requested by this node. */
  retransmitted: number;
  retransmitRequests: number;
  tokens: number;
  tokensLost: number;
  bytesSent: number;
  bytesReceived: number;
  /** Datagrams that could not be sent, and received ones that were dropped. */
  sendErrors: number;
  dropped: number;
}

export const TotalsView = codec('TotalsView', writeTotalsView, readTotalsView, false);

function writeTotalsView(writer: protobuf.Writer, message: TotalsView): void {
  if (message.sent !== 0) writer.uint32(8).uint64(whole(message.sent));
  if (message.delivered !== 0) writer.uint32(16).uint64(whole(message.delivered));
  if (message.retransmitted !== 0) writer.uint32(24).uint64(whole(message.retransmitted));
  if (message.retransmitRequests !== 0) writer.uint32(32).uint64(whole(message.retransmitRequests));
  if (message.tokens !== 0) writer.uint32(40).uint64(whole(message.tokens));
  if (message.tokensLost !== 0) writer.uint32(48).uint64(whole(message.tokensLost));
  if (message.bytesSent !== 0) writer.uint32(56).uint64(whole(message.bytesSent));
  if (message.bytesReceived !== 0) writer.uint32(64).uint64(whole(message.bytesReceived));
  if (message.sendErrors !== 0) writer.uint32(72).uint64(whole(message.sendErrors));
  if (message.dropped !== 0) writer.uint32(80).uint64(whole(message.dropped));
}

function readTotalsView(reader: protobuf.Reader, length: number): TotalsView {
  const end = reader.pos + length;
  const message: TotalsView = {
    sent: 0,
    delivered: 0,
    retransmitted: 0,
    retransmitRequests: 0,
    tokens: 0,
    tokensLost: 0,
    bytesSent: 0,
    bytesReceived: 0,
    sendErrors: 0,
    dropped: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.sent = whole(reader.uint64());
        break;
      case 16:
        message.delivered = whole(reader.uint64());
        break;
      case 24:
        message.retransmitted = whole(reader.uint64());
        break;
      case 32:
        message.retransmitRequests = whole(reader.uint64());
        break;
      case 40:
        message.tokens = whole(reader.uint64());
        break;
      case 48:
        message.tokensLost = whole(reader.uint64());
        break;
      case 56:
        message.bytesSent = whole(reader.uint64());
        break;
      case 64:
        message.bytesReceived = whole(reader.uint64());
        break;
      case 72:
        message.sendErrors = whole(reader.uint64());
        break;
      case 80:
        message.dropped = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** This node's failure detection. */
export interface FailoverView {
  /** totem.host_timeout of this node; 0 if it is not set. */
  hostTimeoutMs: number;
  /** Why the ring has no leases although host_timeout is set. */
  refusal?: string;
  /** The other members of the ring. */
  members: WatchView[];
  /** The duration of the ring's leases, which is the longest host_timeout of its members; 0: the ring has none. */
  leaseMs: number;
  /** token + consensus: the time after which a silent node is excluded if the ring has no leases. */
  timeoutsMs: number;
  /** A killed daemon is detected at once. */
  detectsExits: boolean;
}

export const FailoverView = codec('FailoverView', writeFailoverView, readFailoverView, false);

function writeFailoverView(writer: protobuf.Writer, message: FailoverView): void {
  if (message.hostTimeoutMs !== 0) writer.uint32(8).uint32(message.hostTimeoutMs);
  if (message.refusal !== undefined) writer.uint32(18).string(message.refusal);
  for (const one of message.members) nested(writer.uint32(26), one, writeWatchView);
  if (message.leaseMs !== 0) writer.uint32(32).uint32(message.leaseMs);
  if (message.timeoutsMs !== 0) writer.uint32(40).uint32(message.timeoutsMs);
  if (message.detectsExits !== false) writer.uint32(48).bool(message.detectsExits);
}

function readFailoverView(reader: protobuf.Reader, length: number): FailoverView {
  const end = reader.pos + length;
  const message: FailoverView = {
    hostTimeoutMs: 0,
    members: [],
    leaseMs: 0,
    timeoutsMs: 0,
    detectsExits: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.hostTimeoutMs = reader.uint32();
        break;
      case 18:
        message.refusal = reader.string();
        break;
      case 26:
        message.members.push(readWatchView(reader, reader.uint32()));
        break;
      case 32:
        message.leaseMs = reader.uint32();
        break;
      case 40:
        message.timeoutsMs = reader.uint32();
        break;
      case 48:
        message.detectsExits = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface WatchView {
  nodeId: number;
  /** This node has a liveness connection to its daemon, and so detects at once when that is killed. */
  process: boolean;
  /** It answers lease requests. */
  host: boolean;
  /** It leaves the ring in time if it is isolated, so that the others need not wait for timeouts. */
  givesUp: boolean;
  /** Of lease packets. */
  roundTripMs?: number;
}

export const WatchView = codec('WatchView', writeWatchView, readWatchView, false);

function writeWatchView(writer: protobuf.Writer, message: WatchView): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.process !== false) writer.uint32(16).bool(message.process);
  if (message.host !== false) writer.uint32(24).bool(message.host);
  if (message.givesUp !== false) writer.uint32(32).bool(message.givesUp);
  if (message.roundTripMs !== undefined) writer.uint32(41).double(message.roundTripMs);
}

function readWatchView(reader: protobuf.Reader, length: number): WatchView {
  const end = reader.pos + length;
  const message: WatchView = {
    nodeId: 0,
    process: false,
    host: false,
    givesUp: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 16:
        message.process = reader.bool();
        break;
      case 24:
        message.host = reader.bool();
        break;
      case 32:
        message.givesUp = reader.bool();
        break;
      case 41:
        message.roundTripMs = reader.double();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The ring node that a satellite is connected to, or was last. */
export interface ParentView {
  nodeId: number;
  address: string;
  /** live, seeking, moving or leaving. */
  state: string;
}

export const ParentView = codec('ParentView', writeParentView, readParentView, false);

function writeParentView(writer: protobuf.Writer, message: ParentView): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.address !== '') writer.uint32(18).string(message.address);
  if (message.state !== '') writer.uint32(26).string(message.state);
}

function readParentView(reader: protobuf.Reader, length: number): ParentView {
  const end = reader.pos + length;
  const message: ParentView = {
    nodeId: 0,
    address: '',
    state: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeId = reader.uint32();
        break;
      case 18:
        message.address = reader.string();
        break;
      case 26:
        message.state = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Satellites of the cluster, as a ring node knows them. */
export interface SatellitesView {
  /** Connected to this node. */
  own: number;
  attached: number;
  /** Without a parent at the moment. */
  orphaned: number;
}

export const SatellitesView = codec('SatellitesView', writeSatellitesView, readSatellitesView, false);

function writeSatellitesView(writer: protobuf.Writer, message: SatellitesView): void {
  if (message.own !== 0) writer.uint32(8).uint32(message.own);
  if (message.attached !== 0) writer.uint32(16).uint32(message.attached);
  if (message.orphaned !== 0) writer.uint32(24).uint32(message.orphaned);
}

function readSatellitesView(reader: protobuf.Reader, length: number): SatellitesView {
  const end = reader.pos + length;
  const message: SatellitesView = {
    own: 0,
    attached: 0,
    orphaned: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.own = reader.uint32();
        break;
      case 16:
        message.attached = reader.uint32();
        break;
      case 24:
        message.orphaned = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** One ring of a cluster with several. */
export interface RingView {
  name: string;
  /** local (this node's), connected, heard (it replies to probes but is not on the backbone) or unreachable. */
  state: string;
  /** Its nodes that take part in wide groups on this side. */
  nodes: number[];
  gateways: number[];
  /** Its nodes on this side have their ring's quorum. */
  quorate: boolean;
  /** Its processes in wide groups. */
  processes: number;
  /** Missing if no ring section names it. */
  votes?: number;
  /** From this node; missing for its own ring and for one that does not reply. */
  roundTripMs?: number;
  /** Its backlog holds back the senders of all rings. Only gateways know that. */
  slow: boolean;
}

export const RingView = codec('RingView', writeRingView, readRingView, false);

function writeRingView(writer: protobuf.Writer, message: RingView): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.state !== '') writer.uint32(18).string(message.state);
  if (message.nodes.length > 0) {
    writer.uint32(26).fork();
    for (const one of message.nodes) writer.uint32(one);
    writer.ldelim();
  }
  if (message.gateways.length > 0) {
    writer.uint32(34).fork();
    for (const one of message.gateways) writer.uint32(one);
    writer.ldelim();
  }
  if (message.quorate !== false) writer.uint32(40).bool(message.quorate);
  if (message.processes !== 0) writer.uint32(48).uint32(message.processes);
  if (message.votes !== undefined) writer.uint32(56).uint32(message.votes);
  if (message.roundTripMs !== undefined) writer.uint32(65).double(message.roundTripMs);
  if (message.slow !== false) writer.uint32(72).bool(message.slow);
}

function readRingView(reader: protobuf.Reader, length: number): RingView {
  const end = reader.pos + length;
  const message: RingView = {
    name: '',
    state: '',
    nodes: [],
    gateways: [],
    quorate: false,
    processes: 0,
    slow: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 18:
        message.state = reader.string();
        break;
      case 24:
        message.nodes.push(reader.uint32());
        break;
      case 26:
        for (const last = packedEnd(reader); reader.pos < last;) message.nodes.push(reader.uint32());
        break;
      case 32:
        message.gateways.push(reader.uint32());
        break;
      case 34:
        for (const last = packedEnd(reader); reader.pos < last;) message.gateways.push(reader.uint32());
        break;
      case 40:
        message.quorate = reader.bool();
        break;
      case 48:
        message.processes = reader.uint32();
        break;
      case 56:
        message.votes = reader.uint32();
        break;
      case 65:
        message.roundTripMs = reader.double();
        break;
      case 72:
        message.slow = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The votes of the rings on this side. A ring counts only where it is quorate, so a split ring counts once. */
export interface MajorityView {
  hasMajority: boolean;
  votes: number;
  needed: number;
  total: number;
}

export const MajorityView = codec('MajorityView', writeMajorityView, readMajorityView, false);

function writeMajorityView(writer: protobuf.Writer, message: MajorityView): void {
  if (message.hasMajority !== false) writer.uint32(8).bool(message.hasMajority);
  if (message.votes !== 0) writer.uint32(16).uint32(message.votes);
  if (message.needed !== 0) writer.uint32(24).uint32(message.needed);
  if (message.total !== 0) writer.uint32(32).uint32(message.total);
}

function readMajorityView(reader: protobuf.Reader, length: number): MajorityView {
  const end = reader.pos + length;
  const message: MajorityView = {
    hasMajority: false,
    votes: 0,
    needed: 0,
    total: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.hasMajority = reader.bool();
        break;
      case 16:
        message.votes = reader.uint32();
        break;
      case 24:
        message.needed = reader.uint32();
        break;
      case 32:
        message.total = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The ring of gateways. */
export interface BackboneView {
  members: number[];
  rotationMs: number;
  tokenTimeoutMs: number;
  /** This counter and the next begin when the node becomes a gateway. */
  retransmitted: number;
  tokensLost: number;
}

export const BackboneView = codec('BackboneView', writeBackboneView, readBackboneView, false);

function writeBackboneView(writer: protobuf.Writer, message: BackboneView): void {
  if (message.members.length > 0) {
    writer.uint32(10).fork();
    for (const one of message.members) writer.uint32(one);
    writer.ldelim();
  }
  if (!Object.is(message.rotationMs, 0)) writer.uint32(17).double(message.rotationMs);
  if (message.tokenTimeoutMs !== 0) writer.uint32(24).uint32(message.tokenTimeoutMs);
  if (message.retransmitted !== 0) writer.uint32(32).uint64(whole(message.retransmitted));
  if (message.tokensLost !== 0) writer.uint32(40).uint64(whole(message.tokensLost));
}

function readBackboneView(reader: protobuf.Reader, length: number): BackboneView {
  const end = reader.pos + length;
  const message: BackboneView = {
    members: [],
    rotationMs: 0,
    tokenTimeoutMs: 0,
    retransmitted: 0,
    tokensLost: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.members.push(reader.uint32());
        break;
      case 10:
        for (const last = packedEnd(reader); reader.pos < last;) message.members.push(reader.uint32());
        break;
      case 17:
        message.rotationMs = reader.double();
        break;
      case 24:
        message.tokenTimeoutMs = reader.uint32();
        break;
      case 32:
        message.retransmitted = whole(reader.uint64());
        break;
      case 40:
        message.tokensLost = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A congested line, for which the senders of wide messages wait. */
export interface LineLimitView {
  /** The names of the sending rings. */
  from: string[];
  to: string;
  /** The rate of the backbone's frames that arrive. */
  bitsPerSecond: number;
}

export const LineLimitView = codec('LineLimitView', writeLineLimitView, readLineLimitView, false);

function writeLineLimitView(writer: protobuf.Writer, message: LineLimitView): void {
  for (const one of message.from) writer.uint32(10).string(one);
  if (message.to !== '') writer.uint32(18).string(message.to);
  if (message.bitsPerSecond !== 0) writer.uint32(24).uint64(whole(message.bitsPerSecond));
}

function readLineLimitView(reader: protobuf.Reader, length: number): LineLimitView {
  const end = reader.pos + length;
  const message: LineLimitView = {
    from: [],
    to: '',
    bitsPerSecond: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.from.push(reader.string());
        break;
      case 18:
        message.to = reader.string();
        break;
      case 24:
        message.bitsPerSecond = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LineLimitsView {
  /** The slowest first. */
  lines: LineLimitView[];
}

export const LineLimitsView = codec('LineLimitsView', writeLineLimitsView, readLineLimitsView, false);

function writeLineLimitsView(writer: protobuf.Writer, message: LineLimitsView): void {
  for (const one of message.lines) nested(writer.uint32(10), one, writeLineLimitView);
}

function readLineLimitsView(reader: protobuf.Reader, length: number): LineLimitsView {
  const end = reader.pos + length;
  const message: LineLimitsView = {
    lines: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.lines.push(readLineLimitView(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Wide messages in transit. */
export interface BacklogView {
  /** Sent by this node and not delivered yet. */
  nodeBytes: number;
  /** Sent by this ring and not delivered yet. */
  outgoingBytes: number;
  /** On a gateway: ordered by the backbone, and not yet delivered on this ring. */
  incomingBytes: number;
}

export const BacklogView = codec('BacklogView', writeBacklogView, readBacklogView, false);

function writeBacklogView(writer: protobuf.Writer, message: BacklogView): void {
  if (message.nodeBytes !== 0) writer.uint32(8).uint64(whole(message.nodeBytes));
  if (message.outgoingBytes !== 0) writer.uint32(16).uint64(whole(message.outgoingBytes));
  if (message.incomingBytes !== 0) writer.uint32(24).uint64(whole(message.incomingBytes));
}

function readBacklogView(reader: protobuf.Reader, length: number): BacklogView {
  const end = reader.pos + length;
  const message: BacklogView = {
    nodeBytes: 0,
    outgoingBytes: 0,
    incomingBytes: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodeBytes = whole(reader.uint64());
        break;
      case 16:
        message.outgoingBytes = whole(reader.uint64());
        break;
      case 24:
        message.incomingBytes = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A node that is kept off the backbone, or that keeps this one off. */
export interface RefusedPeerView {
  /** With the cause "key", the id and the ring are not authenticated. */
  nodeId: number;
  ring: string;
  address: string;
  /** key, cluster name, wide groups, node id, ring name, or refused by peer. */
  cause: string;
  /** The explanation, with the remedy. */
  text: string;
}

export const RefusedPeerView = codec('RefusedPeerView', writeRefusedPeerView, readRefusedPeerView, false);

function writeRefusedPeerView(writer: protobuf.Writer, message: RefusedPeerView): void {
  if (message.nodeId !== 0) writer.uint32(8).uint32(message.nodeId);
  if (message.ring !== '') writer.uint32(18).string(message.ring);
  if (message.address !== '') writer.uint32(26).string(message.address);
  if (message.cause !== '') writer.uint32(34).string(message.cause);
  if (message.text !== '') writer.uint32(42).string(message.text);
}

function readRefusedPeerView(reader: protobuf.Reader, length: number): RefusedPeerView {
  const end = reader.pos + length;
  const message: RefusedPeerView = {
    nodeId: 0,
    ring: '',
    address: '',
    cause: '',
    text: '',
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
      case 26:
        message.address = reader.string();
        break;
      case 34:
        message.cause = reader.string();
        break;
      case 42:
        message.text = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The rings of the cluster as one node sees them. */
export interface RingsView {
  /** The name of this node's ring. */
  ring: string;
  nodeId: number;
  /** member, standby or active; the last two are gateways. */
  role: string;
  /** connected, alone (this ring has no gateway), or waiting (wide messages are held during a change). */
  state: string;
  /** The active gateway of this ring; 0 if there is none. */
  activeGateway: number;
  /** rings.wide. */
  wide: string[];
  /** By name. */
  rings: RingView[];
  /** Missing if the configuration does not list the rings. */
  majority?: MajorityView;
  /** Only on a gateway. */
  backbone?: BackboneView;
  backlog?: BacklogView;
  refused: RefusedPeerView[];
  /** Each names a problem and its remedy. */
  warnings: string[];
  /** Wide messages since the daemon started. */
  sent: number;
  delivered: number;
  /** Missing while no line limits the rate. */
  limit?: LineLimitsView;
}

export const RingsView = codec('RingsView', writeRingsView, readRingsView, false);

function writeRingsView(writer: protobuf.Writer, message: RingsView): void {
  if (message.ring !== '') writer.uint32(10).string(message.ring);
  if (message.nodeId !== 0) writer.uint32(16).uint32(message.nodeId);
  if (message.role !== '') writer.uint32(26).string(message.role);
  if (message.state !== '') writer.uint32(34).string(message.state);
  if (message.activeGateway !== 0) writer.uint32(40).uint32(message.activeGateway);
  for (const one of message.wide) writer.uint32(50).string(one);
  for (const one of message.rings) nested(writer.uint32(58), one, writeRingView);
  if (message.majority !== undefined) nested(writer.uint32(66), message.majority, writeMajorityView);
  if (message.backbone !== undefined) nested(writer.uint32(74), message.backbone, writeBackboneView);
  if (message.backlog !== undefined) nested(writer.uint32(82), message.backlog, writeBacklogView);
  for (const one of message.refused) nested(writer.uint32(90), one, writeRefusedPeerView);
  for (const one of message.warnings) writer.uint32(98).string(one);
  if (message.sent !== 0) writer.uint32(104).uint64(whole(message.sent));
  if (message.delivered !== 0) writer.uint32(112).uint64(whole(message.delivered));
  if (message.limit !== undefined) nested(writer.uint32(162), message.limit, writeLineLimitsView);
}

function readRingsView(reader: protobuf.Reader, length: number): RingsView {
  const end = reader.pos + length;
  const message: RingsView = {
    ring: '',
    nodeId: 0,
    role: '',
    state: '',
    activeGateway: 0,
    wide: [],
    rings: [],
    refused: [],
    warnings: [],
    sent: 0,
    delivered: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.ring = reader.string();
        break;
      case 16:
        message.nodeId = reader.uint32();
        break;
      case 26:
        message.role = reader.string();
        break;
      case 34:
        message.state = reader.string();
        break;
      case 40:
        message.activeGateway = reader.uint32();
        break;
      case 50:
        message.wide.push(reader.string());
        break;
      case 58:
        message.rings.push(readRingView(reader, reader.uint32()));
        break;
      case 66:
        message.majority = readMajorityView(reader, reader.uint32());
        break;
      case 74:
        message.backbone = readBackboneView(reader, reader.uint32());
        break;
      case 82:
        message.backlog = readBacklogView(reader, reader.uint32());
        break;
      case 90:
        message.refused.push(readRefusedPeerView(reader, reader.uint32()));
        break;
      case 98:
        message.warnings.push(reader.string());
        break;
      case 104:
        message.sent = whole(reader.uint64());
        break;
      case 112:
        message.delivered = whole(reader.uint64());
        break;
      case 162:
        message.limit = readLineLimitsView(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface OverviewReply {
  status?: StatusReply;
  version: string;
  clusterName: string;
  configFile: string;
  /** Milliseconds since 1970. */
  startedMs: number;
  nowMs: number;
  nodes: NodeView[];
  quorum?: QuorumView;
  links: LinkView[];
  clients: ClientView[];
  groups: GroupView[];
  lastChange?: ChangeView;
  totals?: TotalsView;
  /** Milliseconds since the last token; missing before the first. */
  tokenAgeMs?: number;
  /** The configured token timeout. */
  tokenTimeoutMs: number;
  /** Consecutive failed attempts to form a ring. */
  continuousGather: number;
  messagesWaiting: number;
  logLinesLost: number;
  /** The current error of a log target, with the remedy; missing while all targets work. */
  logFailure?: string;
  /** The reason why the state directory cannot be written; missing while it can. */
  storeFailure?: string;
  /** Missing from a daemon that has only timeouts. */
  failover?: FailoverView;
  /** Milliseconds from the previous ring's last token until services were synchronized; missing before the second ring. */
  changeTookMs?: number;
  /** The node is a satellite: ring, members and quorum are its parent's. */
  parent?: ParentView;
  /** Missing on a node that accepts no satellites. */
  satellites?: SatellitesView;
  /** This field and the next are missing from older daemons. */
  keys?: KeysView;
  rejected?: RejectedView;
  /** The plugins that have a status section or commands. */
  plugins: PluginView[];
  /** Missing without a rings section. */
  rings?: RingsView;
}

export const OverviewReply = codec('OverviewReply', writeOverviewReply, readOverviewReply, false);

function writeOverviewReply(writer: protobuf.Writer, message: OverviewReply): void {
  if (message.status !== undefined) nested(writer.uint32(10), message.status, writeStatusReply);
  if (message.version !== '') writer.uint32(18).string(message.version);
  if (message.clusterName !== '') writer.uint32(26).string(message.clusterName);
  if (message.configFile !== '') writer.uint32(34).string(message.configFile);
  if (!Object.is(message.startedMs, 0)) writer.uint32(41).double(message.startedMs);
  if (!Object.is(message.nowMs, 0)) writer.uint32(49).double(message.nowMs);
  for (const one of message.nodes) nested(writer.uint32(58), one, writeNodeView);
  if (message.quorum !== undefined) nested(writer.uint32(66), message.quorum, writeQuorumView);
  for (const one of message.links) nested(writer.uint32(74), one, writeLinkView);
  for (const one of message.clients) nested(writer.uint32(82), one, writeClientView);
  for (const one of message.groups) nested(writer.uint32(90), one, writeGroupView);
  if (message.lastChange !== undefined) nested(writer.uint32(98), message.lastChange, writeChangeView);
  if (message.totals !== undefined) nested(writer.uint32(106), message.totals, writeTotalsView);
  if (message.tokenAgeMs !== undefined) writer.uint32(113).double(message.tokenAgeMs);
  if (message.tokenTimeoutMs !== 0) writer.uint32(120).uint32(message.tokenTimeoutMs);
  if (message.continuousGather !== 0) writer.uint32(128).uint32(message.continuousGather);
  if (message.messagesWaiting !== 0) writer.uint32(136).uint32(message.messagesWaiting);
  if (message.logLinesLost !== 0) writer.uint32(144).uint64(whole(message.logLinesLost));
  if (message.logFailure !== undefined) writer.uint32(154).string(message.logFailure);
  if (message.storeFailure !== undefined) writer.uint32(162).string(message.storeFailure);
  if (message.failover !== undefined) nested(writer.uint32(170), message.failover, writeFailoverView);
  if (message.changeTookMs !== undefined) writer.uint32(177).double(message.changeTookMs);
  if (message.parent !== undefined) nested(writer.uint32(186), message.parent, writeParentView);
  if (message.satellites !== undefined) nested(writer.uint32(194), message.satellites, writeSatellitesView);
  if (message.keys !== undefined) nested(writer.uint32(242), message.keys, writeKeysView);
  if (message.rejected !== undefined) nested(writer.uint32(250), message.rejected, writeRejectedView);
  for (const one of message.plugins) nested(writer.uint32(330), one, writePluginView);
  if (message.rings !== undefined) nested(writer.uint32(482), message.rings, writeRingsView);
}

function readOverviewReply(reader: protobuf.Reader, length: number): OverviewReply {
  const end = reader.pos + length;
  const message: OverviewReply = {
    version: '',
    clusterName: '',
    configFile: '',
    startedMs: 0,
    nowMs: 0,
    nodes: [],
    links: [],
    clients: [],
    groups: [],
    tokenTimeoutMs: 0,
    continuousGather: 0,
    messagesWaiting: 0,
    logLinesLost: 0,
    plugins: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.status = readStatusReply(reader, reader.uint32());
        break;
      case 18:
        message.version = reader.string();
        break;
      case 26:
        message.clusterName = reader.string();
        break;
      case 34:
        message.configFile = reader.string();
        break;
      case 41:
        message.startedMs = reader.double();
        break;
      case 49:
        message.nowMs = reader.double();
        break;
      case 58:
        message.nodes.push(readNodeView(reader, reader.uint32()));
        break;
      case 66:
        message.quorum = readQuorumView(reader, reader.uint32());
        break;
      case 74:
        message.links.push(readLinkView(reader, reader.uint32()));
        break;
      case 82:
        message.clients.push(readClientView(reader, reader.uint32()));
        break;
      case 90:
        message.groups.push(readGroupView(reader, reader.uint32()));
        break;
      case 98:
        message.lastChange = readChangeView(reader, reader.uint32());
        break;
      case 106:
        message.totals = readTotalsView(reader, reader.uint32());
        break;
      case 113:
        message.tokenAgeMs = reader.double();
        break;
      case 120:
        message.tokenTimeoutMs = reader.uint32();
        break;
      case 128:
        message.continuousGather = reader.uint32();
        break;
      case 136:
        message.messagesWaiting = reader.uint32();
        break;
      case 144:
        message.logLinesLost = whole(reader.uint64());
        break;
      case 154:
        message.logFailure = reader.string();
        break;
      case 162:
        message.storeFailure = reader.string();
        break;
      case 170:
        message.failover = readFailoverView(reader, reader.uint32());
        break;
      case 177:
        message.changeTookMs = reader.double();
        break;
      case 186:
        message.parent = readParentView(reader, reader.uint32());
        break;
      case 194:
        message.satellites = readSatellitesView(reader, reader.uint32());
        break;
      case 242:
        message.keys = readKeysView(reader, reader.uint32());
        break;
      case 250:
        message.rejected = readRejectedView(reader, reader.uint32());
        break;
      case 330:
        message.plugins.push(readPluginView(reader, reader.uint32()));
        break;
      case 482:
        message.rings = readRingsView(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The keys of the ring's packets, by ids that reveal nothing of them. An id of zeros stands for no encryption. */
export interface KeysView {
  sending: string;
  /** The one that was loaded last. */
  wanted: string;
  /** More than one during a key rotation. */
  accepted: string[];
  /** Members that have delayed the rotation for seconds. */
  stalledBy: number[];
}

export const KeysView = codec('KeysView', writeKeysView, readKeysView, false);

function writeKeysView(writer: protobuf.Writer, message: KeysView): void {
  if (message.sending !== '') writer.uint32(10).string(message.sending);
  if (message.wanted !== '') writer.uint32(18).string(message.wanted);
  for (const one of message.accepted) writer.uint32(26).string(one);
  if (message.stalledBy.length > 0) {
    writer.uint32(34).fork();
    for (const one of message.stalledBy) writer.uint32(one);
    writer.ldelim();
  }
}

function readKeysView(reader: protobuf.Reader, length: number): KeysView {
  const end = reader.pos + length;
  const message: KeysView = {
    sending: '',
    wanted: '',
    accepted: [],
    stalledBy: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.sending = reader.string();
        break;
      case 18:
        message.wanted = reader.string();
        break;
      case 26:
        message.accepted.push(reader.string());
        break;
      case 32:
        message.stalledBy.push(reader.uint32());
        break;
      case 34:
        for (const last = packedEnd(reader); reader.pos < last;) message.stalledBy.push(reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Packets that point to a wrong configuration: totals since the start, and the senders of the last minute. */
export interface RejectedView {
  /** From addresses of the nodelist; no key decrypts them. */
  undecryptablePackets: number;
  undecryptable: RejectedSender[];
  /** From other addresses. */
  unlistedPackets: number;
  unlisted: RejectedSender[];
}

export const RejectedView = codec('RejectedView', writeRejectedView, readRejectedView, false);

function writeRejectedView(writer: protobuf.Writer, message: RejectedView): void {
  if (message.undecryptablePackets !== 0) writer.uint32(8).uint64(whole(message.undecryptablePackets));
  for (const one of message.undecryptable) nested(writer.uint32(18), one, writeRejectedSender);
  if (message.unlistedPackets !== 0) writer.uint32(24).uint64(whole(message.unlistedPackets));
  for (const one of message.unlisted) nested(writer.uint32(34), one, writeRejectedSender);
}

function readRejectedView(reader: protobuf.Reader, length: number): RejectedView {
  const end = reader.pos + length;
  const message: RejectedView = {
    undecryptablePackets: 0,
    undecryptable: [],
    unlistedPackets: 0,
    unlisted: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.undecryptablePackets = whole(reader.uint64());
        break;
      case 18:
        message.undecryptable.push(readRejectedSender(reader, reader.uint32()));
        break;
      case 24:
        message.unlistedPackets = whole(reader.uint64());
        break;
      case 34:
        message.unlisted.push(readRejectedSender(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface RejectedSender {
  address: string;
  /** It has kept sending for seconds, as a node does and a stray packet does not. */
  persistent: boolean;
}

export const RejectedSender = codec('RejectedSender', writeRejectedSender, readRejectedSender, false);

function writeRejectedSender(writer: protobuf.Writer, message: RejectedSender): void {
  if (message.address !== '') writer.uint32(10).string(message.address);
  if (message.persistent !== false) writer.uint32(16).bool(message.persistent);
}

function readRejectedSender(reader: protobuf.Reader, length: number): RejectedSender {
  const end = reader.pos + length;
  const message: RejectedSender = {
    address: '',
    persistent: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.address = reader.string();
        break;
      case 16:
        message.persistent = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LogRequest {
  /** Only records with a higher number. */
  after: number;
}

export const LogRequest = codec('LogRequest', writeLogRequest, readLogRequest, false);

function writeLogRequest(writer: protobuf.Writer, message: LogRequest): void {
  if (message.after !== 0) writer.uint32(8).uint64(whole(message.after));
}

function readLogRequest(reader: protobuf.Reader, length: number): LogRequest {
  const end = reader.pos + length;
  const message: LogRequest = {
    after: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.after = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** See ListQuery. */
export interface ListsRequest {
  service?: string;
  name?: string;
  search: string;
  skip: number;
  limit: number;
}

export const ListsRequest = codec('ListsRequest', writeListsRequest, readListsRequest, false);

function writeListsRequest(writer: protobuf.Writer, message: ListsRequest): void {
  if (message.service !== undefined) writer.uint32(10).string(message.service);
  if (message.name !== undefined) writer.uint32(18).string(message.name);
  if (message.search !== '') writer.uint32(26).string(message.search);
  if (message.skip !== 0) writer.uint32(32).uint32(message.skip);
  if (message.limit !== 0) writer.uint32(40).uint32(message.limit);
}

function readListsRequest(reader: protobuf.Reader, length: number): ListsRequest {
  const end = reader.pos + length;
  const message: ListsRequest = {
    search: '',
    skip: 0,
    limit: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.service = reader.string();
        break;
      case 18:
        message.name = reader.string();
        break;
      case 26:
        message.search = reader.string();
        break;
      case 32:
        message.skip = reader.uint32();
        break;
      case 40:
        message.limit = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface PluginView {
  service: string;
  fields: NamedText[];
  warnings: string[];
  /** Each with the URL of its module. */
  commands: NamedText[];
  /** Missing if the service never has events for "chorale notify". */
  notifications?: PluginEvents;
}

export const PluginView = codec('PluginView', writePluginView, readPluginView, false);

function writePluginView(writer: protobuf.Writer, message: PluginView): void {
  if (message.service !== '') writer.uint32(10).string(message.service);
  for (const one of message.fields) nested(writer.uint32(18), one, writeNamedText);
  for (const one of message.warnings) writer.uint32(26).string(one);
  for (const one of message.commands) nested(writer.uint32(34), one, writeNamedText);
  if (message.notifications !== undefined) nested(writer.uint32(42), message.notifications, writePluginEvents);
}

function readPluginView(reader: protobuf.Reader, length: number): PluginView {
  const end = reader.pos + length;
  const message: PluginView = {
    service: '',
    fields: [],
    warnings: [],
    commands: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.service = reader.string();
        break;
      case 18:
        message.fields.push(readNamedText(reader, reader.uint32()));
        break;
      case 26:
        message.warnings.push(reader.string());
        break;
      case 34:
        message.commands.push(readNamedText(reader, reader.uint32()));
        break;
      case 42:
        message.notifications = readPluginEvents(reader, reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface PluginEvents {
  events: PluginEventView[];
}

export const PluginEvents = codec('PluginEvents', writePluginEvents, readPluginEvents, false);

function writePluginEvents(writer: protobuf.Writer, message: PluginEvents): void {
  for (const one of message.events) nested(writer.uint32(10), one, writePluginEventView);
}

function readPluginEvents(reader: protobuf.Reader, length: number): PluginEvents {
  const end = reader.pos + length;
  const message: PluginEvents = {
    events: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.events.push(readPluginEventView(reader, reader.uint32()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** See PluginEvent in core/host/plugin-monitoring.ts. */
export interface PluginEventView {
  id: string;
  state: string;
  nodeId: number;
  subject: string;
  text: string;
  /** Empty for a past event. */
  endState: string;
  timeMs: number;
}

export const PluginEventView = codec('PluginEventView', writePluginEventView, readPluginEventView, false);

function writePluginEventView(writer: protobuf.Writer, message: PluginEventView): void {
  if (message.id !== '') writer.uint32(10).string(message.id);
  if (message.state !== '') writer.uint32(18).string(message.state);
  if (message.nodeId !== 0) writer.uint32(24).uint32(message.nodeId);
  if (message.subject !== '') writer.uint32(34).string(message.subject);
  if (message.text !== '') writer.uint32(42).string(message.text);
  if (message.endState !== '') writer.uint32(50).string(message.endState);
  if (!Object.is(message.timeMs, 0)) writer.uint32(57).double(message.timeMs);
}

function readPluginEventView(reader: protobuf.Reader, length: number): PluginEventView {
  const end = reader.pos + length;
  const message: PluginEventView = {
    id: '',
    state: '',
    nodeId: 0,
    subject: '',
    text: '',
    endState: '',
    timeMs: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.id = reader.string();
        break;
      case 18:
        message.state = reader.string();
        break;
      case 24:
        message.nodeId = reader.uint32();
        break;
      case 34:
        message.subject = reader.string();
        break;
      case 42:
        message.text = reader.string();
        break;
      case 50:
        message.endState = reader.string();
        break;
      case 57:
        message.timeMs = reader.double();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface NamedText {
  name: string;
  value: string;
}

export const NamedText = codec('NamedText', writeNamedText, readNamedText, false);

function writeNamedText(writer: protobuf.Writer, message: NamedText): void {
  if (message.name !== '') writer.uint32(10).string(message.name);
  if (message.value !== '') writer.uint32(18).string(message.value);
}

function readNamedText(reader: protobuf.Reader, length: number): NamedText {
  const end = reader.pos + length;
  const message: NamedText = {
    name: '',
    value: '',
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.name = reader.string();
        break;
      case 18:
        message.value = reader.string();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LogRecord {
  /** Counts from 1. */
  number: number;
  /** Milliseconds since 1970. */
  timeMs: number;
  severity: string;
  subsystem: string;
  text: string;
  /** This field and all below are missing from older daemons. */
  nodeId?: number;
  /** The id of the node's ring, for example 1.8; missing before its first ring. */
  ring?: string;
  /** Number of the last frame that the node had delivered on that ring. */
  sequence?: number;
  /** The ring's members; set only in its first record of a response. */
  members: number[];
}

export const LogRecord = codec('LogRecord', writeLogRecord, readLogRecord, false);

function writeLogRecord(writer: protobuf.Writer, message: LogRecord): void {
  if (message.number !== 0) writer.uint32(8).uint64(whole(message.number));
  if (!Object.is(message.timeMs, 0)) writer.uint32(17).double(message.timeMs);
  if (message.severity !== '') writer.uint32(26).string(message.severity);
  if (message.subsystem !== '') writer.uint32(34).string(message.subsystem);
  if (message.text !== '') writer.uint32(42).string(message.text);
  if (message.nodeId !== undefined) writer.uint32(48).uint32(message.nodeId);
  if (message.ring !== undefined) writer.uint32(58).string(message.ring);
  if (message.sequence !== undefined) writer.uint32(64).uint64(whole(message.sequence));
  if (message.members.length > 0) {
    writer.uint32(74).fork();
    for (const one of message.members) writer.uint32(one);
    writer.ldelim();
  }
}

function readLogRecord(reader: protobuf.Reader, length: number): LogRecord {
  const end = reader.pos + length;
  const message: LogRecord = {
    number: 0,
    timeMs: 0,
    severity: '',
    subsystem: '',
    text: '',
    members: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.number = whole(reader.uint64());
        break;
      case 17:
        message.timeMs = reader.double();
        break;
      case 26:
        message.severity = reader.string();
        break;
      case 34:
        message.subsystem = reader.string();
        break;
      case 42:
        message.text = reader.string();
        break;
      case 48:
        message.nodeId = reader.uint32();
        break;
      case 58:
        message.ring = reader.string();
        break;
      case 64:
        message.sequence = whole(reader.uint64());
        break;
      case 72:
        message.members.push(reader.uint32());
        break;
      case 74:
        for (const last = packedEnd(reader); reader.pos < last;) message.members.push(reader.uint32());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface LogReply {
  records: LogRecord[];
  /** More records follow: request those after the last. */
  more: boolean;
  /** The daemon keeps records (logging.blackbox). */
  kept: boolean;
}

export const LogReply = codec('LogReply', writeLogReply, readLogReply, false);

function writeLogReply(writer: protobuf.Writer, message: LogReply): void {
  for (const one of message.records) nested(writer.uint32(10), one, writeLogRecord);
  if (message.more !== false) writer.uint32(16).bool(message.more);
  if (message.kept !== false) writer.uint32(24).bool(message.kept);
}

function readLogReply(reader: protobuf.Reader, length: number): LogReply {
  const end = reader.pos + length;
  const message: LogReply = {
    records: [],
    more: false,
    kept: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.records.push(readLogRecord(reader, reader.uint32()));
        break;
      case 16:
        message.more = reader.bool();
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
