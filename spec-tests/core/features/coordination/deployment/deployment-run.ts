import type { Cluster } from 'chorale';
import type { SimulatedCluster } from 'chorale/testing';
import type { ChangeResult } from '../../../../../core/client/protocol/deployment.js';
import { Random } from '../../../../../core/sdk/testing/random.js';
import { DeployingCluster, type Added, type Source } from './simulated.js';
import { ClusterRun, type ServiceRunResult } from '../../../../system/sim/cluster-run.js';

const ONCE = 'deployment: a call takes effect once';
const SERVES = 'deployment: the deployed code serves';
const UNCHANGED = 'deployment: a refused bundle changes nothing';
const REMOVED = 'deployment: a removed state stays removed';
const ONE_CODE = 'deployment: one entry switches the code';
const NOT_EMPTY = 'deployment: a service never begins empty again';

type Outcome = ChangeResult | Error;

/** Operators deploy, roll back and remove services, while clients count and nodes fail. */
export function runDeployment(seed: number): Promise<ServiceRunResult> {
  return new DeploymentRun(seed).play(SERVES);
}

class DeploymentRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: SimulatedCluster;
  private readonly rig: DeployingCluster;
  private readonly random: Random;
  private readonly calls: Promise<void>[] = [];
  private readonly results: Added[] = [];
  /** The marks of the bundles that are said to have changed nothing. */
  private readonly refused = new Set<string>();
  private clients: Cluster[] = [];
  private version = 1;
  private marks = 0;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'deployment');
    this.nodeIds = [1, 2, 3, 4, 5].slice(0, [3, 3, 5, 3, 2, 4, 1][seed % 7]);
    this.rig = new DeployingCluster(this.nodeIds, seed);
    this.cluster = this.rig.sim;
  }

  protected async go(): Promise<void> {
    const { cluster, rig, random, nodeIds } = this;
    await this.heal();
    await this.deployed(this.anyNode, this.source(), nodeIds);
    this.clients = await cluster.settled(Promise.all(nodeIds.map((node) => rig.connect(node))));
    const episodes = [
      this.underFault,
      this.underFault,
      this.withoutOne,
      this.atOnce,
      this.refusedBundles,
      this.removal,
    ];
    for (const episode of random.shuffled(episodes)) {
      this.load();
      await episode.call(this);
      await this.heal();
      await cluster.settled(Promise.all(this.calls));
      await this.allServe();
    }
    const results = this.results.toSorted((a, b) => a.count - b.count);
    if (results.some(({ count }, at) => count !== at + 1)) this.violate(ONCE, results.map(({ count }) => count).join());
    if (results.some(({ version }, at) => version < (results[at - 1]?.version ?? 0)))
      this.violate(SERVES, 'an old version has served after a migration');
    const marks = results.map(({ mark }) => mark).filter((mark, at, all) => mark !== all[at - 1]);
    if (new Set(marks).size < marks.length) this.violate(ONE_CODE, marks.join());
    const served = results.find(({ mark }) => this.refused.has(mark));
    if (served !== undefined) this.violate(UNCHANGED, `${served.mark} has served`);
    await this.lostEverywhere();
  }

  private async lostEverywhere(): Promise<void> {
    const { cluster, rig, nodeIds } = this;
    for (const node of nodeIds) {
      cluster.crash(node);
      for (const path of rig.filesOf(node, 'b')) cluster.disk(node).volume.put(path, undefined);
    }
    await this.heal();
    await cluster.run(2000);
    const durability = cluster.node(1).host.service('b')!.durability!;
    if (!durability.status.text.includes('accept-loss b')) return this.violate(NOT_EMPTY, durability.status.state);
    durability.acceptLoss(() => undefined);
    await cluster.settled(rig.add(1, 'b'));
  }

  private get anyNode(): number {
    return this.random.pick(this.nodeIds);
  }

  private source(more: Partial<Source> = {}): Source {
    return { name: 'a', version: this.version, mark: `code ${++this.marks}`, ...more };
  }

  /** A deployment meets a fault at any of its steps. */
  private async underFault(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    if (random.chance(0.6)) this.version++;
    void this.deploy(this.anyNode, this.source());
    await cluster.run(random.pick([0, 5, 20, 40 * nodeIds.length + random.uniform(0, 60), random.uniform(0, 400)]));
    const node = this.anyNode;
    const kind = random.pick(['crash', 'crash', 'power', 'partition', 'pause', 'disk']);
    if (kind === 'partition') this.part([node]);
    else if (kind === 'pause') cluster.pause(node);
    else if (kind === 'disk') cluster.disk(node).trouble = random.pick(['full', 'slow'] as const);
    else for (const victim of kind === 'power' ? nodeIds : [node]) cluster.crash(victim);
    await cluster.run(random.pick([0, 500, 5000]));
    if (kind === 'pause') cluster.resume(node);
    cluster.disk(node).trouble = undefined;
    await this.heal();
    this.load();
    await cluster.run(5000);
  }

  /** An upgrade does not wait for an absent node. */
  private async withoutOne(): Promise<void> {
    const rest = await this.loseOne();
    this.version++;
    await this.deployed(this.random.pick(rest), this.source(), rest);
  }

  /** The lower version must not be committed after the higher one. */
  private async atOnce(): Promise<void> {
    const { cluster, random } = this;
    const higher = this.deploy(this.anyNode, this.source({ version: this.version + 1 }));
    await cluster.run(random.pick([0, 1, 30]));
    const outcomes = await cluster.settled(Promise.all([higher, this.deploy(this.anyNode, this.source())]));
    if (outcomes.every((outcome) => outcome instanceof Error)) this.violate(SERVES, `both have failed: ${outcomes}`);
    this.version++;
  }

  private async refusedBundles(): Promise<void> {
    const { cluster, rig, nodeIds } = this;
    const [node, other] = this.random.shuffled(nodeIds) as [number, number?];
    const refuse = async (source: Source): Promise<void> => {
      await cluster.settled(this.deploy(node, source));
      if (!this.refused.has(source.mark)) this.violate(UNCHANGED, `${JSON.stringify(source)} was committed`);
    };
    this.version++;
    const good = this.source();
    await this.deployed(node, good, nodeIds);
    if (other !== undefined) await refuse(this.source({ brokenOn: [other] }));
    await refuse(this.source({ version: this.version - 1 }));
    // The code that serves outlasts two failed migrations that follow each other closely, and a restart.
    const failing = [1, 2].map(() =>
      this.deploy(node, this.source({ version: this.version + 1, failsMigration: true })),
    );
    const [, outcome] = await cluster.settled(Promise.all(failing));
    if (!String(outcome).includes('the migration fails')) this.violate(SERVES, `a failed migration gives ${outcome}`);
    for (const victim of nodeIds) cluster.crash(victim);
    await this.heal();
    await this.expectMark(good, nodeIds);
    await cluster.run(2000);
    this.succeeded(await cluster.settled(rig.change(node, { kind: 'rollback', service: 'a' })));
    await this.expectMark(good, nodeIds);
  }

  private async removal(): Promise<void> {
    const { cluster, rig, random, nodeIds } = this;
    const source = (): Source => this.source({ name: 'b', version: 1 });
    this.succeeded(await cluster.settled(this.deploy(this.anyNode, source())));
    await cluster.settled(rig.add(this.anyNode, 'b'));
    const rest = await this.loseOne();
    const node = random.pick(rest);
    this.succeeded(await cluster.settled(rig.change(node, { kind: 'remove', service: 'b' })));
    const kept = rest.filter((one) => rig.filesOf(one, 'b').length > 0);
    if (kept.length > 0) this.violate(REMOVED, `its files remain on ${kept}`);
    this.succeeded(await cluster.settled(this.deploy(node, source())));
    await this.heal();
    for (const [at, one] of nodeIds.entries()) {
      const { count } = await cluster.settled(rig.add(one, 'b'));
      if (count !== at + 1) this.violate(REMOVED, `call ${at + 1} of the new service gives ${count}`);
    }
  }

  /** Returns the nodes that remain. */
  private async loseOne(): Promise<number[]> {
    const { cluster, nodeIds } = this;
    if (nodeIds.length < 3) return nodeIds;
    const node = this.anyNode;
    if (this.random.chance(0.5)) cluster.crash(node);
    else this.part([node]);
    const rest = nodeIds.filter((other) => other !== node);
    await cluster.formed(...rest);
    return rest;
  }

  private async heal(): Promise<void> {
    const { cluster, rig, nodeIds } = this;
    cluster.partition();
    cluster.start();
    await cluster.formed(...nodeIds);
    await cluster.until(() => nodeIds.every((node) => rig.engine(node).isCurrent), 'the stored deployments');
  }

  private async deploy(node: number, source: Source): Promise<Outcome> {
    const outcome = await this.rig.deploy(node, source);
    if (String(outcome).includes('nothing was changed')) this.refused.add(source.mark);
    return outcome;
  }

  private async deployed(node: number, source: Source, members: readonly number[]): Promise<void> {
    this.succeeded(await this.cluster.settled(this.deploy(node, source)));
    await this.expectMark(source, members);
  }

  private succeeded(outcome: Outcome): void {
    if (outcome instanceof Error) this.violate(SERVES, outcome.message);
  }

  private async expectMark({ mark }: Pick<Source, 'mark'>, nodes: readonly number[]): Promise<void> {
    const results = await this.cluster.settled(Promise.all(nodes.map((node) => this.rig.add(node, 'a'))));
    this.results.push(...results);
    if (results.some((result) => result.mark !== mark)) this.violate(SERVES, `${JSON.stringify(results)}, not ${mark}`);
  }

  private async allServe(): Promise<void> {
    const { cluster, rig, nodeIds } = this;
    const views = () => nodeIds.map((node) => rig.engine(node).views.find(({ service }) => service === 'a')!);
    const isSettled = (): boolean =>
      views().every(
        ({ hash, members }) => hash === views()[0]!.hash && members.every(({ state }) => state === 'serving'),
      );
    await cluster.until(isSettled, 'the current code serves on all nodes');
    await this.expectMark({ mark: views()[0]!.hash }, nodeIds);
  }

  /** Calls go on for a second, also from clients that have never used the service. */
  private load(): void {
    const { cluster, rig, random } = this;
    for (const [at, client] of this.clients.entries()) {
      const { clock } = cluster.program(this.nodeIds[at]!);
      const calls = async (): Promise<void> => {
        for (let call = 0; call < 12; call++) {
          await new Promise<void>((resume) => clock.timer(resume).start(random.uniform(0, 60)));
          const isNew = call % 3 === 0;
          this.results.push((await (isNew ? rig.add(this.nodeIds[at]!, 'a') : client.call('a', 'add'))) as Added);
        }
      };
      this.calls.push(calls().catch((error: unknown) => this.violate(ONCE, String(error))));
    }
  }
}
