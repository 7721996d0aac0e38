import type { Clock } from '../../base/clock.js';
import type { Voters } from './messages.proto.js';
import { meetsEveryMajority } from './voters.js';

/** The nodes of a cluster that is stopped as a whole resign within about this time. */
const LINGER_MS = 300;

/** Decides when a node that has resigned for a planned stop may leave the ring. */
export class Handover {
  isStopping = false;
  private done: (() => void) | undefined;
  private leavesAt: number | undefined;

  constructor(
    private readonly nodeId: number,
    private readonly clock: Clock,
  ) {}

  get isPending(): boolean {
    return this.done !== undefined;
  }

  begin(done: () => void): void {
    this.isStopping = true;
    this.done = done;
  }

  /**
   * Call it periodically while an epoch serves that has taken the resignation into account.
   *
   * @param awaitsSuccessor another member is about to become a voter
   */
  committed(voters: Voters, listed: Voters, awaitsSuccessor: boolean): void {
    const votes = (node: number): boolean => voters.nodes.includes(node);
    if (!voters.unanimous) return this.end();
    if (votes(this.nodeId)) return awaitsSuccessor ? undefined : this.end();
    // If the few remaining voters stop too, this node's copy lets a majority restart without them.
    this.leavesAt ??= this.clock.now() + LINGER_MS;
    if (meetsEveryMajority(listed, votes) || this.clock.now() >= this.leavesAt) this.end();
  }

  end(): void {
    const { done } = this;
    this.done = undefined;
    done?.();
  }
}
