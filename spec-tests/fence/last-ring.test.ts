// @simulation
import { expect } from 'chai';
import type { SimDisk } from '../../core/sim/sim-disk.js';
import type { AmfEngine } from '../../plugins/amf/engine.js';
import { missedNodes } from '../../plugins/fence/last-ring.js';
import type { LastRing } from '../../plugins/fence/messages.proto.js';
import { QUICK_RING } from '../sim/mutations/cluster-run.js';
import { FenceCluster } from './cluster.js';
import type { FenceClusterOptions } from './cluster.js';

const FILE = 'fence.node2.ring';
const LOSSES = {
  damaged: (disk: SimDisk) => disk.put(FILE, Buffer.alloc(0)),
  missing: (disk: SimDisk) => disk.clear(),
};

/** Node 3 has missed a ring of the nodes 1 and 2. Node 1 hangs, and node 2 is off. */
async function outdated(options: FenceClusterOptions = {}): Promise<FenceCluster> {
  const world = await FenceCluster.started({ parameters: QUICK_RING, ...options });
  await world.shutDown(1);
  world.behaviour = () => 'fails';
  world.cluster.partition([1, 2], [3]);
  world.start(1);
  await world.cluster.run(5000);
  world.freeze(1);
  world.powerOff(2);
  world.cluster.partition([1], [2, 3]);
  return world;
}

const serves = (world: FenceCluster): Promise<void> => world.until(() => world.engine(2).mayStartWork, 'work');

describe('fence: the last quorate ring', () => {
  it('holds work until an operator acknowledges a missed member that cannot be fenced, and asks only once', async () => {
    const world = await outdated();
    world.start(2);
    await world.cluster.run(30_000);
    expect([2, 3].map((node) => world.engine(node).mayStartWork)).to.deep.equal([false, false]);
    expect(world.log.join('\n')).to.include('may have missed a quorate ring, so startup fencing applies again to n1');
    await world.cluster.settled((await world.client(3)).acknowledge(1));
    await serves(world);
    world.powerOff(2);
    world.start(2);
    await serves(world);
    expect(world.engine(2).stateOf(1)).to.equal('fenced');
  });

  it('spares a missed member that restarts within post_join_delay', async () => {
    const world = await outdated();
    world.start(2);
    await world.cluster.formed(2, 3);
    world.powerOff(1);
    world.cluster.partition();
    world.start(1);
    await serves(world);
    expect(world.engine(2).stateOf(1)).to.equal('member');
    expect(world.switches.map(({ target }) => target)).not.to.include(1);
  });

  it('distrusts an outdated domain that only restarted nodes still have', async () => {
    const world = await FenceCluster.started({ nodes: 5, parameters: QUICK_RING });
    await world.shutDown(1);
    world.behaviour = ({ target }) => (target === 1 ? 'works' : 'fails');
    world.cluster.partition([1, 2, 3], [4, 5]);
    world.start(1);
    await world.cluster.run(5000);
    for (const node of [4, 5]) {
      world.powerOff(node);
      world.start(node);
      await world.cluster.run(5000);
    }
    world.freeze(1);
    for (const node of [2, 3]) world.powerOff(node);
    world.cluster.partition([1], [2, 3, 4, 5]);
    world.start(2, 3);
    await serves(world);
    expect(world.up).not.to.include(1);
  });

  it('spares a node that has left the majority while the whole minority restarted', async () => {
    const world = await FenceCluster.started({ nodes: 6, parameters: QUICK_RING });
    world.behaviour = () => 'fails';
    world.cluster.partition([1, 2, 3, 4], [5, 6]);
    for (const node of [5, 6]) {
      await world.cluster.run(5000);
      world.powerOff(node);
      world.start(node);
    }
    await world.cluster.run(5000);
    await world.shutDown(1);
    world.cluster.partition();
    await world.cluster.run(20_000);
    expect(world.engine(2).stateOf(1)).to.equal('outside');
  });

  it('gives the cause in the history and in the outage of an application', async () => {
    const world = await outdated({ amf: true });
    world.start(2);
    await world.cluster.run(5000);
    const [pending] = world.engine(2).history.filter(({ nodeId }) => nodeId === 1);
    expect(pending!.text).to.equal('it may have work from a ring that the domain has missed');
    const { workloads } = world.cluster.node(2).host.service('amf')!.engine as AmfEngine;
    expect(workloads[0]!.outage!.cause).to.equal('it waits for fencing, see "chorale fence status"');
  });

  for (const [kind, lose] of Object.entries(LOSSES)) {
    it(`takes a ${kind} record for a missed ring of all nodes`, async () => {
      const world = await outdated();
      world.behaviour = () => 'works';
      lose(world.cluster.disk(2));
      world.start(2);
      await serves(world);
      expect([...world.up]).to.have.members([2, 3]);
    });

    it(`ignores a ${kind} record beside nodes that have kept their quorum`, async () => {
      const world = await FenceCluster.started({ nodes: 5 });
      for (const node of [1, 2]) await world.shutDown(node);
      lose(world.cluster.disk(2));
      world.start(2);
      await serves(world);
      expect(world.switches).to.deep.equal([]);
    });
  }

  it('fences nothing with clean_start', async () => {
    const world = await outdated({ daemon: { clean_start: '1' } });
    world.start(2);
    await serves(world);
    expect(world.engine(2).stateOf(1)).to.equal('outside');
  });

  it('reads format 1, with the time within which a watchdog resets the member', async () => {
    const world = await outdated();
    world.cluster.disk(2).put(FILE, Buffer.from('{"seq":21,"live":[{"node":1,"watchdogMs":9000}]}\n'));
    const { now } = world.cluster;
    world.start(2);
    await serves(world);
    expect(world.cluster.now - now).to.be.above(9000);
    expect(world.engine(2).isPresumed(1)).to.equal(true);
  });

  for (const text of ['', 'null', '{"seq":9}', '{"seq":-1,"live":[]}', '{"seq":9,"live":[{"node":"1"}]}']) {
    it(`reports and replaces the damaged record '${text}'`, async () => {
      const world = new FenceCluster();
      world.cluster.disk(2).put(FILE, Buffer.from(text));
      world.start(...world.ids);
      await serves(world);
      expect(world.log.join('\n')).to.include(`${FILE} in the state directory is damaged`);
      await world.until(() => Buffer.from(world.cluster.disk(2).read(FILE)!).includes('"node":3'), 'a new record');
    });
  }

  it('counts only the latest ring, and only if every running node has missed it and lost quorum', () => {
    const running = (seq: number, isCurrent = false): LastRing => ({ seq, isCurrent, isRestored: false, live: [] });
    const restored = (seq: number, ...nodes: number[]): LastRing => ({
      ...running(seq),
      isRestored: true,
      live: nodes.map((node) => ({ node, watchdogMs: 0 })),
    });
    const missed = (...rings: LastRing[]): number[] => missedNodes(rings, [1, 2, 3], true).map(({ node }) => node);
    expect(missed(running(8), restored(12, 2, 4, 5), restored(16, 3, 4))).to.deep.equal([4]);
    expect(missed(running(8), running(12), restored(12, 4))).to.deep.equal([]);
    expect(missed(running(8, true), restored(12, 4))).to.deep.equal([]);
    expect(missed(restored(8, 4), restored(12, 4))).to.deep.equal([]);
  });
});
