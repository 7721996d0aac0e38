import { expect } from 'chai';
import type { Logger } from '../../../../core/base/logger.js';
import type { PeerStates } from '../../../../core/base/peer-states.js';
import { definePlugin, type PluginContext } from '../../../../core/host/contract/plugin.js';
import { ReplicatedEngine } from '../../../../core/replication/replicated-engine.js';
import type { Branch } from '../../../../core/replication/state-transfer.js';
import { MOVE_MS, MaintainedCluster, type Options } from './cluster.js';

const RECORDS = 20_000;
const SERVICE = { id: 61, name: 'records' };

/** A plugin that knows nothing of planned work. */
class Records extends ReplicatedEngine<{ count: number }> {
  declare state: { count: number };

  constructor(context: PluginContext) {
    super(context, { ...SERVICE, requireQuorum: false }, { count: 0 });
  }

  protected stage() {
    return { count: 0 };
  }

  protected *snapshot({ count }: Records['state']) {
    for (let at = 0; at < count; at++) yield new Uint8Array(1);
  }

  protected load(stage: Records['state']): void {
    stage.count++;
  }

  protected merge(branches: readonly Branch<Records['state']>[]) {
    return branches[0]!.state;
  }

  protected ownersGone(): void {}
}

describe('a planned stop', () => {
  let cluster: MaintainedCluster;
  const form = async (options: Options) => {
    cluster = await MaintainedCluster.formed(options);
    // The tests write the records directly.
    cluster.copyChecks.isMuted = true;
    return cluster;
  };
  const recordsOf = (node: number) => cluster.node(node).host.service('records')!.engine as Records;
  afterEach(() => cluster.close());

  describe('of the last holder of a state in memory', () => {
    let errors: string[];

    beforeEach(async () => {
      errors = [];
      const log: Logger['log'] = (severity, text) => void (severity === 'error' && errors.push(text));
      const create = (context: PluginContext) => new Records({ ...context, log: { ...context.log, log } });
      const plugin = definePlugin({ name: 'records', version: '1', sdk: 1, service: SERVICE, create });
      await form({ size: 2, quorum: { two_node: 1 }, latencyMs: 20, plugins: () => [plugin] });
      await cluster.shutDown(2);
      await cluster.formed(1);
      recordsOf(1).state.count = RECORDS;
      cluster.workload(1).moveMs = 0;
      cluster.start(2);
      const warns = (node: number): boolean => /records is catching up on node 2/.test(cluster.warnings(node));
      await cluster.until(() => warns(1) && warns(2), 'a warning on both nodes');
    });

    it('waits for the transfer', async () => {
      await cluster.shutDown(1);
      await cluster.formed(2);
      expect([recordsOf(2).state.count, errors]).to.deep.equal([RECORDS, []]);
    });

    it('is allowed by a drain only after the transfer', async () => {
      await cluster.resultOf(cluster.drain(1));
      expect(recordsOf(2).state.count).to.equal(RECORDS);
    });

    it('does not wait for a receiver that stops too', async () => {
      cluster.workload(2).moveMs = 0;
      await cluster.settled(Promise.all([1, 2].map((node) => cluster.node(node).host.prepareStop())));
      expect(recordsOf(2).isTransferring).to.equal(true);
    });

    it('leaves an error in the log of the survivor if it is killed', async () => {
      cluster.crash(1);
      await cluster.formed(2);
      expect(errors.join()).to.match(/on node 2 has lost the state of node 1/);
    });
  });

  it('of two nodes waits for a third that has started, and is not on their ring yet', async () => {
    const create = (context: PluginContext) => new Records(context);
    const plugin = definePlugin({ name: 'records', version: '1', sdk: 1, service: SERVICE, create });
    const peerStates = (): PeerStates => ({ ask: (_node, done) => done('empty'), answerWith: () => undefined });
    await form({ size: 3, plugins: () => [plugin], capabilities: () => ({ peerStates }) });
    for (const node of [1, 2]) recordsOf(node).state.count = 5;
    await cluster.leave(3);
    await cluster.formed(1, 2);
    cluster.partition([1, 2], [3]);
    cluster.start(3);
    const stops = [1, 2].map((node) =>
      cluster
        .node(node)
        .host.prepareStop()
        .then(() => cluster.crash(node)),
    );
    await cluster.run(1500);
    cluster.partition();
    await cluster.settled(Promise.all(stops));
    expect(recordsOf(3).state.count).to.equal(5);
  });

  const catchUps: [string, (seconds: number) => number, number][] = [
    ['10 s after a catch-up has stalled', (seconds) => Math.min(seconds, 25), 35_000],
    ['although a catch-up keeps starting again', (seconds) => seconds % 5, 29_000],
  ];
  for (const [name, progressAt, expectedMs] of catchUps) {
    it(`ends ${name}`, async () => {
      const { now: start } = await form({ size: 3 });
      const progress = (): number => progressAt(Math.floor((cluster.now - start) / 1000));
      cluster.workload(1).checkDeparture = () => ({ catchingUp: [2], progress: progress() });
      expect(await cluster.shutDown(1)).to.be.closeTo(expectedMs + MOVE_MS, 200);
    });
  }

  it('gives an engine its timeout again at each new step, and reports the steps', async () => {
    const { now: start } = await form({ size: 3 });
    const workload = Object.assign(cluster.workload(1), { moveMs: 1e6 });
    const shown = new Set<string>();
    const stop = cluster.node(1).host.prepareStop((text) => shown.add(text));
    for (const step of ['a', 'b', 'c', 'a']) {
      workload.handoverStep = step;
      await cluster.run(step === 'a' && shown.size > 0 ? 0 : 2000);
    }
    await cluster.settled(stop);
    expect(cluster.now - start).to.be.closeTo(7000, 100);
    expect([...shown]).to.include.members(['workload: a', 'workload: b', 'workload: c']);
  });

  it('of all nodes keeps quorum until the slowest has stopped its workloads, and no longer', async () => {
    const { now: start } = await form({ size: 3 });
    cluster.workload(3).moveMs = 2500;
    const stop = (node: number) =>
      cluster
        .node(node)
        .host.prepareStop()
        .then(() => cluster.now - start);
    for (const tookMs of await cluster.settled(Promise.all([1, 2, 3].map(stop))))
      expect(tookMs).to.be.within(2500, 2800);
  });

  it('of one node after the other waits for nothing but the workloads', async () => {
    await form({ size: 3 });
    for (const node of [3, 2, 1]) expect(await cluster.shutDown(node)).to.be.below(MOVE_MS + 500);
  });
});
