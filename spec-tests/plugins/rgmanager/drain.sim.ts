import { expect } from 'chai';
import { domain, element, service, type ManagerCluster } from './cluster.js';
import { on, useClusters } from './scenario.js';

const db = (...nodeIds: number[]) => [
  domain({ ordered: '1', restricted: '1' }, ...nodeIds),
  service('db', { domain: 'd' }),
];
const WEB = service('web', { depend: 'service:db' });
const check = (world: ManagerCluster, ...nodes: number[]) => world.engine().checkDeparture({ nodes, kind: 'stop' });
const drain = (world: ManagerCluster, nodeId: number): Promise<string | undefined> =>
  world.cluster.settled(new Promise((done) => world.engine(nodeId).drainNode(done)));

describe('resource manager: drains', function () {
  this.timeout(120_000);
  const { started } = useClusters();

  it('end when the services and their dependents run again, and last until they are resumed', async () => {
    const world = await started([...db(1, 2), WEB]);
    world.behaviour = on('start', { afterMs: 500 });
    expect(await drain(world, 1)).to.equal(undefined);
    expect(world.actions).to.deep.equal([
      'stop script:web on 2',
      'stop script:db on 1',
      'start script:db on 2',
      'start script:web on 2',
    ]);
    expect(world.status('web')!.state).to.equal('started');
    expect(check(world, 2)).to.include({ isPermanent: false });
    world.engine(1).resumeNode();
    await world.reaches('db', 'started', 1);
  });

  it('migrate a virtual machine', async () => {
    const world = await started([element('vm', { name: 'guest', xmlfile: '/etc/guest.xml' })]);
    expect(await drain(world, 1)).to.equal(undefined);
    expect(world.actions).to.deep.equal(['migrate vm:guest on 1']);
  });

  it('stop what can run nowhere else, but not while it is frozen', async () => {
    const world = await started([...db(1), WEB]);
    await world.request('freeze', 'db');
    expect(check(world, 1)).to.include({ isPermanent: true }).and.have.property('obstacle').that.contains('unfreeze');
    await world.request('unfreeze', 'db');
    expect(check(world, 1)).to.deep.equal({});
    expect(await drain(world, 1)).to.equal(undefined);
    expect(world.nodesWith('script:db')).to.deep.equal([]);
  });

  for (const action of ['start', 'stop'] as const) {
    it(`report a ${action} that fails`, async () => {
      const world = await started(db(1, 2));
      world.behaviour = on(action, 'fails');
      expect(await drain(world, 1)).to.contain(`has failed to ${action}`);
    });
  }

  it('wait until a restarted node has probed', async () => {
    const world = await started(db(1, 2));
    await world.shutDown(2);
    expect(check(world, 1)).to.include({ isPermanent: false });
    world.behaviour = on('probe', { afterMs: 1000 });
    world.start(2);
    await world.cluster.until(() => world.calls.some(({ action }) => action === 'probe'), 'a probe');
    expect(check(world, 1)).to.deep.include({ catchingUp: [2], isPermanent: false });
    await world.cluster.until(() => Object.keys(check(world, 1)).length === 0, 'a yes');
  });
});
