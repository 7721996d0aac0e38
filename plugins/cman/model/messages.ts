import { concat, type MessageView } from 'chorale/sdk/library';
import { Fields, numbers } from '../libcman/fields.js';
import { VERSION } from '../libcman/protocol.js';

/** The messages between nodes, on port 0. */
export const Notice = {
  PORT_OPENED: 2,
  PORT_CLOSED: 3,
  BARRIER: 4,
  TRANSITION: 5,
  KILL_NODE: 6,
  LEAVE: 7,
  RECONFIGURE: 8,
  PORT_ENQUIRY: 9,
  PORT_STATUS: 10,
  FENCE_STATUS: 11,
  PROPOSAL: 12,
  ANSWER: 13,
  WITHDRAWAL: 14,
  /** As TRANSITION, on a ring where the node has introduced itself before. */
  INTRODUCTION: 15,
  /** Asks the target for the cluster.conf that it runs. */
  FETCH: 16,
  FILE: 17,
} as const;

export const Parameter = { EXPECTED_VOTES: 1, NODE_VOTES: 2 } as const;
export const KillReason = { REJECTED: 1, BY_COMMAND: 2, REJOINED: 3 } as const;
export const BarrierStep = { WAIT: 4, COMPLETE: 5 } as const;

/** The header before a message's body: ports, flags, source and target. */
export const ADDRESS_BYTES = 16;

export interface Address {
  readonly port: number;
  readonly sourcePort: number;
  readonly flags: number;
  readonly source: number;
  /** 0: every node. */
  readonly target: number;
}

export function encodeAddress({ port, sourcePort, flags, source, target }: Address): Uint8Array {
  return concat([Uint8Array.of(port, sourcePort, 0, 0), numbers(flags, source, target)]);
}

export function decodeAddress(message: MessageView, at: number): Address {
  return {
    port: message.u8(at),
    sourcePort: message.u8(at + 1),
    flags: message.u32(at + 4),
    source: message.u32(at + 8),
    target: message.u32(at + 12),
  };
}

/** Flags of a TRANSITION. */
const Flag = { BEEN_DOWN: 1, FENCED: 2, FENCED_WHILE_UP: 4, SEES_DISALLOWED: 8, DIRTY: 16, SETTLED: 32 } as const;

/** A node's introduction on each new ring. The node becomes a member when it is delivered. */
export interface Transition {
  /** It has not been on a ring with others yet. */
  readonly isFirst: boolean;
  /** It has been quorate alone for long enough to run services. */
  readonly isSettled: boolean;
  readonly clusterId: number;
  readonly votes: number;
  readonly expectedVotes: number;
  readonly major: number;
  readonly configVersion: number;
  /** See `digestOf`. It follows the terminator of `fencedBy`, where 0.7.0 does not look. */
  readonly configDigest: string;
  readonly isDirty: boolean;
  readonly seesDisallowed: boolean;
  /** Its last fencing, as far as it knows. */
  readonly fencedAt: bigint;
  readonly fencedBy: string;
  /** Seconds since 1970. */
  readonly startedAt: bigint;
  readonly clusterName: string;
}

/** The significant length of a cluster name. */
export const MAX_CLUSTER_NAME = 15;

export function encodeTransition(one: Omit<Transition, 'major'>, notice: number = Notice.TRANSITION): Uint8Array {
  const texts = new TextEncoder().encode(`${one.fencedBy}\0${one.configDigest}`);
  return new Fields(65 + texts.length)
    .setU8(0, notice)
    .setU8(1, Number(one.isFirst))
    .setU16(2, one.clusterId)
    .set(4, numbers(one.votes, one.expectedVotes, VERSION.major, VERSION.minor, VERSION.patch, one.configVersion))
    .set32(
      28,
      (one.isDirty ? Flag.DIRTY : 0) |
        (one.seesDisallowed ? Flag.SEES_DISALLOWED : 0) |
        (one.isSettled ? Flag.SETTLED : 0),
    )
    .set64(32, one.fencedAt)
    .set64(40, one.startedAt)
    .setText(48, MAX_CLUSTER_NAME + 1, one.clusterName)
    .set(64, texts).bytes;
}

export function decodeTransition(message: MessageView, at: number): Transition {
  const flags = message.u32(at + 28);
  const [fencedBy = '', configDigest = ''] = textsAt(message, at + 64);
  return {
    isFirst: message.u8(at + 1) !== 0,
    isSettled: (flags & Flag.SETTLED) !== 0,
    clusterId: message.u16(at + 2),
    votes: message.u32(at + 4),
    expectedVotes: message.u32(at + 8),
    major: message.u32(at + 12),
    configVersion: message.u32(at + 24),
    isDirty: (flags & Flag.DIRTY) !== 0,
    seesDisallowed: (flags & Flag.SEES_DISALLOWED) !== 0,
    fencedAt: message.u64(at + 32),
    startedAt: message.u64(at + 40),
    clusterName: textAt(message, at + 48, MAX_CLUSTER_NAME + 1),
    fencedBy,
    configDigest,
  };
}

/** The NUL-separated texts at the end of a message. */
function textsAt(message: MessageView, at: number): string[] {
  return new TextDecoder().decode(message.copy(at, message.length - at)).split('\0');
}

export function textAt(message: MessageView, at: number, room = message.length - at): string {
  return new Fields(0, message.subarray(at, room)).text(0, room);
}

/** A change of votes. It was validated for the members of one ring, and is ignored on any other. */
export function encodeReconfigure(parameter: number, nodeId: number, value: number, ring: number): Uint8Array {
  return concat([Uint8Array.of(Notice.RECONFIGURE, parameter, 0, 0), numbers(nodeId, value, ring)]);
}

/** A configuration that a node proposes for the whole cluster. */
export interface Proposal {
  /** A sequence number of the proposer. */
  readonly number: number;
  /** The ring for whose members it is meant. */
  readonly ring: number;
  readonly version: number;
  readonly text: string;
  /** See `digestOf`. */
  readonly digest: string;
  /** The whole cluster.conf in base64, if the nodes are to take it instead of reading their own. */
  readonly file?: string | undefined;
}

/** The digest and the file follow the text's terminator, so a node that does not know them reads its own file, and names that in its refusal. */
export function encodeProposal({ number, ring, version, text, digest, file }: Proposal): Uint8Array {
  const texts = [text, digest, ...(file === undefined ? [] : [file])].join('\0');
  return concat([numbers(Notice.PROPOSAL, number, version, ring), new TextEncoder().encode(texts)]);
}

export function decodeProposal(message: MessageView, at: number): Proposal {
  const [text = '', digest = '', file] = textsAt(message, at + 16);
  return { number: message.u32(at + 4), version: message.u32(at + 8), ring: message.u32(at + 12), text, digest, file };
}

export function encodeFile(file: string): Uint8Array {
  return concat([numbers(Notice.FILE), new TextEncoder().encode(file)]);
}

/** Whether a node can use what another one has proposed. */
export interface Answer {
  readonly proposer: number;
  readonly number: number;
  /** Empty: it can. */
  readonly problem: string;
}

export function encodeAnswer({ proposer, number, problem }: Answer): Uint8Array {
  return concat([numbers(Notice.ANSWER, proposer, number), new TextEncoder().encode(problem)]);
}

export function decodeAnswer(message: MessageView, at: number): Answer {
  const problem = textAt(message, at + 12);
  return { proposer: message.u32(at + 4), number: message.u32(at + 8), problem };
}

export function encodeWithdrawal(number: number): Uint8Array {
  return numbers(Notice.WITHDRAWAL, number);
}

export function encodeKill(nodeId: number, reason: number): Uint8Array {
  return new Fields(8).setU8(0, Notice.KILL_NODE).setU16(2, reason).set32(4, nodeId).bytes;
}

export function encodeLeave(reason: number): Uint8Array {
  return new Fields(4).setU8(0, Notice.LEAVE).setU16(2, reason).bytes;
}

/** A node's arrival at a barrier, with that node's arrival count. COMPLETE names the last arrival. */
export interface Arrival {
  readonly node: number;
  readonly count: number;
}

const BARRIER_BYTES = 48;

export function encodeBarrier(step: number, name: string, { node, count }: Arrival): Uint8Array {
  return new Fields(BARRIER_BYTES)
    .setU8(0, Notice.BARRIER)
    .setU8(1, step)
    .setText(4, 33, name)
    .set32(40, node)
    .set32(44, count).bytes;
}

export function encodeFenceStatus(nodeId: number, isFenced: boolean, time: bigint, agent: string): Uint8Array {
  const name = new TextEncoder().encode(agent);
  return new Fields(17 + name.length)
    .setU8(0, Notice.FENCE_STATUS)
    .setU8(1, Number(isFenced))
    .set32(4, nodeId)
    .set64(8, time)
    .set(16, name).bytes;
}
