import { expect } from 'chai';
import { acceptLoss } from '../../../core/daemon/accept-loss.js';
import { script, service, type ManagerCluster } from './cluster.js';
import { useClusters } from './scenario.js';

const PAIR = { nodes: 2, quorum: { two_node: 1, wait_for_all: 0 }, fenceDaemon: { startup_wait: '1' } };

describe('rgmanager: a node that has stopped while its peer went on', () => {
  const { started } = useClusters();

  async function startsNothing(world: ManagerCluster): Promise<void> {
    world.calls.length = 0;
    world.start(2);
    await world.cluster.run(8000);
    expect(world.actions).to.deep.equal([]);
    expect(world.engine().status.warnings.join()).to.match(/on n1, or run "chorale accept-loss rgmanager"/);
  }

  async function leftBehind(): Promise<ManagerCluster> {
    const world = await started([service('web'), service('db')], PAIR);
    await world.shutDown(2);
    await world.settle();
    await world.request('disable', 'web');
    world.configure([service('web'), service('db', {}, script('moved'))], [1]);
    await world.settle();
    world.powerOff(1);
    await startsNothing(world);
    expect(world.fencings).to.deep.equal([]);
    return world;
  }

  it('waits for that peer, also after another restart, and then follows its changes', async () => {
    const world = await leftBehind();
    await world.shutDown(2);
    await startsNothing(world);
    world.start(1);
    await world.reaches('db', 'started');
    expect(world.actions).to.deep.equal(['start script:moved on 1']);
  });

  it('goes on waiting if that peer returns without its resource manager', async () => {
    const world = await leftBehind();
    world.start(1);
    world.cluster.node(1).host.unload('rgmanager');
    await world.cluster.run(8000);
    expect(world.actions).to.deep.equal([]);
    expect(world.engine(2).status.warnings.join()).to.contain('start the resource manager on n1');
  });

  it('counts as absent if it stops before its ring has served, because the others may do so later', async () => {
    const world = await started([service('web')], { ...PAIR, nodes: 4, quorum: {} });
    for (const nodeId of world.ids) world.powerOff(nodeId);
    world.start(1, 2);
    await world.cluster.run(3000);
    await world.shutDown(2);
    expect(new TextDecoder().decode(world.cluster.disk(2).read('rgmanager.node2.absence'))).to.equal('absent\n');
  });

  it('starts its services when the operator accepts the loss, and does not ask again', async () => {
    const world = await leftBehind();
    const accept = (): Promise<string> => acceptLoss(world.cluster.node(2).host, 'rgmanager').catch(String);
    await accept();
    await world.reaches('web', 'started', 2);
    expect(world.fencings.map(({ node }) => node)).to.deep.equal([1]);
    expect(await accept()).to.contain('waits for no node');
    // After a crash, the fence service would wait for the peer that this node has fenced.
    await world.shutDown(2);
    world.start(2);
    await world.reaches('web', 'started', 2);
  });

  it('waits after its daemon was killed, although fencing has then rebooted it', async () => {
    const world = await started([service('web')], PAIR);
    world.killDaemon(2);
    await world.cluster.run(10_000);
    await world.request('disable', 'web');
    for (const nodeId of world.ids) world.powerOff(nodeId);
    await startsNothing(world);
  });

  it('does not wait if it was killed as the last node', async () => {
    const world = await started([service('web')], PAIR);
    await world.shutDown(1);
    await world.settle();
    world.killDaemon(2);
    world.powerOff(2);
    world.start(2);
    await world.reaches('web', 'started', 2);
  });

  for (const [ending, record] of [
    ['shutDown', 'present'],
    ['powerOff', 'absent'],
  ] as const)
    it(`counts as ${record} if the ${ending} of all others has cost it its quorum`, async () => {
      const world = await started([service('web')], { ...PAIR, nodes: 3, quorum: {} });
      for (const nodeId of [3, 2]) await world[ending](nodeId);
      await world.cluster.run(10_000);
      await world.shutDown(1);
      expect(new TextDecoder().decode(world.cluster.disk(1).read('rgmanager.node1.absence')).trim()).to.equal(record);
    });

  it('waits after its machine has crashed, and starts when its peer returns', async () => {
    const world = await started([service('web')], PAIR);
    for (const nodeId of world.ids) world.powerOff(nodeId);
    await startsNothing(world);
    await world.cluster.run(30_000);
    expect([world.actions, world.fencings]).to.deep.equal([[], []]);
    world.start(1);
    await world.reaches('web', 'started');
  });

  it('does not wait for a node that had no quorum of its own', async () => {
    const world = await started([service('web')], { ...PAIR, nodes: 3, quorum: {} });
    for (const nodeId of [3, 2, 1]) await world.shutDown(nodeId);
    world.start(2, 3);
    await world.reaches('web', 'started');
  });
});
