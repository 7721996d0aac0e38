// Generated from messages.proto by "chorale proto". Do not edit.
import protobuf from 'protobufjs/minimal.js';

export interface LogPosition {
  epoch: number;
  index: number;
}

export const LogPosition = codec('LogPosition', writeLogPosition, readLogPosition, false);

function writeLogPosition(writer: protobuf.Writer, message: LogPosition): void {
  if (message.epoch !== 0) writer.uint32(8).uint64(whole(message.epoch));
  if (message.index !== 0) writer.uint32(16).uint64(whole(message.index));
}

function readLogPosition(reader: protobuf.Reader, length: number): LogPosition {
  const end = reader.pos + length;
  const message: LogPosition = {
    epoch: 0,
    index: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.epoch = whole(reader.uint64());
        break;
      case 16:
        message.index = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The nodes whose disks decide about a commit. */
export interface Voters {
  /** In ascending order. */
  nodes: number[];
  /** The votes of each node. */
  votes: number[];
  /** The votes of the whole cluster. Without a nodelist this includes nodes that have not been seen yet. */
  total: number;
  /** A commit needs all of the nodes, not a majority. */
  unanimous: boolean;
  /** For unanimous voters: a TieRule of authority.ts, and the node that it names. Missing in epochs with a node of release 9951e65b. */
  tieRule?: number;
  tieBreaker?: number;
}

export const Voters = codec('Voters', writeVoters, readVoters, false);

function writeVoters(writer: protobuf.Writer, message: Voters): void {
  if (message.nodes.length > 0) {
    writer.uint32(10).fork();
    for (const one of message.nodes) writer.uint32(one);
    writer.ldelim();
  }
  if (message.votes.length > 0) {
    writer.uint32(18).fork();
    for (const one of message.votes) writer.uint32(one);
    writer.ldelim();
  }
  if (message.total !== 0) writer.uint32(24).uint32(message.total);
  if (message.unanimous !== false) writer.uint32(32).bool(message.unanimous);
  if (message.tieRule !== undefined) writer.uint32(40).uint32(message.tieRule);
  if (message.tieBreaker !== undefined) writer.uint32(48).uint32(message.tieBreaker);
}

function readVoters(reader: protobuf.Reader, length: number): Voters {
  const end = reader.pos + length;
  const message: Voters = {
    nodes: [],
    votes: [],
    total: 0,
    unanimous: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.nodes.push(reader.uint32());
        break;
      case 10:
        for (const last = packedEnd(reader); reader.pos < last;) message.nodes.push(reader.uint32());
        break;
      case 16:
        message.votes.push(reader.uint32());
        break;
      case 18:
        for (const last = packedEnd(reader); reader.pos < last;) message.votes.push(reader.uint32());
        break;
      case 24:
        message.total = reader.uint32();
        break;
      case 32:
        message.unanimous = reader.bool();
        break;
      case 40:
        message.tieRule = reader.uint32();
        break;
      case 48:
        message.tieBreaker = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Identifies a sequence of committed changes. A new cluster, a restore and an accepted loss each begin one. */
export interface History {
  id: number;
  /** The histories that this one replaces. */
  replaces: number[];
}

export const History = codec('History', writeHistory, readHistory, false);

function writeHistory(writer: protobuf.Writer, message: History): void {
  if (message.id !== 0) writer.uint32(8).uint64(whole(message.id));
  if (message.replaces.length > 0) {
    writer.uint32(18).fork();
    for (const one of message.replaces) writer.uint64(whole(one));
    writer.ldelim();
  }
}

function readHistory(reader: protobuf.Reader, length: number): History {
  const end = reader.pos + length;
  const message: History = {
    id: 0,
    replaces: [],
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.id = whole(reader.uint64());
        break;
      case 16:
        message.replaces.push(whole(reader.uint64()));
        break;
      case 18:
        for (const last = packedEnd(reader); reader.pos < last;) message.replaces.push(whole(reader.uint64()));
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

export interface Member {
  node: number;
  /** The incarnation of its engine. */
  run: number;
  announcement: Uint8Array;
}

export const Member = {
  ...codec('Member', writeMember, readMember, true),
  parts(message: Member): Uint8Array[] {
    const writer = protobuf.Writer.create();
    writeMemberHead(writer, message);
    const tail = toBytes(message.announcement, 'Member.announcement');
    if (tail.length > 0) writer.uint32(26).uint32(tail.length);
    return [writer.finish(), tail];
  },
};

function writeMember(writer: protobuf.Writer, message: Member): void {
  writeMemberHead(writer, message);
  unlessEmpty(writer, 26, toBytes(message.announcement, 'Member.announcement'));
}

function writeMemberHead(writer: protobuf.Writer, message: Member): void {
  if (message.node !== 0) writer.uint32(8).uint32(message.node);
  if (message.run !== 0) writer.uint32(16).uint32(message.run);
}

function readMember(reader: protobuf.Reader, length: number): Member {
  const end = reader.pos + length;
  const message: Member = {
    node: 0,
    run: 0,
    announcement: noBytes,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.node = reader.uint32();
        break;
      case 16:
        message.run = reader.uint32();
        break;
      case 26:
        message.announcement = bytesOf(reader);
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The first entry of an epoch. */
export interface EpochStart {
  history?: History;
  voters?: Voters;
  members: Member[];
  generation: number;
  representative: number;
  seq: number;
  /** The entry begins its history, so earlier voters have no say. */
  first: boolean;
  /** The entry's revision is at least this. After a loss, revisions skip those that the lost changes may have had. */
  minRevision: number;
}

export const EpochStart = codec('EpochStart', writeEpochStart, readEpochStart, true);

function writeEpochStart(writer: protobuf.Writer, message: EpochStart): void {
  if (message.history !== undefined) nested(writer.uint32(10), message.history, writeHistory);
  if (message.voters !== undefined) nested(writer.uint32(18), message.voters, writeVoters);
  for (const one of message.members) nested(writer.uint32(26), one, writeMember);
  if (message.generation !== 0) writer.uint32(32).uint32(message.generation);
  if (message.representative !== 0) writer.uint32(40).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(48).uint64(whole(message.seq));
  if (message.first !== false) writer.uint32(56).bool(message.first);
  if (message.minRevision !== 0) writer.uint32(64).uint64(whole(message.minRevision));
}

function readEpochStart(reader: protobuf.Reader, length: number): EpochStart {
  const end = reader.pos + length;
  const message: EpochStart = {
    members: [],
    generation: 0,
    representative: 0,
    seq: 0,
    first: false,
    minRevision: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.history = readHistory(reader, reader.uint32());
        break;
      case 18:
        message.voters = readVoters(reader, reader.uint32());
        break;
      case 26:
        message.members.push(readMember(reader, reader.uint32()));
        break;
      case 32:
        message.generation = reader.uint32();
        break;
      case 40:
        message.representative = reader.uint32();
        break;
      case 48:
        message.seq = whole(reader.uint64());
        break;
      case 56:
        message.first = reader.bool();
        break;
      case 64:
        message.minRevision = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The first record of a snapshot. The deadlines follow, and then the records of the service. */
export interface SnapshotHeader {
  /** Missing before the first epoch. */
  start?: EpochStart;
  /** A revision is an index plus this. */
  revisionOffset: number;
  /** The history has had an entry other than the start of an epoch. */
  used: boolean;
  /** The first entries of the latest epochs. */
  epochs: LogPosition[];
  /** The highest generation of any epoch. */
  generation: number;
  deadlines: number;
}

export const SnapshotHeader = codec('SnapshotHeader', writeSnapshotHeader, readSnapshotHeader, true);

function writeSnapshotHeader(writer: protobuf.Writer, message: SnapshotHeader): void {
  if (message.start !== undefined) nested(writer.uint32(10), message.start, writeEpochStart);
  if (message.revisionOffset !== 0) writer.uint32(16).uint64(whole(message.revisionOffset));
  if (message.used !== false) writer.uint32(24).bool(message.used);
  for (const one of message.epochs) nested(writer.uint32(34), one, writeLogPosition);
  if (message.generation !== 0) writer.uint32(40).uint32(message.generation);
  if (message.deadlines !== 0) writer.uint32(48).uint32(message.deadlines);
}

function readSnapshotHeader(reader: protobuf.Reader, length: number): SnapshotHeader {
  const end = reader.pos + length;
  const message: SnapshotHeader = {
    revisionOffset: 0,
    used: false,
    epochs: [],
    generation: 0,
    deadlines: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.start = readEpochStart(reader, reader.uint32());
        break;
      case 16:
        message.revisionOffset = whole(reader.uint64());
        break;
      case 24:
        message.used = reader.bool();
        break;
      case 34:
        message.epochs.push(readLogPosition(reader, reader.uint32()));
        break;
      case 40:
        message.generation = reader.uint32();
        break;
      case 48:
        message.deadlines = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The data that a node stores beside its log. */
export interface Metadata {
  /** The node takes no part in an epoch below this. */
  promised: number;
  /** The log has everything that this node has ever acknowledged. */
  intact: boolean;
  /** The state comes from a backup, and no cluster has adopted it yet. */
  restored: boolean;
  /** Identifies that backup. */
  backup: number;
}

export const Metadata = codec('Metadata', writeMetadata, readMetadata, false);

function writeMetadata(writer: protobuf.Writer, message: Metadata): void {
  if (message.promised !== 0) writer.uint32(8).uint64(whole(message.promised));
  if (message.intact !== false) writer.uint32(16).bool(message.intact);
  if (message.restored !== false) writer.uint32(24).bool(message.restored);
  if (message.backup !== 0) writer.uint32(32).uint64(whole(message.backup));
}

function readMetadata(reader: protobuf.Reader, length: number): Metadata {
  const end = reader.pos + length;
  const message: Metadata = {
    promised: 0,
    intact: false,
    restored: false,
    backup: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.promised = whole(reader.uint64());
        break;
      case 16:
        message.intact = reader.bool();
        break;
      case 24:
        message.restored = reader.bool();
        break;
      case 32:
        message.backup = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** An election: the first of a ring is its round 0. */
export interface Round {
  representative: number;
  seq: number;
  number: number;
}

export const Round = codec('Round', writeRound, readRound, false);

function writeRound(writer: protobuf.Writer, message: Round): void {
  if (message.representative !== 0) writer.uint32(8).uint32(message.representative);
  if (message.seq !== 0) writer.uint32(16).uint64(whole(message.seq));
  if (message.number !== 0) writer.uint32(24).uint32(message.number);
}

function readRound(reader: protobuf.Reader, length: number): Round {
  const end = reader.pos + length;
  const message: Round = {
    representative: 0,
    seq: 0,
    number: 0,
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
        message.number = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A member's report at the start of a round. */
export interface Report {
  round?: Round;
  member?: Member;
  /** The member is still reading its disk, and reports nothing else. */
  loading: boolean;
  quorate: boolean;
  /** The majority that the member's configuration asks for. It has no nodes if there is no nodelist. */
  configured?: Voters;
  ownVotes: number;
  /** Two quorate rings of the member's configuration need not share a node. */
  disjointQuorums: boolean;
  metadata?: Metadata;
  damaged: boolean;
  /** It asks not to be a unanimous voter: its disk is full, failing or slow, or it is shutting down. */
  resigns: boolean;
  last?: LogPosition;
  committed: number;
  /** Missing if the log is empty. */
  history?: History;
  used: boolean;
  /** The last voters known to be committed, and all later ones in the log. */
  voters: Voters[];
  /** The member has been a voter, and quorate, since its last epoch began. */
  unbroken: boolean;
  /** The operator has accepted a loss on this member. */
  acceptsLoss: boolean;
  /** The newest generation of the service's rules that it knows, and the highest in its log. */
  generation: number;
  loggedGeneration: number;
  /** A random number. */
  nonce: number;
  /** Its wall clock in microseconds since 1970. */
  now: number;
  /** The TieRule of its configuration, and its rank as a tie breaker. Release 9951e65b sends nothing from here on. */
  tieRule?: number;
  tieRank: number;
  /** A TieVote. */
  tieVote: number;
  /** The first entries of the latest epochs in its log. */
  epochs: LogPosition[];
  /** The member is empty, and these listed nodes outside the ring may have a state. It sets `damaged` too, for release 9951e65b. */
  awaited: number[];
  /** Likewise, if it has not found out about some listed node yet. */
  asking: boolean;
}

export const Report = codec('Report', writeReport, readReport, true);

function writeReport(writer: protobuf.Writer, message: Report): void {
  if (message.round !== undefined) nested(writer.uint32(10), message.round, writeRound);
  if (message.member !== undefined) nested(writer.uint32(18), message.member, writeMember);
  if (message.loading !== false) writer.uint32(24).bool(message.loading);
  if (message.quorate !== false) writer.uint32(32).bool(message.quorate);
  if (message.configured !== undefined) nested(writer.uint32(42), message.configured, writeVoters);
  if (message.ownVotes !== 0) writer.uint32(48).uint32(message.ownVotes);
  if (message.disjointQuorums !== false) writer.uint32(56).bool(message.disjointQuorums);
  if (message.metadata !== undefined) nested(writer.uint32(66), message.metadata, writeMetadata);
  if (message.damaged !== false) writer.uint32(72).bool(message.damaged);
  if (message.resigns !== false) writer.uint32(80).bool(message.resigns);
  if (message.last !== undefined) nested(writer.uint32(90), message.last, writeLogPosition);
  if (message.committed !== 0) writer.uint32(96).uint64(whole(message.committed));
  if (message.history !== undefined) nested(writer.uint32(106), message.history, writeHistory);
  if (message.used !== false) writer.uint32(112).bool(message.used);
  for (const one of message.voters) nested(writer.uint32(122), one, writeVoters);
  if (message.unbroken !== false) writer.uint32(128).bool(message.unbroken);
  if (message.acceptsLoss !== false) writer.uint32(136).bool(message.acceptsLoss);
  if (message.generation !== 0) writer.uint32(144).uint32(message.generation);
  if (message.loggedGeneration !== 0) writer.uint32(152).uint32(message.loggedGeneration);
  if (message.nonce !== 0) writer.uint32(160).uint64(whole(message.nonce));
  if (message.now !== 0) writer.uint32(168).uint64(whole(message.now));
  if (message.tieRule !== undefined) writer.uint32(176).uint32(message.tieRule);
  if (message.tieRank !== 0) writer.uint32(184).uint32(message.tieRank);
  if (message.tieVote !== 0) writer.uint32(192).uint32(message.tieVote);
  for (const one of message.epochs) nested(writer.uint32(202), one, writeLogPosition);
  if (message.awaited.length > 0) {
    writer.uint32(242).fork();
    for (const one of message.awaited) writer.uint32(one);
    writer.ldelim();
  }
  if (message.asking !== false) writer.uint32(248).bool(message.asking);
}

function readReport(reader: protobuf.Reader, length: number): Report {
  const end = reader.pos + length;
  const message: Report = {
    loading: false,
    quorate: false,
    ownVotes: 0,
    disjointQuorums: false,
    damaged: false,
    resigns: false,
    committed: 0,
    used: false,
    voters: [],
    unbroken: false,
    acceptsLoss: false,
    generation: 0,
    loggedGeneration: 0,
    nonce: 0,
    now: 0,
    tieRank: 0,
    tieVote: 0,
    epochs: [],
    awaited: [],
    asking: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.round = readRound(reader, reader.uint32());
        break;
      case 18:
        message.member = readMember(reader, reader.uint32());
        break;
      case 24:
        message.loading = reader.bool();
        break;
      case 32:
        message.quorate = reader.bool();
        break;
      case 42:
        message.configured = readVoters(reader, reader.uint32());
        break;
      case 48:
        message.ownVotes = reader.uint32();
        break;
      case 56:
        message.disjointQuorums = reader.bool();
        break;
      case 66:
        message.metadata = readMetadata(reader, reader.uint32());
        break;
      case 72:
        message.damaged = reader.bool();
        break;
      case 80:
        message.resigns = reader.bool();
        break;
      case 90:
        message.last = readLogPosition(reader, reader.uint32());
        break;
      case 96:
        message.committed = whole(reader.uint64());
        break;
      case 106:
        message.history = readHistory(reader, reader.uint32());
        break;
      case 112:
        message.used = reader.bool();
        break;
      case 122:
        message.voters.push(readVoters(reader, reader.uint32()));
        break;
      case 128:
        message.unbroken = reader.bool();
        break;
      case 136:
        message.acceptsLoss = reader.bool();
        break;
      case 144:
        message.generation = reader.uint32();
        break;
      case 152:
        message.loggedGeneration = reader.uint32();
        break;
      case 160:
        message.nonce = whole(reader.uint64());
        break;
      case 168:
        message.now = whole(reader.uint64());
        break;
      case 176:
        message.tieRule = reader.uint32();
        break;
      case 184:
        message.tieRank = reader.uint32();
        break;
      case 192:
        message.tieVote = reader.uint32();
        break;
      case 202:
        message.epochs.push(readLogPosition(reader, reader.uint32()));
        break;
      case 240:
        message.awaited.push(reader.uint32());
        break;
      case 242:
        for (const last = packedEnd(reader); reader.pos < last;) message.awaited.push(reader.uint32());
        break;
      case 248:
        message.asking = reader.bool();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** The sender has stored the epoch of this round. */
export interface Promised {
  epoch: number;
}

export const Promised = codec('Promised', writePromised, readPromised, false);

function writePromised(writer: protobuf.Writer, message: Promised): void {
  if (message.epoch !== 0) writer.uint32(8).uint64(whole(message.epoch));
}

function readPromised(reader: protobuf.Reader, length: number): Promised {
  const end = reader.pos + length;
  const message: Promised = {
    epoch: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.epoch = whole(reader.uint64());
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** A member that is behind asks for what it lacks. */
export interface Fetch {
  epoch: number;
  last?: LogPosition;
  committed?: LogPosition;
  /** The last index that it needs. */
  through: number;
  /** It cannot apply the entries of newer generations. */
  needsSnapshot: boolean;
  /** It has the beginning of this node's snapshot at the position `last`, and asks for the parts after so many. */
  resumeFrom?: number;
  resumeAfter: number;
}

export const Fetch = codec('Fetch', writeFetch, readFetch, false);

function writeFetch(writer: protobuf.Writer, message: Fetch): void {
  if (message.epoch !== 0) writer.uint32(8).uint64(whole(message.epoch));
  if (message.last !== undefined) nested(writer.uint32(18), message.last, writeLogPosition);
  if (message.committed !== undefined) nested(writer.uint32(26), message.committed, writeLogPosition);
  if (message.through !== 0) writer.uint32(32).uint64(whole(message.through));
  if (message.needsSnapshot !== false) writer.uint32(40).bool(message.needsSnapshot);
  if (message.resumeFrom !== undefined) writer.uint32(48).uint32(message.resumeFrom);
  if (message.resumeAfter !== 0) writer.uint32(56).uint32(message.resumeAfter);
}

function readFetch(reader: protobuf.Reader, length: number): Fetch {
  const end = reader.pos + length;
  const message: Fetch = {
    epoch: 0,
    through: 0,
    needsSnapshot: false,
    resumeAfter: 0,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 8:
        message.epoch = whole(reader.uint64());
        break;
      case 18:
        message.last = readLogPosition(reader, reader.uint32());
        break;
      case 26:
        message.committed = readLogPosition(reader, reader.uint32());
        break;
      case 32:
        message.through = whole(reader.uint64());
        break;
      case 40:
        message.needsSnapshot = reader.bool();
        break;
      case 48:
        message.resumeFrom = reader.uint32();
        break;
      case 56:
        message.resumeAfter = reader.uint32();
        break;
      default:
        reader.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  if (reader.pos !== end) throw new RangeError('a field is longer than its message');
  return message;
}

/** Part of the answer to a Fetch. The address in wire.ts precedes it. */
export interface Part {
  /** The position of the snapshot that the records belong to. Without it they are entries, each preceded by its position. */
  snapshot?: LogPosition;
  records: Uint8Array[];
  /** The last record continues in the next part. */
  cut: boolean;
  last: boolean;
}

export const Part = codec('Part', writePart, readPart, true);

function writePart(writer: protobuf.Writer, message: Part): void {
  if (message.snapshot !== undefined) nested(writer.uint32(10), message.snapshot, writeLogPosition);
  for (const one of message.records) writer.uint32(18).bytes(toBytes(one, 'Part.records'));
  if (message.cut !== false) writer.uint32(24).bool(message.cut);
  if (message.last !== false) writer.uint32(32).bool(message.last);
}

function readPart(reader: protobuf.Reader, length: number): Part {
  const end = reader.pos + length;
  const message: Part = {
    records: [],
    cut: false,
    last: false,
  };
  while (reader.pos < end) {
    const tag = reader.uint32();
    switch (tag) {
      case 10:
        message.snapshot = readLogPosition(reader, reader.uint32());
        break;
      case 18:
        message.records.push(bytesOf(reader));
        break;
      case 24:
        message.cut = reader.bool();
        break;
      case 32:
        message.last = reader.bool();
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
