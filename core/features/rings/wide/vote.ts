import type { Timer } from '../../../base/clock.js';
import { authorityOf } from '../../../host/authority/authority.js';
import { hasDisjointQuorums, type QuorumRules } from '../../../host/contract/durability.js';
import type { PluginContext } from '../../../host/contract/plugin.js';
import { LeasedQuorum } from '../../../replication/durable/leased-quorum.js';
import type { Members } from './members.js';

/** A lease begins and ends without an event. */
const POLL_MS = 100;

/** Decides whether this node carries its ring's vote in the majority of all rings. Quorum is not enough: two parts of a ring can have it. */
export class RingVote {
  /** Why this node does not carry the vote although it is quorate. */
  obstacle: string | undefined;
  private isCarried = false;
  private readonly leased: LeasedQuorum;
  private readonly timer: Timer;

  constructor(
    private readonly context: PluginContext,
    private readonly members: Members,
    private readonly changed: (isCarried: boolean) => void,
  ) {
    this.leased = new LeasedQuorum(context, () => false);
    this.timer = context.clock.timer(() => this.read());
  }

  read(): void {
    const { quorum, cluster } = this.context;
    const rules = cluster?.rules();
    if (hasDisjointQuorums(rules)) this.timer.start(POLL_MS);
    this.obstacle = quorum.quorate && rules !== undefined ? this.obstacleUnder(rules) : undefined;
    const isCarried = quorum.quorate && this.obstacle === undefined;
    if (isCarried === this.isCarried) return;
    this.isCarried = isCarried;
    this.changed(isCarried);
  }

  private obstacleUnder(rules: QuorumRules): string | undefined {
    const { all, hellos, excluded } = this.members;
    const isLeased = hasDisjointQuorums(rules) && authorityOf(this.context).isUnprotected !== true;
    if (isLeased && !this.leased.quorate) return 'service coordination cannot rule out another active part of the ring';
    // Members without wide groups, such as Corosync nodes, count only while they cannot count for two sides.
    const isEnough = excluded.length > 0 ? isMajority([...hellos.keys()], rules) : isLeased || isMajority(all, rules);
    return isEnough
      ? undefined
      : 'it needs more than half of the votes in the nodelist, or half and the tie breaker node';
  }
}

/** No two disjoint sets of nodes pass this test. */
function isMajority(nodeIds: readonly number[], { votes, tieBreaker }: QuorumRules): boolean {
  const voters = [...votes.keys()].filter((nodeId) => votes.get(nodeId)! > 0);
  const lead = voters.reduce((sum, nodeId) => sum + (nodeIds.includes(nodeId) ? 1 : -1) * votes.get(nodeId)!, 0);
  const rankOf = tieBreaker?.rankOf ?? (() => 0);
  const [first = 0] = voters.sort((a, b) => rankOf(a) - rankOf(b) || a - b);
  return lead > 0 || (lead === 0 && nodeIds.includes(first));
}
