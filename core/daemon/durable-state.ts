import type { PluginHost } from '../host/plugin-host.js';
import type { DurableState } from '../protocol/control.js';

/** Resolves when each durable service has applied all that the cluster has acknowledged so far. Rejects if one cannot. */
export function currentIndices(host: PluginHost): Promise<DurableState['services']> {
  const indices = host.services.flatMap((service) => {
    const { name, durability } = service;
    if (durability === undefined) return [];
    return new Promise<DurableState['services'][number]>((resolve, reject) => {
      const refuse = (cause: string): void =>
        reject(
          new Error(`the state of ${name} may be out of date on this node: ${cause}. Use another node, or --state-dir`),
        );
      if (!service.running) return refuse('the service has failed');
      service.runCallback('a backup', () =>
        durability.barrier((error) =>
          error === undefined ? resolve({ service: name, index: durability.applied }) : refuse(error),
        ),
      );
    });
  });
  return Promise.all(indices);
}
