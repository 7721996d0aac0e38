import type { Clock, Logger, OwnerId, Power, Processes, QuorumView } from 'chorale/sdk/engine';
import type { Callback, ErrorReport, Report } from '../messages.proto.js';
import type { Cluster } from '../model/entities.js';
import { RecommendedRecovery } from '../states.js';
import { Backoff } from './backoff.js';
import { Callbacks } from './callbacks.js';
import type { CrashLoops } from './crash-loops.js';
import { HealthChecks } from './health-checks.js';
import { Monitors } from './monitors.js';
import { Reports } from './reports.js';
import { Supervisor } from './supervisor.js';

/** Quorum can be lost without a change of the ring, when votes or the quorum device change. */
const QUORUM_LOOK_MS = 100;

/** What a node's duty needs of its engine. */
export interface DutySurroundings {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly quorum: QuorumView;
  readonly processes: Processes;
  readonly crashLoops: CrashLoops;
  /** Missing: a node that is to be restarted ends what it runs, and begins anew. */
  readonly power: Power | undefined;
  /** Of the node's configuration. */
  readonly folder: string;
  /** All nodes know that this one may run components. */
  isServing(): boolean;
  /** The services of this node have been synchronized with the others'. */
  isMember(): boolean;
  isSynchronizing(): boolean;
  hasOlderMembers(): boolean;
  isLocal(owner: OwnerId): boolean;
  ask(owner: OwnerId, callback: Partial<Callback>): void;
  // What all nodes are told, in order.
  serve(on: boolean, life: number): void;
  report(reports: Report[]): void;
  failed(report: ErrorReport): void;
  late(invocation: number): void;
}

/**
 * What a node does for the components that it has: only while it is quorate, and all know that it is there. As soon as that is over it
 * ends them, before others may start them.
 */
export class NodeDuty {
  readonly healthChecks: HealthChecks;
  readonly monitors: Monitors;
  private readonly supervisor: Supervisor;
  private readonly callbacks: Callbacks;
  private readonly backoff: Backoff;
  private cluster: Cluster | undefined;
  /** All was ended here, or nothing has run yet. Nothing runs before all know that this node begins anew. */
  private isOver = true;
  /** Processes that were killed are dying. */
  private isEnding = false;
  /** What this node has told the others is still on its way. */
  private isAnnouncing = false;
  /** The machine is going down. */
  private isLeaving = false;
  /** The number of its next beginning. */
  private life = 1;

  constructor(private readonly surroundings: DutySurroundings) {
    const { clock, processes } = surroundings;
    const failed = (component: string, recovery: number, cause: string, life?: number): void =>
      surroundings.failed({ component, recovery, cause, ...(life !== undefined && { life }) });
    this.monitors = new Monitors(processes, failed);
    const isWaiting = (): boolean => surroundings.isSynchronizing();
    const ask: DutySurroundings['ask'] = (owner, callback) => surroundings.ask(owner, callback);
    this.healthChecks = new HealthChecks({ clock, isWaiting, ask, failed });
    const reports = new Reports(clock, (all) => surroundings.report(all));
    this.backoff = new Backoff({
      ...surroundings,
      report: (report) => reports.add(report),
      due: () => this.look(this.cluster!),
    });
    this.supervisor = new Supervisor({
      ...surroundings,
      backoff: this.backoff,
      report: (component, order, ok, cause) => reports.add({ component, order, ok, cause, cancelled: false }),
      failed: (component, life, cause) => failed(component, RecommendedRecovery.NO_RECOMMENDATION, cause, life),
      forget: (component) => this.monitors.forget(component),
    });
    this.callbacks = new Callbacks(
      clock,
      this.backoff,
      (owner) => surroundings.isLocal(owner),
      ask,
      (invocation) => surroundings.late(invocation),
    );
    const look = clock.timer(() => {
      this.watchQuorum();
      look.start(QUORUM_LOOK_MS);
    });
    look.start(QUORUM_LOOK_MS);
  }

  /** Does what the model says, if it may. */
  look(cluster: Cluster): void {
    this.cluster = cluster;
    if (!this.mayServe) return;
    for (const component of cluster.components.values()) this.backoff.look(component);
    this.callbacks.look(cluster);
    this.supervisor.look(cluster);
    const { power, nodeId } = this.surroundings;
    if (!cluster.nodes.some(({ state }) => state.member === nodeId && state.reboots)) return;
    this.isLeaving = power !== undefined;
    power?.restartMachine();
    this.endAll();
  }

  /** Ends everything as soon as this node may not run it any more, and tells the others when it may again. */
  watchQuorum(): void {
    if (!this.mayServe) this.endAll();
  }

  /** There is a new ring. A message of the last one may be lost; one that comes twice changes nothing. */
  synchronized(): void {
    this.isAnnouncing = false;
    this.watchQuorum();
  }

  /** What this node has told of itself has come to all. */
  announced(on: boolean, life: number): void {
    this.isAnnouncing = false;
    if (on && life === this.life) {
      this.life++;
      this.isOver = false;
    }
    this.watchQuorum();
  }

  stop(): void {
    this.supervisor.stop(() => undefined);
  }

  private get mayServe(): boolean {
    return !this.isOver && this.surroundings.quorum.quorate && this.surroundings.isServing();
  }

  /** Others may do what ran here when they know that it has ended: they are told when the last process is gone. */
  private endAll(): void {
    this.isOver = true;
    this.callbacks.clear();
    this.backoff.clear();
    if (this.isEnding) return;
    this.isEnding = true;
    this.supervisor.stop(() => {
      this.isEnding = false;
      this.announce();
    });
  }

  private announce(): void {
    const { surroundings } = this;
    const on = surroundings.quorum.quorate && !this.isLeaving;
    // Before the first synchronization nobody knows this node.
    if (this.isAnnouncing || !surroundings.isMember() || (!on && !surroundings.isServing())) return;
    this.isAnnouncing = true;
    surroundings.serve(on, this.life);
  }
}
