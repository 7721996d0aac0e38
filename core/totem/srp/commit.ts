import { withName } from '../../base/node-list.js';
import { sameRing, type RingId } from '../../base/ring.js';
import { encodeCommitToken, type CommitEntry, type CommitToken } from '../wire/membership.js';
import { candidates } from './membership.js';
import { isPlausible } from './ring-seq.js';
import type { RingState } from './ring-state.js';
import { before, later } from './sequence.js';

/** The token this node creates as the lowest of `members`. */
export function createCommitToken(ring: RingState, members: readonly number[], ringSeq: number): CommitToken {
  const none: RingId = { representative: 0, seq: 0 };
  return {
    sender: ring.nodeId,
    target: 0,
    tokenSeq: 0,
    ringId: { representative: ring.nodeId, seq: ringSeq },
    retransFlag: 0,
    filled: 0,
    members,
    entries: members.map(() => ({ ringId: none, aru: 0, highDelivered: 0, receivedFlag: 0 })),
    leases: { timeoutMs: 0, allBound: true },
    features: ring.offeredFeatures,
  };
}

/** Whether a commit token that arrives in GATHER has the expected members and a newer ring id, and this node's entry is next. */
export function isAcceptable(ring: RingState, token: CommitToken): boolean {
  const wanted = candidates(ring);
  return (
    token.ringId.seq > ring.ringId.seq &&
    isPlausible(ring, token.ringId.seq) &&
    token.members.length === wanted.length &&
    token.members.every((node, i) => node === wanted[i]) &&
    token.members[token.filled] === ring.nodeId
  );
}

/** Whether a commit token of the ring being formed is back from its first rotation, with the members this node agreed to. */
export function isConfirmation(ring: RingState, token: CommitToken): boolean {
  const { formingMembers, order, nodeId } = ring;
  return (
    token.filled === token.members.length &&
    token.members.length === formingMembers.length &&
    token.members.every((node, i) => node === formingMembers[i]) &&
    sameRing(token.entries[formingMembers.indexOf(nodeId)]!.ringId, order.ringId)
  );
}

/**
 * Fills this node's entry with its old ring id and aru. Among members of the same old ring, the received flag is cleared for each
 * whose aru is below the highest. A gap always clears the flag, even if an earlier attempt showed that no member can fill it: a member
 * that did not finish that attempt may lack the messages after the gap, and they would not be retransmitted.
 */
export function fillEntry(ring: RingState, token: CommitToken): void {
  const { order } = ring;
  const mine: CommitEntry = {
    ringId: order.ringId,
    aru: order.aru,
    highDelivered: order.highDelivered,
    receivedFlag: order.aru === order.highSeq ? 1 : 0,
  };
  token.entries[token.filled] = mine;
  const peers = token.entries.slice(0, token.filled + 1).filter((entry) => sameRing(entry.ringId, mine.ringId));
  const highest = peers.reduce((high, entry) => later(high, entry.aru), mine.aru);
  for (const entry of peers) if (before(entry.aru, highest)) entry.receivedFlag = 0;
  token.features = (token.features ?? 0) & ring.offeredFeatures;
  token.filled++;
  token.sender = ring.nodeId;
}

/** Forwards the commit token and stores it for retransmission. */
export function sendCommitToken(ring: RingState, token: CommitToken): void {
  token.tokenSeq = (token.tokenSeq + 1) >>> 0;
  token.sender = ring.nodeId;
  const offset = ring.frames.offsetOf(ring.storedToken);
  ring.storedTokenBytes = encodeCommitToken(ring.view, offset, token, ring.littleEndian);
  ring.statistics.commitTokensSent++;
  if (!ring.transport.unicast(ring.storedToken, ring.storedTokenBytes, ring.tokenTarget)) {
    ring.logger.log(
      'error',
      `The commit token of ring ${ring.ringText} cannot be sent to node ${withName(ring.tokenTarget, ring.logger)}, which is not in this node's nodelist: ` +
        'make the nodelist the same on all nodes.',
    );
  }
  ring.transport.flush();
}

/** The next hop of the commit token after this node has filled its entry. */
export function commitTarget(token: CommitToken): number {
  return token.members[token.filled % token.members.length]!;
}
