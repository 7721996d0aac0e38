// @simulation
import { expect } from 'chai';
import { ManagerCluster, domain, service } from './cluster.js';
import type { ManagerClusterOptions } from './cluster.js';

/** Node 1 fails to stop `web`. Then all lose power, and the others return without startup fencing. */
async function restartWithoutNode1(options: Partial<ManagerClusterOptions>): Promise<ManagerCluster> {
  const rm = [domain({ ordered: '1' }, 1, 2, 3), service('web', { domain: 'd', fence_on_stop_failure: '1' })];
  const world = new ManagerCluster({ rm, fenceDaemon: { clean_start: '1' }, ...options });
  world.start(1, 2, 3);
  await world.reaches('web', 'started', 1);
  world.canFence = false;
  world.behaviour = ({ node }) => (node === 1 ? 'fails' : 'works');
  await world.reaches('web', 'failed');
  await world.cluster.run(1000);
  for (const id of world.ids) world.powerOff(id);
  world.canFence = true;
  world.start(2, 3);
  await world.cluster.run(20_000);
  return world;
}

describe('rgmanager: an absent node outside the fence domain that has failed to stop a service', () => {
  it('is fenced, and the service moves', async () => {
    const world = await restartWithoutNode1({});
    expect(world.fencings.map(({ node }) => node)).to.deep.equal([1]);
    expect(world.nodesWith('script:web')).to.deep.equal([2]);
    world.cluster.close();
  });

  it('blocks only that service if it has no fence method', async () => {
    const world = await restartWithoutNode1({ withoutMethod: 1 });
    expect(world.status('web')!.state).to.equal('failed');
    expect(world.cluster.node(2).host.service('fence')!.engine).to.have.property('mayTakeOver', true);
    world.cluster.close();
  });
});
