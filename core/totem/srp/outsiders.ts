import type { Timer } from '../../base/clock.js';
import { MCAST_HEADER_BYTES } from '../wire/mcast.js';
import {
  encodeHoldCancel,
  encodeMergeDetect,
  HOLD_CANCEL_BYTES,
  MERGE_DETECT_BYTES,
  type Join,
} from '../wire/membership.js';
import type { RingState } from './ring-state.js';

/** A running node that was failed by a member of this ring, or that failed one, because connectivity is not symmetric. */
interface Outsider {
  /** It failed this node before this node failed it: apparently it receives nothing from this node. */
  accuses: boolean;
  /** Its frames cause no membership change before this time. */
  until: number;
}

/**
 * The backoff after the first, second, ... failed merge, in multiples of `token` + `consensus`. The first failure may be an accident:
 * JOINs that crossed, or a partition that has healed.
 */
const PATIENCE = [0, 2, 10, 20, 40, 80];
/** The backoff for a node that failed to receive. A Chorale node returns only when it receives again; Corosync retries at once. */
const DEAF_PATIENCE = [0, 1, 2, 4, 4, 4];
/** The first index into BACKOFF on a node that failed to receive: it does not merge before a full-size frame arrives. */
const FIRST_OF_DEAF = 2;
/** A failure that comes this many multiples of `token` + `consensus` after the backoff ended counts as a first failure. */
const FORGOTTEN = 20;
const PROBE_MS = 1000;
/** While other nodes are silent, only one in this many probes goes to the accuser, which may merely repeat their failed lists. */
const ACCUSER_PROBES = 30;

/**
 * Running nodes that cannot be on this ring, because one direction between them and a member is broken. Their frames arrive all the
 * time, and a ring that tried to merge at each would never stay operational. A merge is tried when connectivity has changed, which the
 * node that could not receive before is the one to detect. So each node sends periodic probes, but only to nodes that may not have
 * received its frames. This also spares Corosync members, which would enter GATHER at every foreign frame.
 */
export class Outsiders {
  /** The senders of JOINs since the last ring was left, and whether each accuses this node. */
  private readonly heard = new Map<number, boolean>();
  /** The failed list of each of these senders. That of a node which has only just started is empty. */
  private readonly apart = new Map<number, readonly number[]>();
  /** Nodes that this node failed for lack of consensus and that have not accepted it in a JOIN since; and all failed nodes. */
  private readonly givenUp = new Set<number>();
  private readonly failed = new Set<number>();
  /** The first node that accused this node; the others only repeat its failed list. */
  private accuser = 0;
  /** A node on the proc list sent no JOIN at all. */
  private isSomebodySilent = false;
  /** Nodes that left because they failed to receive. */
  private readonly deaf = new Set<number>();
  /** This node failed to receive. It rejoins when a full-size frame arrives; until then it would only stall the ring. */
  isDeaf = false;
  private probes = 0;
  private readonly known = new Map<number, Outsider>();
  /** The number of consecutive exclusions of each node, and the time of the last. */
  private readonly failures = new Map<number, { count: number; at: number }>();
  private readonly timer: Timer;

  constructor(private readonly ring: RingState) {
    this.timer = ring.clock.timer(() => this.probe());
  }

  stop(): void {
    this.timer.stop();
  }

  /** Whether any node is excluded. If so, this class sends the only MERGE frames. */
  get hasAny(): boolean {
    return this.known.size > 0;
  }

  /** The ring is left; GATHER begins. */
  ringLeft(): void {
    this.heard.clear();
    this.apart.clear();
    this.failed.clear();
    this.deaf.clear();
    this.accuser = 0;
  }

  joinReceived({ from, sender, failedList }: Join): void {
    const { ring, heard } = this;
    if (from === ring.nodeId) return;
    this.apart.set(from, failedList);
    if (sender === 0) {
      heard.delete(from);
      this.known.delete(from);
    } else if (!failedList.includes(ring.nodeId)) {
      this.givenUp.delete(from);
      if (failedList.includes(from)) this.deaf.add(from);
      if (!heard.has(from)) heard.set(from, false);
    } else {
      const isAnswer = ring.failedList.has(from) || this.failed.has(from);
      heard.set(from, heard.get(from) === true || !isAnswer);
      if (!isAnswer && this.accuser === 0) this.accuser = from;
      if (ring.phase === 'operational') this.leaveOut(from);
    }
  }

  private isApart(node: number): boolean {
    const { members } = this.ring;
    return this.deaf.has(node) || this.apart.get(node)!.some((other) => members.includes(other));
  }

  /** A full-size frame has arrived: the next foreign frame starts a merge. */
  hearsAgain(): void {
    this.isDeaf = false;
    this.known.clear();
    this.ring.isSilenced = false;
  }

  /** This node has failed another by its own decision. */
  gaveUp(node: number): void {
    this.givenUp.add(node);
  }

  /** A ring is being installed without the nodes on the failed list. */
  installed(): void {
    const { ring, heard, failed, known } = this;
    known.clear();
    for (const node of ring.failedList) failed.add(node);
    this.isSomebodySilent = [...ring.procList].some((node) => node !== ring.nodeId && !heard.has(node));
    for (const node of ring.members) this.givenUp.delete(node);
    if (ring.members.length > 1) this.isDeaf = false;
    for (const node of heard.keys()) if (this.isDeaf || (failed.has(node) && this.isApart(node))) this.leaveOut(node);
    ring.isSilenced = known.size > 0 && ring.members.length === 1;
    if (ring.members.length < ring.nodes.size) this.timer.start(PROBE_MS);
    else this.timer.stop();
  }

  /** Whether frames from this node are ignored: it is excluded and its backoff has not expired. */
  ignores(node: number): boolean {
    const { ring } = this;
    const outsider = this.known.get(node);
    if (outsider === undefined || (ring.phase !== 'operational' && ring.procList.has(node))) return false;
    return ring.clock.now() < outsider.until;
  }

  /** Like `ignores`, but a JOIN that lists this node is accepted if it does not fail this node, or if its sender is an accuser. */
  ignoresJoin({ from, procList, failedList }: Join): boolean {
    const { nodeId } = this.ring;
    if (!this.ignores(from)) return false;
    return !procList.includes(nodeId) || (failedList.includes(nodeId) && !this.known.get(from)!.accuses);
  }

  /** A node that this node itself failed is not excluded: any frame from it shows that connectivity has changed. */
  private leaveOut(node: number): void {
    const { known, failures, ring } = this;
    if (known.has(node) || this.givenUp.has(node) || ring.members.includes(node)) return;
    const now = ring.clock.now();
    const isDeaf = this.deaf.has(node);
    const detectionMs = ring.parameters.tokenMs + ring.parameters.consensusMs;
    const patience = (count: number): number => (isDeaf ? DEAF_PATIENCE : PATIENCE)[count]! * detectionMs;
    const before = failures.get(node);
    const isLasting = before !== undefined && now - before.at < patience(before.count) + FORGOTTEN * detectionMs;
    const first = this.isDeaf ? FIRST_OF_DEAF : 0;
    const count = isLasting ? Math.min(before.count + 1, PATIENCE.length - 1) : first;
    failures.set(node, { count, at: now });
    if (count === 0 && !isDeaf) return;
    known.set(node, { accuses: this.heard.get(node) === true, until: now + patience(count) });
  }

  /**
   * Announces this node to all configured nodes outside its ring. Corosync ignores a HOLD CANCEL of another ring, so nodes that may
   * not have received this node's frames get a MERGE too. A node that failed to receive gets a probe padded to full size.
   */
  private probe(): void {
    const { ring, known, deaf } = this;
    if (ring.stopped || ring.phase !== 'operational') return;
    this.timer.start(PROBE_MS);
    if (this.isDeaf) return;
    const longest = ring.payloadBytes + MCAST_HEADER_BYTES;
    const isAccuserAsked = !this.isSomebodySilent || ++this.probes % ACCUSER_PROBES === 0;
    for (const node of ring.nodes) {
      if (ring.members.includes(node)) continue;
      const sign = { sender: ring.nodeId, target: node, from: ring.nodeId, ringId: ring.ringId };
      const bytes = deaf.has(node) ? longest : HOLD_CANCEL_BYTES;
      this.send(node, bytes, (offset) => encodeHoldCancel(ring.view, offset, sign, ring.littleEndian));
      if (known.has(node) && !(isAccuserAsked && node === this.accuser)) continue;
      ring.statistics.mergesSent++;
      const merge = { ...sign, target: 0 };
      this.send(node, MERGE_DETECT_BYTES, (offset) => encodeMergeDetect(ring.view, offset, merge, ring.littleEndian));
    }
  }

  private send(node: number, bytes: number, encode: (offset: number) => void): void {
    const { frames, transport } = this.ring;
    const frame = frames.allocate(bytes);
    if (frame < 0) return;
    const offset = frames.offsetOf(frame);
    frames.bytes.fill(0, offset, offset + bytes);
    encode(offset);
    transport.unicast(frame, bytes, node);
    transport.flush();
    frames.release(frame);
  }
}
