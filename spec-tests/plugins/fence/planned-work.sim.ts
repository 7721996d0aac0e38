import { expect } from 'chai';
import { FenceCluster } from './cluster.js';

describe('fence: planned work', function () {
  this.timeout(120_000);
  let world: FenceCluster;
  const stop = async (nodeId: number, meanwhile?: () => void): Promise<void> => {
    const prepared = world.cluster.node(nodeId).host.prepareStop();
    meanwhile?.();
    await world.cluster.settled(prepared);
    await world.cluster.leave(nodeId);
    world.up.delete(nodeId);
  };
  afterEach(() => world.cluster.close());

  it('waits for a pending fencing, and refuses to remove a node that cannot be fenced', async () => {
    world = await FenceCluster.started();
    const removal = () => world.engine(1).checkDeparture({ nodes: [3], kind: 'removal' });
    world.behaviour = () => 'fails';
    world.killDaemon(3);
    await world.until(() => removal().isPermanent === true, 'a refusal');
    expect(world.engine(1).checkDeparture({ nodes: [2], kind: 'stop' }).obstacle).to.contain('chorale fence ack');
    world.behaviour = () => 'works';
    await world.until(() => removal().obstacle === undefined, 'a yes');
    expect(world.engine(1).stateOf(3)).to.equal('fenced');
  });

  it('spares a node whose handover releases its last lockspace', async () => {
    world = await FenceCluster.started({ amf: true });
    await world.until(() => world.active.includes(1), 'work');
    world.lockspaces.add(1);
    expect(world.engine(1).checkDeparture({ nodes: [1], kind: 'removal' }).obstacle).to.contain('would be fenced');
    await stop(1, () => (world.workStarted = () => void world.lockspaces.delete(1)));
    await world.cluster.formed(2, 3);
    expect(world.engine(2).stateOf(1)).to.equal('outside');
  });

  it('spares a node that stops while another one fails', async () => {
    world = await FenceCluster.started({ nodes: 5 });
    world.freeze(5);
    await world.cluster.run(300);
    await stop(4);
    await world.cluster.formed(1, 2, 3);
    expect(world.engine(1).stateOf(4)).to.equal('outside');
  });

  it('fences nobody in a rolling restart of two nodes that are quorate alone', async () => {
    world = await FenceCluster.started({ nodes: 2, hasQuorum: false, amf: true });
    for (const nodeId of [1, 2, 1]) {
      await stop(nodeId);
      world.start(nodeId);
      await world.cluster.formed(1, 2);
    }
    await world.cluster.run(15_000);
    expect(world.switches).to.deep.equal([]);
    expect(world.active).to.have.length(1);
  });
});
