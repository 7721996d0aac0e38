import type { HostedService } from '../host/hosted-service.js';
import type { PluginHost } from '../host/loading/plugin-host.js';
import type { DurableState } from '../client/protocol/control.js';
import { DEPLOYMENTS } from '../client/protocol/deployment.js';
import { DEPLOYMENT_STORE } from '../host/contract/roles.js';

export type CurrentIndices = Required<Pick<DurableState, 'services' | 'missing'>>;

/**
 * Resolves when each durable service has applied all that the cluster has acknowledged so far.
 *
 * @param waitMs a service that cannot do so in this time is reported as missing. With 0 there is no limit, and such a service rejects
 */
export async function currentIndices(host: PluginHost, waitMs = 0): Promise<CurrentIndices> {
  const durable = host.services.filter((service) => service.durability !== undefined && !isUnfounded(service));
  const results = await Promise.all(durable.map((service) => currentIndex(service, waitMs)));
  // A node that is new or was absent may have learned of these only during the wait.
  for (const service of host.runningEngine(DEPLOYMENT_STORE)?.deployedNames ?? []) {
    const isInMemory = host.service(service) !== undefined && host.service(service)!.durability === undefined;
    if (!isInMemory && !results.some((result) => result.service === service))
      results.push({ service, reason: 'it is deployed, but this node has not loaded it yet' });
  }
  const services = results.filter((result) => 'index' in result);
  const missing = results.filter((result) => 'reason' in result);
  if (missing.length === 0 || (waitMs > 0 && services.length > 0)) return { services, missing };
  const { service, reason } = missing[0]!;
  throw new Error(
    `the state of ${service} may be out of date on this node: ${reason}. Use another node, or --state-dir`,
  );
}

/** The deployment service has no state until enough members run it, which Corosync nodes never do. */
function isUnfounded({ name, durability }: HostedService): boolean {
  const { state, epoch, isUsed } = durability!.status;
  return name === DEPLOYMENTS && state === 'unavailable' && epoch === 0 && !isUsed;
}

function currentIndex(hosted: HostedService, waitMs: number): Promise<CurrentIndices[keyof CurrentIndices][number]> {
  const { name: service, failure } = hosted;
  const durability = hosted.durability!;
  return new Promise((resolve) => {
    if (!hosted.running)
      return resolve({ service, reason: failure ? `it has failed in ${failure}` : 'it is starting' });
    const late = (): void => resolve({ service, reason: durability.status.text || 'it did not answer in time' });
    const limit = waitMs > 0 ? setTimeout(late, waitMs).unref() : undefined;
    hosted.runCallback('a backup', () =>
      durability.barrier((reason) => {
        clearTimeout(limit);
        resolve(reason === undefined ? { service, index: durability.applied } : { service, reason });
      }),
    );
  });
}
