import { expect } from 'chai';
import { ManagerCluster, domain, service, type ManagerClusterOptions } from './cluster.js';

/** Node 1 fails to stop `web`, and the fence device fails too. */
async function failToStop(options: Partial<ManagerClusterOptions> = {}): Promise<ManagerCluster> {
  const rm = [domain({ ordered: '1' }, 1, 2, 3), service('web', { domain: 'd', fence_on_stop_failure: '1' })];
  const world = new ManagerCluster({ rm, fenceDaemon: { clean_start: '1' }, ...options });
  world.start(1, 2, 3);
  await world.reaches('web', 'started', 1);
  world.canFence = false;
  world.behaviour = ({ node }) => (node === 1 ? 'fails' : 'works');
  await world.reaches('web', 'failed');
  await world.cluster.run(1000);
  return world;
}

/** All lose power, and the others return without startup fencing. */
async function restartWithoutNode1(world: ManagerCluster, canFence = true): Promise<ManagerCluster> {
  for (const id of world.ids) world.powerOff(id);
  world.canFence = canFence;
  world.start(2, 3);
  await world.cluster.run(20_000);
  return world;
}

describe('rgmanager: an absent node outside the fence domain that has failed to stop a service', () => {
  it('is fenced, and the service moves', async () => {
    const world = await restartWithoutNode1(await failToStop());
    expect(world.fencings.map(({ node }) => node)).to.deep.equal([1]);
    expect(world.nodesWith('script:web')).to.deep.equal([2]);
    world.cluster.close();
  });

  it('blocks only that service until its fence device works', async () => {
    const world = await restartWithoutNode1(await failToStop(), false);
    expect(world.status('web')!.state).to.equal('failed');
    expect(world.cluster.node(2).host.service('fence')!.engine).to.have.property('mayTakeOver', true);
    world.canFence = true;
    await world.reaches('web', 'started', 2);
    expect(world.fencings.map(({ node }) => node)).to.deep.equal([1]);
    world.cluster.close();
  });

  it('is spared if a slower node knows that the failure has ended', async () => {
    const world = await failToStop();
    await world.shutDown(2);
    world.behaviour = () => 'works';
    await world.request('disable', 'web');
    await world.reaches('web', 'disabled');
    world.loadMs.set(3, 10_000);
    for (const id of world.ids) world.powerOff(id);
    world.canFence = true;
    for (const id of [2, 3]) {
      world.start(id);
      await world.cluster.run(30_000);
    }
    expect(world.status('web')!.state).to.equal('disabled');
    expect(world.fencings).to.deep.equal([]);
    world.cluster.close();
  });

  it('blocks only that service if it has no fence method', async () => {
    const world = await restartWithoutNode1(await failToStop({ withoutMethod: 1 }));
    expect(world.status('web')!.state).to.equal('failed');
    expect(world.cluster.node(2).host.service('fence')!.engine).to.have.property('mayTakeOver', true);
    world.cluster.close();
  });
});
