import type { Timer } from '../../base/clock.js';
import { chooseQuorum, NO_CHOICE } from '../failure/connected-quorum.js';
import type { PathFault } from '../failure/diagnosis.js';
import { FlapDamping } from '../failure/flap-damping.js';
import type { HealthReport } from '../wire/health-report.js';
import { MCAST_HEADER_BYTES } from '../wire/mcast.js';
import {
  encodeHoldCancel,
  encodeMergeDetect,
  HOLD_CANCEL_BYTES,
  MERGE_DETECT_BYTES,
  type Join,
} from '../wire/membership.js';
import type { RingState, SingleRingOptions } from './ring-state.js';

/** A running node that was failed by a member of this ring, or that failed one, because connectivity is not symmetric. */
interface ExcludedNode {
  /** It failed this node before this node failed it: apparently it receives nothing from this node. */
  accuses: boolean;
  /** Its frames cause no membership change before this time. */
  until: number;
}

/**
 * The backoff after the first, second, ... failed merge, in multiples of `token` + `consensus`. The first failure may be an accident:
 * JOINs that crossed, or a partition that has healed.
 */
const BACKOFF = [0, 2, 10, 20, 40, 80];
/** The backoff for a node that failed to receive. A Chorale node returns only when it receives again; Corosync retries at once. */
const RECEIVE_FAILURE_BACKOFF = [0, 3, 4, 4, 4, 4];
/** The first index into BACKOFF on a node that failed to receive: it does not merge before a full-size frame arrives. */
const FIRST_BACKOFF_AFTER_RECEIVE_FAILURE = 2;
/** A failure that comes this many multiples of `token` + `consensus` after the backoff ended counts as a first failure. */
const BACKOFF_RESET = 20;
/**
 * With fencing, a backoff costs the node its power. So it applies only to receive failures that have gone on for this many multiples of
 * `token` + `consensus`, without a break of that length.
 */
const FAILURE_SERIES = 2;
const PROBE_MS = 1000;
/** While other nodes are silent, only one in this many probes goes to the accuser, which may merely repeat their failed lists. */
const ACCUSER_PROBES = 30;
/** A node that has restarted knows of no receive failure. So a ring without a majority pads one in this many of all its probes. */
const PADDED_PROBES = 5;

/**
 * The admission rule: two rings do not merge while the merged ring would break again. A flapping node excludes all others
 * (failure/flap-damping.ts), and sends them nothing that starts a merge. With leases and the relay, a quorum without broken paths
 * excludes the nodes that reach only a part of it (failure/connected-quorum.ts).
 *
 * Other running nodes cannot be on this ring because one direction between them and a member is broken. Their frames arrive all the
 * time, and a ring that tried to merge at each would never stay operational. A merge is tried when connectivity has changed, which the
 * node that could not receive before is the one to detect. So each node sends periodic probes, but only to nodes that may not have
 * received its frames. This also spares Corosync members, which would enter GATHER at every foreign frame.
 */
export class ExcludedNodes {
  /** The senders of JOINs since the last ring was left, and whether each accuses this node. */
  private readonly joinSenders = new Map<number, boolean>();
  /** The failed list of each of these senders. That of a node which has only just started is empty. */
  private readonly failedLists = new Map<number, readonly number[]>();
  /** Nodes that this node failed for lack of consensus and that have not accepted it in a JOIN since; and all failed nodes. */
  private readonly failedHere = new Set<number>();
  private readonly failed = new Set<number>();
  /** The first node that accused this node; the others only repeat its failed list. */
  private accuser = 0;
  /** A node on the proc list sent no JOIN at all. */
  private hasSilentNode = false;
  /** Nodes that left because they failed to receive, until their next attempt to join: they wait for a probe on later rings too. */
  private readonly receiveFailures = new Set<number>();
  /** This node failed to receive. It rejoins when a full-size frame arrives; until then it would only stall the ring. */
  hasReceiveFailure = false;
  /** The member that failed to receive according to the token, or 0. Its JOIN, which says so, may reach only some members. */
  stalledNode = 0;
  private probes = 0;
  private minorityProbes = 0;
  private readonly known = new Map<number, ExcludedNode>();
  /** The number of consecutive exclusions of each node, the start of their last series, and the time of the last. */
  private readonly failures = new Map<
    number,
    { count: number; since: number; at: number; hasReceiveFailure: boolean }
  >();
  /** The nodes whose frames have started or widened this GATHER. */
  private readonly announced = new Set<number>();
  /** Nodes that announced themselves and then sent no JOIN: how often in a row, and until when their frames start no merge. */
  private readonly unanswered = new Map<number, { count: number; until: number }>();
  private choice = NO_CHOICE;
  private readonly timer: Timer;
  readonly damping: FlapDamping;

  constructor(
    private readonly ring: RingState,
    private readonly options: SingleRingOptions,
  ) {
    this.damping = new FlapDamping(ring, options, () => {
      ring.isSilenced = false;
      this.probe();
    });
    this.timer = ring.clock.timer(() => this.probe());
  }

  stop(): void {
    this.timer.stop();
  }

  /** Whether any node is excluded. If so, this class sends the only MERGE frames. */
  get hasAny(): boolean {
    return this.known.size > 0;
  }

  /** The nodes whose frames start no merge, and the time until they do. */
  get backoffs(): { nodeId: number; waitMs: number }[] {
    const now = this.ring.clock.now();
    const current = new Map(
      [...this.unanswered, ...this.known]
        .filter(([, { until }]) => until > now)
        .map(([node, { until }]) => [node, until]),
    );
    return [...current].map(([nodeId, until]) => ({ nodeId, waitMs: until - now }));
  }

  reviewPaths(reports: readonly HealthReport[], paths: readonly PathFault[]): void {
    this.choice = chooseQuorum(this.ring.nodeId, reports, paths, (members) => this.options.ballotOf?.(members));
  }

  /** Whether a broken path rules out a ring with this node. */
  avoids(node: number): boolean {
    return this.choice.avoided.includes(node);
  }

  /** The ring is left; GATHER begins. */
  ringLeft(): void {
    this.resetBackoff();
    this.joinSenders.clear();
    this.failedLists.clear();
    this.failed.clear();
    this.accuser = 0;
  }

  /**
   * A ring that worked until a fault ended it, and not an attempt to merge, shows that its members can merge. Otherwise the JOINs that
   * cross after each of several pauses would add up to a long backoff on both sides. A receive failure appears only on such a ring.
   */
  private resetBackoff(): void {
    const { installedEverywhere, procList, members } = this.ring;
    if (!installedEverywhere || procList.size > members.length) return;
    for (const node of members) if (this.failures.get(node)?.hasReceiveFailure === false) this.failures.delete(node);
  }

  joinReceived({ from, sender, failedList }: Join): void {
    const { ring, joinSenders } = this;
    if (from === ring.nodeId || ring.isWaiting) return;
    this.failedLists.set(from, failedList);
    this.unanswered.delete(from);
    if (!joinSenders.has(from)) this.receiveFailures.delete(from);
    if (sender === 0) {
      joinSenders.delete(from);
      this.known.delete(from);
    } else if (!failedList.includes(ring.nodeId)) {
      this.failedHere.delete(from);
      if (failedList.includes(from)) this.receiveFailures.add(from);
      if (!joinSenders.has(from)) joinSenders.set(from, false);
    } else {
      const isAnswer = ring.failedList.has(from) || this.failed.has(from);
      joinSenders.set(from, joinSenders.get(from) === true || !isAnswer);
      if (!isAnswer && this.accuser === 0) this.accuser = from;
      if (ring.phase === 'operational') this.exclude(from);
    }
  }

  private rejectsRing(node: number): boolean {
    const { members } = this.ring;
    return this.receiveFailures.has(node) || this.failedLists.get(node)!.some((other) => members.includes(other));
  }

  /** Corosync multicasts old messages while it recovers alone, which is no request to merge. */
  ignoresMessagesOf(node: number): boolean {
    return this.receiveFailures.has(node) && !this.ring.members.includes(node);
  }

  /** A full-size frame has arrived: the next foreign frame starts a merge. */
  receivesAgain(): void {
    this.hasReceiveFailure = false;
    this.known.clear();
    this.ring.isSilenced = this.ring.isWaiting;
  }

  /** This node has failed another by its own decision. */
  failedByThisNode(node: number): void {
    this.failedHere.add(node);
  }

  /** A ring is being installed without the nodes on the failed list. */
  installed(): void {
    const { ring, joinSenders, failed, known } = this;
    known.clear();
    for (const node of ring.failedList) failed.add(node);
    this.hasSilentNode = [...ring.procList].some((node) => node !== ring.nodeId && !joinSenders.has(node));
    for (const node of ring.members) this.failedHere.delete(node);
    if (ring.members.length > 1) this.hasReceiveFailure = false;
    if (failed.has(this.stalledNode) && !joinSenders.has(this.stalledNode) && !ring.leavers.has(this.stalledNode)) {
      this.receiveFailures.add(this.stalledNode);
      this.exclude(this.stalledNode);
    }
    this.stalledNode = 0;
    for (const node of joinSenders.keys()) if (failed.has(node) && this.rejectsRing(node)) this.exclude(node);
    if (this.hasReceiveFailure) this.excludeAll();
    this.noteUnanswered();
    ring.isSilenced = ring.isWaiting || (known.size > 0 && ring.members.length === 1);
    if (ring.members.length < ring.nodes.size) this.timer.start(PROBE_MS);
    else this.timer.stop();
  }

  /**
   * Whether a frame of another ring from this node starts a merge. A node that receives nothing keeps announcing itself and never
   * answers, and each attempt would stop the ring until the consensus timeout. It sends a JOIN as soon as it receives a probe.
   */
  admitsForeign(node: number): boolean {
    this.damping.foreign(node);
    if (this.avoids(node)) return false;
    if (this.ignores(node) || this.ring.clock.now() < (this.unanswered.get(node)?.until ?? -Infinity)) return false;
    this.announced.add(node);
    return true;
  }

  /** A node that fails to receive may have missed the JOINs of the others, so their silence shows no change of connectivity. */
  private excludeAll(): void {
    this.failedHere.clear();
    for (const node of this.ring.nodes) this.exclude(node);
  }

  /** Only a majority backs off, so two rings never wait for each other's JOIN. */
  private noteUnanswered(): void {
    const { ring, unanswered } = this;
    if (2 * ring.members.length <= ring.nodes.size) unanswered.clear();
    else {
      for (const node of this.announced) {
        if (!this.failed.has(node) || this.joinSenders.has(node)) continue;
        const count = Math.min((unanswered.get(node)?.count ?? -1) + 1, BACKOFF.length - 1);
        const backoffMs = BACKOFF[count]! * (ring.parameters.tokenMs + ring.parameters.consensusMs);
        unanswered.set(node, { count, until: ring.clock.now() + backoffMs });
      }
    }
    this.announced.clear();
  }

  /** Whether frames from this node are ignored: this node waits, or the other is excluded and its backoff has not expired. */
  ignores(node: number): boolean {
    const { ring } = this;
    if (ring.isWaiting) return node !== ring.nodeId;
    const exclusion = this.known.get(node);
    if (exclusion === undefined || (ring.phase !== 'operational' && ring.procList.has(node))) return false;
    // Reports are short, so they do not show that a node receives full-size frames again.
    if (this.choice.needed.includes(node) && !this.failures.get(node)?.hasReceiveFailure) return false;
    return ring.clock.now() < exclusion.until;
  }

  /** Like `ignores`, but a JOIN that lists this node is accepted if it does not fail this node, or if its sender is an accuser. */
  ignoresJoin({ from, procList, failedList }: Join): boolean {
    const { nodeId } = this.ring;
    if (!this.ignores(from)) return false;
    if (this.ring.isWaiting || this.keepsFailingToReceive(from)) return true;
    return !procList.includes(nodeId) || (failedList.includes(nodeId) && !this.known.get(from)!.accuses);
  }

  /** Such a node has returned too early once, as Corosync does. A ring that serves without it lets it wait. */
  private keepsFailingToReceive(node: number): boolean {
    const { members, nodes } = this.ring;
    const failure = this.failures.get(node);
    if (failure?.hasReceiveFailure !== true || failure.count === 0 || 2 * members.length <= nodes.size) return false;
    const state = this.options.servingState?.();
    return state !== 'inquorate' && state !== 'blocked';
  }

  /** A node that this node itself failed is not excluded: any frame from it shows that connectivity has changed. */
  private exclude(node: number): void {
    const { known, failures, ring } = this;
    if (ring.isWaiting || known.has(node) || this.failedHere.has(node) || ring.members.includes(node)) return;
    const now = ring.clock.now();
    const hasReceiveFailure = this.receiveFailures.has(node);
    const detectionMs = ring.parameters.tokenMs + ring.parameters.consensusMs;
    const backoffMs = (count: number): number =>
      (hasReceiveFailure ? RECEIVE_FAILURE_BACKOFF : BACKOFF)[count]! * detectionMs;
    const before = failures.get(node);
    const isLasting = before !== undefined && now - before.at < backoffMs(before.count) + BACKOFF_RESET * detectionMs;
    const first = this.hasReceiveFailure ? FIRST_BACKOFF_AFTER_RECEIVE_FAILURE : 0;
    const seriesMs = FAILURE_SERIES * detectionMs;
    const since = before !== undefined && now - before.at < seriesMs ? before.since : now;
    const mayWait = !hasReceiveFailure || now - since >= seriesMs || this.options.mustRejoinAtOnce?.() !== true;
    const count = isLasting && mayWait ? Math.min(before.count + 1, BACKOFF.length - 1) : first;
    failures.set(node, { count, since, at: now, hasReceiveFailure: hasReceiveFailure || this.hasReceiveFailure });
    if (count === 0 && !hasReceiveFailure) return;
    known.set(node, { accuses: this.joinSenders.get(node) === true, until: now + backoffMs(count) });
  }

  /**
   * Announces this node to all configured nodes outside its ring. Corosync ignores a HOLD CANCEL of another ring, so nodes that may
   * not have received this node's frames get a MERGE too. A node that failed to receive gets a probe padded to full size.
   */
  private probe(): void {
    const { ring, known, receiveFailures } = this;
    if (ring.stopped || ring.phase !== 'operational') return;
    this.timer.start(PROBE_MS);
    if (this.hasReceiveFailure || ring.isWaiting) return;
    const longest = ring.payloadBytes + MCAST_HEADER_BYTES;
    const isAccuserAsked = !this.hasSilentNode || ++this.probes % ACCUSER_PROBES === 0;
    const padsAll = 2 * ring.members.length <= ring.nodes.size && ++this.minorityProbes % PADDED_PROBES === 0;
    for (const node of ring.nodes) {
      if (ring.members.includes(node)) continue;
      const probe = { sender: ring.nodeId, target: node, from: ring.nodeId, ringId: ring.ringId };
      const bytes = padsAll || receiveFailures.has(node) ? longest : HOLD_CANCEL_BYTES;
      ring.sendControl(node, bytes, (offset) => encodeHoldCancel(ring.view, offset, probe, ring.littleEndian));
      if (known.has(node) && !(isAccuserAsked && node === this.accuser)) continue;
      ring.statistics.mergesSent++;
      const merge = { ...probe, target: 0 };
      ring.sendControl(node, MERGE_DETECT_BYTES, (offset) =>
        encodeMergeDetect(ring.view, offset, merge, ring.littleEndian),
      );
    }
  }
}
