import { attempt } from '../../base/errors.js';
import type { ClusterWork, LocalWork, ServiceWork } from '../../base/fencing.js';
import type { HostedService } from '../hosted-service.js';

const ANSWERS: readonly LocalWork[] = ['frozen', 'active', 'leftover', 'unknown'];

/** Collects the engines' `localWork`. The work of an unloaded engine goes on, so its last answer stays until the next engine's. */
export class LocalWorkTable {
  private readonly ended = new Map<string, LocalWork>();

  of(services: readonly HostedService[]): ServiceWork[] {
    const ended = [...this.ended].filter(([service]) => !services.some(({ name }) => name === service));
    return [
      ...services.map((one) => ({
        service: one.name,
        work: workOf(one),
        clusterWork: clusterWorkOf(one),
        awaitsAbsentNodes: attempt(() => one.engine.awaitsAbsentNodes) === true,
        hasEnded: false,
      })),
      ...ended.map(([service, work]) => ({
        service,
        work,
        clusterWork: 'supervised' as const,
        awaitsAbsentNodes: false,
        hasEnded: true,
      })),
    ];
  }

  removed(service: HostedService): void {
    const work = workOf(service);
    if (work === 'none') this.ended.delete(service.name);
    else this.ended.set(service.name, work);
  }
}

/** One engine's bug must not isolate the engine that asks. */
function workOf({ engine }: HostedService): LocalWork {
  try {
    const { localWork } = engine;
    // An engine that predates this member may use its name for something else.
    return ANSWERS.find((answer) => answer === localWork) ?? 'none';
  } catch {
    return 'unknown';
  }
}

function clusterWorkOf({ engine }: HostedService): ClusterWork {
  try {
    return engine.clusterWork ?? (engine.localWork === undefined ? 'none' : 'supervised');
  } catch {
    return 'supervised';
  }
}
