import type { Ballot } from '../../base/leases.js';
import { withName } from '../../base/node-list.js';
import type { RingState, SingleRingOptions } from '../srp/ring-state.js';
import type { HealthReport } from '../wire/health-report.js';

/** A node whose lease expires twice within this time waits until the others have answered it reliably for RELIABLE_MS. */
const FLAP_MS = 60_000;
const RELIABLE_MS = 10_000;
/** A silence of this share of the lease would have cost the lease again. */
const GAP_SHARE = 0.7;
/** The time in which the answers of all nodes to one report arrive. */
const ROUND_MS = 50;
/** The wait ends when frames of other rings arrive for this long, at most FOREIGN_GAP_MS apart, and no node reports that it serves. */
const UNCONFIRMED_MS = 2000;
const FOREIGN_GAP_MS = 1500;

/**
 * Decides whether this node stays outside the ring because it flaps; ExcludedNodes enforces that. The flapping node decides alone, so
 * the others need no agreement, and a restart ends the wait. It waits only while it reaches nobody, or a ring that serves without it.
 */
export class FlapDamping {
  expiredAt = -Infinity;
  /** The timeout and the votes of the ring whose lease expired last. */
  leaseMs = 0;
  private ballot: Ballot | undefined;
  private reliableSince = 0;
  private lastAnswerAt = 0;
  private neededSince = Infinity;
  private unconfirmedSince = Infinity;
  private foreignAt = 0;
  private readonly reports = new Map<number, { report: HealthReport; at: number; answeredAt: number }>();

  constructor(
    private readonly ring: RingState,
    private readonly options: Pick<SingleRingOptions, 'ballotOf' | 'servingState' | 'mustRejoinAtOnce'>,
    private readonly ended: () => void,
  ) {}

  /** The rest of the wait if nothing fails any more; 0: the node does not wait. */
  get waitMs(): number {
    return this.ring.isWaiting ? Math.max(1, this.reliableSince + RELIABLE_MS - this.lastAnswerAt) : 0;
  }

  leaseExpired(deadline: number, leaseMs: number): void {
    const { members, nodeId, clock, logger } = this.ring;
    // A member whose reports have never arrived may be unable to say that it needs this node.
    const allReport = members.every((node) => node === nodeId || this.reports.has(node));
    this.ring.isWaiting =
      allReport && deadline - this.expiredAt <= FLAP_MS && this.options.mustRejoinAtOnce?.() !== true;
    this.expiredAt = deadline;
    this.leaseMs = leaseMs;
    this.ballot = this.options.ballotOf?.(members);
    this.reliableSince = this.lastAnswerAt = clock.now();
    this.neededSince = this.unconfirmedSince = Infinity;
    if (!this.ring.isWaiting) return;
    const text = `it rejoins when the others have answered reliably for ${RELIABLE_MS / 1000} s, or need it`;
    logger.log('warning', `Node ${withName(nodeId, logger)} has lost its lease twice within a minute: ${text}.`);
  }

  reportReceived(report: HealthReport, now: number): void {
    const before = this.reports.get(report.from)?.answeredAt ?? -Infinity;
    const isAnswer = report.seq === 0;
    this.reports.set(report.from, { report, at: now, answeredAt: isAnswer ? now : before });
    if (!this.ring.isWaiting) return;
    if (this.servesWithout(report, now)) this.unconfirmedSince = Infinity;
    if (isAnswer) this.answered(report, before, now);
    this.neededSince = this.isNeeded(now) ? Math.min(this.neededSince, now) : Infinity;
    if (now - this.neededSince >= ROUND_MS) this.end('no ring has kept serving without it');
    else if (this.lastAnswerAt - this.reliableSince >= RELIABLE_MS) this.end('the others answer reliably');
  }

  /** A frame of another ring has arrived. */
  foreign(from: number): void {
    if (!this.ring.isWaiting) return;
    const now = this.ring.clock.now();
    this.unconfirmedSince = now - this.foreignAt > FOREIGN_GAP_MS ? now : Math.min(this.unconfirmedSince, now);
    this.foreignAt = now;
    if (now - this.unconfirmedSince >= UNCONFIRMED_MS)
      this.end(`node ${withName(from, this.ring.logger)} does not report that it serves`);
  }

  private answered({ state, receptions }: HealthReport, before: number, now: number): void {
    const gapMs = GAP_SHARE * this.leaseMs;
    if (now - (state === 'serving' ? before : this.lastAnswerAt) > gapMs) this.reliableSince = now;
    this.lastAnswerAt = now;
    // The path to every member must work. A member that the sender does not hear either has failed itself.
    for (const { nodeId, isMember, silentMs } of receptions) {
      const heardAt = now - silentMs;
      const unansweredMs = heardAt - (this.reports.get(nodeId)?.answeredAt ?? Infinity);
      if (isMember && unansweredMs > gapMs) this.reliableSince = Math.max(this.reliableSince, heardAt);
    }
  }

  /** A sender whose own lease expired with this node's, or later, has returned from the same outage. */
  private servesWithout({ state, sinceExpiryMs }: HealthReport, at: number, wanted = 'serving'): boolean {
    return state === wanted && at - sinceExpiryMs < this.expiredAt - this.leaseMs;
  }

  private isNeeded(now: number): boolean {
    const { ring, options } = this;
    // After a reload or a forced quorum, the rule no longer applies.
    if (!ring.parameters.hostTimeoutMs || options.servingState?.() === 'serving') return true;
    const recent = [...this.reports.values()].filter(({ at }) => now - at <= GAP_SHARE * this.leaseMs);
    if (recent.some(({ report }) => report.state === 'blocked')) return true;
    const isIn = (state: string): boolean => recent.some(({ report, at }) => this.servesWithout(report, at, state));
    if (isIn('serving') || isIn('recovering')) return false;
    if (recent.some(({ report }) => report.waitMs === 0)) return true;
    // Waiting nodes that reach only each other have nothing to gain, unless they are a quorum.
    const nodes = [ring.nodeId, ...recent.map(({ report }) => report.from)];
    const suffice = ({ votes, needed }: Ballot): boolean =>
      nodes.reduce((sum, node) => sum + (votes.get(node) ?? 0), 0) >= needed;
    const ballots = [this.ballot, options.ballotOf?.(nodes)];
    return 2 * nodes.length > ring.nodes.size || ballots.some((ballot) => ballot === undefined || suffice(ballot));
  }

  private end(why: string): void {
    this.ring.isWaiting = false;
    this.ring.logger.log('notice', `Node ${withName(this.ring.nodeId, this.ring.logger)} waits no longer: ${why}.`);
    this.ended();
  }
}
