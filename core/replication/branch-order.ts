/** A ring on which a state was quorate. */
export interface QuorateRing {
  readonly seq: number;
  readonly members: readonly number[];
}

/** The properties that rank a branch in a merge. */
export interface RankedBranch {
  /** Ascending. */
  readonly nodes: readonly number[];
  /** The branch's most recent ring was quorate. */
  readonly quorate: boolean;
  readonly since?: number | undefined;
  /** The last ring on which it was quorate. Undefined: none. */
  readonly lastQuorate?: QuorateRing | undefined;
  /** See `Fencing.startupVictims`. */
  readonly startupVictims?: readonly number[];
}

/**
 * Orders branches by their quorate history, the most recent first; then by age, the oldest first; then by size; then by the lowest
 * node id. A node that has restarted alone thus never displaces a state that has served meanwhile, unless it has fenced that side.
 *
 * Two rings with a majority share a node, so the later one has the higher sequence number. Rings that share none were quorate at the
 * same time (`two_node`, or no quorum provider), and their numbers are not comparable.
 *
 * @param byAge false beside a member that ignores the age, because all must compute the same order
 */
export function inMergeOrder<B extends RankedBranch>(branches: readonly B[], byAge = true): B[] {
  // A node that was paused has not noticed that its last ring is obsolete.
  const isCurrent = (branch: B): boolean => branch.quorate && !branches.some((other) => supersedes(other, branch));
  const recency = (branch: B): number => (isCurrent(branch) ? Number.MAX_SAFE_INTEGER : (branch.lastQuorate?.seq ?? 0));
  const birth = ({ since = Number.MAX_SAFE_INTEGER }: B): number => (byAge ? since : 0);
  // An older side's victim is an earlier run of the node.
  const hasFenced = (one: B, other: B): boolean =>
    birth(one) >= birth(other) && other.nodes.some((node) => one.startupVictims?.includes(node) === true);
  const fenced = (branch: B): number =>
    Number(byAge && branches.some((one) => one !== branch && hasFenced(one, branch)));
  return [...branches].sort(
    (a, b) =>
      recency(b) - recency(a) ||
      fenced(a) - fenced(b) ||
      birth(a) - birth(b) ||
      b.nodes.length - a.nodes.length ||
      a.nodes[0]! - b.nodes[0]!,
  );
}

/** The ring with the highest sequence number. */
export function latestRing(rings: readonly (QuorateRing | undefined)[]): QuorateRing | undefined {
  return rings.reduce((latest, ring) => ((ring?.seq ?? 0) > (latest?.seq ?? 0) ? ring : latest), undefined);
}

function supersedes(one: RankedBranch, other: RankedBranch): boolean {
  const [later, earlier] = [one.lastQuorate, other.lastQuorate];
  if (later === undefined || earlier === undefined || later.seq <= earlier.seq) return false;
  // Nodes that restarted without state may have lost their ring sequence numbers with their state directories.
  if (one.since !== undefined && other.since !== undefined && other.since > one.since) return false;
  return later.members.some((node) => earlier.members.includes(node));
}
