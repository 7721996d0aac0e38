import { connect, type Cluster } from '../../../../core/features/coordination/client/index.js';
import type { Replica } from '../../../../core/replication/durable/replica.js';
import { defineService } from '../../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { UnleasedCluster } from '../../../support/sim/unleased-cluster.js';

const PROPERTY = 'hops: a durable call waits only for the nearest majority';
const HOP_MS = 2;
const FAR_MS = 20;
/** Covers a sync and the jitter. */
const SLACK_MS = 0.9;

/** Seed n runs the layout at position n. */
export const LAYOUTS: readonly { readonly size: number; readonly distant: readonly number[] }[] = [
  { size: 3, distant: [1] },
  { size: 5, distant: [] },
  { size: 3, distant: [] },
  { size: 5, distant: [1, 4] },
  { size: 8, distant: [] },
  { size: 16, distant: [] },
];

const counter = defineService({
  name: 'counter',
  changes: { set: ({ state }, value: number) => void state.set('value', value) },
  reads: { get: ({ state }) => state.get('value') },
});

/** Counts the hops of each kind of call from every close node, while the distant ones write. */
export function runHops(seed: number): Promise<ServiceRunResult> {
  return new HopsRun(seed).play(PROPERTY);
}

class HopsRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly distant: readonly number[];

  constructor(seed: number) {
    super();
    const { size, distant } = LAYOUTS[(seed - 1) % LAYOUTS.length]!;
    this.distant = distant;
    this.nodeIds = Array.from({ length: size }, (_, at) => at + 1);
    this.cluster = new UnleasedCluster({
      nodes: this.nodeIds,
      seed,
      plugins: () => [counter],
      latencyMs: 0.01,
      distanceMs: (from, to) => (from === to ? 0 : distant.includes(from) || distant.includes(to) ? FAR_MS : HOP_MS),
    });
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    await cluster.settled(this.measure());
  }

  private async measure(): Promise<void> {
    const { cluster, nodeIds, distant } = this;
    const clients = await Promise.all(nodeIds.map((node) => connect(cluster.program(node))));
    const write = (client: Cluster) => Promise.all([client.map.set('key', 0), client.service(counter).set(0)]);
    for (let round = 0; round < 2; round++) await Promise.all(clients.map(write)).then(() => this.sleep(300));
    let isOver = false;
    const writers = distant.map(async (node) => {
      while (!isOver) await write(clients[node - 1]!);
    });
    // Long enough for a sole writer to take over, if it were near.
    if (distant.length > 0) await this.sleep(100 * FAR_MS);
    const close = nodeIds.filter((node) => !distant.includes(node));
    for (const node of close) await this.callsOf(node, clients[node - 1]!, clients[close.at(-1)! - 1]!);
    isOver = true;
    await Promise.all(writers);
    const { map } = clients[close[1]! - 1]!;
    for (let count = 0; count < 40; count++) await map.set('key', count);
    await this.takes('a write of a sole writer', 2, () => map.set('key', 0));
    await this.memberFallsSilent(close[0]!, close[1]!, () => map.set('key', 0));
  }

  private async callsOf(node: number, client: Cluster, other: Cluster): Promise<void> {
    const takes = <T>(what: string, hops: number, call: () => Promise<T>): Promise<T> =>
      this.takes(`${what} on node ${node}`, hops, call);
    await takes('a write', 3, () => client.map.set('key', node));
    await takes('a write of 20 KB', 3, () => client.map.set('large', 'x'.repeat(20_000)));
    await takes('a read', 2, () => client.map.get('key'));
    await takes('a read that begins a hop after another', 3, () =>
      Promise.all([client.map.get('key'), this.sleep(HOP_MS).then(() => client.map.get('key'))]),
    );
    const neighbour = await connect(this.cluster.program(node));
    await neighbour.map.set('other', 0);
    await takes("a read beside another client's write", 2, () => {
      void neighbour.map.set('other', 1);
      return client.map.get('key');
    });
    const lock = await takes('a lock', 3, () => client.lock('lock'));
    const next = other.lock('lock');
    await this.sleep(5 * HOP_MS);
    await takes('a list of locks', 2, () => client.locks());
    await takes("a lock's handover", 4, () => Promise.all([lock.release(), next]));
    await (await next).release();
    await takes('a job', 3, () => client.queue('jobs').add(node));
    await takes('a change of a defined service', 4, () => client.service(counter).set(node));
    await takes('a read of a defined service', 2, () => client.service(counter).get());
  }

  private async memberFallsSilent(silent: number, leader: number, write: () => Promise<unknown>): Promise<void> {
    const { cluster } = this;
    cluster.pause(silent);
    await this.takes('a write beside a paused node', this.distant.length > 0 ? (2 * FAR_MS) / HOP_MS : 2, write);
    await this.sleep(300);
    const written = write();
    await this.sleep(HOP_MS);
    const { direct } = cluster.node(leader).host.service('coordination')!.durability as Replica<unknown>;
    if (direct!['leads']) this.violate(PROPERTY, 'the leader goes on queueing entries for a silent member');
    cluster.resume(silent);
    await written;
  }

  private async takes<T>(what: string, hops: number, call: () => Promise<T>): Promise<T> {
    await this.sleep(3 * HOP_MS);
    const began = this.cluster.now;
    const result = await call();
    const tookMs = this.cluster.now - began;
    if (tookMs > hops * HOP_MS + SLACK_MS)
      this.violate(PROPERTY, `${what} takes ${(tookMs / HOP_MS).toFixed(1)} hops, not ${hops}`);
    return result;
  }

  private sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.cluster.program(1).clock.timer(resolve).start(ms));
  }
}
