import type { ServiceRecord } from '../model/state.js';
import { resourceIdsOf } from './configurations.js';
import type { Dependencies } from './dependencies.js';
import type { Job } from './jobs.js';
import type { Orphans } from './orphans.js';

/** A resource that may run on this node for a service that no longer has it. */
interface Leftover {
  readonly id: string;
  readonly service: string;
}

/**
 * The resources that were removed or moved while this node's daemon was down. The cluster orders such changes itself only if it has
 * seen both configurations.
 */
export class Leftovers {
  private all: readonly Leftover[] = [];

  constructor(private readonly dependencies: Dependencies & { readonly orphans: Orphans }) {}

  /** The services and resources that will not stop without an operator, each with the reason. */
  get unmanaged(): (readonly [what: string, reason: string])[] {
    const { holdings, cluster } = this.dependencies;
    const { services, hasServed } = cluster().state;
    if (!hasServed) return [];
    const unknown = new Set([...holdings.inherited, ...holdings.names].filter((name) => !(name in services)));
    const frozen = this.all.filter(({ service }) => service in services && this.isFrozen(service));
    return [
      ...[...unknown].map((name) => [name, this.obstacleToStop(name) ?? ''] as const),
      ...frozen.map(({ id, service }) => [`${id} of ${service}`, 'the service is frozen'] as const),
    ].filter(([, reason]) => reason !== '');
  }

  update(): void {
    const { holdings, cluster } = this.dependencies;
    this.all = [...holdings.inherited].flatMap((service) => {
      const root = holdings.definitionOf(service)?.root;
      if (root === undefined || holdings.isOverridden(service)) return [];
      const { policy, releasing = [] } = cluster().state.services[service] ?? {};
      const isKnown = (id: string): boolean => policy?.resources.includes(id) === true || releasing.includes(id);
      return root.children.flatMap(resourceIdsOf).flatMap((id) => (isKnown(id) ? [] : { id, service }));
    });
  }

  /** A leftover must stop before this service starts its resources anywhere. */
  blocks(record: ServiceRecord): boolean {
    return this.firstIn(record) !== undefined;
  }

  /** The reason why a service that has left resources here will not stop them by itself. */
  obstacleToStop(name: string): string | undefined {
    const { cluster, nodeId, holdings, orphans, configurations } = this.dependencies;
    const record = cluster().state.services[name];
    if (record !== undefined) return record.copies[nodeId] === 'failed' ? 'its stop has failed' : undefined;
    const failure = holdings.errorOf(name) ?? orphans.failureOf(name);
    return failure ?? (configurations.hasErrors ? 'the configuration has errors' : undefined);
  }

  /** Delays a stop until no leftover blocks its service, and fails it if that wait would not end. */
  whenClear(job: Job, next: () => void): void {
    job.repeat((record) => {
      const leftover = this.firstIn(record);
      const obstacle = leftover && this.obstacleToWait(record, leftover.service);
      if (leftover === undefined) next();
      else if (obstacle === undefined) return false;
      else {
        const { id, service } = leftover;
        const { cluster, holdings } = this.dependencies;
        if (record.isForced === true && !(service in cluster().state.services)) holdings.override(service);
        job.end('failed', `${id} may still run for ${service}: ${obstacle}`);
      }
      return true;
    });
  }

  private obstacleToWait(record: ServiceRecord, name: string): string | undefined {
    const { nodeId } = this.dependencies;
    const cluster = this.dependencies.cluster();
    const other = cluster.state.services[name];
    if ((cluster.isLeaving(nodeId) || cluster.has(record, 'disabled')) && this.isFrozen(name)) return 'it is frozen';
    if (other?.state === 'stopping' && !(other.owner in other.tasks) && record.owner === nodeId)
      return 'it waits for the services that depend on it';
    return this.obstacleToStop(name);
  }

  private firstIn({ policy }: ServiceRecord): Leftover | undefined {
    return this.all.find(({ id }) => policy.resources.includes(id));
  }

  private isFrozen(name: string): boolean {
    return this.dependencies.cluster().state.flags[`frozen ${name}`]?.[0] === 1;
  }
}
