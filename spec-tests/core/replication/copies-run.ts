import { USER_SERVICE_IDS } from '../../../core/base/service-table.js';
import { repairState } from '../../../core/daemon/durable-repair.js';
import type { RepairOptions } from '../../../core/host/contract/durability.js';
import { inMemoryReplicaOf, type CopyComparisons } from '../../../core/host/contract/in-memory-replica.js';
import {
  ReplicatedEngine,
  definePlugin,
  type Branch,
  type Operation,
  type PluginContext,
} from '../../../core/sdk/index.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { JournalCluster } from './durable/journal-cluster.js';
import { JOURNAL } from './durable/journal.js';
import { COMPARED_MS, Quota } from './durable/quota.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const Property = {
  STOPPED: 'copies: a copy without a majority does not serve',
  SERVES: 'copies: the majority serves its own state',
  REPAIRED: 'copies: after a repair all nodes serve the chosen state',
} as const;

/** The journal's own id belongs to a service of Chorale, whose copies would be merged. */
const SERVICE = { ...JOURNAL, id: USER_SERVICE_IDS.first };

interface State {
  used: number;
}

class SumEngine extends ReplicatedEngine<State> {
  /** @param ballast the number of further records; a large state is fetched after the synchronization */
  constructor(
    context: PluginContext,
    requireQuorum: boolean,
    private readonly ballast: number,
  ) {
    super(context, { ...SERVICE, requireQuorum, safe: false }, { used: 0 });
    this.serve(Quota.take, (taken) => (this.state.used += taken));
    // A request other than 0 makes the mistake of changing the state on one node.
    this.serveLocal(Quota.usedStale, (added) => (this.state.used += added));
  }

  protected stage(): State {
    return { used: 0 };
  }

  protected snapshot({ used }: State): Uint8Array[] {
    return Array<Uint8Array>(1 + (used === 0 ? 0 : this.ballast)).fill(Quota.take.reply.encode(used));
  }

  protected load(stage: State, record: Uint8Array): void {
    stage.used = Quota.take.reply.decode(record);
  }

  protected merge(branches: readonly Branch<State>[]): State {
    return branches[0]!.state;
  }

  protected ownersGone(): void {}
}

/** A local handler changes some copies of a state in memory. Rings change, and then the operator does what the status says. */
export function runCopies(seed: number): Promise<ServiceRunResult> {
  return new CopiesRun(seed).play('copies: the service recovers');
}

class CopiesRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: JournalCluster;
  private readonly random: Random;

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'copies'));
    this.nodeIds = Array.from({ length: 2 + (seed % 4) }, (_, at) => at + 1);
    const requireQuorum = random.chance(0.5);
    const ballast = random.pick([0, 1500]);
    const create = (context: PluginContext) => new SumEngine(context, requireQuorum, ballast);
    const plugin = definePlugin({ name: 'sum', version: '1.0.0', sdk: 1, service: SERVICE, create });
    this.cluster = new JournalCluster({
      nodes: this.nodeIds,
      seed,
      quorum: {},
      checkServices: false,
      plugin: () => plugin,
    });
  }

  protected async go(): Promise<void> {
    await this.cluster.together(...this.nodeIds);
    for (let used = 1; used <= 3 && this.violations.length === 0; used++) await this.diverge(used);
  }

  private async diverge(used: number): Promise<void> {
    const { cluster, random, nodeIds } = this;
    const [right, ...others] = random.shuffled(nodeIds) as [number, ...number[]];
    const wrong = others.filter((_, at) => at === 0 || random.chance(0.4));
    const hasMajority = 2 * wrong.length < nodeIds.length;
    await this.ask(right, Quota.take, 1);
    await cluster.run(COMPARED_MS);
    for (const node of wrong) await this.ask(node, Quota.usedStale, 100 * node);
    for (const change of [undefined, 'restart', 'partition']) {
      const node = random.pick(others);
      if (change === 'restart' && !wrong.includes(node)) cluster.crash(node);
      if (change === 'partition') {
        this.part([node]);
        await cluster.run(5000);
        cluster.partition();
      }
      await cluster.together(...nodeIds);
      await cluster.run(COMPARED_MS);
      for (const one of nodeIds) {
        const serves = hasMajority && !wrong.includes(one);
        for (const operation of [Quota.take, Quota.usedStale]) {
          const answer = await this.ask(one, operation);
          if (serves ? answer !== used : !/has diverged.*plugin repair/.test(String(answer)))
            this.violate(serves ? Property.SERVES : Property.STOPPED, `node ${one} answers ${answer} after ${change}`);
        }
      }
    }
    if (random.chance(0.5)) await this.interruptRepair(wrong[0]!, right);
    for (const node of hasMajority ? wrong : others)
      if (!hasMajority || this.copies(node).hasDiverged) await this.repair(node, hasMajority ? {} : { from: right });
    await cluster.run(COMPARED_MS);
    for (const node of nodeIds) {
      const answer = await this.ask(node, Quota.take);
      const { conditions } = this.copies(node);
      if (answer !== used || conditions.length > 0)
        this.violate(Property.REPAIRED, `node ${node} answers ${answer}, with ${conditions.length} warnings`);
    }
  }

  /** A second fault at a random moment of the repair. The node that is right keeps running. */
  private async interruptRepair(node: number, from: number): Promise<void> {
    const { cluster, random, nodeIds } = this;
    repairState(cluster.node(node).host, JOURNAL.name, { from }).catch(() => undefined);
    await cluster.run(random.logUniform(0.05, 200));
    if (random.chance(0.5)) cluster.crash(random.pick(nodeIds.filter((other) => other !== from)));
    else this.part([random.pick(nodeIds)]);
    await cluster.run(5000);
    cluster.partition();
    await cluster.together(...nodeIds);
    await cluster.run(COMPARED_MS);
  }

  private copies(node: number): CopyComparisons {
    return inMemoryReplicaOf(this.cluster.engine(node))!.copies!;
  }

  private async repair(node: number, options: RepairOptions): Promise<void> {
    await this.cluster.settled(repairState(this.cluster.node(node).host, JOURNAL.name, options));
    await this.cluster.run(1000);
  }

  private ask(node: number, operation: Operation<number, number>, request = 0): Promise<number | string> {
    const call = async (): Promise<number> => this.cluster.client(node).call(operation, request);
    return this.cluster.settled(call().catch((error: Error) => error.message));
  }
}
