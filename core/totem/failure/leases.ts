import type { Timer } from '../../base/clock.js';
import type { Ballot, LeaseBinding } from '../../base/leases.js';
import type { RingState } from '../srp/ring-state.js';
import type { LeaseOffer } from '../wire/membership.js';
import { Grants } from './grants.js';
import { Cell, LeaseTable, NEVER, Peer, VALID_SHARE } from './lease-table.js';

/** The representative of an idle ring holds the token for at most this share of the timeout, so that the token renews the leases. */
const HOLD_SHARE = 0.1;
/** A busy ring's token updates the shared table once in this share of the timeout. */
const UPDATE_SHARE = 0.05;
/** A node that is not a member has this many timeouts to answer while a ring is being formed. */
const NEWCOMER_TIMEOUTS = 2;
/** The interval at which the quorum rules are checked for changes while nothing else is due. */
const POLL_MS = 1000;

/** Lease events that the rest of the state machine acts on. */
export interface LeaseListener {
  /** This node no longer holds leases from a quorum. */
  leaseExpired(deadline: number, leaseMs: number): void;
  /** This node's grants to these nodes have expired. */
  grantsExpired(nodes: readonly number[], silentMs: number): void;
  /** This node's lease offer differs from the one it made for the current ring. */
  offerChanged(): void;
}

/** The leases of a ring, for `chorale status`. */
export interface LeaseStatus {
  /** The timeout in force; 0: the ring has no leases. */
  readonly leaseMs: number;
  /** The reason why this node offers no leases although `host_timeout` is set. */
  readonly obstacle: string | undefined;
  /** The round-trip time of lease packets, by member. A member that has not answered recently is missing. */
  readonly roundTripsMs: ReadonlyMap<number, number>;
}

/**
 * Ring leases: the ring's side of `totem.host_timeout` (docs/concepts/failure-detection.md).
 *
 * A grant promises that its sender forms no ring without the holder for a time. A node stays on a quorate ring only while it holds grants
 * from a quorum. Any two quorums share a node, so a node has left its ring before a quorum can go on without it.
 *
 * The commit token decides whether a ring has leases: it has them only if every member offers them.
 */
export class Leases {
  /** The timeout of the installed ring; 0: it has no leases. */
  private ringMs = 0;
  /** The same for the ring whose token circulates, which may still be in recovery, and its other members. */
  private tokenMs = 0;
  private tokenPeers: readonly number[] = [];
  /** The timeout that this node offered when it last forwarded a commit token. */
  private offeredMs = 0;
  /** Every member leaves the ring when its lease expires, so such a member may be failed without waiting for `consensus`. */
  mayExclude = false;
  /** The time of the last token visit, and of the last visit that updated the table. */
  private visitAt = -Infinity;
  private updatedAt = -Infinity;
  /** The table's deadline when it was last read. The agent only moves it later. */
  private deadline = NEVER;
  /** For each candidate that is not a member: the time of its last JOIN, or when it entered the proc list. */
  private readonly newcomers = new Map<number, number>();
  private readonly table: LeaseTable;
  private readonly grants: Grants;
  private readonly timer: Timer;

  /** `ballotOf`: undefined if the node has no quorum provider, so that every membership is quorate. */
  constructor(
    private readonly ring: RingState,
    private readonly binding: LeaseBinding,
    private readonly ballotOf: (members: readonly number[]) => Ballot | undefined,
    private readonly listener: LeaseListener,
  ) {
    this.table = new LeaseTable(binding.cells);
    this.grants = new Grants(ring, this.table);
    this.timer = ring.clock.timer(() => this.review());
  }

  start(): void {
    this.table.cells.store(Cell.DEADLINE, NEVER);
    this.grants.start(this.ownMs);
    if (this.ownMs > 0) this.binding.wake();
  }

  stop(): void {
    this.timer.stop();
    this.binding.close();
  }

  /** Whether the next ring may have leases. */
  get isOffered(): boolean {
    return this.offeredMs > 0;
  }

  /** The timeout of the installed ring; 0: it has no leases. */
  get leaseMs(): number {
    return this.ringMs;
  }

  /** Whether this node holds leases from a quorum at this moment. */
  get isHeld(): boolean {
    const deadline = this.table.cells.load(Cell.DEADLINE);
    return this.ringMs > 0 && deadline !== NEVER && this.ring.clock.now() < deadline;
  }

  /** The longest time for which the token may be held. */
  get maxHoldMs(): number {
    return this.ringMs > 0 ? HOLD_SHARE * this.ringMs : Infinity;
  }

  get status(): LeaseStatus {
    const { ring, table } = this;
    const recently = ring.clock.now() - 3 * POLL_MS;
    const answering = ring.members.filter((node) => table.read(node, Peer.ANSWERED_AT) > Math.max(0, recently));
    return {
      leaseMs: this.ringMs,
      obstacle: this.ballotOf(ring.members)?.obstacle,
      roundTripsMs: new Map(answering.map((node) => [node, table.read(node, Peer.ROUND_TRIP_US) / 1000])),
    };
  }

  /** Adds this node's offer to that of the members before it; undefined: the ring gets no leases. */
  offer(before: LeaseOffer | undefined): LeaseOffer | undefined {
    this.offeredMs = this.ownMs;
    if (before === undefined || this.offeredMs === 0) return undefined;
    const isBound = this.ringMs > 0 || this.ring.members.length === 0;
    return { timeoutMs: Math.max(before.timeoutMs, this.offeredMs), allBound: before.allBound && isBound };
  }

  /** Recovery begins for a ring with this agreement. */
  ringForming(agreed: LeaseOffer | undefined): void {
    const { ring } = this;
    this.tokenMs = agreed?.timeoutMs ?? 0;
    this.tokenPeers = ring.formingMembers.filter((node) => node !== ring.nodeId);
    this.visitAt = this.updatedAt = -Infinity;
    // A member may still be on a ring without leases, or install one, and would not leave that ring in time.
    this.mayExclude = agreed?.allBound === true;
    this.newcomers.clear();
    this.grants.ringForming(this.tokenPeers, this.tokenMs);
    if (this.tokenMs === 0) return;
    this.table.cells.store(Cell.LEASE_MS, this.tokenMs);
    this.binding.wake();
  }

  /** A token visit grants a lease to every member, and proves that every member has granted one since the previous visit. */
  tokenArrived(now: number): void {
    const { table, tokenMs, visitAt } = this;
    if (tokenMs === 0) return;
    this.visitAt = now;
    this.grants.tokenPassed(now + tokenMs);
    if (!this.mayExclude && this.ring.phase === 'operational') {
      this.mayExclude = true;
      this.timer.start(0);
    }
    if (visitAt === -Infinity) this.timer.start(0);
    else if (visitAt - this.updatedAt >= UPDATE_SHARE * tokenMs) {
      this.updatedAt = visitAt;
      const until = Math.floor(visitAt + VALID_SHARE * tokenMs);
      for (const node of this.tokenPeers) table.extend(table.memberRow(node) + Peer.HELD_UNTIL, until);
      table.renew(now);
    }
  }

  /** The ring that was in recovery is installed. */
  installed(): void {
    this.ringMs = this.tokenMs;
    this.table.cells.store(Cell.LEASE_MS, this.ringMs);
    this.recount();
    this.reviewSoon();
  }

  /** The configuration or the votes may have changed. */
  reviewSoon(): void {
    if (this.ringMs > 0 || (this.ring.parameters.hostTimeoutMs ?? 0) > 0) this.timer.start(0);
  }

  /** The node enters GATHER, or its lists have changed there. */
  gathering(): void {
    for (const node of this.ring.failedList) this.grants.refuse(node);
    if (this.mayExclude) this.timer.start(0);
  }

  joinReceived(node: number): void {
    if (this.newcomers.has(node)) this.newcomers.set(node, this.ring.clock.now());
  }

  /** A node's daemon has left or exited, so the next ring need not wait for its lease. */
  release(node: number): void {
    this.grants.release(node);
  }

  /** Stops granting leases to all nodes but these, and returns the time until this node may commit to a ring of them. */
  commitDelayMs(members: readonly number[]): number {
    this.grants.refuseAllBut(members);
    const delayMs = this.grants.freeAt(members) - this.ring.clock.now();
    if (delayMs <= 0) return 0;
    // Grants protect a holder from a quorum that goes on without it. The votes of other nodes are not known for certain yet.
    const ballot = this.ballotOf(members);
    const isHarmless = ballot === undefined || (members.length === 1 && this.neededVotes(ballot) > 0);
    return isHarmless ? 0 : delayMs;
  }

  /** Leaves the ring if the lease has expired. Called before the node acts on anything that may have waited through a pause. */
  check(): void {
    if (this.deadline === NEVER) return;
    const { cells } = this.table;
    const now = this.ring.clock.now();
    if (now < this.deadline) return;
    this.deadline = cells.load(Cell.DEADLINE);
    if (now < this.deadline) return;
    cells.store(Cell.EXPIRED_AT, this.deadline);
    cells.store(Cell.NEEDED_VOTES, 0);
    cells.store(Cell.DEADLINE, (this.deadline = NEVER));
    this.grants.refuseAllBut([]);
    this.listener.leaseExpired(cells.load(Cell.EXPIRED_AT), this.ringMs);
  }

  private get ownMs(): number {
    const { hostTimeoutMs = 0 } = this.ring.parameters;
    // A node has no members before its first ring, and a ballot without votes counts as that of a failed provider.
    return hostTimeoutMs > 0 && this.ballotOf([this.ring.nodeId])?.obstacle === undefined ? hostTimeoutMs : 0;
  }

  private neededVotes({ needed, votes }: Ballot): number {
    return Math.max(0, needed - (votes.get(this.ring.nodeId) ?? 0));
  }

  /** Writes the votes of the installed ring into the table, and the deadline that follows from them. */
  private recount(): void {
    const { table, ring } = this;
    const { cells } = table;
    const ballot = this.ringMs > 0 ? this.ballotOf(ring.members) : undefined;
    // The ring's leases hold until the next ring is installed, even if the configuration rules out new ones.
    if (ballot?.obstacle !== undefined && ring.installedEverywhere) return;
    const before = cells.load(Cell.DEADLINE);
    if (before !== NEVER && before <= ring.clock.now()) return;
    for (const row of table.rows) cells.store(row + Peer.VOTES, ballot?.votes.get(cells.load(row + Peer.NODE_ID)) ?? 0);
    cells.store(Cell.NEEDED_VOTES, ballot === undefined ? 0 : this.neededVotes(ballot));
    cells.store(Cell.DEADLINE, (this.deadline = table.quorumUntil()));
  }

  private review(): void {
    const { ring } = this;
    this.table.checkDeadline();
    this.check();
    if (ring.phase === 'operational') {
      this.recount();
      this.check();
    }
    const { ownMs } = this;
    // A member that has not installed this ring yet would be forced out of RECOVERY, and its clients would see the others leave.
    const isSettled = ring.phase === 'operational' && ring.installedEverywhere;
    if (isSettled && ownMs !== this.offeredMs && (ownMs > 0 || this.ringMs > 0)) {
      this.listener.offerChanged();
    }
    const now = ring.clock.now();
    const expiries = this.expiries(now);
    const expired = [...expiries].filter(([, at]) => at <= now);
    const nextAt = Math.min(now + POLL_MS, this.deadline, ...[...expiries.values()].filter((at) => at > now));
    if (this.ringMs > 0 || (ring.parameters.hostTimeoutMs ?? 0) > 0) this.timer.start(nextAt - now);
    if (expired.length === 0) return;
    const silentMs = now - Math.max(...expired.map(([, at]) => at)) + this.tokenMs;
    this.listener.grantsExpired(
      expired.map(([node]) => node),
      Math.round(silentMs),
    );
  }

  /** For each node that this one waits for: the time at which it is failed unless it responds first. */
  private expiries(now: number): Map<number, number> {
    const { nodeId, members, phase, procList, failedList } = this.ring;
    const expiries = new Map<number, number>();
    if (!this.mayExclude) return expiries;
    for (const node of procList) {
      if (node === nodeId || failedList.has(node)) continue;
      const hasToken = this.visitAt > -Infinity && this.tokenPeers.includes(node);
      if (members.includes(node) || (hasToken && phase === 'recovery')) expiries.set(node, this.grants.expiryOf(node));
      else if (phase === 'gather' && members.length > 1) {
        if (!this.newcomers.has(node)) this.newcomers.set(node, now);
        expiries.set(node, this.newcomers.get(node)! + NEWCOMER_TIMEOUTS * this.tokenMs);
      }
    }
    return expiries;
  }
}
