import { nodeList, withName } from '../../base/node-list.js';
import type { RepairOptions } from '../../host/contract/durability.js';
import type { Outbox } from '../../host/contract/outbox.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { Remedies } from '../comparison/remedies.js';
import { differenceOf, type Verdict } from '../comparison/verdict.js';
import { recovering, unavailable, type Availability } from './availability.js';
import { Comparisons } from './comparisons.js';
import { DigestReader } from './digest.js';
import { Disputes } from './dispute.js';
import type { Plan } from './election.js';
import type { LocalCopy } from './local-copy.js';
import { Comparison, Fetch, Part, type Checkpoint, type Dispute } from './messages.proto.js';
import type { DurableService } from './service.js';
import { StagedSnapshot } from './snapshots.js';
import { COMPARISON, EPOCH_BYTES, Fn, NOWHERE, PAIR_BYTES, STOPPED_RUN, doubleAt, pair, type Report } from './wire.js';

const FOREIGN = recovering('other code has written the log of this node, so it takes the state of another member');
const COMPARING = recovering('the members are comparing their states');

export interface DivergenceListener {
  /** `refusal` has changed. */
  changed(): void;
  /** A snapshot is about to replace the state. */
  replacing(): void;
  requestRound(): void;
}

interface Transfer<S> {
  readonly source: number;
  readonly staged: StagedSnapshot<S>;
  readonly release: () => void;
}

/**
 * Stops a node whose state is outvoted or disputed (comparison/verdict.ts), and repairs it. Its log is still right, so it stays a member
 * and a voter: only its clients are refused, and a repair replaces only the state.
 */
export class Divergence<S> {
  private readonly remedies: Remedies;
  private readonly disputes: Disputes<S>;
  private majority: readonly number[] = [];
  private plan: Plan | undefined;
  private comparisons: Comparisons<S> | undefined;
  private repairing: (RepairOptions & { readonly done: (error?: string) => void }) | undefined;
  private transfer: Transfer<S> | undefined;
  private readonly reader: DigestReader<S>;

  constructor(
    private readonly context: PluginContext,
    private readonly service: DurableService<S>,
    private readonly copy: LocalCopy<S>,
    private readonly outbox: Outbox,
    private readonly listener: DivergenceListener,
  ) {
    this.reader = new DigestReader(copy);
    this.remedies = new Remedies(service.name, context.nodeId, context.log);
    this.disputes = new Disputes(copy, this.remedies);
  }

  /** Why this node refuses its clients. */
  get refusal(): Availability | undefined {
    const { stopped } = this.copy;
    const { nodeId } = this.context;
    if (this.copy.machine.isForeign && stopped === undefined) return FOREIGN;
    if (this.repairing !== undefined)
      return unavailable('conflict', `the state of node ${withName(nodeId, this.context.log)} is being repaired`);
    if (stopped !== undefined) return unavailable('conflict', this.remedies.refusal(stopped, this.remedies.take()));
    const { dispute } = this;
    if (dispute === undefined) return undefined;
    if (this.disputes.awaitsComparison) return COMPARING;
    return unavailable('conflict', this.remedies.refusal(dispute.cause, this.disputes.remedy));
  }

  /** Set if that is the only reason for which this node has stopped. */
  get dispute(): Dispute | undefined {
    return this.copy.stopped === undefined ? this.disputes.current : undefined;
  }

  /** How to end `dispute`. */
  get remedy(): string {
    return this.disputes.remedy;
  }

  /** This node's state is known or suspected to differ. */
  get isSuspect(): boolean {
    return (this.copy.stopped ?? this.copy.replay.doubt ?? this.dispute) !== undefined;
  }

  /** The other members that need a repair. Within a dispute, that is the operator's choice. */
  get stoppedNodes(): number[] {
    const stopped = this.others.filter(({ run }) => run === STOPPED_RUN).map(({ node }) => node);
    return stopped.filter((node) => this.dispute === undefined || !this.disputes.isDisputed(node));
  }

  roundEnded(reports: readonly Report[]): void {
    this.disputes.roundEnded(reports);
  }

  beginEpoch(plan: Plan, reports: readonly Report[]): void {
    const { copy, reader, outbox } = this;
    this.plan = plan;
    this.disputes.beginEpoch(plan, reports);
    this.comparisons = new Comparisons({
      copy,
      reader,
      members: plan.start.members,
      send: (comparison) => outbox.send(Fn.BARRIER, pair(plan.epoch, COMPARISON, Comparison.encode(comparison))),
      compared: (verdict, own) => this.compared(verdict, own),
    });
  }

  endEpoch(): void {
    this.comparisons?.close();
    this.plan = this.comparisons = undefined;
    this.endTransfer();
  }

  /** Call it periodically while the epoch serves. */
  proceed(): void {
    if (this.plan?.start.nextCode !== undefined) return;
    if (this.copy.machine.isForeign && this.repairing === undefined) this.replaceForeign();
    else if (this.takesPart) this.comparisons?.requestIfDue();
    else if (this.repairing !== undefined && this.transfer === undefined) this.fetch();
  }

  onComparison(comparison: Comparison, sender: number, isServing: boolean): void {
    this.comparisons?.receive(comparison, sender, isServing && this.takesPart);
  }

  repair(options: RepairOptions, done: (error?: string) => void): void {
    const { isDiscarding } = this.service.failures;
    if (this.repairing !== undefined) return done('a repair is running already');
    if (!this.isSuspect && !isDiscarding && options.from === undefined) return done('this node has not diverged');
    if (options.keep !== true) this.repairing = { ...options, done };
    else if (isDiscarding || this.copy.isLoading || this.copy.damage !== undefined)
      return done('the state of this node is incomplete, so leave out --keep');
    else if (this.disputes.presentRivals.length === 0) {
      this.disputes.end();
      this.accept(done);
    } else if ((this.copy.stopped ?? this.copy.replay.doubt) === undefined) return done(this.remedies.keepRefused);
    else this.accept(done);
    this.listener.changed();
  }

  /** Ends a repair, if one is running. */
  giveUp(error: string): void {
    const { repairing } = this;
    if (repairing === undefined) return;
    this.repairing = undefined;
    this.endTransfer();
    this.listener.changed();
    repairing.done(error);
  }

  onPart(message: Uint8Array, sender: number): void {
    if (this.transfer?.source !== sender || doubleAt(message, EPOCH_BYTES) !== this.context.nodeId) return;
    const { staged } = this.transfer;
    const { machine } = this.copy;
    const part = Part.decode(message.subarray(PAIR_BYTES));
    staged.loadPart(part);
    if (!part.last) return;
    if (staged.header!.stopped !== undefined || staged.header!.isForeign)
      return this.giveUp(`node ${withName(sender, this.context.log)} has diverged too`);
    // No entry is applied twice. This node applies none meanwhile, so the source overtakes it.
    if (part.snapshot!.index < machine.applied) return this.fetch();
    // The snapshot has overtaken the leader's entries.
    if (part.snapshot!.index > this.copy.log.lastIndex) return this.fetch();
    const { done } = this.repairing!;
    const { committed } = machine;
    // A comparison that is running may have read the old state. The next epoch has a new one.
    this.comparisons?.close();
    this.comparisons = undefined;
    this.listener.requestRound();
    this.listener.replacing();
    machine.install(staged, part.snapshot!.index);
    this.disputes.repairedFrom(sender);
    this.accept(done);
    this.endTransfer();
    machine.commit(committed);
    this.listener.changed();
  }

  private get takesPart(): boolean {
    return this.copy.stopped === undefined && this.repairing === undefined && !this.copy.machine.isForeign;
  }

  /** If no member has the right state, that of the member with the adopted log counts. The reports show who has it. */
  private replaceForeign(): void {
    const { members } = this.plan!.start;
    const { nodeId } = this.context;
    const from = this.others.find(({ run }) => run !== STOPPED_RUN)?.node;
    if (from !== undefined) {
      this.repairing = { from, done: () => undefined };
      return this.fetch();
    }
    const hasReported = members.every(({ run }) => run === STOPPED_RUN);
    if (!hasReported || this.plan!.source !== nodeId || this.copy.stopped !== undefined) return;
    this.accept(() => undefined);
    this.listener.changed();
  }

  private get others(): Plan['start']['members'] {
    return this.plan?.start.members.filter(({ node }) => node !== this.context.nodeId) ?? [];
  }

  private compared(verdict: Verdict, own: Checkpoint): void {
    const { majority } = verdict;
    if (majority?.includes(this.context.nodeId) === false) {
      const difference = `${differenceOf(verdict, this.context.log)} at revision ${own.revision}`;
      this.majority = majority;
      this.copy.stop(difference);
      this.copy.store({ stopped: difference });
      this.disputes.end();
    } else {
      const hadDispute = this.dispute !== undefined;
      this.disputes.compared(verdict, own.revision);
      this.copy.replay.store(own);
      if (!hadDispute && this.dispute === undefined) return;
    }
    this.listener.changed();
  }

  private fetch(): void {
    const { epoch } = this.plan!;
    const serving = this.others.filter(({ run }) => run !== STOPPED_RUN);
    const disputed = this.others.filter(({ node }) => this.disputes.isDisputed(node));
    const nodes = [...serving, ...disputed].map(({ node }) => node);
    const isAmbiguous = (this.dispute !== undefined || serving.length === 0) && nodes.length > 1;
    const preferred = nodes.find((node) => this.majority.includes(node)) ?? nodes[0];
    const source = this.repairing!.from ?? (isAmbiguous ? undefined : preferred);
    if (nodes.length === 0)
      return this.giveUp(
        'no other node serves it; start one, restore the previous code, or accept this state with --keep',
      );
    if (source === undefined || !nodes.includes(source))
      return this.giveUp(
        `choose the state of ${nodes.length > 1 ? 'one of ' : ''}${nodeList(nodes, this.context.log)} with --from`,
      );
    const release = this.transfer?.release ?? this.copy.machine.hold();
    this.transfer = { source, staged: new StagedSnapshot(this.service), release };
    const fetch = { epoch, source, last: NOWHERE, committed: NOWHERE, through: 0, needsSnapshot: true, resumeAfter: 0 };
    this.outbox.send(Fn.FETCH, Fetch.encode(fetch));
  }

  private accept(done: (error?: string) => void): void {
    this.copy.machine.acceptForeign();
    this.context.log.log(
      'notice',
      `Service ${this.service.name} is repaired at revision ${this.copy.machine.revision}`,
    );
    this.repairing = undefined;
    this.copy.accept(done);
  }

  private endTransfer(): void {
    this.transfer?.release();
    this.transfer = undefined;
  }
}
