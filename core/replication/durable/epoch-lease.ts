import type { Clock } from '../../base/clock.js';
import type { RingContact } from '../../base/ring.js';
import { NOTICE_MS, UNLISTED, holderLeaseMs, leaseEndOf } from '../../host/authority/lease-times.js';
import { mayBePair, type AuthorityLease, type ClusterView, type TieBreaker } from '../../host/contract/durability.js';
import {
  LOWEST_NODE,
  TieRule,
  TieVote,
  blocksOthers,
  isOtherHalf,
  needsDevice,
  needsFencing,
  withTieRule,
} from './authority.js';
import type { Plan } from './election.js';
import type { StoppedVoter, Voters } from './messages.proto.js';
import type { PairWatch } from './pair.js';
import { isMajority, sameVoters, withWitness } from './voters.js';

/** An epoch's voters, and those of its members that have been on every ring of this node since. */
interface Backing {
  readonly voters: Voters;
  readonly survivors: Set<number>;
}

/**
 * Applies the rule of authority.ts to time. The lease begins when an epoch is committed, or when only disks prevent that. The ring renews it for as long as the epoch's
 * surviving members block any other successor; from then on, only the next commit does.
 */
export class EpochLease implements AuthorityLease {
  isSupported = true;
  isInUse = false;
  lossAcceptedAt: number | undefined;
  /** Of the last committed epoch, and of later ones that others may know to be committed. */
  private backings: Backing[] = [];
  /** The lease as it was when its renewal ended. */
  private last: { readonly confirmedAt: number; readonly lengthMs: number } | undefined = {
    confirmedAt: -Infinity,
    lengthMs: 0,
  };
  private tieVote: 'held' | 'offered' | 'given up' = 'given up';
  /** The nodes that may have a lease, with its length. */
  private readonly holders = new Map<number, number>();
  private hasLostHolder = false;
  private othersEndAt = -Infinity;

  constructor(
    private readonly clock: Clock,
    private readonly contact: RingContact,
    private readonly cluster: ClusterView,
    private readonly pair: PairWatch,
    private readonly mayServe: () => boolean,
  ) {}

  get confirmedAt(): number {
    return this.last?.confirmedAt ?? this.contact.confirmedAt();
  }

  get lengthMs(): number {
    return this.last?.lengthMs || this.lengthFor(this.backings[0]?.voters);
  }

  get isHeld(): boolean {
    return (this.last === undefined || this.mayServe()) && this.clock.now() < this.confirmedAt + this.lengthMs;
  }

  get exclusiveAt(): number {
    return this.last !== undefined || this.hasLostHolder ? Infinity : this.othersEndAt;
  }

  /** This node's `TieVote`. */
  get vote(): number {
    if (this.tieVote === 'given up') return TieVote.NONE;
    const { backings, pair } = this;
    const hasTieBreaker = backings.some(({ voters }) => voters.tieBreaker !== undefined);
    const isTolerated = hasTieBreaker && pair.isTolerated(this.clock.now());
    const isLeftBehind = backings.length > 0 && pair.isLeftBehind(backings[0]!.voters);
    if ((isTolerated || isLeftBehind) && mayBePair(this.cluster.rules())) return TieVote.NONE;
    const { device } = this.tieBreaker;
    // A device forgets whom it has voted for. Only a vote that dates from before the partition cannot have been the other side's.
    if (device === undefined || device.votesSince > this.confirmedAt) return TieVote.OWN;
    return device.isForThisRing ? TieVote.DEVICE : TieVote.DEVICE_PENDING;
  }

  /** The other half of a pair, if it has stopped. */
  get stoppedVoter(): StoppedVoter | undefined {
    return mayBePair(this.cluster.rules()) ? this.pair.stopped : undefined;
  }

  /** Whether this node can tell by itself that no other ring has succeeded its last epoch. */
  get isUncontested(): boolean {
    const hasDevice = this.vote === TieVote.DEVICE;
    const stopped = this.stoppedVoter;
    return this.backings.every(({ voters, survivors }) => {
      const has = (node: number): boolean => survivors.has(node);
      return blocksOthers(voters, has) || (hasDevice && needsDevice(voters, has)) || isOtherHalf(voters, stopped);
    });
  }

  /** Call it before each report. After a resignation the others may go on, even if this node does not see the round's end. */
  reporting(resigns: boolean): void {
    if (this.tieVote === 'offered') this.tieVote = 'given up';
    if (resigns && this.tieVote === 'held') this.tieVote = 'offered';
  }

  /** No ring has gone on without this node, and none can with its consent so far. */
  regainTieVote(): void {
    this.tieVote = 'held';
  }

  /**
   * A round has ended.
   *
   * @param lastEpoch of this node's log
   * @param isNeeded the plan commits nothing without this node, so it makes no use of a resignation
   */
  decided(plan: Plan | undefined, lastEpoch: number, isNeeded: boolean): void {
    if (this.tieVote === 'offered') this.tieVote = plan === undefined || isNeeded ? 'held' : 'given up';
    this.isInUse = plan?.start.voters.unanimous === true && plan.start.voters.tieRule === TieRule.device;
    if (plan === undefined) return;
    this.prepare(plan, lastEpoch);
    const backing = this.backingOf(plan);
    if (!this.backings.some(({ voters }) => sameVoters(voters, backing.voters))) this.backings.push(backing);
  }

  /** The epoch's first entry is committed, and the ring has not changed since. */
  committed(plan: Plan, ringMembers: readonly number[]): void {
    this.begin([this.backingOf(plan)], ringMembers);
    this.pair.committed(plan.start);
    this.tieVote = 'held';
  }

  /**
   * The round would have chosen `plan` if all disks worked. Nothing is stored, so the lease rests on `stored`, the voters of the
   * latest log, and this node regains no vote. Call it before `decided`.
   */
  beginUnstored(plan: Plan, stored: readonly Voters[], lastEpoch: number, ringMembers: readonly number[]): void {
    this.prepare(plan, lastEpoch);
    const backings = stored.map((voters) => this.backingOf(plan, voters));
    this.begin(backings, ringMembers);
  }

  /** All other nodes may be on another ring. */
  keepOnly(nodes: readonly number[]): void {
    this.hasLostHolder ||= [...this.holders.keys()].some((node) => !nodes.includes(node));
    this.pair.membersChanged(nodes);
    for (const { voters, survivors } of this.backings) {
      for (const node of survivors) if (!nodes.includes(node)) survivors.delete(node);
      const has = (node: number): boolean => survivors.has(node);
      const blocks = blocksOthers(voters, has) || (needsFencing(voters, has) && this.pair.isFencedFirst);
      // A half that has resigned cannot rule out that the other one goes on with its consent.
      const keepsLease = blocks && (this.tieVote === 'held' || !voters.unanimous || isMajority(voters, has));
      if (!keepsLease) this.last ??= { confirmedAt: this.confirmedAt, lengthMs: this.lengthMs };
    }
  }

  private get tieBreaker(): TieBreaker {
    return this.cluster.rules().tieBreaker ?? LOWEST_NODE;
  }

  /** The members of this plan may get a lease. */
  private prepare(plan: Plan, lastEpoch: number): void {
    // The revisions jump to the wall clock, in microseconds.
    if (plan.start.minRevision > 0) this.lossAcceptedAt = Math.floor(plan.start.minRevision / 1000);
    this.pair.decided(plan, plan.last.epoch === lastEpoch);
    const { voters, survivors } = this.backingOf(plan);
    const { votes } = this.cluster.rules();
    const hasMissedEpochs = !plan.isNewCluster && (this.holders.size === 0 || plan.last.epoch !== lastEpoch);
    if (hasMissedEpochs) this.addHolders(votes.size > 0 ? votes.keys() : [UNLISTED], this.lengthFor(undefined));
    this.addHolders(survivors, this.lengthFor(voters));
  }

  private begin(backings: Backing[], ringMembers: readonly number[]): void {
    const { contact, holders } = this;
    for (const [node, lengthMs] of holders) {
      if (ringMembers.includes(node)) continue;
      const endsAt = leaseEndOf(node, Math.max(lengthMs, this.lengthMs), contact, this.clock.now());
      this.othersEndAt = Math.max(this.othersEndAt, endsAt);
    }
    // A member that has lost quorum is still on the ring, and has only just told its programs.
    const isLeftOut = (node: number): boolean => !backings[0]!.survivors.has(node);
    if (this.backings.some(({ survivors }) => [...survivors].some(isLeftOut)))
      this.othersEndAt = Math.max(this.othersEndAt, this.clock.now() + NOTICE_MS);
    this.backings = backings;
    this.last = undefined;
    this.hasLostHolder = false;
    this.isSupported = true;
    holders.clear();
    this.addHolders(ringMembers, this.lengthMs);
  }

  private backingOf({ start }: Plan, voters = start.voters): Backing {
    const survivors = new Set(start.members.map(({ node }) => node));
    return { voters: withTieRule(withWitness(voters), this.tieBreaker), survivors };
  }

  private addHolders(nodes: Iterable<number>, lengthMs: number): void {
    for (const node of nodes) this.holders.set(node, Math.max(lengthMs, this.holders.get(node) ?? 0));
  }

  /** Long enough for a healthy node to keep its lease while another node is replaced. Undefined voters: the longest for any. */
  private lengthFor(voters: Voters | undefined): number {
    const canTie = voters === undefined || (voters.tieRule === TieRule.device && voters.total % 2 === 0);
    const device = canTie ? this.tieBreaker.device : undefined;
    return holderLeaseMs(this.contact, device);
  }
}
