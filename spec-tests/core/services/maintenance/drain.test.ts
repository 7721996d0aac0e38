import { expect } from 'chai';
import { coordinationPlugin } from '../../../../core/features/coordination/engine/index.js';
import type { DepartureAnswer } from '../../../../core/host/contract/departure.js';
import { failureTolerance } from '../../../../core/services/maintenance/monitoring.js';
import { toleratedFailures } from '../../../../core/services/maintenance/tolerance.js';
import { MaintainedCluster, type Options } from './cluster.js';

describe('drains', () => {
  let cluster: MaintainedCluster;
  const form = async (options: Options) => (cluster = await MaintainedCluster.formed(options));
  afterEach(() => cluster.close());

  const rolling: [Options, number][] = [
    [{ size: 2, quorum: { two_node: 1 } }, 1],
    [{ size: 3 }, 1],
    [{ size: 4 }, 1],
    [{ size: 5 }, 2],
  ];
  for (const [options, atOnce] of rolling) {
    it(`let ${atOnce} of ${options.size} nodes go at a time if all ask at once, and all in the end`, async () => {
      await form(options);
      const waiting = new Map(cluster.nodeIds.map((node) => [node, cluster.drain(node)]));
      while (waiting.size > 0) {
        await cluster.run(4000);
        const drained = [...waiting].flatMap(([node, { result }]) => (result === 'drained' ? node : []));
        expect(drained).to.have.length(Math.min(atOnce, waiting.size));
        expect(cluster.nodeIds.filter((node) => cluster.workload(node).isDrained)).to.deep.equal(drained);
        for (const node of drained) await cluster.shutDown(node).then(() => waiting.delete(node));
        await cluster.run(3000);
        for (const command of waiting.values()) expect(command.result ?? command.waiting).to.match(/must return/);
        cluster.start();
        await cluster.formed(...cluster.nodeIds);
      }
      expect(cluster.warnings(1)).to.equal('');
    });
  }

  const hopeless: Options[] = [
    { size: 1 },
    { size: 2 },
    { size: 2, quorum: { auto_tie_breaker: 1 } },
    { size: 3, votes: [3, 1, 1] },
  ];
  for (const options of hopeless) {
    it(`refuse at once with ${JSON.stringify(options)}`, async () => {
      await form(options);
      expect(await cluster.resultOf(cluster.drain(1), 300)).to.match(/add a node or a quorum device/);
      expect(cluster.workload(1).isDrained).to.equal(false);
    });
  }

  it('wait for an absent node and a quorum device that have not voted since the start', async () => {
    cluster = new MaintainedCluster({ size: 2, quorum: { 'device.model': 'net', 'device.votes': 1 } });
    cluster.start(2);
    await cluster.formed(2);
    const command = cluster.drain(2);
    await cluster.run(3000);
    expect(command.result).to.equal(undefined);
    expect(command.waiting).to.match(/node 1 must return/);
    cluster.start(1);
    await cluster.run(5000);
    expect(command.result).to.equal(undefined);
    expect(command.waiting).to.match(/the quorum device must vote on node 1/);
  });

  it('allow the removal of one of two nodes', async () => {
    await form({ size: 2 });
    expect(await cluster.resultOf(cluster.drain(1, 2, 'removal'))).to.equal('drained');
  });

  it('outlast a partition and the node that asked, and end with a resume', async () => {
    await form({ size: 3 });
    await cluster.resultOf(cluster.drain(1, 2));
    cluster.crash(2);
    cluster.partition([1], [2, 3]);
    cluster.start(2);
    await cluster.formed(2, 3);
    const second = cluster.drain(2);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await cluster.run(2000);
    expect(second.result ?? second.waiting).to.match(/needs node 1/);
    expect(cluster.warnings(3)).to.match(/node 1 is drained/);
    await cluster.settled(new Promise((done) => cluster.engine(3).resume(1, done)));
    expect(cluster.workload(1).isDrained).to.equal(false);
    expect(await cluster.resultOf(second)).to.equal('drained');
  });

  it('wait if a member falls silent while the workloads move, or before a repeated request', async () => {
    await form({ size: 3 });
    for (const isRepeated of [false, true]) {
      if (isRepeated) cluster.pause(3);
      const command = cluster.drain(1);
      await cluster.until(() => cluster.workload(1).isDrained, 'the move');
      if (!isRepeated) cluster.pause(3);
      await cluster.run(12_000);
      expect(command.result ?? command.waiting).to.match(/node 3 must return/);
      cluster.resume(3);
      expect(await cluster.resultOf(command)).to.equal('drained');
    }
  });

  for (const cause of ['the command ends', 'its node fails', 'a workload cannot move'] as const) {
    it(`resume the node if ${cause}`, async () => {
      await form({ size: 5 });
      Object.assign(cluster.workload(1), { moveMs: 8000, problem: 'db is frozen' });
      const command = cluster.drain(1, 2);
      await cluster.until(() => cluster.workload(1).isDrained, 'the move');
      if (cause === 'the command ends') command.cancel!();
      else if (cause === 'its node fails') cluster.crash(2);
      else expect(await cluster.resultOf(command)).to.equal('workload: db is frozen');
      await cluster.until(() => !cluster.workload(1).isDrained && cluster.warnings(3) === '', 'the resume', 6000);
    });
  }

  const notYes: [string, () => unknown, RegExp][] = [
    ['an obstacle', () => ({ obstacle: 'busy' }), /^workload: busy$/],
    ['false', () => false, /has to return/],
    ['a promise', () => Promise.reject(new Error('late')), /checkDeparture failed on node 3: it returned a promise/],
    ['an exception', () => JSON.parse('{'), /checkDeparture failed on node 3/],
  ];
  for (const [name, hook, reason] of notYes) {
    it(`do not take ${name} on another member for a yes`, async () => {
      await form({ size: 3 });
      cluster.workload(3).checkDeparture = hook as () => DepartureAnswer;
      const command = cluster.drain(1);
      await cluster.run(2000);
      expect(command.result ?? command.waiting).to.match(reason);
      expect(failureTolerance(cluster.engine(3))).to.equal(0);
    });
  }

  it('name an obstacle of several services once', async () => {
    await form({ size: 2, quorum: { two_node: 1 } });
    await cluster.shutDown(2);
    await cluster.formed(1);
    cluster.workload(1).checkDeparture = () => ({ obstacle: 'no other node is on the ring' });
    const command = cluster.drain(1);
    await cluster.run(2000);
    expect(command.waiting).to.match(/(maintenance, workload|workload, maintenance): no other node is on the ring/);
  });

  it('are not advised on a node that is alone without quorum, where nothing can catch up', async () => {
    await form({ size: 3 });
    cluster.workload(1).checkDeparture = () => ({ catchingUp: [1] });
    expect(cluster.warnings(1)).to.include('workload is catching up on node 1');
    cluster.partition([1], [2, 3]);
    await cluster.formed(1);
    await cluster.run(1000);
    expect(cluster.warnings(1)).to.equal('');
  });

  it('let the node with a failed service go first', async () => {
    await form({ size: 3 });
    cluster.node(3).host.service('workload')!.state = 'failed';
    const first = cluster.drain(1);
    await cluster.run(2000);
    expect(first.result ?? first.waiting).to.match(/has failed on node 3/);
    expect(await cluster.resultOf(cluster.drain(3))).to.equal('drained');
  });

  it('keep a node in the cluster whose failed durable service runs nowhere else', async () => {
    await form({ size: 2, plugins: (node) => (node === 1 ? [coordinationPlugin()] : []) });
    cluster.node(1).host.service('coordination')!.state = 'failed';
    const removal = cluster.drain(1, 2, 'removal');
    await cluster.run(2000);
    expect(removal.result ?? removal.waiting).to.match(/coordination runs neither on node 1/);
  });

  it('are held for a node without the service until it restarts', async () => {
    await form({ size: 3, old: [2, 3] });
    await cluster.resultOf(cluster.drain(2, 1));
    const next = cluster.drain(3, 1);
    await cluster.run(2000);
    await cluster.leave(2);
    await cluster.run(2000);
    expect(next.result).to.equal(undefined);
    expect(await cluster.resultOf(cluster.drain(2, 1))).to.match(/not on the ring/);
    cluster.start(2);
    expect(await cluster.resultOf(next)).to.equal('drained');
  });

  it('lower the failure tolerance as failures do', async () => {
    await form({ size: 5 });
    expect(failureTolerance(cluster.engine(1))).to.equal(2);
    await cluster.resultOf(cluster.drain(2, 1));
    expect(failureTolerance(cluster.engine(1))).to.equal(1);
    cluster.crash(5);
    await cluster.formed(1, 2, 3, 4);
    expect(failureTolerance(cluster.engine(1))).to.equal(0);
  });
});

describe('the failure tolerance of a large cluster', () => {
  const nodes = Array.from({ length: 32 }, (_, at) => at + 1);
  const rules: [string, (failed: number[]) => boolean, number][] = [
    ['a majority', ({ length }) => length >= 16, 15],
    ['a tie breaker', (failed) => failed.length + Number(failed.includes(1)) > 16, 15],
    ['a node with nine votes', (failed) => failed.length + 8 * Number(failed.includes(32)) >= 20, 11],
    ['three copies', (failed) => [2, 9, 20].every((node) => failed.includes(node)), 2],
  ];
  for (const [name, blocks, tolerance] of rules)
    it(`is ${tolerance} with ${name}`, () => expect(toleratedFailures(nodes, blocks, 31)).to.equal(tolerance));
});
