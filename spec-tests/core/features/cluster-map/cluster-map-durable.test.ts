import { expect } from 'chai';
import { connect, type DurableMap } from '../../../../core/features/coordination/client/index.js';
import { VotequorumClient } from '../../../../core/services/votequorum/client/client.js';
import type { CmapEngine } from '../../../../core/services/cmap/index.js';
import { Bench, NODES, WRITTEN_MS } from './cluster-map-bench.js';

const ADDED_OR_MODIFIED = 6;

describe("cmap's keys in the durable map", () => {
  let bench: Bench;
  afterEach(() => bench?.cluster.close());

  const done = <T>(work: Promise<T>): Promise<T> => bench.cluster.settled(work);
  const mapOf = async (node: number): Promise<DurableMap> => (await done(connect(bench.cluster.program(node)))).map;
  const keys = async (node: number): Promise<unknown> =>
    Object.fromEntries(
      (await done((await mapOf(node)).list<unknown>('cluster.'))).map(({ key, value }) => [key.slice(8), value]),
    );
  const join = async (node: number, ring: readonly number[]): Promise<void> => {
    bench.cluster.start(node);
    await bench.cluster.formed(...ring);
    await bench.cluster.run(WRITTEN_MS);
  };

  it('are the same keys through both interfaces, each with its types', async () => {
    bench = await Bench.formed();
    const [cmap, map] = [bench.cmap(1), await mapOf(1)];
    const bytes = new Uint8Array([0, 1]);
    await done(
      Promise.all([
        cmap.set('cluster.a', 'u16', 7),
        cmap.set('cluster.b', 'u64', 2n ** 64n - 1n),
        cmap.set('cluster.c', 'binary', bytes),
      ]),
    );
    expect(await keys(2)).to.deep.equal({ a: 7, b: '18446744073709551615', c: bytes });
    const cases = [
      [8, 'u16', 8],
      [-1, 'i32', -1],
      [2 ** 40, 'i64', 2n ** 40n],
      [0.1, 'double', 0.1],
      ['text', 'string', 'text'],
      [{ on: true }, 'string', '{"on":true}'],
      [bytes, 'binary', bytes],
    ] as const;
    for (const [given, type, value] of cases) {
      await done(map.set('cluster.a', given));
      expect(await done(cmap.get('cluster.a'))).to.deep.equal({ type, value });
      expect((await done(map.get('cluster.a'))).value).to.deep.equal(given);
    }
    await done(map.set('cluster.a', 1, { ttlMs: 100 }));
    await bench.cluster.run(200);
    expect(await bench.values('cluster.a')).to.deep.equal([undefined, undefined, undefined]);
  });

  it('are not older after a restart than before it', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    await done(bench.cmap(3).set('cluster.count', 'u32', 0));
    cluster.partition([1], [2, 3]);
    await cluster.formed(2, 3);
    for (let count = 0; count < 3; count++) await done(bench.cmap(3).inc('cluster.count'));
    cluster.crash(3);
    cluster.partition([1, 3], [2]);
    cluster.disk(3).volume.latencyMs = 500;
    cluster.start(3);
    const { map } = cluster.node(3).host.service('cmap')!.engine as CmapEngine;
    const seen: number[] = [];
    map.track('cluster.count', ADDED_OR_MODIFIED, () => seen.push(map.u32('cluster.count')!));
    await cluster.until(() => map.u8('runtime.cluster_map.current') === 1, 'the keys are current');
    expect(seen).to.deep.equal([3]);
  });

  it('count increments and conditional writes together', async () => {
    bench = await Bench.formed();
    const map = await mapOf(1);
    await done(map.set('cluster.count', 0));
    const cmap = bench.cmap(2);
    const revision = (): Promise<unknown> => done(cmap.get('runtime.cluster_map.revision', 'u64'));
    expect(await revision()).to.equal(1n);
    const add = (): Promise<unknown>[] => [
      cmap.inc('cluster.count'),
      map.update<number>('cluster.count', (count) => count! + 1),
    ];
    await done(Promise.all(Array.from({ length: 5 }, add).flat()));
    expect(await done(cmap.get('cluster.count', 'i32'))).to.equal(10);
    expect(await revision()).to.equal(11n);
  });

  it('keep an acknowledged write when one of its two nodes is killed and returns on the other side', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    await bench.set(1, 'cluster.first', 'kept');
    cluster.crash(2);
    cluster.partition([1], [2, 3]);
    await join(2, [2, 3]);
    await bench.set(3, 'cluster.second', 'kept');
    cluster.partition();
    await join(1, NODES);
    expect(await bench.values('cluster.first')).to.deep.equal(['kept', 'kept', 'kept']);
    expect(await keys(1)).to.deep.equal({ first: 'kept', second: 'kept' });
  });

  it('can be read but not changed by a lone node whose operator has lowered the expected votes', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    await bench.set(1, 'cluster.first', 'all');
    for (const node of [2, 3]) cluster.crash(node);
    await cluster.formed(1);
    await done(
      new VotequorumClient(cluster.node(1).connect('votequorum'), { clock: cluster.program(1).clock }).setExpectedVotes(
        1,
      ),
    );
    await cluster.run(WRITTEN_MS);
    const refusal = await done(bench.cmap(1).set('cluster.second', 'string', 'alone').catch(String));
    expect(refusal).to.match(/CS_ERR_FAILED_OPERATION.*cannot commit.*chorale status/);
    expect(bench.log[0]).to.match(/cannot commit: waiting for nodes .*chorale accept-loss coordination/);
    expect(await bench.isCurrent(1)).to.equal(0);
    expect(await bench.values('cluster.first', [1])).to.deep.equal(['all']);
    cluster.start(2);
    await join(3, NODES);
    expect(await keys(2)).to.deep.equal({ first: 'all' });
  });

  it('refuse writes on a majority that has lost the disk with the last changes', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    cluster.crash(3);
    await cluster.formed(1, 2);
    await bench.set(1, 'cluster.color', 'red');
    for (const node of [1, 2]) cluster.crash(node);
    cluster.disk(2).clear();
    cluster.start(2);
    await join(3, [2, 3]);
    expect(await bench.isCurrent(3)).to.equal(0);
    expect(await bench.refusal(bench.cmap(3).set('cluster.color', 'string', 'blue'))).to.equal(
      'CS_ERR_FAILED_OPERATION',
    );
    await join(1, NODES);
    expect(await bench.values('cluster.color')).to.deep.equal(['red', 'red', 'red']);
  });

  it('are refused until the nodes have had writable disks', async () => {
    bench = new Bench(true);
    const { cluster } = bench;
    for (const node of NODES) cluster.disk(node).trouble = 'full';
    cluster.start();
    await cluster.run(5000);
    const cmap = bench.cmap(1);
    expect(await bench.refusal(cmap.set('cluster.color', 'string', 'blue'))).to.equal('CS_ERR_FAILED_OPERATION');
    expect(await bench.refusal(cmap.get('cluster.color'))).to.equal('CS_ERR_TRY_AGAIN');
    for (const node of NODES) cluster.disk(node).trouble = undefined;
    await cluster.run(5000);
    await bench.set(1, 'cluster.color', 'red');
    expect(await keys(2)).to.deep.equal({ color: 'red' });
  });
});
