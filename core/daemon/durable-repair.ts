import type { RepairOptions } from '../host/contract/durability.js';
import { inMemoryReplicaOf } from '../host/contract/in-memory-replica.js';
import type { PluginHost } from '../host/loading/plugin-host.js';
import { durableService } from './accept-loss.js';

const OLD_SDK = 'the plugin brings the SDK of 0.7.0; update its dependency on chorale';

/** Restarts a service without the entry that has failed. The other nodes follow when they see its report. */
export function skipEntry(host: PluginHost, name: string, revision: number): void {
  const { failures } = durableService(host, name).durability;
  const refusal = failures.skip(revision);
  if (refusal !== undefined) throw new Error(`service ${name} does not skip revision ${revision}: ${refusal}`);
  host.restart(name);
}

/** Resolves when this node has the state that ends its divergence. */
export function repairState(host: PluginHost, name: string, options: RepairOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    const done = (error?: string): void =>
      error === undefined ? resolve() : reject(new Error(`service ${name} is not repaired: ${error}`));
    const named = host.service(name);
    const replica = named && inMemoryReplicaOf(named.engine);
    if (named !== undefined && replica !== undefined) {
      if (replica.copies === undefined) return done(OLD_SDK);
      if (!named.running) return done(`it does not run; run: chorale plugin restart ${name}`);
      return named.runCallback('a repair', () => replica.copies!.repair(options, done));
    }
    const { state, durability } = durableService(host, name);
    if (state === 'failed') {
      const refusal = options.keep ? 'it has failed, so leave out --keep' : durability.failures.discardState();
      if (refusal !== undefined) return done(refusal);
      host.restart(name);
    }
    const service = durableService(host, name);
    service.runCallback('a repair', () => service.durability.repair(options, done));
  });
}
