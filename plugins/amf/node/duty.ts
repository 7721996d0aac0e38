import type { RecordDisk } from 'chorale/sdk/agents';
import { QuorumGate } from 'chorale/sdk/engine';
import type { Clock, Fencing, LeasedQuorum, Logger, OwnerId, Power, Processes, Store, Timer } from 'chorale/sdk/engine';
import type { NodeLeftovers } from '../leftovers.js';
import type { Callback, ErrorReport, LeftoverReport, Report } from '../messages.proto.js';
import type { Application, Cluster, Component } from '../model/entities.js';
import { isSameJson } from '../reconfiguration.js';
import { RecommendedRecovery } from '../states.js';
import { Backoff } from './backoff.js';
import { Callbacks } from './callbacks.js';
import type { CrashLoops } from './crash-loops.js';
import { HealthChecks } from './health-checks.js';
import { isEmptyReport, reportOf } from './leftover-report.js';
import { Monitors } from './monitors.js';
import { Reports } from './reports.js';
import type { Resources } from './resources.js';
import { Supervisor } from './supervisor.js';

/** Components with an order or a call that are handled in one turn of the event loop. */
const MAX_BUSY_PER_TURN = 100;
const EXCLUSIVE_POLL_MS = 10;
/** Changes of the leftovers are collected for this long, and 1 ms more for each SG: every report makes all nodes plan again. */
const LEFTOVERS_MS = 10;

export interface DutyDependencies {
  readonly nodeId: number;
  /** This node's name in the cluster. */
  readonly hostName: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly quorum: LeasedQuorum;
  followQuorum(listener: () => void): void;
  fencing(): Fencing | undefined;
  readonly processes: Processes;
  readonly disk: RecordDisk;
  readonly store: Store;
  readonly crashLoops: CrashLoops;
  /** Without it, a node that must reboot kills its components and starts over instead. */
  readonly power: Power | undefined;
  /** The directory of the node's configuration. */
  readonly folder: string;
  /** The cluster has recorded that this node may run components. */
  isServing(): boolean;
  /** This node has completed service synchronization. */
  isMember(): boolean;
  isSynchronizing(): boolean;
  hasOlderMembers(): boolean;
  /** This node's leftovers as the cluster has recorded them. */
  leftovers(): NodeLeftovers | undefined;
  isLocal(owner: OwnerId): boolean;
  ask(owner: OwnerId, callback: Partial<Callback>): void;
  // These multicast ordered messages.
  serve(on: boolean, life: number): void;
  report(reports: Report[], leftovers?: LeftoverReport): void;
  failed(report: ErrorReport): void;
  late(invocation: number): void;
}

/**
 * Runs this node's components, but only while the node is quorate and the cluster has recorded it as serving. As soon as that ends it
 * kills them, before other nodes may start them.
 */
export class NodeDuty {
  readonly healthChecks: HealthChecks;
  readonly monitors: Monitors;
  readonly gate: QuorumGate;
  readonly resources: Resources;
  private readonly supervisor: Supervisor;
  private readonly callbacks: Callbacks;
  private readonly backoff: Backoff;
  private cluster: Cluster | undefined;
  /** Components whose records may have changed since they were handled. */
  private readonly pending = new Set<Component>();
  private readonly nextTurn: Timer;
  private isRetiring = false;
  /** Before its first announcement, the node has to stop what an earlier daemon has left. */
  private hasAnnounced = false;
  private hasProbed = false;
  private readonly leftoversTimer: Timer;
  /** The last report, unless it has to be repeated. */
  private reported: LeftoverReport | undefined;

  constructor(private readonly dependencies: DutyDependencies) {
    const { clock, processes } = dependencies;
    const failed = (component: string, recovery: number, cause: string, life?: number): void =>
      dependencies.failed({ component, recovery, cause, ...(life !== undefined && { life }) });
    this.monitors = new Monitors(processes, failed);
    const isWaiting = (): boolean => dependencies.isSynchronizing();
    const ask: DutyDependencies['ask'] = (owner, callback) => dependencies.ask(owner, callback);
    this.healthChecks = new HealthChecks({ clock, isWaiting, ask, failed });
    const reports = new Reports(clock, (all) => dependencies.report(all));
    this.backoff = new Backoff({
      ...dependencies,
      report: (report) => reports.add(report),
      due: ({ name }) => {
        const component = this.cluster!.components.get(name);
        if (component !== undefined) this.pending.add(component);
        this.handlePending();
      },
    });
    this.nextTurn = clock.timer(() => this.handlePending());
    this.leftoversTimer = clock.timer(() => {
      this.reportLeftovers();
      this.gate.check();
    });
    this.supervisor = new Supervisor({
      ...dependencies,
      backoff: this.backoff,
      report: (report) => {
        // The SG must know of a leftover before it stops waiting for this order.
        if (!report.ok) this.reportLeftovers();
        reports.add(report);
      },
      changed: () => this.leftoversChanged(),
      failed: (component, life, cause) => failed(component, RecommendedRecovery.NO_RECOMMENDATION, cause, life),
      forget: (component) => this.monitors.forget(component),
    });
    this.resources = this.supervisor.resources;
    this.callbacks = new Callbacks(
      clock,
      this.backoff,
      (owner) => dependencies.isLocal(owner),
      ask,
      (invocation) => dependencies.late(invocation),
    );
    this.gate = new QuorumGate({
      ...dependencies,
      isExclusive: () => this.isExclusive && this.isClean(),
      delaysTakeover: () => (this.cluster?.configuration.takeoverDelay ?? 0) > 0,
      announce: (on, life) => {
        this.reportLeftovers();
        this.hasAnnounced = true;
        dependencies.serve(on, life);
      },
      killAll: (gone) => {
        this.callbacks.clear();
        this.backoff.clear();
        this.supervisor.stop(gone, this.isRetiring);
      },
    });
    dependencies.followQuorum(() => {
      if (this.isRetiring && !dependencies.quorum.quorate) this.resources.abortStarts();
    });
  }

  synchronized(): void {
    // The merged state may expect a report, or lack the last one.
    if (this.dependencies.leftovers() || (this.reported && !isEmptyReport(this.reported))) this.reported = undefined;
    this.reportLeftovers();
    this.gate.synchronized();
  }

  /** Carries out the model's orders and calls, if this node may run components. */
  update(cluster: Cluster, changed: readonly Application[]): void {
    const isNew = cluster !== this.cluster;
    if (isNew) this.pending.clear();
    if (isNew) this.leftoversChanged();
    this.cluster = cluster;
    for (const { groups } of isNew ? cluster.applications : changed) {
      for (const { units } of groups)
        for (const { components } of units) for (const one of components) this.pending.add(one);
    }
    if (!this.gate.isOpen) return;
    if (!this.nextTurn.running) this.handlePending();
    const { power, nodeId } = this.dependencies;
    if (!cluster.nodes.some(({ state }) => state.member === nodeId && state.reboots)) return;
    power?.restartMachine();
    this.gate.close(power !== undefined);
  }

  /** The time that the agents may need in `retire`. */
  get stopTimeoutMs(): number {
    return this.resources.stopTimeoutMs;
  }

  /** Ends all components for a graceful shutdown. */
  retire(done: () => void): void {
    this.isRetiring = true;
    // The others would fence a node that leaves before they know that it has no leftovers.
    const finish = (): void => {
      this.reportLeftovers();
      if (this.resources.records.isIdle && !this.dependencies.leftovers()?.groups.length) done();
      else this.dependencies.clock.timer(finish).start(1);
    };
    this.gate.retire(finish);
  }

  stop(): void {
    this.resources.abandon();
  }

  private isClean(): boolean {
    this.probe();
    return this.resources.isClean;
  }

  /** Looks once for components that are active without a record. Returns false while the records are being read. */
  private probe(): boolean {
    const { isLoaded, failure } = this.resources.records;
    if (!isLoaded && failure === undefined) return false;
    if (this.hasProbed || this.hasAnnounced || this.cluster === undefined) return true;
    this.hasProbed = true;
    this.resources.suspect(this.ownComponents(this.cluster), this.dependencies.leftovers()?.assigned ?? []);
    return true;
  }

  private leftoversChanged(): void {
    if (!this.leftoversTimer.running) this.leftoversTimer.start(LEFTOVERS_MS + (this.reported?.groups.length ?? 0));
  }

  private reportLeftovers(): void {
    const { dependencies, reported } = this;
    if (!dependencies.isMember() || !this.probe()) return;
    const report = reportOf(this.resources.leftovers(dependencies.isServing()), this.cluster);
    this.reported = report;
    if (!isSameJson(report, reported)) dependencies.report([], report);
  }

  /** An absent node stops its components when its lease ends, so the time for that counts from there. */
  private get isExclusive(): boolean {
    return this.dependencies.quorum.isExclusive(this.cluster?.configuration.takeoverDelay);
  }

  private ownComponents({ nodes }: Cluster): Component[] {
    const { hostName, nodeId } = this.dependencies;
    const own = nodes.filter((node) => node.isOn(nodeId, hostName));
    return own.flatMap(({ units }) => units.flatMap(({ components }) => components));
  }

  private handlePending(): void {
    if (!this.gate.isOpen) return;
    if (!this.isExclusive) return this.nextTurn.start(EXCLUSIVE_POLL_MS);
    let busy = 0;
    for (const component of this.pending) {
      const { order, calls } = component.state;
      if ((order !== undefined || calls.length > 0) && ++busy > MAX_BUSY_PER_TURN) return this.nextTurn.start(1);
      this.pending.delete(component);
      this.backoff.update(component);
      this.callbacks.update(component, this.supervisor.hasBegun(component));
      this.supervisor.update(component);
    }
  }
}
