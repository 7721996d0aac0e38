import type { PluginHost } from '../host/plugin-host.js';

/** Lets a durable service go on without the nodes that it waits for. Resolves when it serves again. */
export function acceptLoss(host: PluginHost, name: string, keep = false): Promise<string> {
  return new Promise((resolve, reject) => {
    const service = host.service(name);
    const durability = service?.durability;
    if (service === undefined || durability === undefined) {
      const durable = host.services.filter((other) => other.durability !== undefined).map((other) => other.name);
      throw new Error(`this node has no durable service "${name}" (it has: ${durable.join(', ') || 'none'})`);
    }
    if (!service.running) throw new Error(`service ${name} has failed; first run: chorale plugin restart ${name}`);
    service.runCallback('accepting a loss', () =>
      durability.acceptLoss((error) => {
        if (error === undefined) resolve(`service ${name} serves again, from revision ${durability.status.revision}`);
        else reject(new Error(`service ${name} has not accepted a loss: ${error}`));
      }, keep),
    );
  });
}
