import type { DirectPath } from '../../../../core/replication/durable/direct/direct-path.js';
import { Kind as Step } from '../../../../core/replication/durable/direct/messages.js';
import type { Replica } from '../../../../core/replication/durable/replica.js';
import { DurableProperty } from './journal-history.js';
import { unequalDistances, type ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { DurableRun, type Kind } from './durable-run.js';

const KINDS: readonly Kind[] = [
  { sizes: [3, 4, 5], votes: 'changing' },
  { sizes: [3, 5], quorum: {} },
  { sizes: [4] },
  { sizes: [2, 4], quorum: { auto_tie_breaker: 1 }, isUnanimous: true },
  { sizes: [2], quorum: { two_node: 1, wait_for_all: 0 }, votes: 'unequal', isUnanimous: true },
  { sizes: [2, 3, 4], quorum: {}, votes: 'weighted' },
];
const STEPS = ['FORWARD', 'APPEND', 'TAKE', 'STORED', 'COMMITTED', 'QUESTION', 'ANSWER', 'LEAD'] as const;
const FAILURES = 3;

/** The journal on the direct path: with unequal distances, losses, changing leaders, and a failure at each step of the exchange. */
export function runDirect(seed: number): Promise<ServiceRunResult> {
  return new DirectRun(seed, KINDS, unequalDistances(seed)).play(DurableProperty.SERVES);
}

class DirectRun extends DurableRun {
  protected override async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    for (const node of nodeIds) cluster.disk(node).volume.latencyMs = random.logUniform(0.1, 10);
    const episodes = [
      () => this.leadersChange(),
      () => this.disksHang(),
      () => this.halfIsCutOff(),
      ...random
        .shuffled(STEPS)
        .slice(0, FAILURES)
        .map((step) => () => this.failsAt(step)),
    ];
    for (const [at, episode] of episodes.entries()) {
      await this.recover(`before episode ${at}`);
      if (this.violations.length > 0) return;
      this.isCalm = true;
      await cluster.until(() => nodeIds.every((node) => this.pathOf(node)?.hasLeader), 'a leader', 5000);
      await episode();
    }
    await this.recover('in the end');
  }

  private pathOf(node: number): DirectPath<unknown> {
    return (this.cluster.durability(node) as Replica<unknown>).direct!;
  }

  /** Any choice of leaders is safe. The result ends the random one. */
  private chooseAtRandom(): () => void {
    const { random, nodeIds } = this;
    const choices = nodeIds.map((node) => this.pathOf(node).choice);
    for (const choice of choices)
      choice.successorOf = (leader) => (random.chance(0.15) ? random.pick([0, ...nodeIds]) : leader);
    return () => choices.forEach((choice) => Reflect.deleteProperty(choice, 'successorOf'));
  }

  private async calls(count: number, isOver = () => false): Promise<void> {
    const { cluster, random, history } = this;
    const clients = this.nodeIds.map((node) => cluster.client(node));
    for (let call = 0; call < count && !isOver(); call++) {
      const bytes = random.chance(0.04) ? 33_000 : random.pick([0, 0, 0, 0, 3000]);
      // The other nodes know least just after an answer.
      void this.append(random.pick(clients), bytes).then(() => isOver() || history.read(random.pick(clients)));
      await cluster.run(random.logUniform(0.05, 20));
    }
  }

  /** Each burst has to end by itself, because a later call or epoch would make up for a missing message. */
  private async leadersChange(): Promise<void> {
    const { cluster, history, random } = this;
    const restore = this.chooseAtRandom();
    for (let burst = 0; burst < 14; burst++) {
      cluster.lose(random.pick([0, 0.1]));
      await this.calls(random.pick([2, 20]));
      cluster.lose(0);
      await cluster.until(() => history.pending === 0, 'an answer to every call', 10_000);
    }
    restore();
  }

  private async disksHang(): Promise<void> {
    const { cluster, history, nodeIds, random } = this;
    if (this.kind.votes === 'weighted') return;
    const [writer, ...others] = random.shuffled(nodeIds);
    const before = history.acknowledged.size;
    for (const node of others) cluster.disk(node).trouble = 'hangs';
    void this.append(cluster.client(writer!), 0);
    await cluster.run(100);
    for (let read = 0; read < 2; read++) {
      for (const node of others) void history.read(cluster.client(node));
      await cluster.until(() => history.pending <= 1, 'reads beside hanging disks', 300);
    }
    if (history.acknowledged.size > before) this.violate(DurableProperty.STORED, `only node ${writer} has a line`);
    // The writer's report went to the leader, and the others' go through the ring.
    const leading = nodeIds.map((node) => this.pathOf(node)).find((path) => path?.['leads']);
    leading?.['endTerm'](0, leading['epoch'].lastIndex);
    await cluster.run(100);
    for (const node of others) cluster.disk(node).trouble = undefined;
    await cluster.until(() => history.pending === 0, 'a commit across two terms', 600);
  }

  /** A half cannot tell whether the other has gone on. The cut ends before the ring notices it. */
  private async halfIsCutOff(): Promise<void> {
    const { cluster, history, nodeIds } = this;
    if (this.kind.votes === 'weighted') return;
    const side = nodeIds.slice(0, nodeIds.length >> 1);
    this.part(side);
    void history.read(cluster.client(1));
    await cluster.run(150);
    if (history.pending === 0) this.violate(DurableProperty.LINEARIZABLE, `${side.join()} have confirmed a read alone`);
  }

  private async failsAt(step: (typeof STEPS)[number]): Promise<void> {
    const { random, nodeIds } = this;
    const restore = this.chooseAtRandom();
    let left = 1 + random.below(4);
    const reached = (...involved: number[]): void => {
      if (--left === 0) this.later(0, () => this.harm(random.pick(involved)));
    };
    for (const node of nodeIds) {
      const path = this.pathOf(node);
      const [receive, endTerm] = [path['receive'].bind(path), path['endTerm'].bind(path)];
      path['receive'] = (message, sender) => {
        if (step !== 'LEAD' && message.kind === Step[step]) reached(node, sender);
        receive(message, sender);
      };
      path['endTerm'] = (successor, lastIndex) => {
        if (step === 'LEAD') reached(node, successor || node);
        endTerm(successor, lastIndex);
      };
    }
    await this.calls(100, () => left <= 0);
    left = 0;
    restore();
    await this.settleAndCall();
  }
}
