import type { QuorumRules } from 'chorale/sdk/engine';

/**
 * The kind of change between two rings of this node.
 *
 * - `majority`: a plain majority has come along, so no other ring can have been quorate.
 * - `orderly`: nodes have only joined, or only stopped, so none had a reason to fence this one.
 * - `broken`: any other change. Another ring may have been quorate meanwhile, and may have fenced this node.
 */
export type Continuity = 'majority' | 'orderly' | 'broken';

export interface RingChange {
  readonly before: readonly number[];
  readonly after: readonly number[];
  /** The nodes that have come from the earlier ring together with this one. */
  readonly survivors: readonly number[];
  /** One of the others was in the fence domain. */
  readonly hasFailure: boolean;
}

export function continuityOf(change: RingChange, rules: QuorumRules | undefined): Continuity {
  const { before, after, survivors, hasFailure } = change;
  if (rules?.disjoint === false) {
    const votesOf = (nodes: readonly number[]): number =>
      nodes.reduce((sum, nodeId) => sum + (rules.votes.get(nodeId) ?? 0), 0);
    if (2 * votesOf(survivors) > votesOf([...rules.votes.keys()])) return 'majority';
  }
  const isOneWay = survivors.length === before.length || survivors.length === after.length;
  return isOneWay && !hasFailure ? 'orderly' : 'broken';
}

/** Whether the ring has only gained nodes, and any quorum device has voted for it without a break since that time. */
export function hasOnlyGrown(change: RingChange, rules: QuorumRules | undefined, since: number): boolean {
  const { before, after, survivors, hasFailure } = change;
  if (hasFailure || survivors.length < before.length || after.length === before.length) return false;
  const { device, deviceVote } = rules?.voting?.() ?? {};
  return device === undefined || (deviceVote?.isReliable === true && deviceVote.since <= since);
}
