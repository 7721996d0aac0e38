import type { Voters } from './messages.proto.js';
import type { Report } from './wire.js';

/** A set of nodes. */
export type Nodes = (node: number) => boolean;

export function nodeOf({ member }: Report): number {
  return member.node;
}

export function among(reports: readonly Report[]): Nodes {
  const nodes = new Set(reports.map(nodeOf));
  return (node) => nodes.has(node);
}

export function votersOf(votes: ReadonlyMap<number, number>, expectedVotes = 0): Voters {
  const nodes = [...votes.keys()].sort((a, b) => a - b);
  const weights = nodes.map((node) => votes.get(node)!);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  return { nodes, votes: weights, total: Math.max(total, expectedVotes), unanimous: false };
}

export function equalVoters(nodes: readonly number[], unanimous: boolean): Voters {
  return { ...votersOf(new Map(nodes.map((node) => [node, 1]))), unanimous };
}

/** Voters whose only majority is all of these nodes. */
export function allOf(nodes: readonly number[]): Voters {
  return { ...equalVoters(nodes, false), total: 2 * nodes.length - 1 };
}

/** These voters as they would be if the disk of their witness worked. */
export function withWitness(voters: Voters): Voters {
  if (voters.witness === undefined) return voters;
  const { witness, ...others } = voters;
  return { ...others, ...equalVoters([...voters.nodes, witness], true) };
}

export function sameVoters(a: Voters, b: Voters): boolean {
  const key = ({ nodes, votes, total, unanimous, tieRule, tieBreaker, witness }: Voters): string =>
    [nodes, votes, total, unanimous, tieRule, tieBreaker, witness].join('/');
  return key(a) === key(b);
}

export function votesOf({ nodes, votes }: Voters, node: number): number {
  return votes[nodes.indexOf(node)] ?? 0;
}

export function votingNodes({ nodes, votes }: Voters): number[] {
  return nodes.filter((_, at) => votes[at]! > 0);
}

/** The majority of a nodelist from which these nodes are removed. */
export function without(voters: Voters, removed: readonly number[]): Voters {
  const kept = voters.nodes.filter((node) => !removed.includes(node));
  const total = voters.total - votesAmong(voters, (node) => removed.includes(node));
  return votersOf(new Map(kept.map((node) => [node, votesOf(voters, node)])), total);
}

export function votesAmong({ nodes, votes }: Voters, has: Nodes): number {
  return nodes.reduce((sum, node, at) => (has(node) ? sum + votes[at]! : sum), 0);
}

export function isMajority(voters: Voters, has: Nodes): boolean {
  return 2 * votesAmong(voters, has) > voters.total;
}

/** Whether a change is committed when these nodes have it. */
export function isQuorum(voters: Voters, has: Nodes): boolean {
  return voters.unanimous ? voters.nodes.every(has) : isMajority(voters, has);
}

/** Whether every majority includes one of these nodes, so that they have all committed changes between them. */
export function meetsEveryMajority(voters: Voters, has: Nodes): boolean {
  return 2 * votesAmong(voters, has) >= voters.total;
}

/** Whether any later election under these voters finds what these nodes have stored. */
export function informsElections(voters: Voters, has: Nodes): boolean {
  return voters.unanimous ? voters.nodes.some(has) : isQuorum(voters, has);
}

/** The highest index that a quorum has, given the highest of each node. 0 if there is none. */
export function quorumIndex({ nodes, votes, total, unanimous }: Voters, indexes: ReadonlyMap<number, number>): number {
  let highest = 0;
  for (const candidate of nodes) {
    const index = indexes.get(candidate) ?? 0;
    if (index <= highest) continue;
    let sum = 0;
    for (let at = 0; at < nodes.length; at++) if ((indexes.get(nodes[at]!) ?? 0) >= index) sum += votes[at]!;
    if (unanimous ? sum === total : 2 * sum > total) highest = index;
  }
  return highest;
}
