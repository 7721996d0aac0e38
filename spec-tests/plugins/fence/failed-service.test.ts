import { expect } from 'chai';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { FenceCluster, device, methods } from './cluster.js';

describe('fence: a service that cannot do its job', () => {
  let world: FenceCluster;
  afterEach(() => world.cluster.close());

  it('does not count a method that switches nothing off', async () => {
    const fence = (id: number) => [methods([device('power', { port: `${id}`, action: 'on' })])];
    world = await FenceCluster.started({ parameters: QUICK_RING, fence });
    world.freeze(3);
    await world.cluster.run(10_000);
    expect([world.engine(1).stateOf(3), world.switches]).to.deep.equal(['victim', []]);
  });

  it('releases no work after a bug has isolated it, since a fenced node may have returned', async () => {
    world = await FenceCluster.started({ parameters: QUICK_RING });
    const engine = world.engine(1);
    world.freeze(3);
    await world.until(() => engine.stateOf(3) === 'fenced', 'fencing');
    world.cluster
      .node(1)
      .host.service('fence')!
      ['guarded']('a handler', () => expect.fail('a bug'));
    expect([engine.stateOf(3), engine.mayStartWork]).to.deep.equal(['victim', false]);
  });

  it('disarms the watchdog when it is unloaded, but not where the others count on the reset', async () => {
    world = await FenceCluster.started({ parameters: QUICK_RING, daemon: { watchdog_timeout: '5' }, fence: () => [] });
    world.lockspaces.add(2);
    world.cluster.partition([1, 2], [3]);
    await world.cluster.formed(1, 2);
    await world.cluster.formed(3);
    for (const id of world.ids) world.cluster.node(id).host.unload('fence');
    expect(world.ids.filter((id) => world.watchdogOf(id).isArmed)).to.deep.equal([2, 3]);
  });
});
