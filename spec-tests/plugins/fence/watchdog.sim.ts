import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import { LocalPower } from '../../../core/daemon/machine/local-power.js';
import { warningsOf } from '../../../plugins/fence/warnings.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { FenceCluster } from './cluster.js';

const OPTIONS = { daemon: { watchdog_timeout: '5' }, fence: () => [], parameters: QUICK_RING };
const armed = (world: FenceCluster): number[] => world.ids.filter((id) => world.watchdogOf(id).isArmed);
const fenced = (world: FenceCluster, nodeId: number): Promise<void> =>
  world.until(() => world.engine(1).stateOf(nodeId) === 'fenced', 'fencing', 60_000);

describe('fence: watchdog self-fencing', () => {
  it('counts a frozen node as fenced after its known time and a margin', async () => {
    const world = await FenceCluster.started(OPTIONS);
    expect(warningsOf(world.engine(1).status)).to.deep.equal([]);
    expect(world.engine(1).status.nodes[2]!.watchdogMs).to.equal(14_400);
    world.freeze(3);
    await world.cluster.formed(1, 2);
    const formedAt = world.cluster.now;
    await fenced(world, 3);
    expect(world.cluster.now - formedAt).to.be.within(16_800, 18_000);
    expect(world.engine(2).history.map(({ kind }) => kind)).to.not.include('failed');
    expect(world.engine(1).status.nodes[2]!.lastFence).to.include({ how: 'watchdog' });
    expect(world.engine(1).isPresumed(3)).to.equal(false);
    expect([...world.up]).to.deep.equal([1, 2]);
  });

  it('arms only with quorum, and fences an absent node at the start', async () => {
    const world = new FenceCluster(OPTIONS);
    world.start(1);
    await world.cluster.run(30_000);
    expect(armed(world)).to.deep.equal([]);
    world.start(2);
    await world.cluster.run(10_000);
    expect(armed(world)).to.deep.equal([1, 2]);
    expect(world.engine(1).mayStartWork).to.equal(false);
    await fenced(world, 3);
    expect(world.engine(1).mayStartWork).to.equal(true);
    expect(world.engine(1).isPresumed(3), 'nobody has seen its watchdog armed').to.equal(true);
    await world.cluster.settled((await world.client(1)).acknowledge('n3'));
    expect([world.engine(1).stateOf(3), world.engine(1).isPresumed(3)]).to.deep.equal(['fenced', false]);
  });

  it('survives a short outage of the whole network, and not a long one', async () => {
    const world = await FenceCluster.started(OPTIONS);
    world.cluster.partition([1], [2], [3]);
    await world.cluster.run(5000);
    world.cluster.partition();
    await world.cluster.run(30_000);
    expect(world.up.size).to.equal(3);
    world.cluster.partition([1], [2], [3]);
    await world.cluster.run(9500);
    expect(world.up.size).to.equal(0);
  });

  it('is disarmed by a graceful stop of all nodes in turn, but not on a node that is cut off or has a lockspace', async () => {
    const world = await FenceCluster.started(OPTIONS);
    for (const id of world.ids) await world.shutDown(id);
    expect(armed(world)).to.deep.equal([]);

    const other = await FenceCluster.started({ ...OPTIONS, nodes: 5 });
    other.lockspaces.add(4);
    other.cluster.partition([1, 2, 3, 4], [5]);
    await other.cluster.formed(5);
    for (const id of [5, 4]) await other.shutDown(id);
    expect(armed(other)).to.include.members([4, 5]);
  });

  it('resets a node on request, and backs up a failing agent', async () => {
    const world = await FenceCluster.started(OPTIONS);
    const request = (await world.client(1)).fence('n3');
    await fenced(world, 3);
    await world.cluster.settled(request);
    expect([...world.up]).to.deep.equal([1, 2]);

    const { daemon, parameters } = OPTIONS;
    const other = await FenceCluster.started({ daemon, parameters });
    other.behaviour = () => 'fails';
    other.freeze(3);
    await fenced(other, 3);
    expect(other.switches.length).to.be.above(1);
  });

  it('grants a request if the node is back from its reset before the wait has ended', async () => {
    const world = await FenceCluster.started(OPTIONS);
    const request = (await world.client(1)).fence('n3');
    await world.until(() => !world.up.has(3), 'the reset');
    world.start(3);
    await world.cluster.settled(request);
    expect(world.engine(2).history.at(-1)).to.include({ kind: 'fenced', text: 'it has been reset' });
    await world.until(() => world.engine(3).mayStartWork, 'its return');
  });

  it('a node whose device cannot be armed takes no work, and nobody relies on it', async () => {
    const world = new FenceCluster(OPTIONS);
    world.watchdogOf(3).error = 'ENOENT';
    world.start(1, 2, 3);
    await world.cluster.run(10_000);
    expect(world.ids.map((id) => world.engine(id).mayStartWork)).to.deep.equal([true, true, false]);
    expect(warningsOf(world.engine(3).status)[0]).to.contain('cannot arm its watchdog, and takes no work: ENOENT');
    world.freeze(3);
    await world.cluster.run(60_000);
    expect(world.engine(1).stateOf(3)).to.equal('victim');
  });

  it('refuses a device that is no watchdog', () => {
    expect(() => new LocalPower(silentLogger).arm('/dev/null', 5)).to.throw('WDIOC_GETSUPPORT');
  });

  it('is not used where both sides could be quorate', async () => {
    const world = await FenceCluster.started({ ...OPTIONS, nodes: 2, hasQuorum: false });
    world.cluster.partition([1], [2]);
    await world.cluster.run(60_000);
    expect(armed(world)).to.deep.equal([]);
    expect(world.engine(1).stateOf(2)).to.equal('victim');
    expect(warningsOf(world.engine(1).status).join()).to.contain('the watchdog is not used');
  });

  it('follows a reload', async () => {
    const world = await FenceCluster.started(OPTIONS);
    world.reload({ daemon: { watchdog_timeout: '20' } });
    await world.cluster.run(2000);
    expect(world.watchdogOf(3).seconds).to.equal(20);
    expect(world.engine(1).status.nodes[2]!.watchdogMs).to.equal(44_400);
    world.reload({ daemon: {} });
    await world.cluster.run(2000);
    expect(armed(world)).to.deep.equal([]);
    expect(world.engine(1).status.nodes[2]!.watchdogMs).to.equal(0);
  });
});
