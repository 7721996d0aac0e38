import type { Clock } from '../../../base/clock.js';
import { Fifo } from '../../../base/fifo.js';
import { Streak } from '../../../base/streak.js';
import type { Voters } from '../messages.proto.js';
import { quorumIndex } from '../voters.js';
import { NO_LEADER, type LeaderChoice } from './leader-choice.js';
import type { Links } from '../../links/links.js';
import { encode, type Message } from './messages.js';

/** After this many commits that the leader's own clients have each followed with an entry within `STREAK_GAP_MS`, it expects another. */
const STREAK = 8;
const STREAK_GAP_MS = 1;
/** An announcement then waits this long for that entry's datagrams. */
const ANNOUNCEMENT_DELAY_MS = 2;

/** Exchanges the reports of the disks, and derives commits from them. */
export class Commits {
  /** The highest index that is known to be on a quorum's disks. */
  index = 0;
  private leader = NO_LEADER;
  /** By node: the last index that it has reported. */
  private readonly stored = new Map<number, number>();
  /** The last commit that a leader has sent to all members. */
  private announced = 0;
  /** The time of this leader's last commit, until the next entry. */
  private committedAt: number | undefined;
  private readonly streak = new Streak(STREAK);
  /** The nodes whose clients wait for the entries that are neither stored nor committed. */
  private readonly waiters = new Fifo<{ readonly index: number; readonly node: number }>();

  constructor(
    private readonly nodeId: number,
    private readonly clock: Pick<Clock, 'now'>,
    private readonly voters: Voters,
    private readonly links: Links<Message>,
    private readonly choice: Pick<LeaderChoice, 'areAllClose'>,
    private readonly advanced: () => void,
  ) {}

  onEntry(index: number, waiter: number): void {
    const { waiters, leader } = this;
    while ((waiters.at(0)?.index ?? Infinity) <= this.announced) waiters.shift();
    if (leader !== NO_LEADER && waiter !== leader) waiters.push({ index, node: waiter });
    if (waiter !== this.nodeId) this.streak.end();
    else if (this.committedAt !== undefined) {
      if (this.clock.now() - this.committedAt < STREAK_GAP_MS) this.streak.extend();
      else this.streak.end();
    }
    this.committedAt = undefined;
  }

  onTerm(leader: number): void {
    this.leader = leader;
  }

  /** Reports this node's disk. The leader's commit makes up for a lost report to a waiter. */
  report(index: number): void {
    const { nodeId, links, waiters, leader } = this;
    const message = encode.stored(index);
    const nodes: number[] = [];
    while ((waiters.at(0)?.index ?? Infinity) <= index) {
      const { node } = waiters.shift()!;
      if (!nodes.includes(node)) nodes.push(node);
    }
    if (index > this.announced) {
      for (const node of nodes) links.sendUnreliably(node, message);
      if (leader !== nodeId) links.queue(leader, message);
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
    if (this.leader === this.nodeId && this.index > this.announced) this.announce();
    if (isNew) this.advanced();
  }

  private announce(): void {
    const message = encode.committed(this.index, this.links.receivedByAll);
    this.announced = this.index;
    this.committedAt = this.clock.now();
    if (this.streak.expectsMore && this.choice.areAllClose)
      return this.links.sendToOthersBy(message, this.committedAt + ANNOUNCEMENT_DELAY_MS);
    this.links.queueForOthers(message);
    this.links.flush();
  }
}
