import type { RingId } from '../../base/ring.js';
import { FrameType, HEADER_BYTES, MAX_MEMBERS, readU64, senderOf, writeHeader, writeU64 } from './header.js';

/**
 * JOIN, type 3: 33 bytes and 4 for each node of both lists. A leave message is a JOIN with header sender 0, the leaver
 * missing from the proc list and last in the failed list.
 */
export interface Join {
  /** The header's sender: 0 in a leave message. */
  readonly sender: number;
  readonly target: number;
  readonly from: number;
  /** The sender's current ring sequence. */
  readonly ringSeq: number;
  readonly procList: readonly number[];
  readonly failedList: readonly number[];
}

const JOIN_FIXED_BYTES = 33;

export function joinBytes(procs: number, failed: number): number {
  return JOIN_FIXED_BYTES + 4 * (procs + failed);
}

/** Undefined if the frame is truncated, a list is too long, or a node id is 0. */
export function decodeJoin(view: DataView, offset: number, length: number, littleEndian: boolean): Join | undefined {
  if (length < JOIN_FIXED_BYTES) return undefined;
  const procs = view.getUint32(offset + 17, littleEndian);
  const failed = view.getUint32(offset + 21, littleEndian);
  if (procs > MAX_MEMBERS || failed > MAX_MEMBERS || length < joinBytes(procs, failed)) return undefined;
  const procList = readNodeIds(view, offset + JOIN_FIXED_BYTES, procs, littleEndian);
  const failedList = readNodeIds(view, offset + JOIN_FIXED_BYTES + 4 * procs, failed, littleEndian);
  const from = view.getUint32(offset + HEADER_BYTES, littleEndian);
  const ringSeq = readU64(view, offset + 25, littleEndian);
  if (from === 0 || Number.isNaN(ringSeq) || procList.includes(0) || failedList.includes(0)) return undefined;
  return {
    sender: senderOf(view, offset, littleEndian),
    target: view.getUint32(offset + 9, littleEndian),
    from,
    ringSeq,
    procList,
    failedList,
  };
}

export function encodeJoin(view: DataView, offset: number, join: Join, littleEndian: boolean): number {
  writeHeader(view, offset, FrameType.JOIN, 0, join.sender, littleEndian, join.target);
  view.setUint32(offset + HEADER_BYTES, join.from, littleEndian);
  view.setUint32(offset + 17, join.procList.length, littleEndian);
  view.setUint32(offset + 21, join.failedList.length, littleEndian);
  writeU64(view, offset + 25, join.ringSeq, littleEndian);
  let at = writeNodeIds(view, offset + JOIN_FIXED_BYTES, join.procList, littleEndian);
  at = writeNodeIds(view, at, join.failedList, littleEndian);
  return at - offset;
}

/** A member's report on its old ring (Corosync's memb_commit_token_memb_entry). */
export interface CommitEntry {
  ringId: RingId;
  aru: number;
  highDelivered: number;
  /** 1: it has every message of that ring that it knows of. */
  receivedFlag: number;
}

/**
 * Chorale's 12 bytes behind a commit token: {u32 LEASE_OFFER_MAGIC, u32 timeout, u32 flags}. Corosync accepts
 * them and sends the token on without them, as does a node that offers no leases. So they come back only if every member offers leases.
 */
export interface LeaseOffer {
  /** The longest `host_timeout` of the members so far. */
  readonly timeoutMs: number;
  /** Flag 1: none of them comes from a ring without leases. */
  readonly allBound: boolean;
}

const LEASE_OFFER_MAGIC = 0x4c454131;
const LEASE_OFFER_BYTES = 12;

/**
 * Extensions that a ring uses if all its members offer them. They follow the commit token and its lease offer as {u32 FEATURES_MAGIC, u32
 * bits}, and are dropped in the same way.
 */
export const Feature = { TOKEN_ON_DEMAND: 1, SEQUENCER: 2 } as const;

const FEATURES_MAGIC = 0x46454131;
const FEATURES_BYTES = 8;

/** COMMIT token, type 4: 41 bytes and 28 for each member. */
export interface CommitToken {
  sender: number;
  target: number;
  tokenSeq: number;
  /** The ring being formed. */
  ringId: RingId;
  retransFlag: number;
  /** The number of filled entries (memb_index); each member fills the one at its own position. */
  filled: number;
  /** Ascending. */
  readonly members: readonly number[];
  /** One for each member; zeros until filled. */
  readonly entries: CommitEntry[];
  leases?: LeaseOffer | undefined;
  features?: number;
}

const COMMIT_FIXED_BYTES = 41;
const COMMIT_ENTRY_BYTES = 24;

export function commitTokenBytes(members: number): number {
  return COMMIT_FIXED_BYTES + members * (4 + COMMIT_ENTRY_BYTES);
}

/** Undefined if the frame is truncated, or has more filled entries than members, node id 0 or an invalid ring sequence. */
export function decodeCommitToken(
  view: DataView,
  offset: number,
  length: number,
  littleEndian: boolean,
): CommitToken | undefined {
  if (length < COMMIT_FIXED_BYTES) return undefined;
  const filled = view.getInt32(offset + 33, littleEndian);
  const count = view.getInt32(offset + 37, littleEndian);
  if (count < 1 || count > MAX_MEMBERS || length < commitTokenBytes(count) || filled < 0 || filled > count) {
    return undefined;
  }
  const members = readNodeIds(view, offset + COMMIT_FIXED_BYTES, count, littleEndian);
  const entries: CommitEntry[] = [];
  let at = offset + COMMIT_FIXED_BYTES + 4 * count;
  for (let i = 0; i < count; i++, at += COMMIT_ENTRY_BYTES) {
    entries.push({
      ringId: readRingId(view, at, littleEndian),
      aru: view.getUint32(at + 12, littleEndian),
      highDelivered: view.getUint32(at + 16, littleEndian),
      receivedFlag: view.getUint32(at + 20, littleEndian),
    });
  }
  const ringId = readRingId(view, offset + 17, littleEndian);
  if (Number.isNaN(ringId.seq) || members.includes(0)) return undefined;
  if (entries.some((entry) => Number.isNaN(entry.ringId.seq))) return undefined;
  const offer = offset + length - at >= LEASE_OFFER_BYTES ? readLeaseOffer(view, at, littleEndian) : {};
  if (offer.leases !== undefined) at += LEASE_OFFER_BYTES;
  const hasFeatures = offset + length - at >= FEATURES_BYTES && view.getUint32(at, littleEndian) === FEATURES_MAGIC;
  return {
    sender: senderOf(view, offset, littleEndian),
    target: view.getUint32(offset + 9, littleEndian),
    tokenSeq: view.getUint32(offset + HEADER_BYTES, littleEndian),
    ringId,
    retransFlag: view.getUint32(offset + 29, littleEndian),
    filled,
    members,
    entries,
    ...offer,
    ...(hasFeatures && { features: view.getUint32(at + 4, littleEndian) }),
  };
}

function readLeaseOffer(view: DataView, at: number, littleEndian: boolean): Pick<CommitToken, 'leases'> {
  const timeoutMs = view.getInt32(at + 4, littleEndian);
  if (view.getUint32(at, littleEndian) !== LEASE_OFFER_MAGIC || timeoutMs <= 0) return {};
  return { leases: { timeoutMs, allBound: (view.getUint32(at + 8, littleEndian) & 1) !== 0 } };
}

export function encodeCommitToken(view: DataView, offset: number, token: CommitToken, littleEndian: boolean): number {
  writeHeader(view, offset, FrameType.COMMIT_TOKEN, 0, token.sender, littleEndian, token.target);
  view.setUint32(offset + HEADER_BYTES, token.tokenSeq, littleEndian);
  writeRingId(view, offset + 17, token.ringId, littleEndian);
  view.setUint32(offset + 29, token.retransFlag, littleEndian);
  view.setInt32(offset + 33, token.filled, littleEndian);
  view.setInt32(offset + 37, token.members.length, littleEndian);
  let at = writeNodeIds(view, offset + COMMIT_FIXED_BYTES, token.members, littleEndian);
  for (const entry of token.entries) {
    writeRingId(view, at, entry.ringId, littleEndian);
    view.setUint32(at + 12, entry.aru, littleEndian);
    view.setUint32(at + 16, entry.highDelivered, littleEndian);
    view.setUint32(at + 20, entry.receivedFlag, littleEndian);
    at += COMMIT_ENTRY_BYTES;
  }
  if (token.leases !== undefined) {
    view.setUint32(at, LEASE_OFFER_MAGIC, littleEndian);
    view.setUint32(at + 4, token.leases.timeoutMs, littleEndian);
    view.setUint32(at + 8, Number(token.leases.allBound), littleEndian);
    at += LEASE_OFFER_BYTES;
  }
  if (!token.features) return at - offset;
  view.setUint32(at, FEATURES_MAGIC, littleEndian);
  view.setUint32(at + 4, token.features, littleEndian);
  return at + FEATURES_BYTES - offset;
}

/** MERGE detect, type 2, 29 bytes: lets two idle rings find each other. */
export interface MergeDetect {
  readonly sender: number;
  readonly target: number;
  readonly from: number;
  readonly ringId: RingId;
}

export const MERGE_DETECT_BYTES = 29;

export function decodeMergeDetect(
  view: DataView,
  offset: number,
  length: number,
  littleEndian: boolean,
): MergeDetect | undefined {
  if (length < MERGE_DETECT_BYTES) return undefined;
  const from = view.getUint32(offset + HEADER_BYTES, littleEndian);
  const ringId = readRingId(view, offset + 17, littleEndian);
  if (from === 0 || Number.isNaN(ringId.seq)) return undefined;
  return {
    sender: senderOf(view, offset, littleEndian),
    target: view.getUint32(offset + 9, littleEndian),
    from,
    ringId,
  };
}

export function encodeMergeDetect(view: DataView, offset: number, merge: MergeDetect, littleEndian: boolean): number {
  writeHeader(view, offset, FrameType.MERGE_DETECT, 0, merge.sender, littleEndian, merge.target);
  view.setUint32(offset + HEADER_BYTES, merge.from, littleEndian);
  writeRingId(view, offset + 17, merge.ringId, littleEndian);
  return MERGE_DETECT_BYTES;
}

/**
 * HOLD CANCEL, type 5, 25 bytes: a member wants to send while the representative holds the token. With `Feature.TOKEN_ON_DEMAND` it reports
 * that the token is late, and a token request has 8 more bytes.
 */
export interface HoldCancel {
  readonly sender: number;
  readonly target: number;
  readonly ringId: RingId;
  /** From the token that the requester forwarded last. */
  readonly request?: { readonly lastSender: number; readonly forwardedSeq: number };
}

export const HOLD_CANCEL_BYTES = 25;
export const TOKEN_REQUEST_BYTES = 33;
/** A longer frame is a unicast: its request is zeros, and a message follows. */
export const UNICAST_HEADER_BYTES = TOKEN_REQUEST_BYTES;

export function decodeHoldCancel(
  view: DataView,
  offset: number,
  length: number,
  littleEndian: boolean,
): HoldCancel | undefined {
  if (length < HOLD_CANCEL_BYTES) return undefined;
  const ringId = readRingId(view, offset + HEADER_BYTES, littleEndian);
  if (Number.isNaN(ringId.seq)) return undefined;
  return {
    sender: senderOf(view, offset, littleEndian),
    target: view.getUint32(offset + 9, littleEndian),
    ringId,
    ...(length === TOKEN_REQUEST_BYTES && {
      request: {
        lastSender: view.getUint32(offset + 25, littleEndian),
        forwardedSeq: view.getUint32(offset + 29, littleEndian),
      },
    }),
  };
}

export function encodeHoldCancel(view: DataView, offset: number, cancel: HoldCancel, littleEndian: boolean): number {
  writeHeader(view, offset, FrameType.HOLD_CANCEL, 0, cancel.sender, littleEndian, cancel.target);
  writeRingId(view, offset + HEADER_BYTES, cancel.ringId, littleEndian);
  if (cancel.request === undefined) return HOLD_CANCEL_BYTES;
  view.setUint32(offset + 25, cancel.request.lastSender, littleEndian);
  view.setUint32(offset + 29, cancel.request.forwardedSeq, littleEndian);
  return TOKEN_REQUEST_BYTES;
}

function readRingId(view: DataView, offset: number, littleEndian: boolean): RingId {
  return { representative: view.getUint32(offset, littleEndian), seq: readU64(view, offset + 4, littleEndian) };
}

function writeRingId(view: DataView, offset: number, ringId: RingId, littleEndian: boolean): void {
  view.setUint32(offset, ringId.representative, littleEndian);
  writeU64(view, offset + 4, ringId.seq, littleEndian);
}

function readNodeIds(view: DataView, offset: number, count: number, littleEndian: boolean): number[] {
  const ids: number[] = [];
  for (let i = 0; i < count; i++) ids.push(view.getUint32(offset + 4 * i, littleEndian));
  return ids;
}

function writeNodeIds(view: DataView, offset: number, ids: readonly number[], littleEndian: boolean): number {
  for (let i = 0; i < ids.length; i++) view.setUint32(offset + 4 * i, ids[i]!, littleEndian);
  return offset + 4 * ids.length;
}
