import { DefinedOperations, decodeOptional } from '../protocol/defined.js';
import type { ContentsPage, ContentsRange, TimerRepair } from '../protocol/defined.proto.js';
import { LINKS, type Cluster } from './cluster.js';

/** Resolves to the number of timers that were changed. */
export async function repairTimers(
  cluster: Cluster,
  service: string,
  repairs: readonly TimerRepair[],
): Promise<number> {
  const link = LINKS.get(cluster)!.clientOf(service);
  const replies = await Promise.all(repairs.map((repair) => link.call(DefinedOperations.repairTimer, repair)));
  return replies.filter(decodeOptional).length;
}

/** The pages of a defined service's keys or timers. Each is a linearizable read of its own. A limit of 0 means all. */
export async function* contentsOf(
  cluster: Cluster,
  service: string,
  range: ContentsRange,
): AsyncGenerator<ContentsPage> {
  const link = LINKS.get(cluster)!.clientOf(service);
  for (let { after, limit } = range; ;) {
    const page = await link.call(DefinedOperations.inspect, { ...range, after, limit });
    yield page;
    if (!page.more || page.entries.length === limit) return;
    if (limit > 0) limit -= page.entries.length;
    after = page.entries.at(-1)!.key;
  }
}
