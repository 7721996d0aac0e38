import { expect } from 'chai';
import type { ClusterMapEngine } from '../../../../core/features/cluster-map/engine/engine.js';
import { connect } from '../../../../core/features/coordination/client/index.js';
import { seeds } from '../../../support/effort.js';
import { Bench, NODES, WRITTEN_MS } from './cluster-map-bench.js';
import { runClusterMap } from './cluster-map-run.js';
import { COPY_FILE, storedCopy } from './stored-copy.js';

describe("the import of the cluster map's file", () => {
  let bench: Bench;
  afterEach(() => bench?.cluster.close());

  /** The nodes are down, and have these files. */
  function install(files: readonly (Uint8Array | undefined)[], votes = true): void {
    bench = new Bench(votes);
    files.forEach((file, at) => file && bench.cluster.disk(at + 1).put(COPY_FILE, file));
  }
  const start = async (nodes: readonly number[], ring = nodes): Promise<void> => {
    for (const node of nodes) bench.cluster.start(node);
    await bench.cluster.formed(...ring);
    await bench.cluster.run(5000);
  };
  const keys = async (node: number): Promise<unknown> => {
    const { map } = await bench.cluster.settled(connect(bench.cluster.program(node)));
    const entries = await bench.cluster.settled(map.list('cluster.'));
    return Object.fromEntries(entries.map(({ key, value }) => [key.slice('cluster.'.length), value]));
  };
  const [STALE, LATEST] = [storedCopy(2, { color: 'red', deleted: 'x' }), storedCopy(4, { color: 'green' })];

  it('takes the latest file, before any node answers a read', async () => {
    install([STALE, undefined, LATEST]);
    bench.cluster.start();
    expect(await keys(2)).to.deep.equal({ color: 'green' });
    expect(await bench.values('cluster.color')).to.deep.equal(['green', 'green', 'green']);
    expect(await bench.values('cluster.deleted')).to.deep.equal([undefined, undefined, undefined]);
  });

  for (const [name, latest, expected] of [
    ['has other keys', LATEST, { color: 'green' }],
    ['is empty', storedCopy(4, {}), {}],
  ] as const) {
    it(`revives no key of a node that returns later, if the latest file ${name}`, async () => {
      install([latest, undefined, STALE]);
      await start([1, 2]);
      for (const node of [1, 2]) bench.cluster.crash(node);
      await start(NODES);
      expect(await keys(3)).to.deep.equal(expected);
    });
  }

  it('ignores the file of an unrelated cluster', async () => {
    install([LATEST, LATEST, storedCopy(99, { foreign: 'x' }, 8)]);
    await start([1, 2]);
    await start([3], NODES);
    expect(await keys(3)).to.deep.equal({ color: 'green' });
  });

  it('happens once, and leaves the file as it is', async () => {
    install([LATEST, LATEST, LATEST]);
    await start(NODES);
    await bench.cluster.settled(bench.cmap(2).delete('cluster.color'));
    await bench.cluster.run(WRITTEN_MS);
    for (const node of NODES) bench.cluster.crash(node);
    await start(NODES);
    expect(await keys(1)).to.deep.equal({});
    expect(bench.log).to.deep.equal(['1: importing 1 stored "cluster." keys into the durable map']);
    expect(bench.cluster.disk(1).read(COPY_FILE)).to.deep.equal(LATEST);
  });

  it('takes a full map', async () => {
    const all = Object.fromEntries(Array.from({ length: 5000 }, (_, at) => [at, 'x'.repeat(800)]));
    install([storedCopy(5000, all)]);
    bench.cluster.start();
    await bench.cluster.formed(...NODES);
    expect(await bench.values('cluster.4999')).to.deep.equal(NODES.map(() => all[4999]));
    expect(await keys(2)).to.deep.equal(all);
  });

  it('reports a damaged file, and takes that of another node', async () => {
    install([LATEST.subarray(0, -3), LATEST]);
    await start(NODES);
    expect(await keys(1)).to.deep.equal({ color: 'green' });
    expect(bench.log[0]).to.match(/^1: clustermap.keys-sim in the state directory cannot be read: .*delete the file/);
  });

  it('warns, and shows no key as missing, until the ring can commit', async () => {
    install([LATEST], false);
    await start([1]);
    const engine = bench.cluster.node(1).host.service('clustermap')!.engine as ClusterMapEngine;
    expect(engine.conditions[0]!.text).to.contain('such as cluster.color cannot be read');
    expect(await bench.refusal(bench.cmap(1).get('cluster.color'))).to.equal('CS_ERR_TRY_AGAIN');
    await start([2, 3], NODES);
    expect(engine.conditions).to.deep.equal([]);
    expect(await bench.values('cluster.color')).to.deep.equal(['green', 'green', 'green']);
  });

  it('loses and revives no key under faults', async () => {
    for (const seed of seeds(24))
      expect((await runClusterMap(seed, 'files')).violations, `seed ${seed}`).to.deep.equal([]);
  }).timeout(600_000);
});
