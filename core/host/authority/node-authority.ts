import { KNOWN_GROUPS } from '../../base/known-groups.js';
import type { Logger } from '../../base/logger.js';
import { nodeList, withName } from '../../base/node-list.js';
import { pairCaveat } from '../../base/pair-caveat.js';
import type { CapabilityUser } from '../contract/capabilities.js';
import { mayBePair, type AuthorityLease, type Durability, type QuorumRules } from '../contract/durability.js';
import type { QuorumView } from '../contract/plugin.js';
import { Absences, type AbsenceSources } from './absences.js';
import type { Authority, HolderLease } from './authority.js';
import { UNLISTED } from './lease-times.js';
import { MajorityLease } from './majority-lease.js';
import { PacemakerFencer, type PacemakerSources } from './pacemaker-fencer.js';

const NO_QUORUM = 'the node has no quorum';

export interface AuthoritySources extends AbsenceSources, Pick<PacemakerSources, 'epochMs' | 'processes'> {
  readonly log: Logger;
  readonly provider: QuorumView;
  /** The running replica whose epochs record the voters. */
  epochs(): Durability | undefined;
  /** Its service has failed on this node, and may go on elsewhere. */
  haveEpochsFailed(): boolean;
}

/** The one `Authority` of a node. README.md has the rule and its reasons. */
export class NodeAuthority implements Omit<Authority, 'follow'> {
  readonly provider: QuorumView;
  readonly absences: Absences;
  hasDecided = false;
  isUnprotected = false;
  private readonly pacemaker: PacemakerFencer;
  private readonly majority: MajorityLease;
  private readonly listeners = new Set<() => void>();
  /** The members of the last synchronized ring, without those that have left since. */
  private members: readonly number[] = [];
  /** All nodes that have been on a ring with this one since its start. */
  private readonly seen = new Set<number>();
  private isSynchronized = false;
  /** These three are read for each request, and the rules are costly. */
  private epochs: Durability | undefined;
  private isUnopposed = false;
  private isUncontested = true;
  private announced = '';
  private logged: string | undefined;

  constructor(private readonly sources: AuthoritySources) {
    this.provider = sources.provider;
    this.majority = new MajorityLease(sources.clock, sources.contact, () => this.isUnopposed);
    this.absences = new Absences(sources);
    this.pacemaker = new PacemakerFencer(this.absences, {
      ...sources,
      isWanted: () =>
        !this.mayDecide &&
        mayBePair(sources.rules()) &&
        sources.nodesIn(KNOWN_GROUPS.pacemakerFencer).includes(sources.nodeId),
      fenced: (node) => {
        sources.log.log('notice', `Pacemaker has fenced node ${withName(node, sources.log)}`);
        this.absences.record(node, 'fencing');
      },
    });
  }

  get mayAct(): boolean {
    return this.provider.quorate && this.currentLease.isHeld;
  }

  get mayDecide(): boolean {
    return this.isSynchronized && this.mayAct && this.currentLease.exclusiveAt !== Infinity;
  }

  mayTakeOver(delayMs = 0): boolean {
    return this.mayDecide && this.sources.clock.now() >= this.currentLease.exclusiveAt + delayMs;
  }

  isFenced(nodeId: number): boolean {
    return this.absences.proofOf(nodeId) !== undefined;
  }

  /** The operator says that a node is off. Returns the reason if that is refused. */
  acknowledge(nodeId: number): string | undefined {
    const { sources } = this;
    const { votes } = sources.rules();
    // Without a nodelist, a service may know a node from its disk that this daemon has never seen.
    if (votes.size > 0 ? !votes.has(nodeId) : !Number.isInteger(nodeId) || nodeId < 1)
      return 'it is not a node of this cluster';
    if (!this.absences.record(nodeId, 'operator')) return 'it is on the ring';
    sources.log.log(
      'warning',
      `Node ${withName(nodeId, sources.log)} counts as fenced on node ${withName(sources.nodeId, sources.log)}, as an operator has asked`,
    );
    return undefined;
  }

  get lease(): HolderLease {
    return this.currentLease;
  }

  get lossAcceptedAt(): number | undefined {
    return this.epochs?.lease.lossAcceptedAt;
  }

  get obstacle(): string | undefined {
    if (!this.provider.quorate) return NO_QUORUM;
    if (!this.isSynchronized || this.currentLease.exclusiveAt !== Infinity) return undefined;
    if (this.epochs !== undefined) return this.epochs.obstacle;
    const absent = this.votersUnder(this.sources.rules()).filter((node) => !this.members.includes(node));
    return `the ring has no majority of the nodes; start or reconnect ${nodeList(absent, this.sources.log)}`;
  }

  get caveat(): string | undefined {
    const rules = this.sources.rules();
    const voters = this.votersUnder(rules);
    return mayBePair(rules) && voters.length === 2 && !this.absences.hasFencer ? pairCaveat(voters) : undefined;
  }

  /**
   * The authority as one flag, for a plugin that takes that for permission to begin work. So it is not set while both halves keep
   * what they have until a fencing or a device decides.
   */
  asQuorum(): QuorumView {
    const isQuorate = (): boolean => this.mayAct && this.isUncontested;
    const wasQuorate = (): boolean => this.hasDecided && this.provider.wasQuorate !== false;
    return {
      get quorate() {
        return isQuorate();
      },
      get wasQuorate() {
        return wasQuorate();
      },
    };
  }

  /** The view of one engine, whose listeners run under its error isolation and end with it. */
  viewFor(user: Pick<CapabilityUser, 'run' | 'onEnd'>): Authority {
    const follow = (listener: () => void): void => {
      const guarded = (): void => user.run('a change of authority', listener);
      this.listeners.add(guarded);
      user.onEnd(() => void this.listeners.delete(guarded));
    };
    return new AuthorityView(this, follow);
  }

  /** Call it before the services learn of it. */
  ringLeft(survivors: readonly number[]): void {
    this.isSynchronized = false;
    this.members = this.members.filter((node) => survivors.includes(node));
    this.majority.keepOnly(survivors);
    this.absences.membersChanged(survivors);
    this.review();
  }

  synchronized(members: readonly number[]): void {
    this.isSynchronized = true;
    this.hasDecided = false;
    this.members = members;
    for (const node of members) this.seen.add(node);
    this.absences.synchronized();
    if (members.length === 1 && this.absences.unexplained().length > 0) this.pacemaker.begin();
    this.changed();
  }

  /** Call it when the provider has reported, the rules or the services have changed, or the replica has. */
  changed(): void {
    this.review();
    const { obstacle } = this;
    const state = `${this.mayAct} ${this.isUncontested} ${this.mayDecide} ${obstacle}`;
    if (state === this.announced) return;
    this.announced = state;
    this.log(obstacle);
    for (const listener of this.listeners) listener();
  }

  private get currentLease(): Pick<AuthorityLease, keyof HolderLease | 'isHeld'> {
    return this.epochs?.lease ?? this.majority;
  }

  /** The provider logs a loss of quorum itself. */
  private log(obstacle: string | undefined): void {
    const { log, nodeId } = this.sources;
    if (this.mayDecide) this.logged = undefined;
    if (obstacle === undefined || obstacle === NO_QUORUM || obstacle === this.logged) return;
    this.logged = obstacle;
    log.log('notice', `Chorale's own services wait on node ${withName(nodeId, log)}, because ${obstacle}`);
  }

  private review(): void {
    const rules = this.sources.rules();
    const replica = this.sources.epochs();
    const { lease } = replica ?? {};
    // Work that began without the epochs would end as soon as this node's quorum device registers.
    const needsEpochs = rules.disjoint || mayBePair(rules) || lease?.isInUse === true;
    this.epochs = needsEpochs && lease?.isSupported === true ? replica : undefined;
    this.isUnprotected = rules.disjoint && this.epochs === undefined;
    this.isUncontested = this.epochs?.lease.isUncontested !== false;

    const voters = this.votersUnder(rules);
    const { members, majority } = this;
    this.isUnopposed =
      voters.length === 1 && voters[0] === this.sources.nodeId && rules.expectedVotes <= rules.ownVotes;
    const countsNodes = rules.lacksProvider || (rules.disjoint && this.sources.haveEpochsFailed());
    const hasMajority = this.provider.quorate && (!countsNodes || isMajority(members, voters));
    const others = rules.votes.size === 0 && rules.expectedVotes > members.length ? [...voters, UNLISTED] : voters;
    if (!hasMajority) majority.majorityLost();
    else if (this.isSynchronized) majority.majorityFound(members, others);
    this.hasDecided ||= this.mayDecide;
  }

  private votersUnder({ votes }: QuorumRules): number[] {
    return [...(votes.size > 0 ? votes.keys() : this.seen)];
  }
}

class AuthorityView implements Authority {
  readonly provider: QuorumView;

  constructor(
    private readonly node: NodeAuthority,
    readonly follow: Authority['follow'],
  ) {
    this.provider = node.provider;
  }

  get mayAct(): boolean {
    return this.node.mayAct;
  }

  get mayDecide(): boolean {
    return this.node.mayDecide;
  }

  mayTakeOver(delayMs?: number): boolean {
    return this.node.mayTakeOver(delayMs);
  }

  isFenced(nodeId: number): boolean {
    return this.node.isFenced(nodeId);
  }

  get lease(): HolderLease {
    return this.node.lease;
  }

  get hasDecided(): boolean {
    return this.node.hasDecided;
  }

  get obstacle(): string | undefined {
    return this.node.obstacle;
  }

  get caveat(): string | undefined {
    return this.node.caveat;
  }

  get lossAcceptedAt(): number | undefined {
    return this.node.lossAcceptedAt;
  }

  get isUnprotected(): boolean {
    return this.node.isUnprotected;
  }
}

function isMajority(members: readonly number[], voters: readonly number[]): boolean {
  return 2 * voters.filter((node) => members.includes(node)).length > voters.length;
}
