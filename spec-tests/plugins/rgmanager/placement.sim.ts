import { expect } from 'chai';
import { domain, element, script, service, type ManagerCluster } from './cluster.js';
import { crash, on, useClusters } from './scenario.js';

const ownerOf = (world: ManagerCluster, name = 'web'): number | undefined => world.status(name)!.owner;

describe('rgmanager: placement', () => {
  const { create, started } = useClusters();
  const inDomain = (attributes: Record<string, string>, ...nodeIds: number[]) => [
    domain(attributes, ...nodeIds),
    service('web', { domain: 'd' }),
  ];
  const comeBack = (world: ManagerCluster, nodeId: number): Promise<void> => {
    world.start(nodeId);
    return world.settle();
  };

  it('spreads services, starts them by priority, and disables those without autostart', async () => {
    const rm = [service('a'), service('b', { priority: '1' }), service('c'), service('d', { autostart: '0' })];
    const world = create(rm);
    world.start(1, 2, 3);
    await world.settle();
    expect(['b', 'a', 'c'].map((name) => ownerOf(world, name))).to.deep.equal([1, 2, 3]);
    expect(world.status('d')!.state).to.equal('disabled');
    expect(world.actions).to.have.length(3);
  });

  it('follows the priorities of an ordered domain, and fails back', async () => {
    const world = await started(inDomain({ ordered: '1' }, 3, 2));
    expect(ownerOf(world)).to.equal(3);
    world.powerOff(3);
    await world.reaches('web', 'started', 2);
    await comeBack(world, 3);
    expect(ownerOf(world)).to.equal(3);
  });

  for (const change of ['update', 'start'])
    it(`fails back although the owner's daemon dies in the ${change} that has delayed that`, async () => {
      const world = await started(inDomain({ ordered: '1' }, 3, 2));
      world.behaviour = on(change === 'start' ? 'start' : 'stop', 'hangs', 2);
      await world.shutDown(3);
      await world.settle();
      if (change === 'update')
        world.configure([domain({ ordered: '1' }, 3, 2), service('web', { domain: 'd' }, script('other'))]);
      await world.settle();
      await comeBack(world, 3);
      expect(ownerOf(world)).to.equal(2);
      world.canFence = false;
      world.killDaemon(2);
      world.behaviour = () => 'works';
      await comeBack(world, 2);
      expect(ownerOf(world)).to.equal(3);
    });

  it('stays with nofailback, but still returns into its domain', async () => {
    const world = await started(inDomain({ ordered: '1', nofailback: '1' }, 3, 2));
    await world.shutDown(3);
    await comeBack(world, 3);
    expect(ownerOf(world)).to.equal(2);
    await world.request('relocate', 'web', 1);
    await world.shutDown(3);
    expect(ownerOf(world)).to.equal(1);
    await comeBack(world, 3);
    expect(ownerOf(world)).to.equal(3);
  });

  it('does not move within an unordered domain', async () => {
    const world = await started(inDomain({}, 2, 3));
    await world.shutDown(2);
    await comeBack(world, 2);
    expect(ownerOf(world)).to.equal(3);
  });

  it('leaves an unrestricted domain, and waits for a restricted one', async () => {
    for (const restricted of ['0', '1']) {
      const world = await started(inDomain({ restricted }, 3));
      expect((await world.request('relocate', 'web', 1)).code).to.equal(restricted === '1' ? 'domain' : 'success');
      await world.shutDown(3);
      await world.settle();
      expect(ownerOf(world)).to.equal(restricted === '1' ? undefined : 1);
      if (restricted === '1') expect(world.status('web')!.reason).to.contain('n1 is not in the restricted domain d');
      await comeBack(world, 3);
      expect(ownerOf(world)).to.equal(3);
    }
  });

  it('gives an exclusive service a node of its own', async () => {
    const world = await started([service('a'), service('b'), service('c'), service('x', { exclusive: '1' })]);
    expect(['a', 'b', 'c', 'x'].map((name) => ownerOf(world, name))).to.deep.equal([1, 1, 1, 2]);
    expect((await world.request('relocate', 'a', 2)).code).to.equal('exclusive');
    expect((await world.request('relocate', 'x', 1)).code).to.equal('exclusive');
    await world.request('relocate', 'a', 3);
    world.powerOff(2);
    await world.reaches('x', 'stopped');
    await world.request('disable', 'a');
    await world.reaches('x', 'started', 3);
  });

  it('starts a service after its hard dependency, and stops it before', async () => {
    const world = await started([service('web', { depend: 'service:db' }), service('db')]);
    await world.request('disable', 'db');
    expect((await world.request('enable', 'web')).code).to.equal('dependency');
    await world.request('enable', 'db');
    await world.settle();
    const order = ['stop script:web', 'stop script:db', 'start script:db', 'start script:web'];
    expect(world.actions.map((action) => action.slice(0, -5))).to.deep.equal(order);
    expect(world.calls[1]!.at).to.be.above(world.calls[0]!.at + 9);
  });

  it('keeps a service running when its soft dependency stops', async () => {
    const world = await started([service('web', { depend: 'service:db', depend_mode: 'soft' }), service('db')]);
    await world.request('disable', 'db');
    await crash(world, 'script:web');
    expect(world.status('web')).to.include({ state: 'started', restarts: 1 });
  });

  it('explains why a service is where it is', async () => {
    const world = await started(inDomain({ ordered: '1', restricted: '1' }, 3, 2));
    const { nodes, history } = world.engine().explain('web')!;
    expect(nodes.map(({ name, eligible }) => `${name} ${eligible}`)).to.deep.equal(['n3 true', 'n2 true', 'n1 false']);
    expect(nodes[0]!.reason).to.equal('it has priority 1 in the domain d');
    expect(history.at(-1)!.text).to.equal('service:web is started on n3: autostart is set');
  });
});

describe('rgmanager: recovery', () => {
  const { started } = useClusters();
  const limit = { max_restarts: '2', restart_expire_time: '20' };

  it('restarts in place, and relocates after too many restarts', async () => {
    const world = await started([service('web', limit)]);
    const owners = [];
    for (let failures = 0; failures < 4; failures++) {
      await crash(world, 'script:web');
      owners.push(ownerOf(world));
    }
    expect(owners).to.deep.equal([1, 1, 2, 2]);
    expect(world.status('web')!.restarts).to.equal(4);
    await world.request('restart', 'web');
    expect(world.status('web')).to.include({ restarts: 0, owner: 2 });
  });

  it('forgets restarts after restart_expire_time', async () => {
    const world = await started([service('web', { max_restarts: '1', restart_expire_time: '3' })]);
    await crash(world, 'script:web');
    await world.cluster.run(3000);
    await crash(world, 'script:web');
    expect(ownerOf(world)).to.equal(1);
  });

  for (const [recovery, failures, expected] of [
    ['relocate', 1, { state: 'started', owner: 2 }],
    ['disable', 1, { state: 'disabled', lastOwner: 1 }],
    ['restart-disable', 2, { state: 'started', owner: 1 }],
    ['restart-disable', 3, { state: 'disabled' }],
  ] as const) {
    it(`is ${expected.state} after ${failures} failures with recovery="${recovery}"`, async () => {
      const world = await started([service('web', { recovery, ...(recovery === 'restart-disable' && limit) })]);
      for (let count = 0; count < failures; count++) await crash(world, 'script:web');
      expect(world.status('web')).to.include(expected);
    });
  }

  it('tries every node and then the first again, and waits for a membership change', async () => {
    const world = await started([service('web')]);
    world.behaviour = on('start', 'fails');
    await crash(world, 'script:web');
    const starts = world.calls.filter(({ action }) => action === 'start');
    expect(starts.map(({ node }) => node)).to.deep.equal([1, 2, 3, 1]);
    expect(world.status('web')!.state).to.equal('stopped');
    expect(world.nodesWith('script:web')).to.deep.equal([]);
    world.behaviour = () => 'works';
    await world.shutDown(3);
    await world.reaches('web', 'started');
  });

  it('keeps a service running without a non-critical part, until it convalesces', async () => {
    const extra = script('extra', { __independent_subtree: '2' });
    const world = await started([service('web', {}, script('web'), extra)]);
    await crash(world, 'script:extra');
    expect(world.status('web')).to.include({ state: 'started', partial: true });
    expect((await world.request('convalesce', 'web')).code).to.equal('success');
    expect(world.status('web')!.partial).to.equal(false);
    expect(world.actions).to.deep.equal(['stop script:extra on 1', 'start script:extra on 1']);
  });
});

describe('rgmanager: requests', () => {
  const { started } = useClusters();
  const codeOf = async (world: ManagerCluster, ...request: Parameters<ManagerCluster['request']>) =>
    (await world.request(...request)).code;

  it('enables, relocates, restarts and disables from any node', async () => {
    const world = await started([service('web', { autostart: '0' })]);
    expect(await codeOf(world, 'restart', 'web')).to.equal('invalid');
    expect(await world.request('enable', 'web', 2, 3)).to.include({ code: 'success', owner: 2 });
    expect(await codeOf(world, 'enable', 'web')).to.equal('alreadyRunning');
    expect(await world.request('relocate', 'web', 3)).to.include({ code: 'success', owner: 3 });
    expect(await world.request('relocate', 'web')).to.include({ code: 'success', owner: 1 });
    expect(await codeOf(world, 'relocate', 'web', 9)).to.equal('nodeDown');
    expect(await codeOf(world, 'migrate', 'web', 2)).to.equal('invalid');
    expect(await codeOf(world, 'disable', 'other')).to.equal('noService');
    expect(await codeOf(world, 'disable', 'web')).to.equal('success');
    expect(world.nodesWith('script:web')).to.deep.equal([]);
  });

  it('starts a stopped service again at the next membership change', async () => {
    const world = await started([service('web')]);
    await world.request('stop', 'web');
    await world.cluster.run(3000);
    expect(world.status('web')).to.include({ state: 'stopped', lastOwner: 1 });
    await world.shutDown(3);
    await world.reaches('web', 'started', 1);
  });

  it('returns to the original owner when a relocation fails everywhere', async () => {
    const world = await started([service('web')]);
    world.behaviour = on('start', 'fails', 2, 3);
    expect(await world.request('relocate', 'web', 3)).to.include({ code: 'originalOwner', owner: 1 });
  });

  it('disables a service whose start hangs, at the timeout of the start', async () => {
    const world = await started([service('web', { autostart: '0' })]);
    world.behaviour = on('start', 'hangs');
    const enabled = world.ask({ action: 'enable', service: 'web' });
    await world.reaches('web', 'starting');
    expect(await codeOf(world, 'freeze', 'web')).to.equal('tryAgain');
    await world.cluster.run(1000);
    expect(await codeOf(world, 'disable', 'web')).to.equal('success');
    expect((await enabled).code).to.equal('failure');
  });

  it('neither checks, stops nor fails over a frozen service', async () => {
    const world = await started([service('web'), service('db', { autostart: '0' })]);
    await world.request('freeze', 'web');
    for (const action of ['disable', 'stop', 'restart', 'relocate', 'enable'] as const)
      expect(await codeOf(world, action, 'web')).to.equal('frozen');
    await world.cluster.run(3000);
    expect(world.calls).to.deep.equal([]);
    // A silent node is fenced only for a service that is not frozen.
    await world.request('enable', 'db');
    world.powerOff(1);
    await world.reaches('web', 'stopped');
    expect(world.actions.join()).not.to.contain('web');
    await world.request('unfreeze', 'web');
    await world.reaches('web', 'started', 3);
  });

  it('starts nothing while services are locked', async () => {
    const world = await started([service('web'), service('db', { autostart: '0' })]);
    await world.request('lock');
    expect(await codeOf(world, 'enable', 'db')).to.equal('tryAgain');
    expect(await codeOf(world, 'relocate', 'web')).to.equal('tryAgain');
    await crash(world, 'script:web');
    expect(world.status('web')).to.include({ state: 'recovering', reason: 'services are locked' });
    await world.request('unlock');
    await world.reaches('web', 'started', 1);
  });

  describe('for a virtual machine', () => {
    const vm = element('vm', { name: 'guest', domain: 'd', xmlfile: '/etc/guest.xml' });
    const rm = [domain({ ordered: '1' }, 1, 2, 3), vm];

    it('migrates on request and to fail back, and checks it on the target', async () => {
      const world = await started(rm);
      expect(await world.request('migrate', 'vm:guest', 2)).to.include({ code: 'success', owner: 2 });
      await world.shutDown(1);
      world.start(1);
      await world.settle();
      expect(world.actions).to.deep.equal(['migrate vm:guest on 1', 'migrate vm:guest on 2']);
      await crash(world, 'vm:guest');
      expect(world.status('vm:guest')).to.include({ state: 'started', owner: 1, restarts: 1 });
    });

    for (const code of [150, 1]) {
      it(`keeps it running when the migration ends with ${code}`, async () => {
        const world = await started(rm);
        world.behaviour = on('migrate', code);
        expect(await world.request('migrate', 'vm:guest', 2)).to.include({ code: 'originalOwner', owner: 1 });
        expect(world.actions).to.deep.equal(['migrate vm:guest on 1']);
      });
    }
  });
});
