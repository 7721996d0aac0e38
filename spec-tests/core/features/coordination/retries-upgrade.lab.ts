import { expect } from 'chai';
import { connect, type Cluster } from '../../../../core/features/coordination/client/index.js';
import { needsReleases } from '../../../system/released/builds.js';
import { MixedCluster, NODES, TODAY, codeOf, type Code } from './mixed-cluster.js';
import { restart } from './session-order.js';

/** Release 0.7.0, which does not count the workers that a job has lost. */
const RELEASE = '96463253';

describe('a job without a limit of attempts, beside nodes of 0.7.0', () => {
  needsReleases(RELEASE);
  let cluster: MixedCluster;
  afterEach(() => cluster.close());

  const change = (node: number, code: Code): Promise<void> => restart(cluster, node, () => cluster.install(node, code));
  const clientOf = (node: number): Promise<Cluster> => cluster.settled(connect(cluster.program(node)));

  async function killWorkers(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const program = cluster.program(1);
      await cluster.settled(connect(program).then((worker) => worker.queue('q').take().next()));
      program.kill();
      await cluster.run(100);
    }
  }

  async function expectOnAllNodes(failed: number): Promise<void> {
    for (const node of NODES) {
      const stats = await cluster.settled((await clientOf(node)).queue('q').stats());
      expect(stats, `node ${node}`).to.include({ failed, ready: 1 - failed });
    }
  }

  it('has one state on all nodes through an upgrade, a downgrade and a replay', async () => {
    const released = await codeOf(RELEASE);
    const alarms: string[] = [];
    const log = (line: string): unknown => /diverged|different states/.test(line) && alarms.push(line);
    cluster = new MixedCluster({ nodes: NODES, checkServices: false, log });
    cluster.install(3, released);
    cluster.start();
    await cluster.formed(...NODES);
    await cluster.settled((await clientOf(1)).queue('q').add('poison', { backoffMs: 0 }));
    await killWorkers(6);
    await expectOnAllNodes(0);

    await change(3, TODAY);
    await killWorkers(3);
    await change(3, released);
    await killWorkers(3);
    await expectOnAllNodes(0);

    for (const node of NODES) cluster.crash(node);
    cluster.install(3, TODAY);
    cluster.start();
    await cluster.formed(...NODES);
    await killWorkers(1);
    await expectOnAllNodes(0);
    await killWorkers(1);
    await expectOnAllNodes(1);
    expect(alarms).to.deep.equal([]);
  });
});
