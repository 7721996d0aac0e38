import { expect } from 'chai';
import { ConfdbClient } from '../../../../core/services/confdb/client/client.js';
import { runClusterMap } from './cluster-map-run.js';
import { seeds } from '../../../support/effort.js';
import { Bench, NODES, WRITTEN_MS } from './cluster-map-bench.js';

describe('cmap: keys of the cluster', () => {
  let bench: Bench;
  afterEach(() => bench?.cluster.close());

  it('are the same on all nodes, and others are their own', async () => {
    bench = await Bench.formed();
    await bench.set(1, 'cluster.color', 'red');
    await bench.set(1, 'local.color', 'red');
    await bench.cluster.run(10);
    expect(await bench.values('cluster.color')).to.deep.equal(['red', 'red', 'red']);
    expect(await bench.values('local.color')).to.deep.equal(['red', undefined, undefined]);
    const second = bench.cmap(2);
    await bench.cluster.settled(second.delete('cluster.color'));
    expect(await bench.refusal(second.delete('cluster.color'))).to.equal('CS_ERR_NOT_EXIST');
    await bench.cluster.run(10);
    expect(await bench.values('cluster.color')).to.deep.equal([undefined, undefined, undefined]);
  });

  it('count all that is added on any node, and tell followers in one order, once', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    const clients = NODES.map((node) => bench.cmap(node));
    const told = await Promise.all(
      clients.map(async (client) => {
        const seen: string[] = [];
        const changes = client.onChange('cluster.', ({ newValue }) => seen.push(String(newValue?.value)), {
          prefix: true,
        });
        await cluster.settled(changes);
        return seen;
      }),
    );
    await cluster.settled(clients[0]!.set('cluster.count', 'u32', 0));
    const others = NODES.map((node) => bench.cmap(node));
    await cluster.settled(
      Promise.all(others.flatMap((client) => Array.from({ length: 10 }, () => client.inc('cluster.count')))),
    );
    await cluster.run(10);
    const wanted = Array.from({ length: 31 }, (_, count) => String(count));
    expect(told).to.deep.equal([wanted, wanted, wanted]);
  });

  it('can be read on a side without quorum, which says that they may be old, and not changed', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    await bench.set(1, 'cluster.color', 'red');
    expect(await bench.isCurrent(3)).to.equal(1);
    cluster.partition([1, 2], [3]);
    await cluster.formed(3);
    await cluster.formed(1, 2);
    expect(await bench.isCurrent(3)).to.equal(0);
    expect(await bench.refusal(bench.cmap(3).set('cluster.color', 'string', 'blue'))).to.equal(
      'CS_ERR_FAILED_OPERATION',
    );
    await bench.set(2, 'cluster.color', 'green');
    expect(await bench.values('cluster.color')).to.deep.equal(['green', 'green', 'red']);
    cluster.partition();
    await cluster.formed(...NODES);
    expect(await bench.values('cluster.color')).to.deep.equal(['green', 'green', 'green']);
    expect(await bench.isCurrent(3)).to.equal(1);
  });

  for (const votes of [true, false]) {
    it(`come back after a full restart, in their latest version, ${votes ? 'with' : 'without'} a quorum provider`, async () => {
      bench = await Bench.formed(votes);
      const { cluster } = bench;
      await bench.set(1, 'cluster.color', 'red');
      await cluster.run(WRITTEN_MS);
      cluster.crash(1);
      await cluster.formed(2, 3);
      await bench.set(2, 'cluster.color', 'green');
      await cluster.run(WRITTEN_MS);
      cluster.crash(2);
      cluster.crash(3);

      cluster.start(1);
      await cluster.formed(1);
      expect(await bench.refusal(bench.cmap(1).get('cluster.color'))).to.equal('CS_ERR_TRY_AGAIN');
      expect(await bench.isCurrent(1)).to.equal(0);
      cluster.start(3);
      await cluster.formed(1, 3);
      expect(await bench.values('cluster.color', [1, 3])).to.deep.equal(['green', 'green']);
      cluster.start(2);
      await cluster.formed(...NODES);
      expect(await bench.values('cluster.color')).to.deep.equal(['green', 'green', 'green']);
    });
  }

  it('can be changed only by a majority where nobody counts votes', async () => {
    bench = await Bench.formed(false);
    const { cluster } = bench;
    await bench.set(1, 'cluster.color', 'red');
    cluster.partition([1, 2], [3]);
    await cluster.formed(3);
    await cluster.formed(1, 2);
    await bench.set(1, 'cluster.color', 'green');
    expect(await bench.refusal(bench.cmap(3).set('cluster.color', 'string', 'blue'))).to.equal(
      'CS_ERR_FAILED_OPERATION',
    );
    expect(await bench.isCurrent(3)).to.equal(0);
    expect(bench.log).to.have.length(1);
    expect(bench.log[0]).to.match(/^3: .*cluster.color while the durable map cannot commit: waiting for nodes 1.*2/);
    cluster.partition();
    await cluster.formed(...NODES);
    expect(await bench.values('cluster.color')).to.deep.equal(['green', 'green', 'green']);
  });

  it('are refused on nodes without the coordination service', async () => {
    bench = await Bench.formed(true, false);
    const cmap = bench.cmap(1);
    expect(await bench.refusal(cmap.set('cluster.color', 'string', 'red'))).to.equal('CS_ERR_FAILED_OPERATION');
    expect(await bench.refusal(cmap.get('cluster.color'))).to.equal('CS_ERR_TRY_AGAIN');
    expect(bench.log[0]).to.contain('set system.coordination: yes, or system.cluster_map: no');
  });

  it("stay this node's own where its configuration sets them", async () => {
    bench = await Bench.formed();
    await bench.set(1, 'cluster.of-this-file', 'mine');
    await bench.cluster.run(10);
    expect(await bench.values('cluster.of-this-file')).to.deep.equal(['mine', undefined, undefined]);
  });

  it('are seen by clients of confdb', async () => {
    bench = await Bench.formed();
    await bench.set(1, 'cluster.web.color', 'red');
    await bench.cluster.run(10);
    const cmap = bench.cmap(2);
    const { root } = new ConfdbClient({ cmap, reload: () => Promise.resolve(), close: () => cmap.close() });
    const web = root.create('cluster').create('web');
    expect(await bench.cluster.settled(web.keyGet('color', 'string'))).to.equal('red');
    await bench.cluster.settled(web.keyReplace('color', 'blue'));
    await bench.cluster.run(10);
    expect(await bench.values('cluster.web.color')).to.deep.equal(['blue', 'blue', 'blue']);
  });

  it('keep every acknowledged change while clusters fall apart and come back', async () => {
    for (const seed of seeds(32, [10])) {
      const { violations } = await runClusterMap(seed);
      expect(violations, `seed ${seed}`).to.deep.equal([]);
    }
  }).timeout(600_000);
});
