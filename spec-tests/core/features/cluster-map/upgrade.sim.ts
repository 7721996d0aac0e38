import { expect } from 'chai';
import type { CsError } from '../../../../core/base/errors.js';
import { VotequorumClient } from '../../../../core/services/votequorum/client/client.js';
import { connect } from '../../../../core/features/coordination/client/index.js';
import { needsReleases } from '../../../system/released/builds.js';
import { seeds } from '../../../support/effort.js';
import { NODES } from './cluster-map-bench.js';
import { cmapOf } from './cluster-map-plugins.js';
import { runClusterMap } from './cluster-map-run.js';
import { MixedCluster, releasedCode, TODAY, WITH_COPY, type Code } from './releases.js';

const SETTLES_MS = 3000;

describe('the cluster map, in an upgrade from 0.7.0', function () {
  this.timeout(600_000);
  needsReleases(WITH_COPY);
  let released: Code;
  let cluster: MixedCluster;
  let log: string[];

  before(async () => (released = await releasedCode()));

  const start = async (nodes: readonly number[], ring = NODES): Promise<void> => {
    for (const node of nodes) cluster.start(node);
    await cluster.formed(...ring);
    await cluster.run(SETTLES_MS);
  };
  const change = async (node: number, code: Code, ring = NODES): Promise<void> => {
    await cluster.leave(node);
    cluster.install(node, code);
    await start([node], ring);
  };
  const set = (node: number, key: string, value: string): Promise<void> =>
    cluster.settled(cmapOf(cluster, node).set(`cluster.${key}`, 'string', value));
  const remove = (node: number, key: string): Promise<void> =>
    cluster.settled(cmapOf(cluster, node).delete(`cluster.${key}`));
  /** All nodes have exactly these keys, in cmap and in the durable map. */
  const expectKeys = async (keys: Record<string, string>): Promise<void> => {
    await cluster.run(100);
    const expected = Object.entries(keys).map(([key, value]) => [`cluster.${key}`, value]);
    const read = async (node: number): Promise<void> => {
      const shown: unknown[] = [];
      for await (const [key, { value }] of cmapOf(cluster, node).entries('cluster.')) shown.push([key, value]);
      expect(shown, `cmap of node ${node}`).to.have.deep.members(expected);
      await using client = await connect(cluster.program(node));
      const listed = (await client.map.list('cluster.')).map(({ key, value }) => [key, value]);
      expect(listed, `the map of node ${node}`).to.have.deep.members(expected);
    };
    for (const node of NODES) await cluster.settled(read(node));
  };
  /** Node 1 gets a forced quorum, and 0.7.0 then changes only its copy. */
  const changeAlone = async (more: Record<string, string> = {}): Promise<void> => {
    for (const node of [2, 3]) await cluster.leave(node);
    await cluster.formed(1);
    await forceQuorum();
    await set(1, 'changed', 'alone');
    await set(1, 'added', 'alone');
    await remove(1, 'deleted');
    for (const [key, value] of Object.entries(more)) await set(1, key, value);
    await cluster.leave(1);
  };
  const forceQuorum = async (): Promise<void> => {
    const votequorum = new VotequorumClient(cluster.node(1).connect('votequorum'), { clock: cluster.program(1).clock });
    await cluster.settled(votequorum.setExpectedVotes(1));
    await cluster.run(SETTLES_MS);
  };
  const CHANGED_ALONE = { changed: 'alone', added: 'alone', kept: 'old' };

  describe('with three nodes', () => {
    beforeEach(async () => {
      log = [];
      cluster = new MixedCluster({ nodes: NODES, checkServices: false, log: (line) => void log.push(line) });
      for (const node of NODES) cluster.install(node, released);
      await start(NODES);
      for (const key of ['changed', 'deleted', 'kept']) await set(1, key, 'old');
      await cluster.run(SETTLES_MS);
    });
    afterEach(() => {
      cluster.close();
      expect(log.filter((line) => /diverged|different states|failed to send|\(ignored/.test(line))).to.deep.equal([]);
    });

    for (const order of [NODES, NODES.toReversed()]) {
      it(`shares all writes while the nodes are upgraded in the order ${order.join(', ')}`, async () => {
        const keys: Record<string, string> = { changed: 'old', deleted: 'old', kept: 'old' };
        for (const upgraded of order) {
          await change(upgraded, TODAY);
          for (const node of NODES) {
            await set(node, `of-${node}`, (keys[`of-${node}`] = `after ${upgraded}`));
            await set(node, 'deleted', 'again');
            await remove((node % 3) + 1, 'deleted');
            delete keys['deleted'];
            await expectKeys(keys);
          }
        }
        expect(log.filter((line) => line.includes('importing'))).to.deep.equal([]);
      });
    }

    it('revives no key through a node that returns with 0.7.0, even after the deletion is forgotten', async () => {
      await cluster.leave(3);
      for (const node of [1, 2]) await change(node, TODAY, [1, 2]);
      await set(1, 'changed', 'new');
      await remove(1, 'deleted');
      const { map } = await cluster.settled(connect(cluster.program(1)));
      for (let part = 0; part < 6; part++) {
        const keys = Array.from({ length: 1000 }, (_, at) => `cluster.${part}.${at}`);
        await cluster.settled(map.transaction(keys.map((key) => ({ set: key, value: 1 }))));
        await cluster.settled(map.transaction(keys.map((key) => ({ delete: key }))));
      }
      await start([3]);
      await expectKeys({ changed: 'new', kept: 'old' });
      await change(3, TODAY);
      await expectKeys({ changed: 'new', kept: 'old' });
    });

    it('keeps the keys when all nodes are downgraded, and upgraded again', async () => {
      for (const node of NODES) await change(node, TODAY);
      await set(1, 'changed', 'new');
      await remove(1, 'deleted');
      for (const code of [released, TODAY]) {
        for (const node of NODES) await change(node, code);
        await expectKeys({ changed: 'new', kept: 'old' });
      }
    });

    for (const upgraded of [[1], [2, 3], [1, 2], NODES]) {
      it(`imports the writes that only a copy has, with nodes ${upgraded.join(', ')} upgraded`, async () => {
        await changeAlone();
        for (const node of upgraded) cluster.install(node, TODAY);
        await start(NODES);
        await expectKeys(CHANGED_ALONE);
        await remove(2, 'added');
        for (const node of NODES) await change(node, TODAY);
        await expectKeys({ changed: 'alone', kept: 'old' });
      });
    }

    for (const faultMs of [undefined, 0, 5, 20]) {
      const fault = faultMs === undefined ? '' : `, which fails ${faultMs} ms into the import`;
      it(`imports all of many such writes beside a node of 0.7.0${fault}`, async () => {
        const many = Object.fromEntries(Array.from({ length: 400 }, (_, at) => [`many.${at}`, 'x'.repeat(8000)]));
        await changeAlone(many);
        cluster.install(1, TODAY);
        for (const node of NODES) cluster.start(node);
        while (!log.some((line) => line.includes('importing'))) await cluster.run(1);
        if (faultMs !== undefined) {
          await cluster.run(faultMs);
          cluster.crash(3);
          await start([], [1, 2]);
        }
        await start(faultMs === undefined ? [] : [3]);
        await expectKeys({ ...CHANGED_ALONE, ...many });
      });
    }

    it('imports them when their node returns last, except over a later write', async () => {
      await changeAlone();
      for (const node of NODES) cluster.install(node, TODAY);
      await start([2, 3], [2, 3]);
      await set(2, 'changed', 'new');
      await start([1]);
      await expectKeys({ ...CHANGED_ALONE, changed: 'new' });
    });

    it('does not read as empty while they cannot be imported', async () => {
      await changeAlone();
      cluster.install(1, TODAY);
      await start([1], [1]);
      await forceQuorum();
      const read = cmapOf(cluster, 1).get('cluster.added');
      expect(await cluster.settled(read.catch(({ spec }: CsError) => spec))).to.equal('CS_ERR_TRY_AGAIN');
    });
  });

  it('keeps every acknowledged change under faults', async () => {
    for (const seed of seeds(16))
      expect((await runClusterMap(seed, released)).violations, `seed ${seed}`).to.deep.equal([]);
  });
});
