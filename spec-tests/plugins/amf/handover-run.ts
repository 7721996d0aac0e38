import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { AWARE, HandoverCluster, LOCAL, NODES, layered, type Layer } from './handover-cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const GENTLE = 'handover: a node releases its work before it goes';
const ONE_OWNER = 'handover: work has one owner';
const ORDER = 'handover: dependents stop before their sponsors';
const SERVED = 'handover: after a yes and a drain, the work runs elsewhere';
const END = 'handover: planned work ends';
const NAMES = ['disk', 'db', 'web'];
const ROUNDS = 4;

/** AMF with a chain of dependent SIs, under the drains, stops and restarts of an impatient operator. */
class HandoverRun extends ClusterRun {
  protected readonly nodeIds = NODES;
  protected readonly cluster: SimulatedCluster;
  private readonly lab: HandoverCluster;
  private readonly random: Random;
  private readonly owners = new Map<string, number>();

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'handover'));
    const layerOf = (at: number): Layer => ({
      nodes: random.pick([NODES, [1, 2], [2, 3], [3, 1]]),
      component: random.pick([LOCAL, AWARE]),
      dependencies: at === 0 ? {} : { [NAMES[at - 1]!]: {} },
    });
    const application = layered(Object.fromEntries(NAMES.map((name, at) => [name, layerOf(at)])));
    this.lab = new HandoverCluster(application, { seed });
    this.lab.delayMs = () => random.pick([1, 20, 200]);
    this.cluster = this.lab.cluster;
  }

  protected async go(): Promise<void> {
    const { lab, cluster, random } = this;
    cluster.start();
    await cluster.until(() => this.follow() === NAMES.length, 'the first assignments');
    for (let round = 0; round < ROUNDS; round++) {
      const id = random.pick(NODES);
      const kind = random.pick(['stop', 'drain', 'drain', 'resume']);
      if (kind === 'resume') {
        lab.engine(id).drainNode(() => undefined);
        await cluster.run(random.between(0, 500));
        lab.engine(id).resumeNode();
        await cluster.run(20);
        continue;
      }
      if (kind === 'drain') await this.drain(id);
      await this.stop(id);
      cluster.start(id);
      await cluster.formed(...NODES);
    }
    await cluster.until(() => this.follow() === NAMES.length, 'the last assignments');
    await this.stop(...NODES);
  }

  private async drain(id: number): Promise<void> {
    const { lab, cluster } = this;
    await cluster.until(() => this.follow() === NAMES.length && !lab.check([id]).obstacle, 'a yes');
    const isOwner = [...this.owners.values()].includes(id);
    const problem = await lab.drain(id);
    if (problem !== undefined || (isOwner && this.follow() < NAMES.length))
      this.violate(SERVED, `node ${id}: ${problem ?? `only ${[...this.owners.keys()].join()} run`}`);
  }

  private async stop(...ids: number[]): Promise<void> {
    await this.lab.stop(...ids);
    this.follow();
    for (const [name, id] of this.owners) if (ids.includes(id)) this.violate(GENTLE, `${name} on node ${id}`);
  }

  /** Checks the new events, and returns the number of SIs that are active. */
  private follow(): number {
    const { owners } = this;
    for (const event of this.lab.events.splice(0)) {
      const [name, action, node] = event.split(' ') as [string, string, string];
      if (action === 'up' || action === 'ACTIVE') {
        if (owners.has(name)) this.violate(ONE_OWNER, event);
        owners.set(name, Number(node));
      } else if (owners.get(name) === Number(node)) {
        if (action !== 'down' && action !== 'QUIESCED') this.violate(GENTLE, event);
        if (owners.has(NAMES[NAMES.indexOf(name) + 1] ?? '')) this.violate(ORDER, event);
        owners.delete(name);
      }
    }
    return owners.size;
  }
}

export function runHandover(seed: number): Promise<ServiceRunResult> {
  return new HandoverRun(seed).play(END);
}
