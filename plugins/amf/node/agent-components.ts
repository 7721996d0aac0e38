import { AgentRunner } from 'chorale/sdk/agents';
import type { ActionDone, Timer } from 'chorale/sdk/engine';
import type { Component } from '../model/entities.js';
import type { Order } from '../model/records.js';
import { isSameJson } from '../reconfiguration.js';
import { AgentResource } from './agent-resource.js';
import type { SupervisorDependencies } from './supervisor.js';

const RETRY_MS = 5000;
/** For the reports to the other nodes, and for agents that do not exit when they are killed. */
const MARGIN_MS = 5000;

type Dependencies = Pick<SupervisorDependencies, 'clock' | 'log' | 'processes' | 'failed'>;

/** This node's components that an agent controls. */
export class AgentComponents {
  private readonly runner: AgentRunner;
  /** The resources that may be active here, in the order of their starts. */
  private readonly resources = new Map<string, AgentResource>();
  private readonly retries = new Set<Timer>();

  constructor(private readonly dependencies: Dependencies) {
    this.runner = new AgentRunner(dependencies.processes, dependencies.clock);
  }

  get stopTimeoutMs(): number {
    const timeOf = ({ configuration: own }: Component): number => own.terminateTimeout + own.cleanupTimeout + MARGIN_MS;
    const times = this.byUnit().map((all) => all.reduce((sum, { component }) => sum + timeOf(component), 0));
    return Math.max(0, ...times);
  }

  /** Has the next `stopAll` check these too: an earlier daemon may have left them active. */
  suspect(components: readonly Component[]): void {
    for (const one of components) if (one.configuration.agent !== undefined) this.resourceOf(one, {});
  }

  /** Takes over the settings that need no restart. */
  refresh(component: Component): void {
    const resource = this.resources.get(component.name);
    if (resource === undefined || resource.component === component) return;
    const isSame = isSameJson(resource.component.configuration.instantiate, component.configuration.instantiate);
    if (isSame && component.configuration.agent !== undefined) resource.component = component;
  }

  carryOut(component: Component, { id, kind }: Order, environment: Record<string, string>, done: ActionDone): void {
    const { name } = component;
    const resource = this.resourceOf(component, environment);
    if (kind === 'instantiate') return resource.start(done, (cause) => this.dependencies.failed(name, id, cause));
    resource.stop(kind === 'terminate', (ok, cause) => {
      if (ok) this.resources.delete(name);
      return done(ok, cause);
    });
  }

  /** Stops the components of each SU in reverse order. One that cannot be stopped delays `gone` until it can. */
  stopAll(gone: () => void, isGraceful: boolean): void {
    const units = this.byUnit();
    let left = units.length;
    if (left === 0) return gone();
    for (const resource of this.resources.values()) resource.interrupt(!isGraceful);
    for (const resources of units) this.stopInTurn(resources, isGraceful, () => void (--left === 0 && gone()));
  }

  /** The engine stops, so the guards stop the resources. */
  abandon(): void {
    for (const resource of this.resources.values()) resource.interrupt(false);
    for (const timer of this.retries) timer.stop();
    this.resources.clear();
  }

  private stopInTurn(resources: AgentResource[], isGraceful: boolean, gone: () => void): void {
    const resource = resources.at(-1);
    if (resource === undefined) return gone();
    const stop = (isGentle: boolean): void =>
      resource.stop(isGentle, (ok, cause) => {
        const { name } = resource.component;
        // If a precaution fails, the cleanup before the first start reports that, and the other components can run.
        if (ok || !resource.wasStarted) {
          this.resources.delete(name);
          this.stopInTurn(resources.slice(0, -1), isGraceful, gone);
        } else if (isGentle) stop(false);
        else {
          this.dependencies.log.log('error', `${name} may still be active: ${cause}. Stop it by hand`);
          this.later(() => stop(false));
        }
        return true;
      });
    stop(isGraceful);
  }

  private later(action: () => void): void {
    const timer = this.dependencies.clock.timer(() => {
      this.retries.delete(timer);
      action();
    });
    this.retries.add(timer);
    timer.start(RETRY_MS);
  }

  /** A resource that was started is stopped with the settings of its start. */
  private resourceOf(component: Component, environment: Record<string, string>): AgentResource {
    const known = this.resources.get(component.name);
    if (known?.wasStarted) return known;
    known?.interrupt(false);
    const resource = new AgentResource(component, environment, { ...this.dependencies, runner: this.runner });
    this.resources.delete(component.name);
    this.resources.set(component.name, resource);
    return resource;
  }

  private byUnit(): AgentResource[][] {
    const units = new Map<string, AgentResource[]>();
    for (const resource of this.resources.values()) {
      const { name } = resource.component.unit;
      if (!units.get(name)?.push(resource)) units.set(name, [resource]);
    }
    return [...units.values()];
  }
}
