import { expect } from 'chai';
import { connect } from '../../../../core/features/coordination/client/index.js';
import { durabilityOf } from '../../../../core/host/contract/durability.js';
import { Transaction } from '../../../../core/features/coordination/protocol/map.proto.js';
import { AddJob } from '../../../../core/features/coordination/protocol/queues.proto.js';
import { FRAGMENT_BYTES } from '../../../../core/client/protocol/sessions.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { failure } from '../../features/coordination/scenario.js';
import { runFullDisk } from './full-disk-run.js';
import { seeds } from '../../../support/effort.js';

const MIB = 1024 * 1024;

describe('a state that fills its disks', () => {
  for (const seed of seeds(32)) {
    it(`can be deleted, with seed ${seed}`, async () => {
      expect((await runFullDisk(seed)).violations).to.deep.equal([]);
    });
  }

  it('keeps the fragments of a refused change out of the log', async () => {
    for (const codec of [Transaction, AddJob])
      expect(() => codec.view(Uint8Array.of(0x7f, 10, 0))).to.throw('malformed');
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3] });
    for (const node of [1, 2, 3]) cluster.disk(node).volume.capacityBytes = 6 * MIB;
    cluster.start();
    await cluster.formed(1, 2, 3);
    const { map } = await cluster.settled(connect(cluster.program(1)));
    for (const key of ['a', 'b']) await cluster.settled(map.set(key, new Uint8Array(950_000)));
    await cluster.run(1000);
    const { freeBytes } = cluster.disk(1).volume;
    const refused = failure(map.set('c', new Uint8Array(MIB)));
    cluster.crash(3);
    expect(await cluster.settled(refused)).to.match(/^LIMIT_EXCEEDED/);
    await cluster.settled(map.set('d', 1));
    expect((await cluster.settled(map.list(''))).map(({ key }) => key)).to.deep.equal(['a', 'b', 'd']);
    expect(freeBytes - cluster.disk(1).volume.freeBytes).to.be.below(FRAGMENT_BYTES);
    cluster.close();
  });

  it('follows the space of a majority, and can be worked off when no snapshot fits any longer', async () => {
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3] });
    // The sizes below leave no room for a snapshot beside the log.
    cluster.copyChecks.compactsEarly = false;
    const resize = (mib: number, ...nodes: number[]): void =>
      nodes.forEach((node) => (cluster.disk(node).volume.capacityBytes = mib * MIB));
    resize(100, 1, 2, 3);
    cluster.start();
    await cluster.formed(1, 2, 3);
    const client = await cluster.settled(connect(cluster.program(1)));
    const queue = client.queue('q');
    const add = () => cluster.settled(failure(queue.add(new Uint8Array(100_000))));
    const warnings = () => durabilityOf(cluster.node(1).host.service('coordination')!.engine)!.status.warnings.join();
    for (let job = 0; job < 30; job++) await add();
    resize(4, 1);
    await cluster.run(1500);
    expect(warnings()).to.include('nearly fills the disk of node 1');
    expect(await add()).to.equal('none');
    resize(4, 2, 3);
    await cluster.run(1500);
    expect(await add()).to.match(/^LIMIT_EXCEEDED: the disks .* delete keys or jobs/);
    resize(100, 2, 3);
    await cluster.run(500);
    expect(await add()).to.equal('none');
    resize(4, 2, 3);
    const work = async (left: number): Promise<void> => {
      for await (const job of queue.take()) {
        await job.done();
        if (--left === 0) return;
      }
    };
    await cluster.settled(work(32));
    await cluster.run(1500);
    expect([await add(), warnings()]).to.deep.equal(['none', '']);
    await cluster.until(() => cluster.disk(1).volume.freeBytes > 3 * MIB, 'a compaction', 5000);
    cluster.close();
  });
});
