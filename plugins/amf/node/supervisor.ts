import { ProgramSupervisor } from 'chorale/sdk/engine';
import type { ActionDone, Clock, Logger, Processes, SupervisedProgram } from 'chorale/sdk/engine';
import type { Component } from '../model/entities.js';
import { proxyOf } from '../model/life-cycle.js';
import type { Order } from '../model/records.js';
import { HaState } from '../states.js';
import { AgentComponents } from './agent-components.js';
import type { Backoff } from './backoff.js';

export interface SupervisorDependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly processes: Processes;
  readonly backoff: Backoff;
  /** The directory of the node's configuration. */
  readonly folder: string;
  /** Multicasts the result of an order. */
  report(component: string, order: number, ok: boolean, cause: string): void;
  /** Multicasts that a component has exited. `life` is the order that started it. */
  failed(component: string, life: number, cause: string): void;
  /** Called when a component is cleaned up. */
  forget(component: string): void;
}

/** Carries out the orders for this node's components, each once. */
export class Supervisor {
  readonly agents: AgentComponents;
  private readonly programs: ProgramSupervisor;
  /** By component: the last order that was started. */
  private readonly begun = new Map<string, number>();
  /** Components that were started here, and not yet terminated or cleaned up. */
  private readonly used = new Set<string>();

  constructor(private readonly dependencies: SupervisorDependencies) {
    const { processes, clock, log } = dependencies;
    this.agents = new AgentComponents(dependencies);
    this.programs = new ProgramSupervisor(processes, clock, log, (component, life, cause) =>
      dependencies.failed(component, life, cause),
    );
  }

  update(component: Component): void {
    this.agents.refresh(component);
    const { order } = component.state;
    if (order === undefined || component.unit.node.state.member !== this.dependencies.nodeId) return;
    if (this.begun.get(component.name) === order.id || !isOurs(component, order)) return;
    if (order.kind === 'instantiate' && !this.dependencies.backoff.admits(component, order.id)) return;
    this.begun.set(component.name, order.id);
    this.carryOut(component, order);
  }

  /** Kills all components at once, because another node may take over soon. With `isGraceful`, agents stop theirs first. */
  stop(gone: () => void, isGraceful: boolean): void {
    this.begun.clear();
    let left = 2;
    const ended = (): void => void (--left === 0 && gone());
    this.programs.killAll(ended);
    this.agents.stopAll(ended, isGraceful);
  }

  private carryOut(component: Component, { id, kind }: Order): void {
    const { name, isAware } = component;
    const done: ActionDone = (ok, cause = '') => {
      // A program may exit long after its start order completed.
      if (component.state.order?.id !== id) return false;
      if (!ok) this.dependencies.log.log('warning', `${name}: ${kind} has failed: ${cause}`);
      if (ok && kind !== 'instantiate') this.used.delete(name);
      this.dependencies.report(name, id, ok, cause);
      return true;
    };
    const program = programOf(component, this.dependencies.folder);
    if (component.configuration.agent !== undefined) {
      if (kind === 'cleanup') this.dependencies.forget(name);
      this.agents.carryOut(component, { id, kind }, program.options.environment!, done);
    } else if (kind === 'instantiate') {
      this.used.add(name);
      this.programs.start(program, id, done);
    } else if (kind === 'cleanup') {
      this.dependencies.forget(name);
      const isPrecaution = !this.used.has(name) && !component.isProxied;
      this.programs.cleanup(program, isPrecaution, done);
    } else if (isAware) this.programs.awaitExit(program, done);
    else this.programs.stop(program, done);
  }
}

/**
 * Whether the supervisor carries an order out instead of a callback. That includes a component that acknowledged it and closed its
 * handle.
 */
function isOurs(component: Component, { kind }: Order): boolean {
  if (!component.isAsked(kind)) return true;
  if (component.state.owner !== undefined) return false;
  return !component.isProxied || (kind !== 'instantiate' && proxyOf(component) === undefined);
}

function programOf(component: Component, folder: string): SupervisedProgram {
  const { name, configuration, isAware } = component;
  const { environment, directory, user, openFiles } = configuration;
  return {
    name,
    command: configuration.command,
    startCommand: configuration.instantiate,
    stopCommand: configuration.terminate,
    cleanupCommand: configuration.cleanup,
    startTimeoutMs: configuration.instantiateTimeout,
    stopTimeoutMs: configuration.terminateTimeout,
    cleanupTimeoutMs: configuration.cleanupTimeout,
    reportsReady: isAware,
    options: {
      environment: { ...variablesOf(component), ...environment, SA_AMF_COMPONENT_NAME: name },
      directory: directory.startsWith('/') ? directory : `${folder}/${directory}`,
      ...(user !== '' && { user }),
      ...(openFiles > 0 && { openFiles }),
    },
  };
}

/** Programs without callbacks get their CSI attributes as environment variables: the first value of each. */
function variablesOf({ isAware, unit, configuration }: Component): Record<string, string> {
  if (isAware) return {};
  const works = unit.group.instances.flatMap((instance) => {
    const assignment = unit.state.assignments[instance.name];
    const own = instance.works.filter(({ name }) => assignment?.components[name] === configuration.name);
    return assignment?.ha === HaState.ACTIVE ? own : [];
  });
  const attributes = works.flatMap((work) => work.configuration.attributes);
  return Object.fromEntries(attributes.map(({ name, values }) => [name, values[0] ?? '']));
}
