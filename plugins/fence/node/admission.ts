import type { Configuration, QuorumRules } from 'chorale/sdk/engine';
import { continuityOf, hasOnlyGrown, type RingChange } from './continuity.js';
import type { Dependencies } from './dependencies.js';
import type { Domain } from '../domain/domain.js';
import { MemberList } from './member-list.js';
import type { Report } from '../domain/reports.js';
import type { Unfencing } from '../fabric/unfencing.js';

export interface AdmissionDependencies extends Pick<Dependencies, 'nodeId' | 'clock' | 'quorum'> {
  readonly unfencing: Unfencing;
  /** Startup fencing assumes that a reset has erased an absent node's memory, so a node enters only with its configured watchdog. */
  isFenceable(): boolean;
  /** See `Report`. */
  hasUnfencedWork(): boolean;
  rules(): QuorumRules | undefined;
  send(domain: Domain, report: Report): void;
}

/**
 * A node's place in the fence domain.
 *
 * | from | event | to |
 * | --- | --- | --- |
 * | joining, waiting | `update`: the node is ready, all nodes of a quorate ring have reported, and every absent member is fenced | active |
 * | active | `followQuorum`: quorum is lost or gained | waiting |
 * | any | `resign`: the node leaves or is fenced, its port may be closed, or its watchdog has failed | joining |
 */
type Phase =
  /** The node has not entered the domain. Others may enter without its knowledge, so it takes no work. */
  | 'joining'
  /**
   * The node has entered, so nobody else can without its knowledge. But another ring may have been quorate, and absent members may
   * still run, so it starts no work.
   */
  | 'waiting'
  /** The node has entered, and has seen all absent members fenced since it last gained quorum. It may start work. */
  | 'active';

/** Decides whether this node is a member of the fence domain, and reports its list on each ring: see ../README.md. */
export class Admission {
  /** See `Fencing.failures`. */
  failures = 0;
  private phase: Phase = 'joining';
  private readonly list = new MemberList();
  /**
   * The node has had the complete list of a quorate ring, and no other ring can have been quorate since. Its list then counts in any
   * phase, so that a ring of joining nodes does not repeat its startup fencing.
   */
  private isUpToDate = false;
  private upToDateSince = 0;
  /** All nodes of the last quorate ring, and of each ring since, run this service and therefore keep member lists. */
  private doAllKeepLists = false;
  private wasQuorate = false;
  /** The nodes of the last synchronized ring, and those of them that have been in every configuration since. */
  private before: readonly number[] = [];
  private survivors: readonly number[] = [];
  /** The last report on this ring without its entries, as JSON. */
  private sent = '';
  /** The reports of a loss of quorum that the ring has yet to deliver. Until then the domain still counts this node as quorate. */
  private unreportedLosses = 0;

  constructor(private readonly dependencies: AdmissionDependencies) {}

  get isMember(): boolean {
    return this.phase !== 'joining';
  }

  get allowsWork(): boolean {
    return this.phase === 'active';
  }

  /** The node is a member, and no node that it has seen would take over without fencing it. */
  get isKnownToAll(): boolean {
    return this.isMember && this.doAllKeepLists;
  }

  recordSurvivors({ members }: Configuration): void {
    this.survivors = this.survivors.filter((nodeId) => members.includes(nodeId));
    // A manager may be synchronized before this service, so the failure must count before `beginRing`.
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

  /** Call it before `update`, which relies on the phase and the port being those of the present quorum. */
  followQuorum(): void {
    const { quorum, unfencing } = this.dependencies;
    if (quorum.quorate === this.wasQuorate) return;
    this.wasQuorate = quorum.quorate;
    this.isUpToDate = false;
    if (this.phase === 'active') this.phase = 'waiting';
    this.failures++;
    // A gain counts like a loss: a port that was found open without quorum may have been closed just afterwards.
    unfencing.doubt('broken', false);
  }

  /** Ends the membership, because others may have entered without this node's knowledge, or may from now on. */
  resign(): void {
    this.phase = 'joining';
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
    // A member's list takes no absent node from the ring. So it is complete only if an open port shows that nobody has fenced this node.
    this.isUpToDate ||= this.hasCompleteList(domain) && (!this.isMember || unfencing.port === 'open');
    const isReady = wantsToJoin && state === 'member' && unfencing.isDone && this.dependencies.isFenceable();
    if (isReady && this.mayTakeOver(domain)) this.phase = 'active';
    // A daemon that stops gracefully ends its engine before it leaves the ring, but it takes over nothing any more.
    const keepsList = (member: number) => domain.nodes.has(member) || domain.state.records.get(member)?.hasStopped;
    if (!domain.members.every(keepsList)) this.doAllKeepLists = false;
    else this.doAllKeepLists ||= this.mayTakeOver(domain);
    this.sendReport(domain);
  }

  /** This node's report has been delivered on its ring. */
  recordDelivery({ quorate }: Report): void {
    if (!quorate) this.unreportedLosses--;
  }

  /**
   * Whether a joining node's list outlasts the arrival of other nodes. A new startup fencing at each arrival would cut the power of the
   * victims that are still booting. Until an agent has succeeded, a new one costs nothing, and lets the arriving node tell that the
   * absent ones have watchdogs.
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

  private sendReport(domain: Domain): void {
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
    // Without quorum here, another ring may be quorate, and may close the port at any time after its status.
    if (unfencing.isNeeded && !quorum.quorate) return 'unverified';
    if (unfencing.port === 'checking') return 'checking';
    return unfencing.port === 'open' ? 'complete' : 'unverified';
  }
}
