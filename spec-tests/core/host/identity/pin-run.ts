import { connect, type Cluster } from 'chorale';
import { SimulatedCluster } from 'chorale/testing';
import { counter } from '../../features/coordination/defined/counter.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const STAYS = 'clients: a client stays with its cluster';
const RETURNS = 'clients: a client recognizes its cluster';
const COUNTER = counter(1);

/** The nodes come back with other disks, another configuration, or both. Only both make another cluster. */
export function runPin(seed: number): Promise<ServiceRunResult> {
  return new PinRun(seed).play(RETURNS);
}

class PinRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: SimulatedCluster;
  private label = { name: 'shop', configuration: 'first' };

  constructor(seed: number) {
    super();
    this.nodeIds = seed % 2 === 1 ? [1] : [1, 2, 3];
    const capabilities = () => ({ clusterLabel: () => () => this.label });
    this.cluster = new SimulatedCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: () => [COUNTER],
      capabilities,
    });
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds } = this;
    cluster.start();
    const client = await cluster.settled(connect(cluster.program(1), { timeoutMs: 5000 }));
    await this.expect(client, RETURNS, /^done$/);
    for (const [name, configuration, emptied] of [
      ['store', 'renamed', []],
      ['store', 'renamed', nodeIds],
      ['store', 'moved', nodeIds.length > 1 ? [1] : []],
    ] as const) {
      await this.restart({ name, configuration }, emptied);
      await this.expect(client, RETURNS, /^done$/);
    }
    await this.restart({ name: 'store', configuration: 'other' }, nodeIds);
    await this.expect(client, STAYS, /^UNAVAILABLE.* another cluster/);
  }

  private async restart(label: PinRun['label'], emptied: readonly number[]): Promise<void> {
    const { cluster, nodeIds } = this;
    await cluster.run(500);
    for (const node of nodeIds) cluster.crash(node);
    for (const node of emptied) cluster.disk(node).clear();
    this.label = label;
    cluster.start();
    await cluster.formed(...nodeIds);
  }

  private async expect(client: Cluster, property: string, wanted: RegExp): Promise<void> {
    const calls = [client.map.set('key', 1), client.topic('news').publish(1), client.service(COUNTER).add()];
    const outcomes = calls.map((call) =>
      call.then(
        () => 'done',
        ({ code, message }) => `${code}: ${message}`,
      ),
    );
    for (const outcome of await this.cluster.settled(Promise.all(outcomes)))
      if (!wanted.test(outcome)) this.violate(property, `with configuration "${this.label.configuration}": ${outcome}`);
  }
}
