import type { Report } from '../messages.proto.js';
import type { Component } from '../model/entities.js';
import { proxyOf } from '../model/proxies.js';
import type { Order } from '../model/records.js';
import { awaitsStopsAbove } from '../model/stop-order.js';
import { Presence } from '../states.js';
import type { Backoff } from './backoff.js';
import { Resources, type ResourcesDependencies } from './resources.js';

export interface SupervisorDependencies extends Omit<ResourcesDependencies, 'wasStartedByProxy'> {
  readonly nodeId: number;
  readonly backoff: Backoff;
  /** Multicasts the result of an order. */
  report(report: Report): void;
  /** Called when a component is cleaned up. */
  forget(component: string): void;
}

/** Carries out the orders for this node's components, each once. */
export class Supervisor {
  readonly resources: Resources;
  /** By component: the last order that was started. */
  private readonly begun = new Map<string, number>();
  /** Proxied components that were started, and not yet terminated or cleaned up. */
  private readonly proxied = new Set<string>();

  constructor(private readonly dependencies: SupervisorDependencies) {
    this.resources = new Resources({ ...dependencies, wasStartedByProxy: (name) => this.proxied.has(name) });
  }

  update(component: Component): void {
    if (component.unit.node.state.member !== this.dependencies.nodeId) return;
    if (this.dependencies.commands.of(component) === undefined) return;
    this.resources.refresh(component);
    this.resources.updateChecks(component);
    const { order, presence, unclean } = component.state;
    if (component.isProxied && !unclean) {
      if (presence === Presence.UNINSTANTIATED) this.proxied.delete(component.name);
      else this.proxied.add(component.name);
    }
    if (order === undefined || this.hasBegun(component) || !isOurs(component, order)) return;
    if (order.kind === 'instantiate' && !this.dependencies.backoff.admits(component, order.id)) return;
    if (order.kind !== 'instantiate' && awaitsStopsAbove(component)) return;
    this.begun.set(component.name, order.id);
    this.carryOut(component, order);
  }

  /** Whether a command is carrying out the component's order. */
  hasBegun({ name, state }: Component): boolean {
    return state.order !== undefined && this.begun.get(name) === state.order.id;
  }

  stop(gone: () => void, isGraceful: boolean): void {
    this.begun.clear();
    this.resources.stopAll(gone, isGraceful);
  }

  private carryOut(component: Component, { id, kind }: Order): void {
    const { name, configuration } = component;
    if (kind === 'cleanup') this.dependencies.forget(name);
    this.resources.carryOut(component, kind, (ok, cause, advice) => {
      // A program may exit long after its start order completed.
      if (component.state.order?.id !== id) return false;
      if (!ok) this.dependencies.log.log('warning', `${name}: ${kind} has failed: ${cause}`);
      const isAbsent = configuration.agent !== undefined && !this.resources.records.has(name);
      const ineligible = !ok && kind === 'cleanup' && isAbsent;
      const unrecorded = !ok && kind === 'instantiate' && this.resources.records.failure !== undefined;
      this.dependencies.report({
        component: name,
        order: id,
        ok,
        cause,
        cancelled: false,
        ineligible,
        ...(unrecorded && { unrecorded }),
        ...(advice && { advice }),
      });
      return true;
    });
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
