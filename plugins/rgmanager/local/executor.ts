import type { Resource, Service } from '../configuration/types.js';
import type { Cluster } from '../model/cluster.js';
import type { Finding, Report, ServiceRecord, Task } from '../model/state.js';
import type { Outcome, RunnerEvents, ServiceRunner } from '../node/types.js';
import type { Configurations } from './configurations.js';

const MAX_TEXT_LENGTH = 500;

export interface ExecutorDependencies {
  readonly nodeId: number;
  readonly configurations: Configurations;
  createRunner(events: RunnerEvents): ServiceRunner;
  report(report: Report): void;
  /** An operation has ended that no report announces. */
  changed(): void;
  /** Restarts the machine, if the configuration allows that. */
  hardRecover(service: string): void;
}

/** A service that runs, or may run, on this node. */
interface Instance {
  service: Service;
  /** It runs as a whole, and the runner has it. */
  isUp: boolean;
  /** This node stops it without a task. */
  isAbandoned?: boolean;
}

/** Carries out this node's tasks, and keeps the runner in line with the replicated state. */
export class Executor {
  readonly runner: ServiceRunner;
  /** See `Presence.generation`. */
  generation = 1;
  private readonly instances = new Map<string, Instance>();
  /** By service: the id of the last task that has begun. */
  private readonly begun = new Map<string, number>();
  /** By service: the reason of a failed stop that the cluster does not know yet. */
  private readonly failedStops = new Map<string, string>();
  /** Services with a finding that has not been delivered. */
  private readonly unconfirmed = new Set<string>();
  /** Services that this node has stopped by itself. Some agents report every resource as running, and would be stopped without end. */
  private readonly abandoned = new Set<string>();
  /** Services that this engine has started or adopted. */
  private readonly started = new Set<string>();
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
  }

  get services(): Service[] {
    return [...this.instances.values()].map(({ service }) => service);
  }

  /** Stops are under way that no task has ordered. */
  get isAbandoning(): boolean {
    return this.abandoning > 0;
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
      this.stop(instance.service, (outcome) => {
        this.abandoning--;
        if (outcome.ok) this.abandoned.add(name);
        else this.failedStops.set(name, outcome.reason);
        this.dependencies.changed();
      });
    }
    return chosen.map(([name]) => name);
  }

  /** Begins the new tasks. `mayStart`: this node is quorate, and fencing allows work. */
  update(cluster: Cluster, mayStart: boolean): void {
    const { nodeId } = this.dependencies;
    const { services } = cluster.state;
    const { records } = cluster;
    const isNew = ({ tasks, policy }: ServiceRecord): boolean =>
      nodeId in tasks && this.begun.get(policy.name) !== tasks[nodeId]!.id;
    // In the order of their ids, which is that of the services' priorities.
    for (const record of records.filter(isNew).sort((a, b) => a.tasks[nodeId]!.id - b.tasks[nodeId]!.id))
      this.begin(cluster, record, record.tasks[nodeId]!, mayStart);
    if (mayStart && this.probes === 0) this.abandoned.clear();
    for (const record of records) if (!(nodeId in record.tasks)) this.keep(cluster, record);
    for (const names of [this.begun, this.started])
      for (const name of names.keys()) if (!(name in services)) names.delete(name);
    for (const [name, { service }] of this.instances)
      if (!(name in services) && !service.destroyOnDelete) this.release(name);
    // After a merge, the cluster may not know a service that runs here.
    if (cluster.state.hasServed) this.abandon((name) => !(name in services));
  }

  private begin(cluster: Cluster, record: ServiceRecord, task: Task, mayStart: boolean): void {
    const { runner, generation, instances } = this;
    const { nodeId, configurations, report } = this.dependencies;
    const { name } = record.policy;
    const { kind } = task;
    const configured = configurations.withHash(task.hash)?.services.get(name);
    const service = instances.get(name)?.service ?? configurations.definitionOf(name);
    if (kind !== 'probe' && kind !== 'stop' && kind !== 'stopChanged' && !mayStart) return;
    // The runner must know all users of a shared resource before it stops one.
    if (kind === 'stop' && this.probes > 0 && service !== undefined && hasShared(service.root)) return;
    this.begun.set(name, task.id);
    const isCurrent = (): boolean => generation === this.generation && this.begun.get(name) === task.id;
    const end = (finding: Finding, text?: string): void => {
      if (!isCurrent()) return this.dependencies.changed();
      report({ service: name, task: task.id, finding, ...(text && { text: text.slice(0, MAX_TEXT_LENGTH) }) });
    };
    const done = (outcome: Outcome): void => (outcome.ok ? end('ok') : end('failed', outcome.reason));
    const wanted = kind === 'start' || kind === 'stopChanged' ? configured : service;
    if (wanted === undefined) return end(kind === 'probe' ? 'unknown' : 'failed', 'the node has no valid definition');
    // A new engine does not have the definitions of resources that an update has removed.
    const left = record.owner === nodeId && !this.started.has(name) ? (record.releasing ?? []) : [];
    if (kind === 'probe' && left.length > 0)
      return end('failed', `the node has restarted during an update, and ${left.join(', ')} may still run`);
    if (kind === 'probe') return this.probe(wanted, isCurrent, end);
    if (kind === 'stop') return this.stop(wanted, done);
    if (kind === 'start') {
      const instance = { service: wanted, isUp: false };
      instances.set(name, instance);
      this.started.add(name);
      this.abandoned.delete(name);
      return runner.start(wanted, (outcome) => {
        instance.isUp = outcome.ok && this.begun.get(name) === task.id && !instances.get(name)?.isAbandoned;
        done(outcome);
      });
    }
    // The service may have arrived by a migration in the same turn.
    const known = instances.get(name);
    const instance = known?.isUp === true || this.unconfirmed.has(name) ? known! : this.adopt(service!);
    if (kind === 'convalesce') return runner.convalesce(name, done);
    if (kind === 'startChanged') return runner.startChanged(name, done);
    if (kind === 'stopChanged') {
      instance.service = wanted;
      return runner.stopChanged(wanted, done);
    }
    runner.migrate(name, cluster.nameOf(task.target!), (migration) => {
      if (migration.ok) instances.delete(name);
      else instance.isUp &&= migration.isStillRunning;
      if (migration.ok) end('ok');
      else end(migration.isStillRunning ? 'stayed' : 'failed', migration.reason);
    });
  }

  private probe(service: Service, isCurrent: () => boolean, end: (finding: Finding, text?: string) => void): void {
    const { name } = service;
    // Its status checks are more recent than the merge that asks for the probe.
    if (this.instances.get(name)?.isUp === true) return end('running');
    this.probes++;
    this.runner.probe(service, (found) => {
      this.probes--;
      const presence = this.abandoned.has(name) ? 'stopped' : found;
      const failure = this.failedStops.get(name);
      if (isCurrent()) {
        this.failedStops.delete(name);
        if (presence === 'stopped' || failure !== undefined) this.release(name);
        // It is checked only when the cluster has made this node its owner.
        else this.instances.set(name, { service, isUp: false });
      }
      end(failure === undefined ? presence : 'failed', failure);
    });
  }

  private stop(service: Service, done: (outcome: Outcome) => void): void {
    const { name } = service;
    const instance = this.instances.get(name);
    if (instance !== undefined) instance.isUp = false;
    this.runner.stop(service, (outcome) => {
      if (this.instances.get(name) === instance) this.instances.delete(name);
      this.runner.freeze(name, false);
      if (!outcome.ok && service.hardRecovery) this.dependencies.hardRecover(name);
      done(outcome);
    });
  }

  /** For a service without a task on this node. */
  private keep(cluster: Cluster, record: ServiceRecord): void {
    const { nodeId, configurations } = this.dependencies;
    const { name } = record.policy;
    let instance = this.instances.get(name);
    if (this.unconfirmed.has(name) || instance?.isAbandoned === true) return;
    if (record.owner !== nodeId) {
      const copy = record.copies[nodeId];
      if (instance !== undefined && (copy === undefined || copy === 'failed')) this.release(name);
      return;
    }
    const isStarted = record.state === 'started';
    const service = instance?.service ?? configurations.definitionOf(name);
    if (isStarted && instance?.isUp !== true && service !== undefined) instance = this.adopt(service);
    if (instance?.isUp !== true) return;
    const isFrozen = cluster.has(record, 'frozen');
    this.runner.freeze(name, isFrozen || !isStarted);
    const configured = configurations.inEffect?.services.get(name);
    if (!isStarted || isFrozen || record.update !== undefined) return;
    if (configured === undefined || configured === instance.service) return;
    if (JSON.stringify(configured.root) === JSON.stringify(instance.service.root)) instance.service = configured;
    else this.announce(name, 'outdated');
  }

  private adopt(service: Service): Instance {
    const instance = { service, isUp: true };
    this.instances.set(service.name, instance);
    this.started.add(service.name);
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

function hasShared({ isShared, children }: Resource): boolean {
  return isShared || children.some(hasShared);
}
