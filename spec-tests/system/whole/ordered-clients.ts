import type { Cluster } from 'chorale';
import { Workload, type WorkloadNode } from '../procedures/simulated/workloads/workload.js';
import type { Effects } from './effects.js';
import { Property } from './properties.js';
import { REGISTERS } from './registers.js';

const INTERVAL_MS = 5000;
/** Only calls in a row leave the other nodes no time to learn of a commit. */
const CALLS_IN_A_ROW = 3;
/** A local read waits this long for a change that a message has overtaken. */
const READ_WAIT_MS = 3000;

/** Each host writes a number to the deployed service and the map, and then publishes it. The receivers look for it there. */
export class OrderedClients extends Workload {
  /** By node: when it last completed its calls. */
  readonly servedAt = new Map<WorkloadNode, number>();
  private readonly acknowledged = new Map<string, number>();
  private lastNumber = 0;

  begin(daemon: WorkloadNode, client: Cluster, effects: Effects): void {
    // The last call of an earlier daemon's client may still take effect, so each has its own key.
    const key = `order/${++this.lastNumber}`;
    void this.repeat(daemon, INTERVAL_MS, async () => {
      for await (const { data } of client.topic('order').subscribe())
        this.received(daemon, client, data as [string, number]).catch(() => undefined);
    });
    void this.repeat(daemon, INTERVAL_MS, async () => {
      const number = ++this.lastNumber;
      await client.service(REGISTERS).set(key, number);
      this.acknowledged.set(key, number);
      effects.started(number);
      for (let call = 0; call < CALLS_IN_A_ROW; call++) {
        const value = ++this.lastNumber;
        await client.map.set(key, value);
        await client.topic('order').publish([key, value]);
      }
      await Promise.all([this.verify(daemon, client), effects.verify(client)]);
      this.servedAt.set(daemon, this.cluster.now);
    });
  }

  private async verify({ id }: WorkloadNode, client: Cluster): Promise<void> {
    const reads = [...this.acknowledged].map(async ([key, number]) => {
      const found = await client.service(REGISTERS).get(key);
      if (found < number)
        this.cluster.violate(Property.DEPLOYED, `node ${id} reads ${found} after ${number} in ${key}`);
    });
    await Promise.all(reads);
  }

  private async received(daemon: WorkloadNode, client: Cluster, [key, number]: [string, number]): Promise<void> {
    const { cluster } = this;
    const began = cluster.now;
    const { value = 0 } = await client.map.get<number>(key, { stale: true });
    const isAvailable = daemon.durabilities[0].status.state !== 'unavailable';
    if (value < number && isAvailable && cluster.now - began < READ_WAIT_MS)
      cluster.violate(Property.CAUSAL, `node ${daemon.id} has the publication of ${number}, but ${value} in ${key}`);
  }
}
