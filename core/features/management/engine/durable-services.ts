import type { Durability } from '../../../host/contract/durability.js';

/** The part of a hosted service that tells who has its state. */
export interface LoadedService {
  readonly plugin: { readonly service: { readonly name: string } };
  readonly running: boolean;
  readonly durability?: Pick<Durability, 'status' | 'isSettled'> | undefined;
}

export interface ServiceVoters {
  readonly service: string;
  /** Why the voters of this node's nodelist are not known to be committed. */
  readonly obstacle: string | undefined;
}

/** Whether each durable service of this node has committed the voters of the nodelist, without the `leaving` nodes. */
export function votersOf(services: readonly LoadedService[], leaving: readonly number[] = []): ServiceVoters[] {
  return services.flatMap(({ plugin, running, durability }): ServiceVoters | [] => {
    const service = plugin.service.name;
    if (durability === undefined) return [];
    if (!running) return { service, obstacle: `service ${service} has stopped` };
    const { state, text, isUsed, voters } = durability.status;
    // The members have reported that none has any state, as when too few have loaded the service.
    if (state === 'unavailable' && !isUsed && voters.length === 0) return [];
    if (state !== 'serving') return { service, obstacle: `service ${service} is ${state}: ${text}` };
    const isSettled = durability.isSettled && !leaving.some((node) => voters.includes(node));
    return { service, obstacle: isSettled ? undefined : `service ${service} has not committed its new voters` };
  });
}

export function firstObstacle(services: readonly ServiceVoters[]): string | undefined {
  return services.find(({ obstacle }) => obstacle !== undefined)?.obstacle;
}
