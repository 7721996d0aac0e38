import type { Service } from '../configuration/types.js';
import type { Cluster } from '../model/cluster.js';
import type { Outcome } from '../node/types.js';
import type { Dependencies } from './dependencies.js';

const RETRY_MS = 30_000;

export interface OrphansDependencies extends Dependencies {
  stop(service: Service, done: (outcome: Outcome) => void): void;
  /** This node's fabric port is closed, so the cluster has no use for any of its services. */
  isCutOff(): boolean;
}

/** Stops the services that have a start record and that the cluster does not know, such as those removed while the daemon was down. */
export class Orphans {
  private readonly stopping = new Set<string>();
  private readonly failures = new Map<string, { readonly reason: string; readonly atMs: number }>();

  constructor(private readonly dependencies: OrphansDependencies) {}

  get isIdle(): boolean {
    return this.stopping.size === 0;
  }

  isStopping(name: string): boolean {
    return this.stopping.has(name);
  }

  namesIn({ state }: Cluster): string[] {
    return [...this.dependencies.holdings.names].filter((name) => !(name in state.services));
  }

  /** The reason why its last stop has failed. */
  failureOf(name: string): string | undefined {
    return this.failures.get(name)?.reason;
  }

  stop(cluster: Cluster, isChosen: (name: string) => boolean): void {
    const { holdings, clock, isCutOff } = this.dependencies;
    const names = isCutOff() ? [...holdings.names].filter((one) => !holdings.isOverridden(one)) : this.namesIn(cluster);
    for (const name of this.failures.keys()) if (!names.includes(name)) this.failures.delete(name);
    for (const name of names.filter((one) => !this.stopping.has(one) && isChosen(one))) {
      const service = holdings.definitionOf(name)!;
      if (!isCutOff() && (!service.destroyOnDelete || holdings.isOverridden(name))) {
        // Until then the cluster may yet learn of the service.
        if (cluster.state.hasServed) holdings.drop(name);
      } else if (clock.now() >= (this.failures.get(name)?.atMs ?? -Infinity) + RETRY_MS) this.stopOne(service);
    }
  }

  private stopOne(service: Service): void {
    const { runner, holdings, clock, log, stop, changed, isCutOff } = this.dependencies;
    const { name } = service;
    const cause = isCutOff() ? 'because it has been fenced' : 'which the configuration no longer has';
    if (!this.failures.has(name)) log.log('notice', `This node stops ${name}, ${cause}`);
    this.stopping.add(name);
    const stopped = (outcome: Outcome): void => {
      this.stopping.delete(name);
      if (outcome.ok || !(holdings.holds(name) || isCutOff())) holdings.drop(name);
      else {
        if (!this.failures.has(name)) log.log('error', `${name} has failed to stop: ${outcome.reason}`);
        this.failures.set(name, { reason: outcome.reason, atMs: clock.now() });
      }
      changed();
    };
    runner.probe(
      service,
      (presence) => {
        if (presence === 'running' || presence === 'mixed') holdings.hold(service);
        stop(service, stopped);
      },
      holdings.holds(name),
    );
  }
}
