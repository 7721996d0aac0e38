import type { Join } from '../wire/membership.js';
import type { RingState } from './ring-state.js';

/**
 * Tracks which members of the last ring may still be on the next one, while that is being formed. Any other member may already be
 * operational on a ring of its own, so this node must not count its votes.
 *
 * A member is dropped `token` + `consensus` (2.2 token timeouts with the default `consensus`) after the last token, or `consensus`
 * after its last JOIN that still included this node. This bound holds whatever an isolated node receives. The others cannot form a
 * ring without this node sooner, because they wait as long for the token and for consensus. A member that has failed this node, or
 * that is on the failed list, is dropped at once. With leases the others may form a ring earlier, but by then this node has left the
 * ring and counts no other member (failure/leases.ts).
 *
 * Members that form the next ring together send JOINs continuously, so none of them is dropped however long GATHER takes.
 */
export class SurvivingMembers {
  /** By member: the time until which it counts without a further JOIN. */
  private readonly until = new Map<number, number>();
  private lastReported = '';

  constructor(private readonly ring: RingState) {}

  /** OPERATIONAL, COMMIT or RECOVERY is left, and GATHER begins. */
  ringLeft(): void {
    const { ring, until } = this;
    if (ring.phase === 'operational') {
      until.clear();
      this.lastReported = '';
    }
    // For a ring that was still being formed: the transitional members, according to the commit token.
    const members = { operational: ring.members, recovery: ring.transitional, commit: [], gather: [] }[ring.phase];
    for (const node of members) this.keepUntilConsensus(node, this.tokenLostAt());
  }

  /** A JOIN whose sender comes from this node's ring and includes this node proves that the sender is on no ring without it. */
  joinReceived({ from, sender, ringSeq, procList, failedList }: Join): void {
    const { ring } = this;
    if (sender === 0 || !procList.includes(ring.nodeId) || failedList.includes(ring.nodeId)) return;
    // A newer ring may have been installed without this node, unless it is the ring that this node was forming.
    const isOfOurs = ringSeq === ring.ringId.seq && ring.formingMembers.includes(from);
    if (ringSeq > ring.order.ringId.seq && !isOfOurs) return;
    this.keepUntilConsensus(from, ring.clock.now());
  }

  /** Notifies the listener if the set of surviving members has changed. */
  review(): void {
    const { ring, until } = this;
    const now = ring.clock.now();
    const isAlone = ring.failedList.has(ring.nodeId);
    const survivors = ring.members.filter(
      (node) => node === ring.nodeId || (!isAlone && !ring.failedList.has(node) && (until.get(node) ?? 0) > now),
    );
    const text = survivors.join();
    if (text === this.lastReported) return;
    this.lastReported = text;
    ring.listener.ringLeft?.(survivors);
  }

  /** The latest time at which the others detected the token loss. A paused node detects it later, and the others do not wait for it. */
  private tokenLostAt(): number {
    const { clock, statistics, parameters } = this.ring;
    const now = clock.now();
    return statistics.lastTokenAt > 0 ? Math.min(now, statistics.lastTokenAt + parameters.tokenMs) : now;
  }

  private keepUntilConsensus(node: number, from: number): void {
    const until = from + this.ring.parameters.consensusMs;
    if (until > (this.until.get(node) ?? -Infinity)) this.until.set(node, until);
  }
}
