import { connect, type Cluster } from '../../../../core/features/coordination/client/index.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { DISK_TROUBLES } from '../../../../core/sdk/testing/sim-disk.js';
import { checkMapHistory, type Observed } from './map-history.js';
import { MapWorkload, PREFIX } from './map-workload.js';
import { ClusterRun, QUICK_RING, unequalDistances, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const STEPS = 6;
const CALLS = 5;
/** A fault comes about so long after the first call of a step. */
const BREAKS_MS = 20;
const SETTLES_MS = 5000;
const END = `${PREFIX}end`;

/** Clients on all nodes read, write and watch the map, under partitions, crashes, power failures and disk faults. */
export function runMap(seed: number): Promise<ServiceRunResult> {
  return new MapRun(seed).play('durable map: nothing breaks');
}

class MapRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly workload: MapWorkload;
  /** Orders the calls within one virtual instant. */
  private ticks = 0;

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'map'));
    this.nodeIds = Array.from({ length: random.pick([3, 3, 4, 5]) }, (_, at) => at + 1);
    this.cluster = new SimulatedCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      ...(seed % 3 === 0 && unequalDistances(seed)),
    });
    this.workload = new MapWorkload(
      () => ++this.ticks,
      (limit) => random.below(limit),
    );
  }

  protected async go(): Promise<void> {
    const { cluster, random, workload } = this;
    await this.heal();
    const open = (node: number): Promise<Cluster> =>
      connect(cluster.program(node), { timeoutMs: random.pick([500, 15_000]) });
    const clients = await cluster.settled(Promise.all(this.nodeIds.map(open)));
    const watches = clients.map((client) => this.watch(client));
    const work: Promise<void>[] = [];
    await cluster.run(SETTLES_MS);
    for (let step = 0; step < STEPS; step++) {
      work.push(...clients.map((client) => this.work(client)));
      await cluster.run(random.logUniform(0.01, BREAKS_MS));
      this.harm();
      await cluster.run(random.logUniform(1, SETTLES_MS));
      // A node that is cut off must not answer from its own state.
      work.push(...clients.map(({ map }) => this.watched(() => workload.get(map))));
      await cluster.run(1);
      if (random.chance(0.6)) await this.heal();
    }
    await this.heal();
    await cluster.settled(Promise.all(work));
    await cluster.run(SETTLES_MS);
    if (!(await cluster.settled(workload.finish(clients[0]!.map))))
      throw new Error('the healed cluster does not answer');
    await cluster.settled(clients[0]!.map.set(END, true));
    const [log, ...others] = await cluster.settled(Promise.all(watches));
    for (const problem of checkMapHistory(workload.calls, log!)) this.violate('durable map: linearizable', problem);
    const isSame = others.every((other) => JSON.stringify(other) === JSON.stringify(log));
    if (!isSame) this.violate('durable map: every watch has all changes', 'the watches of two nodes differ');
  }

  private work({ map }: Cluster): Promise<void> {
    return this.watched(async () => {
      for (let call = 0; call < CALLS; call++) await this.workload.step(map);
    });
  }

  private watch({ map }: Cluster): Promise<Observed[]> {
    return this.watched(async () => {
      const log: Observed[] = [];
      for await (const change of map.watch<string>(PREFIX, { prefix: true, afterRevision: 0 })) {
        if (change.key === END) break;
        log.push(change);
      }
      return log;
    });
  }

  /** A rejection is reported when the run awaits the result. */
  private watched<T>(start: () => Promise<T>): Promise<T> {
    const result = start();
    result.catch(() => undefined);
    return result;
  }

  private harm(): void {
    const { cluster, random, nodeIds } = this;
    const [choice, node] = [random.below(10), random.pick(nodeIds)];
    if (choice < 3) this.part(nodeIds.filter(() => random.chance(0.5)));
    else if (choice < 5) cluster.crash(node);
    else if (choice < 6) cluster.lose(random.logUniform(0.01, 0.3));
    else if (choice < 8) cluster.disk(node).trouble = random.pick(DISK_TROUBLES);
    else for (const one of nodeIds) cluster.crash(one);
  }

  private async heal(): Promise<void> {
    const { cluster, nodeIds } = this;
    cluster.partition();
    cluster.lose(0);
    for (const node of nodeIds) cluster.disk(node).trouble = undefined;
    cluster.start();
    await cluster.formed(...nodeIds);
  }
}
