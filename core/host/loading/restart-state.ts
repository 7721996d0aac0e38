import { NO_NAMES, nodeList } from '../../base/node-list.js';
import { isThirdPartyId } from '../../base/service-table.js';
import type { HostedService } from '../hosted-service.js';
import { inMemoryReplicaOf } from '../contract/in-memory-replica.js';
import type { PluginHost } from './plugin-host.js';

/**
 * The services whose new engines have to take over the state in memory when `name` is restarted, since no other node can send it.
 * Throws if a state would be lost, unless `keepsState` is false.
 */
export function statesToKeep(host: PluginHost, name: string, keepsState?: boolean): string[] {
  const services = host.restartedWith(name);
  if (keepsState === false) return [];
  const refusal = (service: HostedService, cause: string): Error =>
    new Error(
      `a restart now would empty the state of service ${service.name}: ${cause}. ` +
        `To start without the state, run: chorale plugin restart ${name} --discard-state`,
    );
  const mustKeep = (service: HostedService): boolean => {
    const copy = inMemoryReplicaOf(service.engine)?.copyStatus(!service.running);
    if (copy === undefined) {
      if (!mayHaveState(service) || host.runsElsewhere(service.id)) return false;
      throw refusal(service, 'no other member runs the service, and its engine cannot pass a state to the next one');
    }
    if (copy.kind === 'dispensable') return false;
    if (!host.isSettled)
      throw new Error(`the ring is forming, so the holders of the state of ${service.name} are unknown; try again`);
    if (copy.kind === 'latest' || keepsState === true) return true;
    throw refusal(
      service,
      `no member serves it, and it was last on ${nodeList(copy.holders, NO_NAMES)}. Restart the service there first, ` +
        "or go on from this node's older copy with --keep-state",
    );
  };
  return services.filter(mustKeep).map((service) => service.name);
}

/** Runs `restart`, and passes the states of these services on. A failed restart creates new engines too, of the old plugins. */
export function keepingStates(host: PluginHost, names: readonly string[], restart: () => void): void {
  const replicaOf = (name: string) => host.service(name) && inMemoryReplicaOf(host.service(name)!.engine);
  const before = new Map(names.map((name) => [name, replicaOf(name)]));
  try {
    restart();
  } finally {
    for (const [name, old] of before)
      if (old !== undefined && replicaOf(name) !== old) replicaOf(name)?.inherit(old.keptState());
  }
}

/** Chorale's own low-level engines rebuild their states. Of a user's, the host knows only that it has synchronized one. */
export function mayHaveState({ id, hasSynchronized, durability }: HostedService): boolean {
  return isThirdPartyId(id) && hasSynchronized && durability === undefined;
}
