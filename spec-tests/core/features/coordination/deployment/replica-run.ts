import type { SimulatedCluster } from 'chorale/testing';
import type { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import type { Change } from '../../../../../core/client/protocol/deployment.js';
import { Random } from '../../../../../core/sdk/testing/random.js';
import { RuleCluster } from '../../../host/authority/rule-cluster.js';
import { Deployer } from './simulated.js';
import { Garbage } from '../../../../support/collected.js';
import { configurationOf } from '../../../host/authority/authority-run.js';
import { ClusterRun, type ServiceRunResult } from '../../../../system/sim/cluster-run.js';

const AS_THE_MAP = 'replica: wherever the map takes a write, every deployed service does';
const COLLECTED = 'replica: an unloaded engine is garbage collected';
const KEPT = 'replica: a state lasts from its founding to its removal';

/** Longer than a ring needs to form and to get the vote of any device. */
const TAKEOVER_MS = 15_000;

/** Services are created, changed and removed under each quorum rule. Both standing rules are checked before a fault heals. */
export function runReplica(seed: number): Promise<ServiceRunResult> {
  return new ReplicaRun(seed).play(AS_THE_MAP);
}

class ReplicaRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly rules: RuleCluster;
  private readonly rig: Deployer;
  private readonly random: Random;
  private readonly counts = new Map<string, number>();
  private readonly garbage = new Garbage();
  private version = 1;
  private marks = 0;
  private stage = 'start';

  constructor(seed: number) {
    super();
    const options = configurationOf(seed);
    this.random = new Random(seed, 'replica');
    const rig = (this.rig = new Deployer(() => this.cluster, seed));
    this.rules = new RuleCluster({
      ...options,
      plugins: (node) => [rig.pluginOf(node)],
      capabilitiesOf: (node) => rig.capabilitiesOf(node),
    });
    ({ nodeIds: this.nodeIds, simulated: this.cluster } = this.rules);
  }

  protected async go(): Promise<void> {
    await this.heal();
    await this.deployed(1, 'a');
    const episodes = [this.duringChange, this.duringFounding, this.missedFounding, this.reusedName, this.withoutCode];
    for (const episode of [...this.random.shuffled(episodes), this.hangingDisk]) {
      this.stage = episode.name;
      await episode.call(this);
      const survivors = await this.garbage.survivors();
      if (survivors.length > 0) this.violate(COLLECTED, survivors.join());
      await this.heal();
      await this.expectService(this.nodeIds);
      if (this.violations.length > 0) return;
    }
  }

  protected override violate(property: string, text: string): void {
    super.violate(property, `${this.stage}: ${text}`);
  }

  private async duringChange(): Promise<void> {
    if (this.random.chance(0.5)) this.version++;
    await this.failDuring('a');
  }

  private duringFounding(): Promise<void> {
    return this.failDuring('b');
  }

  /** A node is down at a founding, and returns after a founder has failed. */
  private async missedFounding(): Promise<void> {
    const { rules, random } = this;
    const absent = random.pick(this.nodeIds);
    rules.crash(absent);
    const writers = await this.writers(rules.running);
    if (writers.length === 0) return;
    await this.deployed(random.pick(writers), 'c');
    await this.expectService(writers);
    // The most that a majority can lose, so that it depends on the node that returns.
    rules.crash(...random.shuffled(rules.running).slice(0, Math.floor((this.nodeIds.length - 1) / 2)));
    rules.start(absent);
    await this.expectService(await this.writers(rules.running));
  }

  /** A member's disk hangs before a deployment, or from its commit on. That member cannot look for an earlier state. */
  private async hangingDisk(): Promise<void> {
    const { rig, cluster, random } = this;
    const [node, ...others] = random.shuffled(this.nodeIds) as [number, ...number[]];
    if (others.length === 0) return;
    const outcome = rig.deploy(others[0]!, this.source('d'));
    const end = cluster.now + random.pick([0, 5000]);
    while (!rig.engine(others[0]!).current.services.has('d') && cluster.now < end) await cluster.run(0.05);
    cluster.disk(node).trouble = 'hangs';
    await cluster.run(500);
    const writers = (await this.writers(this.nodeIds)).filter((one) => one !== node);
    if (writers.length > 0) await cluster.settled(outcome);
    await this.expectService(writers);
    cluster.disk(node).trouble = undefined;
    const result = await cluster.settled(outcome);
    if (result instanceof Error) throw result;
  }

  /** An absent node keeps the removed state, and may even go on running it. */
  private async reusedName(): Promise<void> {
    await this.expectService(this.nodeIds);
    const writers = await this.writers(await this.loseOne());
    if (writers.length === 0) return;
    const node = this.random.pick(writers);
    writers.forEach((one) => this.garbage.add(`the engine on node ${one}`, this.engineOn(one)));
    await this.changed(node, { kind: 'remove', service: 'a' });
    this.counts.delete('a');
    await this.deployed(node, 'a');
    await this.expectService(writers);
  }

  /** The replica on a node whose bundles do not load still counts. Replaced code is freed, like a restarted engine. */
  private async withoutCode(): Promise<void> {
    const { rules, rig, cluster, nodeIds, random } = this;
    const [node, ...others] = random.shuffled(nodeIds) as [number, ...number[]];
    await this.expectService(nodeIds);
    others.forEach((one) => this.garbage.add(`the code on node ${one}`, this.engineOn(one).code));
    for (let count = 0; count < 2; count++) await this.deployed(node, 'a');
    if (others.length < 2) return;
    rig.broken.add(node);
    rules.crash(node);
    await this.heal();
    rules.crash(others[0]!);
    const writers = await this.writers(rules.running);
    if (writers.some((one) => one !== node)) await this.expectService(writers);
    await this.heal();
    rig.broken.clear();
    rules.crash(node);
    await this.heal();
    others.slice(1, 2).forEach((one) => {
      this.garbage.add(`the restarted engine on node ${one}`, this.engineOn(one));
      cluster.node(one).host.restart('a');
    });
    await this.expectService(nodeIds);
  }

  /** The fault comes at any step, and most often just after the commit. */
  private async failDuring(name: string): Promise<void> {
    const { rig, random, cluster } = this;
    const node = random.pick(this.nodeIds);
    const source = this.source(name);
    void rig.deploy(node, source);
    const isCommitted = (): boolean => rig.engine(node).current.services.get(name)?.current.hash === source.mark;
    const end = cluster.now + (random.chance(0.8) ? 5000 : random.uniform(0, 200));
    while (!isCommitted() && cluster.now < end) await cluster.run(0.5);
    await cluster.run(random.uniform(0, random.pick([3, 15, 15, 60])));
    await this.expectService(await this.writers(await this.loseOne()));
  }

  /** Returns the other nodes. */
  private async loseOne(): Promise<number[]> {
    const { rules, random, nodeIds } = this;
    const node = random.pick(nodeIds);
    const kind = random.pick(['crash', 'crash', 'stop', 'partition', 'partition']);
    if (kind === 'crash') rules.crash(node);
    else if (kind === 'stop') await rules.shutDown(node);
    else rules.split([node], [node]);
    return nodeIds.filter((other) => other !== node);
  }

  /** The nodes on which the map takes a write, once the `expected` ones have formed their ring. */
  private async writers(expected: readonly number[]): Promise<number[]> {
    const { rules, cluster } = this;
    if (expected.length === 0) return [];
    await cluster.until(
      () => expected.every((node) => String(cluster.node(node).members) === String(expected)),
      'the ring',
    );
    const from = rules.written.length;
    const writes = (node: number): boolean => rules.written.slice(from).some((key) => key.startsWith(`${node}/`));
    for (const end = cluster.now + TAKEOVER_MS; cluster.now < end && !expected.every(writes);) await cluster.run(100);
    return rules.running.filter(writes);
  }

  private async expectService(nodes: readonly number[]): Promise<void> {
    const { rig, cluster, counts } = this;
    for (const node of nodes) {
      await cluster.until(() => rig.engine(node).isCurrent, `the deployments on node ${node}`);
      for (const name of rig.engine(node).current.services.keys()) {
        const { count } = await cluster.settled(rig.add(node, name)).catch((error: Error) => {
          const text = cluster.node(node).host.service(name)?.durability!.status.text;
          throw new Error(`service ${name} on node ${node}: ${text}; ${error.message}`);
        });
        if (count !== (counts.get(name) ?? 0) + 1)
          this.violate(KEPT, `${name} counts ${count} after ${counts.get(name)}`);
        counts.set(name, count);
      }
    }
  }

  private async heal(): Promise<void> {
    const { rules, cluster, nodeIds } = this;
    rules.split([]);
    rules.start(...nodeIds);
    await cluster.formed(...nodeIds);
    // The voters follow the members, and the devices register.
    await cluster.run(2500);
    await this.writers(nodeIds);
  }

  private engineOn(node: number): DefinedEngine {
    return this.cluster.node(node).host.service('a')!.engine as DefinedEngine;
  }

  private source(name: string) {
    return { name, version: this.version, mark: `code ${++this.marks}` };
  }

  private deployed(node: number, name: string): Promise<void> {
    return this.changed(node, this.rig.changeTo(this.source(name)));
  }

  private async changed(node: number, change: Change): Promise<void> {
    const outcome = await this.cluster.settled(this.rig.change(node, change));
    if (outcome instanceof Error) throw outcome;
  }
}
