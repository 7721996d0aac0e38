// @cpus 1
import { expect } from 'chai';
import { connect } from '../../../../core/features/coordination/client/index.js';
import { needsReleases } from '../../../system/released/builds.js';
import { MixedCluster, NODES, TODAY, codeOf, type Code } from './mixed-cluster.js';
import { compactLogs, countThroughFailure, expectAgreement, reconnectPrograms, restart } from './session-order.js';

/** Release 0.7.0, whose snapshots lose the order of sessions. */
const FAULTY_RELEASE = '96463253';

describe('the upgrade of nodes of 0.7.0 that hold their sessions in different orders', () => {
  needsReleases(FAULTY_RELEASE);
  let released: Code;
  let cluster: MixedCluster;
  let alarms: string[];
  let onLine: (line: string) => unknown;
  const change = (node: number, code: Code): Promise<void> => restart(cluster, node, () => cluster.install(node, code));
  const write = async (node: number, key: string): Promise<void> => {
    const client = await cluster.settled(connect(cluster.program(node)));
    await cluster.settled(client.map.set(key, true));
    await cluster.settled(client.close());
  };
  const expectRepaired = async (): Promise<void> => {
    expectAgreement(await countThroughFailure(cluster));
    expect(alarms).to.deep.equal([]);
  };

  before(async () => {
    released = await codeOf(FAULTY_RELEASE);
  });

  beforeEach(async () => {
    alarms = [];
    onLine = (line) => /diverged|different states|a replay of the log/.test(line) && alarms.push(line);
    const log = (line: string): unknown => onLine(line);
    // The simulator's checks would report the difference before the upgrade can repair it.
    cluster = new MixedCluster({ nodes: NODES, checkServices: false, log });
    for (const node of NODES) cluster.install(node, released);
    cluster.start();
    await cluster.formed(...NODES);
    await reconnectPrograms(cluster);
    await compactLogs(cluster);
    await restart(cluster, 1);
  });
  afterEach(() => cluster.close());

  it('is needed: without it the nodes give out a number twice', async () => {
    const { numbers } = await countThroughFailure(cluster);
    expect(new Set(numbers).size).to.be.below(numbers.length);
  });

  for (const order of [
    [1, 2, 3],
    [3, 2, 1],
    [2, 3, 1],
  ]) {
    it(`gives them one order when the nodes are upgraded in the order ${order.join(', ')}`, async () => {
      for (const node of order) await change(node, TODAY);
      await expectRepaired();
    });
  }

  it('replays the old logs to the same keys and revisions after a stop of all nodes', async () => {
    const list = async (node: number): Promise<unknown> => {
      const client = await cluster.settled(connect(cluster.program(node)));
      return cluster.settled(client.map.list('key/'));
    };
    for (const node of NODES) await write(node, `key/${node}`);
    const before = await list(2);
    expect(before).to.have.lengthOf(NODES.length);
    for (const node of NODES) cluster.crash(node);
    for (const node of NODES) cluster.install(node, TODAY);
    cluster.start();
    await cluster.formed(...NODES);
    for (const node of NODES) expect(await list(node)).to.deep.equal(before);
    await expectRepaired();
  });

  it('reaches a node that was down, and returns with 0.7.0', async () => {
    for (const node of [1, 3]) await change(node, TODAY);
    await cluster.leave(2);
    await write(1, 'without the old node');
    cluster.start(2);
    await cluster.formed(...NODES);
    await expectRepaired();
  });

  it('keeps 0.7.0 from replaying the repair after a crash before the snapshot', async () => {
    const { volume } = cluster.disk(2);
    const diskOf = volume.diskOf.bind(volume);
    let holdsSnapshots = false;
    volume.diskOf = (...given) => {
      const disk = diskOf(...given);
      return {
        submit(request, done) {
          const isHeld = holdsSnapshots && request.op === 'write' && request.name.startsWith('snapshot');
          if (!isHeld) disk.submit(request, done);
        },
      };
    };
    for (const node of [1, 2]) await change(node, TODAY);
    holdsSnapshots = true;
    await change(3, TODAY);
    await write(1, 'after the repair');
    await cluster.run(1000);
    cluster.crash(2);
    holdsSnapshots = false;
    const lines: string[] = [];
    onLine = (line) => lines.push(line);
    cluster.install(2, released);
    cluster.start(2);
    await cluster.formed(...NODES);
    await cluster.run(1000);
    expect(lines.join('\n')).to.match(
      /stops on node 2(?: \(\S+\))? and keeps its files: a later release has logged changes/,
    );
  });

  it('lasts when a node is downgraded afterwards', async () => {
    for (const node of NODES) await change(node, TODAY);
    await change(2, released);
    await expectRepaired();
  });
});
