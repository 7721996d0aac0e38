import { Fifo } from '../../../base/fifo.js';
import type { Voters } from '../messages.proto.js';
import { quorumIndex } from '../voters.js';
import { NO_LEADER } from './leader-choice.js';
import type { Links } from './links.js';
import { Kind, encode } from './messages.js';

/** Exchanges the reports of the disks, and derives commits from them. */
export class Commits {
  /** The highest index that is known to be on a quorum's disks. */
  index = 0;
  private leader = NO_LEADER;
  /** By node: the last index that it has reported. */
  private readonly stored = new Map<number, number>();
  /** The last commit that a leader has sent to all members. */
  private announced = 0;
  /** The nodes whose clients wait for the entries that are neither stored nor committed. */
  private readonly waiters = new Fifo<{ readonly index: number; readonly node: number }>();

  constructor(
    private readonly nodeId: number,
    private readonly voters: Voters,
    private readonly links: Links,
    private readonly advanced: () => void,
  ) {}

  onEntry(index: number, waiter: number): void {
    const { waiters, leader } = this;
    while ((waiters.at(0)?.index ?? Infinity) <= this.announced) waiters.shift();
    if (leader !== NO_LEADER && waiter !== leader) waiters.push({ index, node: waiter });
  }

  onTerm(leader: number): void {
    this.leader = leader;
  }

  /** Reports this node's disk. The leader's commit makes up for a lost report to a waiter. */
  report(index: number): void {
    const { nodeId, links, waiters, leader } = this;
    const message = encode(Kind.STORED, index);
    const nodes = new Set<number>();
    while ((waiters.at(0)?.index ?? Infinity) <= index) nodes.add(waiters.shift()!.node);
    if (index > this.announced) {
      for (const node of nodes) links.sendUnreliably(node, message);
      if (leader !== nodeId) links.send(leader, message);
      links.flush();
    }
    this.onStored(nodeId, index);
  }

  onStored(node: number, index: number): void {
    this.stored.set(node, Math.max(index, this.stored.get(node) ?? 0));
    this.learn(index > this.index ? quorumIndex(this.voters, this.stored) : 0);
  }

  onAnnouncement(index: number): void {
    this.announced = Math.max(this.announced, index);
    this.learn(index);
  }

  learn(committed: number): void {
    const isNew = committed > this.index;
    if (isNew) this.index = committed;
    if (this.leader === this.nodeId && this.index > this.announced) {
      this.announced = this.index;
      this.links.sendToOthers(encode(Kind.COMMITTED, this.index));
      this.links.flush();
    }
    if (isNew) this.advanced();
  }
}
