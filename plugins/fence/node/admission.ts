import type { Configuration, QuorumRules } from 'chorale/sdk/engine';
import { continuityOf, hasOnlyGrown, type RingChange } from './continuity.js';
import type { Dependencies } from './dependencies.js';
import type { Domain } from '../domain/domain.js';
import { MemberList } from './member-list.js';
import type { Report } from '../domain/reports.js';
import type { Unfencing } from '../fabric/unfencing.js';

export interface AdmissionDependencies extends Pick<Dependencies, 'nodeId' | 'clock' | 'quorum'> {
  readonly unfencing: Unfencing;
  /** Startup fencing takes the node for reset, and its memory for erased, so it must have any configured watchdog. */
  isFenceable(): boolean;
  /** See `Report`. */
  hasUnfencedWork(): boolean;
  rules(): QuorumRules | undefined;
  send(domain: Domain, report: Report): void;
}

/** Decides whether this node is a member of the fence domain, and reports its list on each ring: see ../README.md. */
export class Admission {
  /** It has entered the domain, so nobody else can without its knowledge. */
  isMember = false;
  /** It is a member, and has seen all absent members fenced since it last gained quorum. */
  allowsWork = false;
  /** See `Fencing.failures`. */
  failures = 0;
  private readonly list = new MemberList();
  /** It has had the complete list of a quorate ring, and no other ring can have been quorate since. */
  private isUpToDate = false;
  private upToDateSince = 0;
  /** All nodes of the last quorate ring, and of each ring since, keep member lists. */
  private doAllKeepLists = false;
  private wasQuorate = false;
  private before: readonly number[] = [];
  private survivors: readonly number[] = [];
  /** The last report on this ring without its entries, as JSON. */
  private sent = '';
  /** Reports of a loss of quorum that have not been delivered. The domain is outdated until then. */
  private unreportedLosses = 0;

  constructor(private readonly dependencies: AdmissionDependencies) {}

  /** It is a member, and no node that it has seen would take over without fencing it. */
  get isKnownToAll(): boolean {
    return this.isMember && this.doAllKeepLists;
  }

  configurationChanged({ members }: Configuration): void {
    this.survivors = this.survivors.filter((nodeId) => members.includes(nodeId));
    // A manager may be synchronized before this service.
    if (this.hasLostMember) this.failures++;
  }

  /** Call it when a ring is synchronized, before `update`. */
  beginRing({ members: after, nodes }: Domain, hasLostMerge: boolean): void {
    const { before, survivors, dependencies } = this;
    const hasFailure = hasLostMerge || this.hasLostMember;
    const change = { before, after, survivors, hasFailure };
    const continuity = continuityOf(change, dependencies.rules());
    if (hasLostMerge) this.failures++;
    this.isUpToDate &&= continuity === 'majority' || this.continuesStartup(change, nodes);
    dependencies.unfencing.doubt(continuity);
    this.before = this.survivors = after;
    this.sent = '';
    this.unreportedLosses = 0;
  }

  /** Call it first after every change. */
  followQuorum(): void {
    const { quorum, unfencing } = this.dependencies;
    if (quorum.quorate === this.wasQuorate) return;
    this.wasQuorate = quorum.quorate;
    this.isUpToDate = this.allowsWork = false;
    this.failures++;
    // A gain counts like a loss: a port that was found open without quorum may have been closed just afterwards.
    unfencing.doubt('broken', false);
  }

  /** Others may have entered without this node's knowledge, or may from now on. */
  resign(): void {
    this.isMember = this.allowsWork = false;
  }

  /** Whether every absent member is fenced. */
  mayTakeOver(domain: Domain): boolean {
    return this.hasCompleteList(domain) && domain.awaited.length === 0 && !domain.reports.haveUnfencedWork;
  }

  /** `isCurrent`: the ring has not begun to change, so all its nodes have each safe message that this one has delivered. */
  update(domain: Domain, isCurrent: boolean, wantsToJoin: boolean): void {
    const { nodeId, unfencing } = this.dependencies;
    const state = domain.state.stateOf(nodeId);
    if (!wantsToJoin || state === 'fenced' || state === 'outside') this.resign();
    this.list.update(domain, this.isMember);
    if (!isCurrent) return;
    if (!this.isUpToDate) this.upToDateSince = this.dependencies.clock.now();
    // A member's list has not grown with the ring's, so it depends on the port.
    this.isUpToDate ||= this.hasCompleteList(domain) && (!this.isMember || unfencing.port === 'open');
    const isReady = wantsToJoin && state === 'member' && unfencing.isDone && this.dependencies.isFenceable();
    if (isReady && this.mayTakeOver(domain)) this.isMember = this.allowsWork = true;
    if (domain.members.some((member) => !domain.nodes.has(member))) this.doAllKeepLists = false;
    else this.doAllKeepLists ||= this.mayTakeOver(domain);
    this.report(domain);
  }

  /** This node's report has been delivered on its ring. */
  reported({ quorate }: Report): void {
    if (!quorate) this.unreportedLosses--;
  }

  /**
   * A new startup fencing at each arrival would cut the power of the victims that are still booting. Until an agent has succeeded it
   * costs nothing, and lets the new node tell that the absent ones have watchdogs.
   */
  private continuesStartup(change: RingChange, nodes: Domain['nodes']): boolean {
    if (this.isMember || !this.list.hasFencedByAgent) return false;
    // A node that has been a member may have seen a victim enter since its fencing.
    if (change.after.some((nodeId) => !change.before.includes(nodeId) && nodes.get(nodeId)?.served)) return false;
    return hasOnlyGrown(change, this.dependencies.rules(), this.upToDateSince);
  }

  private get hasLostMember(): boolean {
    return this.before.some((nodeId) => !this.survivors.includes(nodeId) && this.list.has(nodeId));
  }

  private hasCompleteList(domain: Domain): boolean {
    return this.dependencies.quorum.quorate && this.unreportedLosses === 0 && domain.isComplete;
  }

  private report(domain: Domain): void {
    const { quorum, unfencing, hasUnfencedWork, send } = this.dependencies;
    const { isMember, listState: list } = this;
    const report = {
      quorate: quorum.quorate,
      list,
      isMember,
      isFenced: unfencing.port === 'fenced',
      hasUnfencedWork: hasUnfencedWork(),
    };
    const text = JSON.stringify(report);
    if (text === this.sent) return;
    this.sent = text;
    if (!report.quorate) this.unreportedLosses++;
    send(domain, { ...report, entries: list === 'complete' ? this.list.absentFrom(domain) : [] });
  }

  private get listState(): Report['list'] {
    const { quorum, unfencing } = this.dependencies;
    if (this.isUpToDate) return 'complete';
    if (!this.isMember) return 'none';
    // A quorate ring may close the port at any time after its status.
    if (unfencing.isNeeded && !quorum.quorate) return 'unverified';
    if (unfencing.port === 'checking') return 'checking';
    return unfencing.port === 'open' ? 'complete' : 'unverified';
  }
}
