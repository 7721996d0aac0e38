import type { Ballot } from '../../base/leases.js';
import { NodeFlag, NodeState, QDEVICE_NODE_ID } from './protocol.js';
import type { TieBreaker } from './options.js';

export interface NodeRecord {
  readonly nodeId: number;
  votes: number;
  expectedVotes: number;
  flags: number;
  state: NodeState;
}

/** The maximum size of a ring. */
const RECORD_LIMIT = 384;

function record(nodeId: number): NodeRecord {
  return { nodeId, votes: 0, expectedVotes: 0, flags: 0, state: NodeState.NEW };
}

/** The last three rules can change at run time. */
export interface CountingRules {
  twoNode: boolean;
  tieBreaker: TieBreaker;
  allowDownscale: boolean;
  /** The minimum of the expected votes under allow_downscale. */
  expectedVotesBarrier: number;
  masterWins: boolean;
}

/** All nodes ever seen, with their votes, and the quorum calculation. It does no messaging. */
export class Electorate {
  readonly us: NodeRecord;
  /** The quorum device: only its votes matter. */
  readonly qdevice = record(QDEVICE_NODE_ID);
  /** In the order in which clients see them. */
  readonly nodes: NodeRecord[] = [];
  readonly rules: CountingRules = {
    twoNode: false,
    tieBreaker: { kind: 'none' },
    allowDownscale: false,
    expectedVotesBarrier: 0,
    masterWins: false,
  };
  /** Votes needed. */
  quorum = 0;
  /** Among the members when this node was last quorate by votes. */
  lowestNodeId = 0;
  highestNodeId = 0;
  /** Members of the ring, and of the ring before. */
  members: readonly number[] = [];
  previousMembers: readonly number[] = [];

  constructor(nodeId: number) {
    this.us = record(nodeId);
    this.us.state = NodeState.MEMBER;
    this.us.votes = 1;
    this.us.flags = NodeFlag.FIRST;
    this.nodes.push(this.us);
  }

  find(nodeId: number): NodeRecord | undefined {
    if (nodeId === QDEVICE_NODE_ID) return this.qdevice;
    return this.nodes.find((node) => node.nodeId === nodeId);
  }

  /**
   * Adds a record for a new node; undefined if the table is full and has no dead node. The position is Corosync's: before the first
   * node with a higher id, or else before the last.
   */
  add(nodeId: number): NodeRecord | undefined {
    if (this.nodes.length >= RECORD_LIMIT) {
      const dead = this.nodes.findIndex((node) => node.state === NodeState.DEAD);
      if (dead < 0) return undefined;
      this.nodes.splice(dead, 1);
    }
    const node = record(nodeId);
    const higher = this.nodes.findIndex((other) => nodeId < other.nodeId);
    this.nodes.splice(higher < 0 ? this.nodes.length - 1 : higher, 0, node);
    return node;
  }

  get present(): NodeRecord[] {
    return this.nodes.filter((node) => node.state === NodeState.MEMBER);
  }

  /** The quorum device counts if it has votes, whether or not it casts them. */
  countPresent(): { votes: number; voters: number } {
    const { present, qdevice } = this;
    const votes = present.reduce((sum, node) => sum + node.votes, qdevice.votes);
    return { votes, voters: present.length + (qdevice.votes > 0 ? 1 : 0) };
  }

  /** Calculates the quorum and the total votes. If `maximumExpected` is 0, the members' expected votes are used. */
  calculate(
    allowDecrease: boolean,
    maximumExpected: number,
    downscale = this.rules.allowDownscale,
    present: readonly NodeRecord[] = this.present,
  ): Count {
    let maximum = maximumExpected;
    if (downscale && allowDecrease && maximum > 0) maximum = Math.max(this.rules.expectedVotesBarrier, maximum);
    let highestExpected = present.reduce((highest, node) => Math.max(highest, node.expectedVotes), 0);
    let total = present.reduce((sum, node) => sum + node.votes, 0);
    let voters = present.length;
    if ((this.us.flags & NodeFlag.QDEVICE_CAST_VOTE) !== 0) {
      total += this.qdevice.votes;
      voters++;
    }
    if (maximum > 0) highestExpected = maximum;
    let quorum = Math.max(Math.floor((highestExpected + 2) / 2), Math.floor((total + 2) / 2));
    if (!allowDecrease) quorum = Math.max(this.quorum, quorum);
    if (this.rules.twoNode && voters <= 2) quorum = 1;
    return { quorum, total };
  }

  /** Sets every member's expected votes; 0 is ignored. */
  expect(votes: number): void {
    if (votes > 0) for (const node of this.present) node.expectedVotes = votes;
  }

  /** Whether `total` votes are quorate, by majority, tie breaker or master_wins. */
  suffices(total: number): boolean {
    const { present, quorum, members, previousMembers } = this;
    if (total >= quorum) {
      const ids = present.map((node) => node.nodeId);
      this.lowestNodeId = Math.min(this.us.nodeId, ...ids);
      this.highestNodeId = Math.max(this.us.nodeId, ...ids);
    }
    return this.isQuorate({ present, total, quorum, members, previousMembers });
  }

  /**
   * Whether these members alone would be quorate with their last known votes. It has no side effects: the actual decision uses the
   * votes announced in the next synchronization.
   */
  wouldSuffice(members: readonly number[], previousMembers: readonly number[]): boolean {
    const present = this.nodes.filter(({ nodeId, state }) => members.includes(nodeId) && state !== NodeState.LEAVING);
    return this.isQuorate({ present, ...this.calculate(false, 0, false, present), members, previousMembers });
  }

  /**
   * Expresses which subsets of this membership are quorate as weights and a threshold. Votes count double, and the tie breaker node
   * gets one more. A member that has not announced its votes yet has the `configured` ones.
   */
  ballot(members: readonly number[], configured: ReadonlyMap<number, number>): Ballot {
    const votesOf = (nodeId: number): number => this.find(nodeId)?.votes ?? configured.get(nodeId) ?? 1;
    const { expectedVotes } = this.us;
    const winner = this.tieWinner(members);
    const votes = new Map(members.map((nodeId) => [nodeId, 2 * votesOf(nodeId) + Number(nodeId === winner)]));
    const total = [...votes.values()].reduce((sum, weight) => sum + weight, 0);
    const canTie = winner !== undefined && expectedVotes % 2 === 0 && this.quorum === expectedVotes / 2 + 1;
    const needed = canTie ? expectedVotes + 1 : 2 * this.quorum;
    // Less than half of an odd number of votes can win a tie too; such a membership needs all its members.
    const before = members === this.members ? this.previousMembers : this.members;
    return { votes, needed: total < needed && this.wouldSuffice(members, before) ? total : needed };
  }

  /** The fewest votes of nodes with which this node can stay quorate, at best, when other members leave. */
  fewestQuorateVotes(hasDevice: boolean, mayWinTies: boolean): number {
    const { rules, us, quorum } = this;
    if (rules.masterWins) return 0;
    const winsTies = mayWinTies && this.tieWinner(this.members) === us.nodeId;
    const expected = rules.allowDownscale ? rules.expectedVotesBarrier : us.expectedVotes;
    const needed = Math.min(quorum, Math.floor(expected / 2) + (winsTies ? 0 : 1));
    return Math.max(0, needed - (hasDevice ? this.qdevice.votes : 0));
  }

  private tieWinner(members: readonly number[]): number | undefined {
    const { tieBreaker } = this.rules;
    if (tieBreaker.kind === 'list') return tieBreaker.nodeIds.find((nodeId) => members.includes(nodeId));
    return { none: undefined, lowest: this.lowestNodeId, highest: this.highestNodeId }[tieBreaker.kind];
  }

  /** The lowest node of the last quorate membership is present. */
  hasLowest(present: readonly NodeRecord[] = this.present): boolean {
    return present.some((node) => node.nodeId === this.lowestNodeId);
  }

  private isQuorate(partition: Partition): boolean {
    const { present, total, quorum, members, previousMembers } = partition;
    if (total >= quorum) return true;
    const half = total === Math.floor(this.us.expectedVotes / 2);
    const others = previousMembers.length - members.length;
    if (this.rules.tieBreaker.kind !== 'none' && half && others < quorum && this.winsTie(partition)) return true;
    return this.rules.masterWins && hasMaster(present);
  }

  private winsTie({ present, members, previousMembers }: Partition): boolean {
    const { tieBreaker } = this.rules;
    if (tieBreaker.kind !== 'list') {
      if (tieBreaker.kind === 'highest') return present.some((node) => node.nodeId === this.highestNodeId);
      return tieBreaker.kind === 'lowest' && this.hasLowest(present);
    }
    const { nodeIds } = tieBreaker;
    const first = nodeIds.findIndex((nodeId) => members.includes(nodeId));
    // A node earlier in the list that was a member before may be alive in the other half.
    return first >= 0 && !nodeIds.slice(0, first).some((nodeId) => previousMembers.includes(nodeId));
  }
}

function hasMaster(present: readonly NodeRecord[]): boolean {
  const master = NodeFlag.QDEVICE_MASTER_WINS | NodeFlag.QDEVICE_CAST_VOTE;
  return present.some((node) => (node.flags & master) === master);
}

/** A candidate partition: its voters, their total and the quorum, and the previous members. */
interface Partition extends Count {
  readonly present: readonly NodeRecord[];
  readonly members: readonly number[];
  readonly previousMembers: readonly number[];
}

export interface Count {
  readonly quorum: number;
  readonly total: number;
}
