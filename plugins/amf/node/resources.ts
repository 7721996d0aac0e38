import { AgentRunner, StartRecords, type RecordDisk } from 'chorale/sdk/agents';
import { AgentAdvice, type AdvisedTimeouts, type ProgramDoubt } from 'chorale/sdk/internal';
import {
  ProgramSupervisor,
  type ActionDone,
  type Clock,
  type LocalWork,
  type Logger,
  type Processes,
  type Store,
} from 'chorale/sdk/engine';
import { outlastsProcesses } from '../configuration/agents.js';
import type { LocalCommands } from '../local-commands.js';
import type { Component, Unit } from '../model/entities.js';
import type { Order } from '../model/records.js';
import { isSameJson, needsRestart } from '../reconfiguration.js';
import { AgentResource } from './agent-resource.js';
import { ProgramResource } from './program-resource.js';
import { definitionOf, type Definition, type Evidence, type Resource } from './resource.js';

const RETRY_MS = 5000;
/** For the reports to the other nodes, and for agents that do not exit when they are killed. */
const MARGIN_MS = 5000;

export interface ResourcesDependencies {
  readonly clock: Clock;
  readonly log: Logger;
  readonly processes: Processes;
  readonly disk: RecordDisk;
  readonly store: Store;
  readonly commands: LocalCommands;
  /** The directory of the node's configuration. */
  readonly folder: string;
  wasStartedByProxy(component: string): boolean;
  /** Multicasts that a component has exited. `life` is the order that started it. */
  failed(component: string, life: number, cause: string): void;
  /** Multicasts why a component's program may not be running, or that it runs again. */
  doubted(component: string, life: number, doubt: ProgramDoubt | undefined): void;
  /** The leftovers or the state of the records may have changed. */
  changed(): void;
}

/** Returns false if the order is stale. */
type OrderDone = (ok: boolean, cause: string, advice: AdvisedTimeouts | undefined) => boolean;

/** A component that may be active here, although the model does not say so. */
export interface Leftover {
  readonly name: string;
  /** Undefined: its record is unreadable, or the node lacks its commands. */
  readonly definition: Definition | undefined;
  readonly failure: string | undefined;
}

/** The components that may be active on this node, and their start records. */
export class Resources {
  readonly records: StartRecords<Definition>;
  private readonly runner: AgentRunner;
  private readonly advice: AgentAdvice;
  private readonly programs: ProgramSupervisor;
  private readonly resources = new Map<string, Resource>();
  /** By SU: the resources that are being drained. The last one stops first. */
  private readonly queues = new Map<string, Resource[]>();
  /** The components that `suspect` lacks the commands for, and whether the cluster had each running here. */
  private readonly unprobed = new Map<string, boolean>();
  private whenDrained: (() => void) | undefined;
  private isAbandoned = false;
  private isGraceful = false;
  private hasInherited = false;

  constructor(private readonly dependencies: ResourcesDependencies) {
    const { processes, clock, log, disk, store } = dependencies;
    this.runner = new AgentRunner(processes, clock, store);
    this.advice = new AgentAdvice(this.runner);
    this.programs = new ProgramSupervisor(processes, clock, log, (...exit) => dependencies.failed(...exit));
    this.programs.onDoubt = dependencies.doubted;
    this.records = new StartRecords<Definition>({
      disk,
      clock,
      log,
      isValid: ({ name, unit, configuration }) => name.endsWith(unit) && Array.isArray(configuration.cleanup),
      changed: () => {
        if (this.records.isLoaded && !this.hasInherited) this.inherit();
        dependencies.changed();
      },
    });
  }

  get stopTimeoutMs(): number {
    const times = new Map<string, number>();
    for (const { definition, drainTimeoutMs: own } of this.resources.values())
      if (own > 0) times.set(definition.unit, (times.get(definition.unit) ?? 0) + own + MARGIN_MS);
    return Math.max(0, ...times.values());
  }

  /** Nothing is active here but the retained SUs, and a start can be recorded. */
  get isClean(): boolean {
    const { isLoaded, failure, names } = this.records;
    return isLoaded && failure === undefined && this.isDrained && names.every((name) => this.resources.has(name));
  }

  get retainsWork(): boolean {
    return [...this.resources.values()].some(({ retention }) => retention !== undefined);
  }

  private get isDrained(): boolean {
    for (const { retention } of this.resources.values()) if (retention !== 'running') return false;
    return true;
  }

  get localWork(): LocalWork {
    if (!this.records.isLoaded) return 'unknown';
    // The end of the engine kills its programs.
    const mayRun = (name: string): boolean => {
      const definition = this.resources.get(name)?.definition;
      return !this.isAbandoned || definition === undefined || outlastsProcesses(definition.configuration);
    };
    const found = [...this.resources].filter(([name, { evidence }]) => evidence !== 'none' && mayRun(name));
    if (found.some(([, { isDraining }]) => isDraining)) return 'leftover';
    return found.length > 0 || this.records.names.some(mayRun) ? 'active' : 'none';
  }

  /** `isServing`: the model knows what this engine has started. */
  leftovers(isServing: boolean): Leftover[] {
    const found: Leftover[] = [];
    for (const [name, { definition, evidence, isInherited, failure, retention }] of this.resources) {
      const isReleased = retention !== undefined && retention !== 'running';
      if (evidence !== 'none' && (isInherited || isReleased || !isServing || failure !== undefined))
        found.push({ name, definition, failure });
    }
    for (const name of this.records.names) {
      const failure = this.records.errorOf(name);
      if (failure !== undefined) found.push({ name, definition: undefined, failure });
    }
    for (const name of this.unprobed.keys()) found.push({ name, definition: undefined, failure: undefined });
    return found;
  }

  /** Stops components that are active without a record, as those that were started by hand or by another manager are. */
  suspect(components: readonly Component[], assigned: readonly string[]): void {
    const running = new Set(assigned);
    for (const name of this.records.expired) running.delete(name);
    const unknown = components.filter(({ name }) => !this.resources.has(name) && !this.records.has(name));
    const suspects = unknown.filter(
      ({ name, configuration }) => configuration.agent !== undefined || running.has(name),
    );
    const { folder, commands } = this.dependencies;
    const known = suspects.filter((one) => commands.of(one) !== undefined);
    for (const one of suspects) if (commands.of(one) === undefined) this.unprobed.set(one.name, running.has(one.name));
    const evidenceOf = ({ name }: Component): Evidence => (running.has(name) ? 'assigned' : 'unprobed');
    this.drain(known.map((one) => this.add(definitionOf(one, folder, commands), evidenceOf(one))));
  }

  /** Repeats `suspect` for those of these components whose commands it lacked, and forgets all others. */
  suspectAgain(components: readonly Component[]): void {
    if (this.unprobed.size === 0) return;
    const waiting = components.filter(({ name }) => this.unprobed.has(name));
    const assigned = waiting.flatMap(({ name }) => (this.unprobed.get(name) ? name : []));
    this.unprobed.clear();
    this.suspect(waiting, assigned);
  }

  /** An operator has dealt with these leftovers. From now on only a probe or a process counts against that. */
  repaired(isAffected: (component: string) => boolean): void {
    for (const { name, failure } of this.leftovers(true)) {
      if (failure === undefined || !isAffected(name)) continue;
      const resource = this.resources.get(name);
      if (resource === undefined) this.records.remove(name);
      else {
        resource.evidence = 'unprobed';
        if (resource.isDraining) this.drainOne(resource, false);
      }
    }
  }

  /** Takes over the settings that need no restart. */
  refresh(component: Component): void {
    const [name, configuration] = [component.name, this.dependencies.commands.of(component)!];
    const resource = this.resources.get(name);
    const before = resource?.definition.configuration ?? configuration;
    if (resource === undefined || before === configuration || needsRestart(before, configuration)) return;
    resource.definition = { ...resource.definition, configuration };
    if (this.records.has(name) && !isSameJson(before, configuration)) this.records.save(name, resource.definition);
  }

  updateChecks({ name, unit }: Component, areSuspended = false): void {
    this.resources.get(name)?.updateChecks?.(areSuspended || unit.group.application.isFrozen);
  }

  carryOut(component: Component, kind: Order['kind'], report: OrderDone): void {
    const known = this.resources.get(component.name);
    const isRecorded = known?.evidence === 'recorded' && kind !== 'instantiate';
    const { folder, commands } = this.dependencies;
    const resource = isRecorded ? known : this.add(definitionOf(component, folder, commands), 'none');
    resource.interrupt();
    const done: ActionDone = (ok, cause = '') => report(ok, cause, resource.advice);
    if (kind === 'instantiate') return this.start(resource, done);
    this.dequeue(resource);
    const stopped: ActionDone = (ok, cause) => {
      if (ok || resource.evidence === 'none') this.remove(resource);
      else if (resource.isInherited) this.drain([resource]);
      return done(ok, cause);
    };
    if (kind === 'terminate' || !resource.isHealthy) return resource.stop(kind === 'terminate', stopped);
    // It is restarted by an operator or for another component's failure, which is no reason to kill a database.
    resource.stop(true, (ok) => {
      if (ok) return stopped(true);
      resource.stop(false, stopped);
      return true;
    });
  }

  /**
   * Kills all programs at once, because another node may take over soon, and stops the components of each SU in reverse order. With
   * `isGraceful`, agents finish their actions and stop their programs themselves. A stop that fails delays `gone` until it succeeds.
   */
  stopAll(gone: () => void, isGraceful: boolean): void {
    let left = 2;
    const ended = (): void => void (--left === 0 && gone());
    this.programs.killAll(ended);
    this.isGraceful = isGraceful;
    if (this.isDrained) return ended();
    this.whenDrained = ended;
    this.drain([...this.resources.values()].filter(({ isDraining, retention }) => !isDraining && !retention));
  }

  /** Exempts an SU from `stopAll`. Returns false if nothing of it is left to stop. */
  retain({ components }: Unit): boolean {
    const own = components.flatMap(({ name }) => this.resources.get(name) ?? []).filter((one) => !one.isDraining);
    for (const resource of own) resource.retention = 'running';
    return own.length > 0;
  }

  /** Whether each component runs since the start that the model has recorded. */
  isHealthy({ components }: Unit): boolean {
    return components.every(({ name, state }) => {
      const resource = this.resources.get(name);
      return resource?.isHealthy === true && resource.definition.life === state.life;
    });
  }

  stopRetained(unit: string, isGentle: boolean): void {
    const own = [...this.resources.values()].filter((one) => one.definition.unit === unit && !one.isDraining);
    for (const resource of own) {
      resource.retention = isGentle ? 'stopping' : 'killed';
      resource.abortStart?.();
    }
    this.drain(own);
  }

  endRetention(): void {
    for (const resource of this.resources.values()) resource.retention = undefined;
  }

  /** A graceful shutdown has lost quorum, and cannot wait for them. */
  abortStarts(): void {
    for (const resource of this.resources.values()) resource.abortStart?.();
  }

  /** The engine stops, so the guards stop the agents' resources. The records stay for the next engine. */
  abandon(): void {
    this.isAbandoned = true;
    for (const resource of this.resources.values()) resource.interrupt();
    this.programs.killAll(() => undefined);
  }

  private start(resource: Resource, done: ActionDone): void {
    const { definition } = resource;
    const saved = (error?: string): unknown => {
      if (error !== undefined) return done(false, error);
      resource.evidence = 'recorded';
      return resource.start(done);
    };
    this.records.save(definition.name, definition, resource.current(saved));
  }

  private inherit(): void {
    this.hasInherited = true;
    const definitions = this.records.names.flatMap((name) => this.records.get(name) ?? []);
    this.drain(definitions.sort((a, b) => a.life - b.life).map((one) => this.add(one, 'recorded')));
  }

  /** `resources` are in the order of their starts. */
  private drain(resources: readonly Resource[]): void {
    for (const resource of resources) {
      resource.isDraining = true;
      resource.interrupt();
      if (!this.isGentle(resource)) resource.kill?.();
    }
    for (const resource of resources.toReversed()) {
      const { unit } = resource.definition;
      if (this.queues.get(unit)?.unshift(resource)) continue;
      this.queues.set(unit, [resource]);
      this.drainOne(resource);
    }
    this.dependencies.changed();
  }

  private isGentle({ retention }: Resource): boolean {
    return this.isGraceful || retention === 'stopping';
  }

  private drainOne(resource: Resource, isGentle = this.isGentle(resource)): void {
    resource.interrupt();
    resource.drain(isGentle, (ok, cause = '') => {
      // If a precaution fails, the cleanup before the first start reports that, and the other components can run.
      if (ok || resource.evidence === 'none') this.remove(resource);
      else if (isGentle) this.drainOne(resource, false);
      else {
        if (resource.failure !== cause)
          this.dependencies.log.log(
            'error',
            `${resource.definition.name} may still be active: ${cause}. Stop it by hand`,
          );
        resource.failure = cause;
        resource.after(RETRY_MS, () => this.drainOne(resource, false));
        this.dependencies.changed();
      }
      return true;
    });
  }

  private dequeue(resource: Resource): void {
    if (!resource.isDraining) return;
    resource.isDraining = false;
    const { unit } = resource.definition;
    const queue = this.queues.get(unit)!;
    const at = queue.indexOf(resource);
    queue.splice(at, 1);
    if (queue.length === 0) this.queues.delete(unit);
    else if (at === queue.length) this.drainOne(queue.at(-1)!);
  }

  private add(definition: Definition, evidence: Evidence): Resource {
    const { name, configuration } = definition;
    const { dependencies, runner, advice, programs } = this;
    const known = this.resources.get(name);
    known?.interrupt();
    if (known !== undefined) this.dequeue(known);
    const probed = (): void => {
      if (resource.evidence === 'recorded' && !this.records.has(name)) this.records.save(name, definition);
      dependencies.changed();
    };
    const resource: Resource =
      configuration.agent === undefined
        ? new ProgramResource(definition, { ...dependencies, programs })
        : new AgentResource(definition, { ...dependencies, runner, advice, probed });
    resource.evidence = evidence;
    resource.isInherited = evidence !== 'none';
    this.resources.delete(name);
    this.resources.set(name, resource);
    return resource;
  }

  private remove(resource: Resource): void {
    resource.interrupt();
    this.resources.delete(resource.definition.name);
    this.records.remove(resource.definition.name);
    this.dequeue(resource);
    this.dependencies.changed();
    if (!this.isDrained) return;
    const { whenDrained } = this;
    this.whenDrained = undefined;
    whenDrained?.();
  }
}
