import { expect } from 'chai';
import { FenceCluster } from './cluster.js';

describe('fence: a request for an absent node outside the domain', () => {
  let world: FenceCluster;
  const request = (): boolean => world.engine(1).requestAbsent(4, 'a test');
  const reaches = (state: string) => world.until(() => world.engine(1).stateOf(4) === state, state);
  const failOnce = async (): Promise<void> => {
    expect(request()).to.equal(true);
    await reaches('victim');
    await reaches('outside');
  };

  beforeEach(async () => {
    world = new FenceCluster({ nodes: 4, daemon: { clean_start: '1', agent_timeout: '2' } });
    world.start(1, 2, 3);
    await world.cluster.run(10_000);
    world.behaviour = ({ executor, action }) => (executor === 1 && action === 'reboot' ? 'hangs' : 'works');
  });
  afterEach(() => world.cluster.close());

  it('goes to the next executor after three failures', async () => {
    for (let count = 0; count < 3; count++) await failOnce();
    request();
    await reaches('fenced');
    expect(world.switches.map(({ executor }) => executor)).to.deep.equal([1, 1, 1, 2]);
  });

  it('can be acknowledged after its failure', async () => {
    await failOnce();
    await world.cluster.settled((await world.client(1)).acknowledge('n4'));
    expect(world.engine(1).stateOf(4)).to.equal('fenced');
  });

  it('delays only the removal of that node', async () => {
    request();
    await reaches('victim');
    expect(world.engine(1).checkDeparture({ nodes: [2], kind: 'stop' })).to.deep.equal({});
    expect(world.engine(1).checkDeparture({ nodes: [4], kind: 'removal' }).obstacle).to.contain('n4');
  });

  it('does not suppress a demand that it has overtaken', async () => {
    const failure = failOnce();
    world.engine(3).demand(4);
    await failure;
    await world.until(() => world.engine(3).stateOf(4) === 'outside', 'the failure on node 3');
    world.engine(3).demand(4);
    await reaches('fenced');
    expect(world.switches.at(-1)!.executor).to.equal(2);
  });
});
