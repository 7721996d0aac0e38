import type { Durability } from '../host/contract/durability.js';
import { MISSED_CHANGES, COORDINATION_PROVIDER, DEPLOYMENT_STORE } from '../host/contract/roles.js';
import type { HostedService } from '../host/hosted-service.js';
import { inMemoryReplicaOf } from '../host/contract/in-memory-replica.js';
import type { PluginHost } from '../host/loading/plugin-host.js';
import { DEPLOYMENTS } from '../client/protocol/deployment.js';

type DurableService = HostedService & { readonly durability: Durability };

/** Throws if the node has no durable service of this name. */
export function durableService(host: PluginHost, name: string): DurableService {
  const durable = host.services.filter((service): service is DurableService => service.durability !== undefined);
  const found = durable.find((service) => service.name === name);
  if (found !== undefined) return found;
  const names = durable.map((service) => service.name).join(', ');
  throw new Error(`this node has no durable service "${name}" (it has: ${names || 'none'})`);
}

/** Lets a service go on without the nodes that it waits for. Resolves when it serves again. */
export async function acceptLoss(host: PluginHost, name: string, keep = false): Promise<string> {
  const status = host.provider(DEPLOYMENT_STORE)?.durability?.status;
  const coordination = host.provider(COORDINATION_PROVIDER);
  // An operator who has deployed nothing does not know of this service, which would hold up backups and removals.
  const isIncluded =
    name === coordination?.name && status?.isUsed === false && status.code === coordination.durability?.status.code;
  const [text] = await Promise.all([
    acceptIn(host, name, keep),
    isIncluded && acceptIn(host, DEPLOYMENTS, keep).catch(() => undefined),
  ]);
  return text;
}

/** For a service that is not durable. The function returns the reason if it refuses. */
function acceptanceOf(service: HostedService): (() => string | undefined) | undefined {
  const quorum = inMemoryReplicaOf(service.engine)?.quorum;
  const own = service.role(MISSED_CHANGES);
  return own?.acceptMissedChanges.bind(own) ?? quorum?.acceptLoss?.bind(quorum);
}

function acceptIn(host: PluginHost, name: string, keep: boolean): Promise<string> {
  return new Promise((resolve, reject) => {
    const named = host.service(name);
    const accept = named?.running === true ? acceptanceOf(named) : undefined;
    if (accept !== undefined)
      return named!.runCallback('accepting a loss', () => {
        const refusal = accept();
        if (refusal === undefined) resolve(`service ${name} goes on with the state of this ring`);
        else reject(new Error(`service ${name} has not accepted a loss: ${refusal}`));
      });
    const service = durableService(host, name);
    const { durability } = service;
    if (!service.running) throw new Error(`service ${name} has failed; first run: chorale plugin restart ${name}`);
    service.runCallback('accepting a loss', () =>
      durability.acceptLoss((error) => {
        if (error === undefined) resolve(`service ${name} serves again, from revision ${durability.status.revision}`);
        else reject(new Error(`service ${name} has not accepted a loss: ${error}`));
      }, keep),
    );
  });
}
