import { TakeoverGate, type FabricPort } from 'chorale/sdk/internal';
import type { RecordDisk } from 'chorale/sdk/agents';
import type { Fencing, PluginContext } from 'chorale/sdk/engine';
import type { Resource, Service } from '../configuration/types.js';
import type { Cluster } from '../model/cluster.js';
import { nodesIn, type Finding, type Report, type ServiceRecord, type Task } from '../model/state.js';
import type { LocalRunner } from '../node/runner.js';
import type { Outcome, Presence, RunnerEvents } from '../node/types.js';
import type { Configurations } from './configurations.js';
import { Eligibility } from './eligibility.js';
import { Holdings } from './holdings.js';
import { Jobs, MAX_TEXT_LENGTH, type Job } from './jobs.js';
import { Leftovers } from './leftovers.js';
import { Orphans } from './orphans.js';
import { ProbeRules } from './probe-rules.js';

const NO_DEFINITION = 'the node has no valid definition';
const BARRED = 'fencing allows the node no work: see "chorale fence status" there';

export interface ExecutorDependencies {
  readonly context: PluginContext;
  readonly recordDisk: RecordDisk;
  readonly nodeId: number;
  readonly configurations: Configurations;
  cluster(): Cluster;
  fencing(): Fencing | undefined;
  /** The reason why this node cannot run the service. */
  obstacleTo(name: string): string | undefined;
  createRunner(events: RunnerEvents): LocalRunner;
  report(report: Report): void;
  /** An operation has ended that no report announces. */
  changed(): void;
  /** Restarts the machine, if the configuration allows that. */
  hardRecover(service: string): void;
}

/** A service that runs, or may run, on this node. `Holdings` has its definition. */
interface Instance {
  /** It runs as a whole, and the runner has it. */
  isUp: boolean;
  /** This node stops it without a task. */
  isAbandoned?: boolean;
  /** Its update comes from this node, so the cluster does not know which resources change hands. */
  isOutdated?: boolean;
}

/** Carries out this node's tasks, and keeps the runner in line with the replicated state. */
export class Executor {
  readonly runner: LocalRunner;
  readonly holdings: Holdings;
  readonly eligibility: Eligibility;
  readonly leftovers: Leftovers;
  /** See `Presence.generation`. */
  generation = 1;
  private readonly orphans: Orphans;
  private readonly rules: ProbeRules;
  private readonly jobs: Jobs;
  private readonly takeovers: TakeoverGate;
  private port: FabricPort = 'open';
  private readonly instances = new Map<string, Instance>();
  /** By service: the reason of a failed stop that the cluster does not know yet. */
  private readonly failedStops = new Map<string, string>();
  /** Services with a finding that has not been delivered. */
  private readonly unconfirmed = new Set<string>();
  /** Services that this node has stopped by itself. Some agents report every resource as running, and would be stopped without end. */
  private readonly abandoned = new Set<string>();
  /** Services that are migrating to this node. */
  private readonly incoming = new Set<string>();
  /** Services that have a start record, and whose start has not begun. */
  private readonly unstarted = new Set<string>();
  private saving = 0;
  private probes = 0;
  private abandoning = 0;

  constructor(private readonly dependencies: ExecutorDependencies) {
    this.runner = dependencies.createRunner({
      failed: (name, text) => {
        const instance = this.instances.get(name);
        if (instance !== undefined) instance.isUp = false;
        this.announce(name, 'failed', text);
      },
      partial: (name, isPartial) => this.announce(name, isPartial ? 'partial' : 'whole'),
    });
    const { context, recordDisk, fencing, cluster, changed } = dependencies;
    // Probes that were answered without the records are repeated.
    const loaded = (): void => {
      if (this.jobs.isEmpty) return;
      for (const name of this.instances.keys()) if (holdings.inherited.has(name)) this.release(name);
      this.generation++;
    };
    const holdings = (this.holdings = new Holdings(context, recordDisk, fencing, cluster, { loaded, changed }));
    const common = { ...dependencies, runner: this.runner, clock: context.clock, log: context.log, holdings };
    this.takeovers = new TakeoverGate(dependencies.fencing);
    this.orphans = new Orphans({
      ...common,
      isCutOff: () => this.isCutOff,
      stop: (service, done) => this.stop(service, done),
    });
    this.eligibility = new Eligibility({ ...common, found: () => this.generation++ });
    this.leftovers = new Leftovers({ ...common, orphans: this.orphans });
    this.jobs = new Jobs({ ...dependencies, generation: () => this.generation });
    this.rules = new ProbeRules({ ...common, eligibility: this.eligibility });
  }

  /** Work is under way that no task has ordered. */
  get isBusy(): boolean {
    return this.abandoning > 0 || !this.orphans.isIdle || !this.holdings.isIdle;
  }

  /** Call it for each of this node's reports when it is delivered. */
  delivered({ service, task }: Report): void {
    if (task === 0) this.unconfirmed.delete(service);
  }

  /** Stops services at once, without asking the cluster. It learns the result from the probes of the next generation. */
  abandon(isChosen: (name: string) => boolean): string[] {
    const chosen = [...this.instances].filter(([name, one]) => one.isAbandoned !== true && isChosen(name));
    if (chosen.length > 0) this.generation++;
    for (const [name, instance] of chosen) {
      Object.assign(instance, { isUp: false, isAbandoned: true });
      this.abandoning++;
      const stopped = (outcome: Outcome): void => {
        this.abandoning--;
        if (outcome.ok) this.abandoned.add(name);
        else this.failedStops.set(name, outcome.reason);
        this.dependencies.changed();
      };
      this.stop(this.definitionOf(name)!, stopped, true);
    }
    return chosen.map(([name]) => name);
  }

  /** Stops services that only the start records know. */
  stopOrphans(isChosen: (name: string) => boolean): void {
    // The runner must know all users of a shared resource before it stops one.
    if (this.probes === 0)
      this.orphans.stop(this.dependencies.cluster(), (name) => !this.instances.has(name) && isChosen(name));
  }

  /** Behind a closed port all services are stopped, again and again, because only then does the node unfence itself. */
  followFabricPort(): void {
    const port = this.dependencies.fencing()?.fabricPort ?? 'open';
    // The next probes withdraw the copies that have failed to stop.
    if (port === 'fenced' && this.port !== port && this.holdings.active?.length) this.generation++;
    this.port = port;
    if (!this.isCutOff) return;
    this.abandon(() => true);
    this.stopOrphans(() => true);
  }

  synchronized(cluster: Cluster): void {
    const isStopping = ({ state, owner, tasks }: ServiceRecord): boolean =>
      state === 'stopping' && cluster.isPresent(owner) && tasks[owner]?.kind !== 'probe';
    this.takeovers.synchronized(() => cluster.records.filter(isStopping).map(({ policy }) => policy.name));
    this.observe(cluster);
  }

  /** Begins the new tasks. `mayStart`: this node is quorate, and fencing allows work. */
  update(cluster: Cluster, mayStart: boolean): void {
    const { nodeId } = this.dependencies;
    const { services } = cluster.state;
    const { records } = cluster;
    const isNew = ({ tasks, policy }: ServiceRecord): boolean =>
      nodeId in tasks && !this.jobs.isLast(policy.name, tasks[nodeId]!);
    this.leftovers.update();
    this.observe(cluster);
    // In the order of their ids, which is that of the services' priorities.
    for (const record of records.filter(isNew).sort((a, b) => a.tasks[nodeId]!.id - b.tasks[nodeId]!.id))
      this.begin(cluster, record, record.tasks[nodeId]!, mayStart);
    this.jobs.update(mayStart);
    if (mayStart && this.probes === 0) this.abandoned.clear();
    for (const record of records) if (!(nodeId in record.tasks)) this.keep(cluster, record);
    for (const name of this.instances.keys())
      if (!(name in services) && this.definitionOf(name)?.destroyOnDelete !== true) this.release(name);
    if (!cluster.state.hasServed) return;
    // After a merge, the cluster may not know a service that runs here.
    this.abandon((name) => !(name in services));
    // A typing error must not stop a service.
    if (!this.dependencies.configurations.hasErrors) this.stopOrphans(() => true);
  }

  private observe(cluster: Cluster): void {
    this.takeovers.observe(() =>
      cluster.records.filter((one) => runsOnRing(cluster, one)).map(({ policy }) => policy.name),
    );
  }

  private get isCutOff(): boolean {
    return this.port === 'closed' || this.port === 'fenced';
  }

  /** Fencing holds back only this node, perhaps for good. A start that waited here would keep the service from the others. */
  private get isBarred(): boolean {
    const fencing = this.dependencies.fencing();
    return fencing?.mayTakeOver === true && !fencing.mayStartWork && this.port !== 'checking';
  }

  private definitionOf(name: string): Service | undefined {
    return this.holdings.definitionOf(name) ?? this.dependencies.configurations.definitionOf(name);
  }

  private mustWait(cluster: Cluster, record: ServiceRecord, { kind }: Task, mayStart: boolean): boolean {
    const { name } = record.policy;
    if (this.orphans.isStopping(name)) return true;
    if (kind === 'start' && this.isBarred) return false;
    if (kind === 'start' && !this.takeovers.allows(name)) return true;
    if (kind === 'probe') {
      // Behind a closed port, a leftover must not count as a copy.
      if (this.port === 'checking' && this.holdings.holds(name) && !this.instances.has(name)) return true;
      if (this.port === 'fenced' && this.instances.has(name)) return true;
      if (this.holdings.definitionOf(name) !== undefined || cluster.isLeaving(this.dependencies.nodeId)) return false;
      // It may be an orphan's new name.
      return this.orphans.namesIn(cluster).some((orphan) => this.leftovers.obstacleToStop(orphan) === undefined);
    }
    if (kind === 'stop') {
      // The runner must know all users of a shared resource before it stops one.
      const service = this.definitionOf(name);
      return this.probes > 0 && service !== undefined && hasShared(service.root);
    }
    if (kind !== 'startChanged') return kind !== 'stopChanged' && !mayStart;
    const mayRunElsewhere = cluster.isProbing(record) || nodesIn(record.copies).length > 0;
    if (mayRunElsewhere && this.instances.get(name)?.isOutdated === true) return true;
    return !mayStart || this.leftovers.blocks(record);
  }

  private begin(cluster: Cluster, record: ServiceRecord, task: Task, mayStart: boolean): void {
    const { runner, instances, holdings } = this;
    const { name } = record.policy;
    const { kind } = task;
    if (this.mustWait(cluster, record, task, mayStart)) return;
    this.incoming.delete(name);
    const job = this.jobs.begin(name, task);
    if (kind === 'probe') return this.probe(cluster, record, job);
    if (kind === 'stop') return this.stopAsOrdered(cluster, record, job);
    const service = this.definitionOf(name);
    const configured = this.dependencies.configurations.withHash(task.hash)?.services.get(name);
    const wanted = kind === 'start' || kind === 'stopChanged' ? configured : service;
    if (wanted === undefined) return job.end('failed', NO_DEFINITION);
    if (kind === 'start') return this.start(wanted, task, job);
    // The service may have arrived by a migration in the same turn.
    const known = instances.get(name);
    const instance = known?.isUp === true || this.unconfirmed.has(name) ? known! : this.adopt(service!);
    if (kind === 'convalesce') return runner.convalesce(name, job.done);
    if (kind === 'startChanged') return this.whenRecorded(wanted, job, () => runner.startChanged(name, job.done));
    if (kind === 'stopChanged')
      return runner.stopChanged(wanted, (outcome) => {
        if (outcome.ok) holdings.hold(wanted);
        job.done(outcome);
      });
    runner.migrate(name, cluster.nameOf(task.target!), (migration) => {
      if (!migration.ok) {
        instance.isUp &&= migration.isStillRunning;
        return job.end(migration.isStillRunning ? 'stayed' : 'failed', migration.reason);
      }
      instances.delete(name);
      holdings.drop(name);
      job.end('ok');
    });
  }

  private start(service: Service, task: Task, job: Job): void {
    const { name } = service;
    this.rules.settled(name);
    // The cluster may have chosen this node before it learnt of the obstacle.
    const obstacle = this.isBarred ? BARRED : this.dependencies.obstacleTo(name);
    if (obstacle !== undefined) return job.refuse(obstacle);
    const instance: Instance = { isUp: false };
    this.instances.set(name, instance);
    this.abandoned.delete(name);
    this.unstarted.add(name);
    this.whenRecorded(service, job, () => {
      this.unstarted.delete(name);
      this.runner.start(service, (outcome) => {
        instance.isUp = outcome.ok && this.jobs.isLast(name, task) && !this.instances.get(name)?.isAbandoned;
        job.done(outcome);
      });
    });
  }

  private whenRecorded(service: Service, job: Job, start: () => void): void {
    let failure: string | undefined;
    this.saving++;
    this.holdings.hold(service, (error) => {
      this.saving--;
      failure = error;
    });
    // The writes end in any order, and the starts must keep theirs.
    job.repeat((_record, mayStart) => {
      if (this.saving > 0) return false;
      if (this.isBarred && this.unstarted.has(service.name)) failure ??= BARRED;
      else if (!mayStart) return false;
      if (failure === undefined) start();
      else job.refuse(failure);
      return true;
    });
  }

  private probe(cluster: Cluster, record: ServiceRecord, job: Job): void {
    const { holdings, rules, dependencies } = this;
    const { name } = job;
    const service = this.definitionOf(name);
    // Its status checks are more recent than the merge that asks for the probe.
    if (this.instances.get(name)?.isUp === true) return job.end('running');
    if (this.isCutOff && holdings.definitionOf(name) !== undefined && !this.instances.has(name)) {
      const failure = this.failedStops.get(name) ?? this.orphans.failureOf(name);
      this.failedStops.delete(name);
      if (this.port === 'fenced') return job.end('stopped');
      return job.end(failure === undefined ? 'mixed' : 'failed', failure);
    }
    const isUnrecorded = rules.isUnrecorded(cluster, record);
    const isHeld = isUnrecorded || holdings.holds(name);
    // The stop that the cluster then orders waits for the leftover.
    if (!isHeld && !holdings.isReleased(name) && this.leftovers.blocks(record)) {
      rules.settled(name);
      return job.end('mixed');
    }
    if (service === undefined)
      return job.end(isHeld || !(holdings.isComplete || holdings.isContinued) ? 'unknown' : 'stopped');
    const verdict = rules.withoutDefinition(cluster, record);
    if (verdict !== undefined) return job.end(...verdict);
    if (this.eligibility.isBusy(name)) return this.endWhenAnnounced(job, 'stopped');
    const probed = (found: Presence): void => {
      this.probes--;
      if (!job.isCurrent()) return dependencies.changed();
      const failure = this.failedStops.get(name);
      this.failedStops.delete(name);
      if (failure !== undefined && holdings.holds(name)) {
        this.release(name);
        return job.end('failed', failure);
      }
      const current = dependencies.cluster();
      const presence = this.abandoned.has(name) ? 'stopped' : found;
      const [finding, text] = rules.verdict(
        current,
        current.state.services[name]!,
        holdings.definitionOf(name) ?? service,
        presence,
      );
      // It is checked only when the cluster has made this node its owner.
      if (finding !== 'failed' && holdings.holds(name)) this.instances.set(name, { isUp: false });
      else this.release(name);
      if (finding === 'stopped') this.endWhenAnnounced(job, this.leftovers.blocks(record) ? 'mixed' : finding);
      else job.end(finding, text);
    };
    this.probes++;
    this.runner.probe(service, probed, holdings.holds(name));
  }

  /** The cluster must know that this node is ineligible before it places the service. */
  private endWhenAnnounced(job: Job, finding: Finding): void {
    const { cluster, nodeId } = this.dependencies;
    const isExcluded = (): boolean => this.eligibility.reasons.has(job.name);
    if (!isExcluded()) return job.end(finding);
    job.repeat((record) => {
      if (isExcluded() && cluster().hasDefinition(nodeId, record)) return false;
      job.end(finding);
      return true;
    });
  }

  private stopAsOrdered(cluster: Cluster, record: ServiceRecord, job: Job): void {
    const { holdings, rules, eligibility } = this;
    const { name } = job;
    const service = this.definitionOf(name);
    if (!holdings.holds(name) && !this.instances.has(name) && !rules.isUnrecorded(cluster, record))
      return this.leftovers.whenClear(job, () => {
        if (service === undefined || eligibility.isBusy(name)) return this.endWhenAnnounced(job, 'ok');
        eligibility.clean(service, rules.presences.get(name), () => {
          if (job.isCurrent()) holdings.drop(name);
          this.endWhenAnnounced(job, 'ok');
        });
      });
    const stopped = (outcome: Outcome): void => {
      const isForced = job.isCurrent() && this.dependencies.cluster().state.services[name]!.isForced === true;
      if (outcome.ok || isForced) rules.settled(name);
      if (!outcome.ok && isForced) holdings.override(name);
      if (outcome.ok && this.leftovers.blocks(record)) this.leftovers.whenClear(job, () => job.end('ok'));
      else job.done(this.port === 'fenced' ? { ok: true } : outcome);
    };
    if (service === undefined) stopped({ ok: false, reason: NO_DEFINITION });
    else this.stop(service, stopped);
  }

  private stop(service: Service, done: (outcome: Outcome) => void, isUrgent = false): void {
    const { name } = service;
    const instance = this.instances.get(name);
    if (instance !== undefined) instance.isUp = false;
    const isUnstarted = this.unstarted.has(name);
    const stopped = (result: Outcome): void => {
      const outcome: Outcome = isUnstarted ? { ok: true } : result;
      if (outcome.ok || this.instances.get(name) === instance) this.instances.delete(name);
      this.unstarted.delete(name);
      this.runner.freeze(name, false);
      if (outcome.ok) this.holdings.drop(name);
      else if (service.hardRecovery) this.dependencies.hardRecover(name);
      done(outcome);
    };
    this.runner.stop(service, stopped, isUrgent);
  }

  /** For a service without a task on this node. */
  private keep(cluster: Cluster, record: ServiceRecord): void {
    const { nodeId, configurations } = this.dependencies;
    const { name } = record.policy;
    let instance = this.instances.get(name);
    if (this.unconfirmed.has(name) || instance?.isAbandoned === true) return;
    if (record.owner !== nodeId) return this.keepCopy(cluster, record);
    const isStarted = record.state === 'started';
    const service = this.definitionOf(name);
    if (isStarted && instance?.isUp !== true && service !== undefined) instance = this.adopt(service);
    if (instance?.isUp !== true) return;
    const isFrozen = cluster.has(record, 'frozen');
    this.runner.freeze(name, isFrozen || !isStarted);
    const configured = configurations.inEffect?.services.get(name);
    if (!isStarted || isFrozen || record.update !== undefined || configured === undefined) return;
    instance.isOutdated = configured !== service && JSON.stringify(configured.root) !== JSON.stringify(service!.root);
    if (instance.isOutdated) this.announce(name, 'outdated');
    else if (configured !== service) this.holdings.hold(configured);
  }

  private keepCopy(cluster: Cluster, record: ServiceRecord): void {
    const { holdings, incoming } = this;
    const { nodeId, configurations } = this.dependencies;
    const { name, initOnAdd } = record.policy;
    const copy = record.copies[nodeId];
    if (copy === 'incoming' && !incoming.has(name)) {
      const service = configurations.definitionOf(name);
      if (service !== undefined) holdings.hold(service);
      incoming.add(name);
      this.abandoned.delete(name);
    }
    if (copy !== undefined && copy !== 'failed') return;
    if (copy === undefined && record.owner !== 0) this.rules.settled(name);
    // The cluster leaves a disabled virtual machine alone.
    const isUnmanaged = this.instances.has(name) && !initOnAdd && cluster.has(record, 'disabled');
    if (copy === undefined && (incoming.delete(name) || isUnmanaged)) holdings.drop(name);
    if (this.instances.has(name)) this.release(name);
    // This node has learnt of its fencing after its probe.
    if (copy === 'failed' && holdings.isReleased(name)) this.generation++;
  }

  private adopt(service: Service): Instance {
    const instance = { isUp: true, isOutdated: this.holdings.inherited.has(service.name) };
    this.instances.set(service.name, instance);
    this.incoming.delete(service.name);
    this.unstarted.delete(service.name);
    this.holdings.hold(service);
    this.runner.adopt(service);
    return instance;
  }

  private release(name: string): void {
    this.instances.delete(name);
    this.runner.release(name);
    this.runner.freeze(name, false);
  }

  private announce(service: string, finding: Finding, text?: string): void {
    this.unconfirmed.add(service);
    this.dependencies.report({ service, task: 0, finding, ...(text && { text: text.slice(0, MAX_TEXT_LENGTH) }) });
  }
}

function runsOnRing(cluster: Cluster, { state, owner, tasks }: ServiceRecord): boolean {
  return state === 'started' && cluster.isPresent(owner) && tasks[owner]?.kind !== 'probe';
}

function hasShared({ isShared, children }: Resource): boolean {
  return isShared || children.some(hasShared);
}
