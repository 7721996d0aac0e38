import { Random } from '../../../../core/sdk/testing/random.js';
import { TINY_LOG } from './journal-cluster.js';
import { COMPARED_MS, POISON, Quota, QuotaCluster } from './quota.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const Property = {
  AGREED: 'mistakes: an operation that a voter lacks is refused',
  DETECTED: 'mistakes: a node that differs from the majority stops',
  DISPUTED: 'mistakes: without a majority, no node that differs serves',
  RESUMED: 'mistakes: a state that gains a majority serves again',
  REPAIRED: 'mistakes: a repair gives the state of the majority',
  NO_ALARM: 'mistakes: equal states raise no alarm',
  HISTORY: 'mistakes: new code does not change history',
  SKIPPED: 'mistakes: a skipped entry has no effect on any node',
} as const;

/** The author of a durable plugin makes one mistake after the other, and the operator does what the manual says. */
export function runMistakes(seed: number): Promise<ServiceRunResult> {
  return new MistakesRun(seed).play('mistakes: the service recovers');
}

class MistakesRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: QuotaCluster;
  private readonly random: Random;
  /** The sum of the acknowledged changes. */
  private used = 0;

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'mistakes'));
    this.nodeIds = Array.from({ length: random.pick([3, 3, 4, 5]) }, (_, at) => at + 1);
    this.cluster = new QuotaCluster(
      { nodes: this.nodeIds, seed, quorum: random.chance(0.3) ? { auto_tie_breaker: 1 } : {} },
      { logLimits: random.chance(0.5) ? TINY_LOG : {}, ballast: random.pick([2, 2, 1200]) },
    );
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    for (const node of nodeIds) cluster.disk(node).volume.latencyMs = random.logUniform(0.1, 20);
    await cluster.together(...nodeIds);
    await this.whileBusy(1, () => cluster.run(1500));
    await this.allAgree(Property.NO_ALARM);
    const episodes = [this.diverge, this.dispute, this.rewriteHistory, this.failEntry];
    for (const episode of [...random.shuffled(episodes), this.upgrade]) {
      const [one, other] = random.shuffled(nodeIds);
      if (this.violations.length === 0) await episode.call(this, one!, other!);
    }
  }

  private async diverge(node: number, other: number): Promise<void> {
    const { cluster, random } = this;
    cluster.corrupt(node);
    await this.whileBusy(other, () => cluster.run(COMPARED_MS));
    if (random.chance(0.5)) await this.restart(node);
    for (const operation of [Quota.take, Quota.used, Quota.usedStale])
      this.expect(Property.DETECTED, await cluster.ask(node, operation), /has diverged.*plugin repair/);
    if (random.chance(0.5)) {
      // The snapshot for an empty node must not come from the one that has diverged.
      cluster.crash(other);
      cluster.disk(other).clear();
      await cluster.together(...this.nodeIds);
      await cluster.run(COMPARED_MS);
      this.expect(Property.NO_ALARM, await cluster.ask(other, Quota.used), this.used);
    }
    await this.whileBusy(other, async () => this.expect(Property.REPAIRED, await cluster.repair(node), undefined));
    if (random.chance(0.5)) await this.restart(node);
    await this.allAgree(Property.REPAIRED);
  }

  /** The members have no majority while `absent` is down. Its own replay then decides, but not its copy of a snapshot. */
  private async dispute(right: number, absent: number): Promise<void> {
    const { cluster, random, nodeIds } = this;
    const members = nodeIds.filter((node) => node !== absent);
    // One vote short of a majority of all nodes, and none of the members.
    const wrong = members.filter((node) => node !== right).slice(Math.floor(nodeIds.length / 2) - 1);
    const isShort = 2 * (members.length - wrong.length) <= members.length;
    if (!isShort) wrong.push(members.find((node) => node !== right && !wrong.includes(node))!);
    await this.stop(absent);
    await cluster.run(COMPARED_MS);
    for (const node of wrong) cluster.corrupt(node, node);
    await cluster.ask(right, Quota.take, 0);
    await cluster.run(COMPARED_MS);
    if (random.chance(0.5)) {
      cluster.crash(right);
      await cluster.together(...members);
    }
    await this.allRefuse(members);
    if (random.chance(0.5)) cluster.disk(absent).clear();
    await cluster.together(...nodeIds);
    await cluster.run(2 * COMPARED_MS);
    const hasCopied = cluster.hasLoadedSnapshot(absent);
    if (hasCopied || !isShort) await this.allRefuse(nodeIds);
    else this.expect(Property.RESUMED, await cluster.ask(right, Quota.used), this.used);
    for (const node of hasCopied ? [...wrong, absent] : wrong)
      this.expect(Property.REPAIRED, await cluster.repair(node, { from: right }), undefined);
    await cluster.run(COMPARED_MS);
    await this.allAgree(Property.REPAIRED);
  }

  private async allRefuse(nodes: readonly number[]): Promise<void> {
    for (const node of nodes)
      for (const operation of [Quota.take, Quota.used, Quota.usedStale])
        this.expect(Property.DISPUTED, await this.cluster.ask(node, operation), /has diverged.*plugin repair/);
  }

  private async rewriteHistory(node: number): Promise<void> {
    const { cluster, random } = this;
    const release = { version: '1.1.0', factor: 2 };
    this.expect(Property.NO_ALARM, await cluster.ask(node, Quota.take, 2), (this.used += 2));
    if (random.chance(0.5)) await cluster.upgrade(node, release);
    else {
      await cluster.run(COMPARED_MS);
      cluster.installed.set(node, release);
      await this.restart(node);
    }
    // A snapshot may have left nothing to replay.
    this.expect(
      Property.HISTORY,
      await cluster.ask(node, Quota.used),
      new RegExp(`^${this.used}$|a replay of the log`),
    );
    await cluster.upgrade(node, {});
    await this.allAgree(Property.HISTORY);
  }

  private async failEntry(node: number, other: number): Promise<void> {
    const { cluster, random, nodeIds } = this;
    const downFrom = random.pick(['before', 'after', 'never']);
    if (downFrom === 'before') await this.stop(other);
    await cluster.ask(node, Quota.take, POISON);
    await cluster.run(random.logUniform(100, 2000));
    if (downFrom === 'after') await this.stop(other);
    cluster.skip(node);
    await cluster.run(COMPARED_MS);
    this.expect(Property.SKIPPED, await cluster.ask(node, Quota.used), this.used);
    if (random.chance(0.5)) for (const one of nodeIds) if (one !== other || downFrom === 'never') cluster.crash(one);
    await cluster.together(...nodeIds);
    await this.allAgree(Property.SKIPPED);
  }

  private async upgrade(first: number, last: number): Promise<void> {
    const { cluster, nodeIds } = this;
    const release = { version: '2.0.0', generation: 1, hasRefund: true, hasNewFormat: true };
    const refusal = new RegExp(`NOT_SUPPORTED.*operation 3 .* missing on node.* ${last}`);
    for (const node of new Set([first, ...nodeIds.filter((one) => one !== last)])) {
      await cluster.upgrade(node, release);
      this.expect(Property.AGREED, await cluster.ask(node, Quota.refund, 1), refusal);
      if (this.violations.length === 0) await this.allAgree(Property.NO_ALARM);
    }
    await this.stop(last);
    if (cluster.durability(first).status.voters.includes(last)) {
      await cluster.upgrade(first, release);
      this.expect(Property.AGREED, await cluster.ask(first, Quota.refund, 1), refusal);
    }
    cluster.installed.set(last, release);
    await cluster.together(...nodeIds);
    await cluster.run(1000);
    this.expect(Property.AGREED, await cluster.ask(first, Quota.refund, 1), --this.used);
    await this.allAgree(Property.NO_ALARM);
  }

  private async stop(node: number): Promise<void> {
    this.cluster.crash(node);
    await this.cluster.together(...this.nodeIds.filter((other) => other !== node));
    await this.cluster.run(500);
  }

  private async restart(node: number): Promise<void> {
    this.cluster.crash(node);
    await this.cluster.together(...this.nodeIds);
    await this.cluster.run(1000);
  }

  /** A client of the node makes changes during `work`. */
  private async whileBusy(node: number, work: () => Promise<void>): Promise<void> {
    const client = this.cluster.client(node);
    const calls: Promise<unknown>[] = [];
    const timer = this.cluster.program(node).clock.timer(() => {
      const refused = (error: Error): void => this.violate(Property.NO_ALARM, error.message);
      calls.push(client.call(Quota.take, 1).then(() => this.used++, refused));
      timer.start(this.random.logUniform(1, 100));
    });
    timer.start(0);
    await work();
    timer.stop();
    await this.cluster.settled(Promise.all(calls));
  }

  private async allAgree(property: string): Promise<void> {
    await this.cluster.run(COMPARED_MS);
    for (const node of this.nodeIds) {
      this.expect(property, await this.cluster.ask(node, Quota.used), this.used);
      this.expect(property, this.cluster.warnings(node), '');
    }
  }

  private expect(property: string, actual: unknown, wanted: RegExp | string | number | undefined): void {
    if (wanted instanceof RegExp ? !wanted.test(String(actual)) : actual !== wanted)
      this.violate(property, `got "${String(actual)}" instead of "${String(wanted)}"`);
  }
}
