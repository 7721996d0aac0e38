import type { Clock } from '../../base/clock.js';
import { nodeList } from '../../base/node-list.js';
import type { RingContact } from '../../base/ring.js';
import type { CapabilityUser } from '../capabilities.js';
import type { AuthorityLease, Durability, QuorumRules } from '../durability.js';
import type { QuorumView } from '../plugin.js';
import type { Authority, HolderLease } from './authority.js';
import { UNLISTED } from './lease-times.js';
import { MajorityLease } from './majority-lease.js';

const NO_QUORUM = 'the node has no quorum';

export interface AuthoritySources {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly contact: RingContact;
  readonly provider: QuorumView;
  rules(): QuorumRules;
  /** The running replica whose epochs record the voters. */
  epochs(): Durability | undefined;
}

/** The one `Authority` of a node. README.md has the rule and its reasons. */
export class NodeAuthority implements Omit<Authority, 'follow'> {
  readonly provider: QuorumView;
  hasDecided = false;
  private readonly majority: MajorityLease;
  private readonly listeners = new Set<() => void>();
  /** The members of the last synchronized ring, without those that have left since. */
  private members: readonly number[] = [];
  /** All nodes that have been on a ring with this one since its start. */
  private readonly seen = new Set<number>();
  private isSynchronized = false;
  /** These two are read for each request, and the rules are costly. */
  private epochs: Durability | undefined;
  private isUnopposed = false;
  private announced = '';

  constructor(private readonly sources: AuthoritySources) {
    this.provider = sources.provider;
    this.majority = new MajorityLease(sources.clock, sources.contact, () => this.isUnopposed);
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

  get lease(): HolderLease {
    return this.currentLease;
  }

  get obstacle(): string | undefined {
    if (!this.provider.quorate) return NO_QUORUM;
    if (!this.isSynchronized || this.currentLease.exclusiveAt !== Infinity) return undefined;
    if (this.epochs !== undefined) {
      const { state, text } = this.epochs.status;
      return state === 'unavailable' ? `another partition may be active: ${text}` : undefined;
    }
    const absent = this.votersUnder(this.sources.rules()).filter((node) => !this.members.includes(node));
    return `the ring has no majority of the nodes; start or reconnect ${nodeList(absent)}`;
  }

  get caveat(): string | undefined {
    return undefined;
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
    this.review();
  }

  synchronized(members: readonly number[]): void {
    this.isSynchronized = true;
    this.hasDecided = false;
    this.members = members;
    for (const node of members) this.seen.add(node);
    this.changed();
  }

  /** Call it when the provider has reported, the rules or the services have changed, or the replica has. */
  changed(): void {
    this.review();
    const state = `${this.mayAct} ${this.mayDecide} ${this.obstacle}`;
    if (state === this.announced) return;
    this.announced = state;
    for (const listener of this.listeners) listener();
  }

  private get currentLease(): Pick<AuthorityLease, keyof HolderLease | 'isHeld'> {
    return this.epochs?.lease ?? this.majority;
  }

  private review(): void {
    const rules = this.sources.rules();
    const replica = this.sources.epochs();
    const { lease } = replica ?? {};
    // Work that began without the epochs would end as soon as this node's quorum device registers.
    const needsEpochs = hasChangingVoters(rules) || lease?.isInUse === true;
    this.epochs = needsEpochs && lease?.isSupported === true ? replica : undefined;

    const voters = this.votersUnder(rules);
    const { members, majority } = this;
    this.isUnopposed =
      voters.length === 1 && voters[0] === this.sources.nodeId && rules.expectedVotes <= rules.ownVotes;
    const hasMajority = rules.lacksProvider ? isMajority(members, voters) : this.provider.quorate;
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
}

/** Whether a majority of the nodelist is not the rule: less may go on, or there is no nodelist. */
function hasChangingVoters({ disjoint, lacksProvider, votes }: QuorumRules): boolean {
  return disjoint || (lacksProvider === true && (votes.size === 0 || votes.size === 2));
}

function isMajority(members: readonly number[], voters: readonly number[]): boolean {
  return 2 * voters.filter((node) => members.includes(node)).length > voters.length;
}
