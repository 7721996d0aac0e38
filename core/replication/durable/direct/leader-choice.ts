import type { Timer } from '../../../base/clock.js';
import type { EpochContext } from '../epoch.js';
import type { EpochView } from '../epoch-view.js';
import { isQuorum, votesOf, type Nodes } from '../voters.js';
import type { Links, Peer } from '../../links/links.js';
import { encode, type Message } from './messages.js';

/** The leader of a term in which the ring orders the entries. */
export const NO_LEADER = 0;

/** The first samples include the time for compiling, so more follow at once. */
const FIRST_PROBES = 3;
const FIRST_INTERVAL_MS = 20;
const INTERVAL_MS_PER_PEER = 400;
/** Quorum times that differ by less count as equal. */
const TOLERANCE = 1.25;
const TOLERANCE_MS = 1;
const TAKEOVER_ENTRIES = 32;
/** A flood has this many bytes in a window, including an overhead for each entry. The links need a system call for each datagram. */
const FLOOD_BYTES = 50_000;
const FLOOD_WINDOW_MS = 100;
const ENTRY_OVERHEAD_BYTES = 150;
/** With round trips below this, a flood is limited by the CPU. */
const CLOSE_MS = 1.5;
const MIN_RING_TERM_MS = 1000;
/** A copied entry crosses each line at least twice. With more bytes of copies in a window, the ring alone is cheaper. */
const MAX_COPIED_BYTES = 4000;
/** Only a leader's term shows whether copies are still needed, and each such trial costs some. */
const RING_TERM_AFTER_COPIES_MS = 10_000;

/** Measures the distances and the load, and says who should lead. */
export class LeaderChoice {
  /** As of the last probe. */
  areAllClose = false;
  private probes = 0;
  private readonly timer: Timer;
  private proposer = 0;
  private consecutive = 0;
  private windowEndsAt = -Infinity;
  private windowBytes = 0;
  private floodedAt = -Infinity;
  private copiedBytes = 0;
  private copiedAt = -Infinity;
  private leaderlessAt = -Infinity;

  constructor(
    private readonly context: Pick<EpochContext<unknown>, 'nodeId' | 'clock'>,
    private readonly epoch: EpochView,
    private readonly links: Links<Message>,
  ) {
    this.timer = context.clock.timer(() => this.probe());
  }

  /** Only a service that is in use measures, so that an idle node sleeps. */
  used(): void {
    if (this.timer.running || (this.probes > 0 && this.links.peers.size === 0)) return;
    this.timer.start(this.probes === 0 ? 0 : INTERVAL_MS_PER_PEER * this.links.peers.size);
  }

  onPing(sender: number): void {
    // The others cannot choose without this node's quorum time.
    if (this.probes === 0) this.used();
    this.links.sendUnreliably(sender, encode.pong());
  }

  onPong(): void {
    const { links } = this;
    const wasUnknown = links.quorumMs === Infinity;
    this.measure();
    if (wasUnknown && links.quorumMs < Infinity) this.tellAll(encode.pong());
  }

  onEntry(proposer: number, bytes: number): void {
    const now = this.context.clock.now();
    this.consecutive = proposer === this.proposer ? this.consecutive + 1 : 1;
    this.proposer = proposer;
    if (now >= this.windowEndsAt) {
      this.windowEndsAt = now + FLOOD_WINDOW_MS;
      this.windowBytes = this.copiedBytes = 0;
    }
    this.windowBytes += ENTRY_OVERHEAD_BYTES + bytes;
    if (this.windowBytes > FLOOD_BYTES) this.floodedAt = now;
    this.used();
  }

  /** The ring has delivered a copy of an entry: see entry-copies.ts. */
  onCopy(bytes: number): void {
    this.copiedBytes += bytes;
    if (this.copiedBytes > MAX_COPIED_BYTES) this.copiedAt = this.context.clock.now();
  }

  onTerm(leader: number): void {
    this.measure();
    if (leader !== NO_LEADER) return;
    this.leaderlessAt = this.context.clock.now();
    this.used();
  }

  /** The nearest other voters with which this node is `enough`. */
  nearest(enough: (has: Nodes) => boolean): Peer[] {
    const { voters } = this.epoch.plan.start;
    const peers = [...this.links.peers.values()].filter(({ node }) => votesOf(voters, node) > 0);
    peers.sort((a, b) => a.roundTrips.expectedMs - b.roundTrips.expectedMs);
    const chosen = new Set([this.context.nodeId]);
    for (const { node } of peers) if (!enough((one) => chosen.has(one))) chosen.add(node);
    return peers.slice(0, chosen.size - 1);
  }

  /** Whether a member reaches a quorum about as fast as another. */
  isAsNear(node: number, other: number): boolean {
    return this.quorumMsOf(node) <= TOLERANCE * this.quorumMsOf(other) + TOLERANCE_MS;
  }

  /** The result is `leader` if its term should go on. */
  successorOf(leader: number): number {
    const { epoch, proposer } = this;
    if (this.prefersRing(leader)) return NO_LEADER;
    let best = this.context.nodeId;
    for (const { node } of epoch.plan.start.members) {
      if (this.quorumMsOf(node) === Infinity) return NO_LEADER;
      if (epoch.durable.has(node) && this.quorumMsOf(node) < this.quorumMsOf(best)) best = node;
    }
    const takesOver = this.consecutive >= (leader === NO_LEADER ? 1 : TAKEOVER_ENTRIES);
    if (takesOver && this.isAsNear(proposer, best)) return proposer;
    return leader !== NO_LEADER && this.isAsNear(leader, best) ? leader : best;
  }

  close(): void {
    this.timer.stop();
  }

  private prefersRing(leader: number): boolean {
    const now = this.context.clock.now();
    if (now - this.copiedAt < RING_TERM_AFTER_COPIES_MS) return true;
    const since = now - MIN_RING_TERM_MS;
    // A flood lengthens the round trips, so they decide only when it begins.
    if (leader === NO_LEADER) return Math.max(this.floodedAt, this.leaderlessAt) > since;
    return this.links.isImpaired || (this.floodedAt > since && this.farthestMs < CLOSE_MS);
  }

  private get farthestMs(): number {
    return Math.max(...Array.from(this.links.peers.values(), ({ roundTrips }) => roundTrips.shortestMs));
  }

  private quorumMsOf(node: number): number {
    return (node === this.context.nodeId ? this.links : this.links.peers.get(node))?.quorumMs ?? Infinity;
  }

  private measure(): void {
    const { links, epoch } = this;
    this.areAllClose = this.farthestMs < CLOSE_MS;
    if (this.farthestMs === Infinity || links.isImpaired) links.quorumMs = Infinity;
    else
      links.quorumMs = this.nearest((has) => isQuorum(epoch.plan.start.voters, has)).at(-1)?.roundTrips.expectedMs ?? 0;
  }

  private probe(): void {
    this.measure();
    this.tellAll(encode.ping());
    if (++this.probes < FIRST_PROBES) this.timer.start(FIRST_INTERVAL_MS);
    // The answers to a later probe end the ring's term. Otherwise the next write would take the ring, however late it comes.
    else if (this.prefersRing(NO_LEADER)) this.used();
  }

  private tellAll(message: Uint8Array): void {
    for (const node of this.links.peers.keys()) this.links.sendUnreliably(node, message);
  }
}
