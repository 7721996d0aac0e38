import type { Join } from '../wire/membership.js';
import type { RingState } from './ring-state.js';

/**
 * Which members of the last ring may still come along to the next one, while that is being formed. Who is not among them
 * may be in a ring of its own by now, and serve there, so this node does not count on it.
 *
 * The bound, which holds for a node that is left behind whatever it hears: `token` + `consensus` (2.2 token time-outs, where
 * `consensus` has its usual 1.2) after the last token that came round, or the last JOIN of the other that still wanted this
 * node. The others cannot be done without it before: they wait as long for the token, and for consensus, until they give it up. A
 * member that says that it has failed this node, and one that all have failed, are not counted on from that moment.
 *
 * With leases the others may go on earlier. This node has left the ring by then, and counts on nobody (failure/leases.ts).
 *
 * Members who gather to form the next ring together send JOINs all the time, so that nobody is missed however long it takes.
 */
export class Companions {
  /** By member: until when it is counted on though it says nothing. */
  private readonly until = new Map<number, number>();
  private told = '';

  constructor(private readonly ring: RingState) {}

  /** OPERATIONAL, COMMIT or RECOVERY is left, and GATHER begins. */
  ringLeft(): void {
    const { ring, until } = this;
    if (ring.phase === 'operational') {
      until.clear();
      this.told = '';
    }
    // Of a ring that was only being formed, those who were with this node in the last one, as the commit token said.
    const members = { operational: ring.members, recovery: ring.transitional, commit: [], gather: [] }[ring.phase];
    for (const node of members) this.countOn(node, this.tokenLostAt());
  }

  /** A JOIN has come: if its sender comes from this node's ring and gathers with this node, it is in no ring without it. */
  heard({ from, sender, ringSeq, procList, failedList }: Join): void {
    const { ring } = this;
    if (sender === 0 || !procList.includes(ring.nodeId) || failedList.includes(ring.nodeId)) return;
    // A newer ring than ours: it may have been installed without this node. One that this node was to be in was not.
    const isOfOurs = ringSeq === ring.ringId.seq && ring.formingMembers.includes(from);
    if (ringSeq > ring.order.ringId.seq && !isOfOurs) return;
    this.countOn(from, ring.clock.now());
  }

  /** Tells who they are, if that has changed. */
  review(): void {
    const { ring, until } = this;
    const now = ring.clock.now();
    const isAlone = ring.failedList.has(ring.nodeId);
    const companions = ring.members.filter(
      (node) => node === ring.nodeId || (!isAlone && !ring.failedList.has(node) && (until.get(node) ?? 0) > now),
    );
    const text = companions.join();
    if (text === this.told) return;
    this.told = text;
    ring.listener.ringLeft?.(companions);
  }

  /**
   * When the others noticed that the token is lost, at the latest. A node that stood still notices later, and the others
   * have not waited for it.
   */
  private tokenLostAt(): number {
    const { clock, statistics, parameters } = this.ring;
    const now = clock.now();
    return statistics.lastTokenAt > 0 ? Math.min(now, statistics.lastTokenAt + parameters.tokenMs) : now;
  }

  private countOn(node: number, from: number): void {
    const until = from + this.ring.parameters.consensusMs;
    if (until > (this.until.get(node) ?? -Infinity)) this.until.set(node, until);
  }
}
