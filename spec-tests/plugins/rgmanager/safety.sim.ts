import { expect } from 'chai';
import type { QuorumEngine } from '../../../core/services/quorum/engine.js';
import { AGENT_MS, domain, element, script, service, type ManagerCluster } from './cluster.js';
import { crash, on, useClusters } from './scenario.js';

const WEB = 'script:web';

describe('rgmanager: safety', () => {
  const { create, started } = useClusters();
  const restartAll = async (world: ManagerCluster, end: 'powerOff' | 'killDaemon', ids = world.ids): Promise<void> => {
    for (const nodeId of world.ids) world[end](nodeId);
    world.start(...ids);
    await world.settle();
  };

  it("starts a lost node's service only after the fencing, and then at once", async () => {
    const world = await started([service('web')]);
    world.canFence = false;
    world.killDaemon(1);
    await world.reaches('web', 'recovering');
    await world.cluster.run(3000);
    expect(world.status('web')!.reason).to.equal('n1 has failed, and may run it until it is fenced');
    expect((await world.request('relocate', 'web', 2)).code).to.equal('fencing');
    expect((await world.request('disable', 'web')).code).to.equal('warning');
    expect((await world.request('enable', 'web')).code).to.equal('fencing');
    world.canFence = true;
    await world.reaches('web', 'disabled');
    world.start(1);
    await world.settle();
    await world.request('enable', 'web', 2);
    world.killDaemon(2);
    await world.reaches('web', 'started', 1);
    expect(world.calls.findLast(({ action }) => action === 'start')!.at - world.fencings.at(-1)!.at).to.be.within(0, 5);
  });

  it('leaves a service on its node when the other node restarts, and is quorate alone for a moment', async () => {
    const world = await started([service('web')], { nodes: 2, quorum: { two_node: 1, wait_for_all: 0 } });
    await world.shutDown(1);
    await world.reaches('web', 'started', 2);
    await crash(world, WEB);
    const { actions } = world;
    world.cluster.partition([1], [2]);
    world.start(1);
    await world.cluster.formed(1);
    await world.cluster.run(100);
    world.cluster.partition();
    await world.cluster.run(20_000);
    expect(world.fencings).to.deep.equal([]);
    expect(world.actions).to.deep.equal(actions);
    expect(world.status('web')).to.include({ state: 'started', owner: 2, restarts: 1 });
  });

  it('does not fail over without the fence service, and adopts the service when the daemon is back', async () => {
    const world = await started([service('web')], { hasFence: false });
    world.killDaemon(1);
    await world.cluster.run(5000);
    expect(world.engine().status.warnings.join()).to.contain('load chorale/fence, or set <rm fencing="no">');
    world.start(1);
    await world.settle();
    expect(world.status('web')).to.include({ state: 'started', owner: 1 });
    expect(world.actions).to.deep.equal([]);
    await crash(world, WEB);
    expect(world.status('web')!.restarts).to.equal(1);
  });

  it('waits for absent nodes at the start without fencing, unless the configuration does without it', async () => {
    const strict = create([service('web')], { hasFence: false });
    strict.start(1, 2);
    await strict.cluster.run(4000);
    expect(strict.actions).to.deep.equal([]);
    expect(strict.engine().status.warnings[0]).to.contain('n3 may run services');
    const world = await started([service('web')], { hasFence: false, attributes: { fencing: 'no' } });
    world.powerOff(1);
    await world.reaches('web', 'started', 2);
  });

  it('starts a stopped service on neither side of a two_node split before the fencing', async () => {
    const world = await started([service('web')], { nodes: 2, hasQuorum: false });
    await world.request('stop', 'web');
    world.canFence = false;
    world.cluster.partition([1], [2]);
    await world.cluster.run(4000);
    expect(world.nodesWith(WEB)).to.deep.equal([]);
    world.canFence = true;
    await world.cluster.until(() => world.nodesWith(WEB).length > 0, 'a start');
    expect(world.up.size).to.equal(1);
  });

  it('stops its services when it loses quorum, except frozen ones', async () => {
    const world = await started([domain({}, 1), service('web', { domain: 'd' }), service('db', { domain: 'd' })]);
    await world.request('freeze', 'db');
    world.canFence = false;
    world.cluster.partition([2, 3]);
    await world.cluster.until(() => world.resources.get(1)!.size === 1, 'the stop', 3000);
    expect((await world.request('enable', 'web', 1, 1)).code).to.equal('noQuorum');
    await world.cluster.run(2000);
    expect(world.actions).to.deep.equal(['stop script:web on 1']);
  });

  it('acts at once on a loss of quorum without a membership change', async () => {
    // The fence service would pass the loss on.
    const world = await started([domain({}, 1), service('web', { domain: 'd' })], { hasFence: false });
    const quorum = world.cluster.node(1).host.service('quorum')!.engine as QuorumEngine;
    quorum.decide({ quorate: false, members: world.ids, ringId: { representative: 1, seq: 0 } });
    await world.cluster.run(0);
    expect(world.actions).to.deep.equal(['stop script:web on 1']);
  });

  it('leaves a service failed after a failed stop, until it is disabled', async () => {
    const world = await started([service('web')]);
    world.behaviour = on('stop', 'fails');
    expect((await world.request('relocate', 'web', 2)).code).to.equal('aborted');
    expect(world.status('web')).to.include({ state: 'failed', lastOwner: 1 });
    for (const action of ['enable', 'stop', 'relocate'] as const)
      expect((await world.request(action, 'web')).code).to.equal('aborted');
    expect((await world.request('disable', 'web')).code).to.equal('warning');
    // It still runs, so the probe before the start finds it.
    expect(await world.request('enable', 'web', 2)).to.include({ code: 'success', owner: 1 });
  });

  it('warns of a failed stop at each disable, until a later stop has succeeded', async () => {
    const world = await started([service('web')]);
    world.behaviour = on('stop', 'fails');
    await world.request('stop', 'web');
    await world.request('disable', 'web');
    expect((await world.request('disable', 'web')).text).to.contain('is disabled, but it has failed to stop on n1');
    world.behaviour = ({ action, node }) => (node === 1 && action !== 'start' ? 'fails' : 'works');
    expect((await world.request('enable', 'web')).code).to.equal('aborted');
    world.behaviour = () => 'works';
    expect(await world.request('disable', 'web')).to.include({ code: 'success', text: 'service:web is disabled' });
  });

  it('keeps disabled and frozen services over a restart of all nodes, with any majority, and ends a failed stop', async () => {
    const world = await started(['off', 'cold', 'bad', 'again'].map((name) => service(name)));
    await world.request('disable', 'again');
    await world.shutDown(3);
    await world.settle();
    await world.request('enable', 'again');
    world.behaviour = (call) => (call.id === 'script:bad' ? on('stop', 'fails')(call) : 'works');
    await world.request('stop', 'bad');
    await world.request('freeze', 'cold');
    await world.request('disable', 'off');
    world.calls.length = 0;
    await restartAll(world, 'powerOff', [2, 3]);
    const states = world.engine(3).status.services.map(({ state, frozen }) => `${state}${frozen ? ' frozen' : ''}`);
    expect(states).to.deep.equal(['disabled', 'stopped frozen', 'started', 'started']);
    expect(world.actions).to.have.length(2);
  });

  it('keeps a disable over a merge', async () => {
    const world = await started([service('web')], { hasFence: false });
    world.cluster.partition([1, 2]);
    await world.cluster.formed(1, 2);
    await world.request('disable', 'web');
    world.cluster.partition();
    await world.cluster.formed(1, 2, 3);
    await world.settle();
    expect(world.status('web', 3)!.state).to.equal('disabled');
  });

  it('finds running services after a restart of all daemons, even if a probe is slow', async () => {
    const world = await started([service('web')]);
    await world.request('relocate', 'web', 3);
    world.calls.length = 0;
    world.behaviour = on('probe', { afterMs: 2000 }, 3);
    await restartAll(world, 'killDaemon');
    await world.reaches('web', 'started', 3);
    expect(world.actions).to.deep.equal([]);
  });

  it('names the service whose probe delays the first starts, and does not wait for a disabled one', async () => {
    const world = create([service('web'), service('slow'), service('off', { autostart: '0' })]);
    world.behaviour = ({ action, id }) =>
      action !== 'probe' || id === WEB ? 'works' : { afterMs: id === 'script:slow' ? 5000 : 50_000 };
    world.start(1, 2, 3);
    await world.cluster.run(4500);
    expect(world.status('web')!.reason).to.equal('the nodes are finding out whether service:slow runs');
    await world.cluster.run(5000);
    expect(world.status('web')!.state).to.equal('started');
  });

  it('stops a service that runs in part or on two nodes, before it starts it', async () => {
    const world = create([service('web', {}, script('web'), script('other')), service('db')]);
    world.resources.get(3)!.add(WEB).add('script:db');
    world.resources.get(2)!.add('script:db');
    world.start(1, 2, 3);
    await world.settle();
    expect(world.actions).to.include.members(['stop script:web on 3', 'stop script:db on 2', 'stop script:db on 3']);
    expect(world.engine().status.services.map(({ state }) => state)).to.deep.equal(['started', 'started']);
  });

  it('stops what a restarted daemon finds if it gets no quorum, once', async () => {
    const world = create([service('web')]);
    world.resources.get(1)!.add(WEB);
    world.behaviour = on('probe', 0);
    world.start(1);
    await world.cluster.run(13_000);
    expect(world.actions).to.deep.equal(['stop script:web on 1']);
  });

  it('hands services over at a shutdown without fencing, and leaves a frozen one running', async () => {
    const world = await started([domain({}, 1), service('web', { domain: 'd' }), service('db', { domain: 'd' })]);
    await world.request('freeze', 'db');
    world.behaviour = on('stop', { afterMs: 50 * AGENT_MS });
    await world.shutDown(1);
    await world.cluster.run(2000);
    expect(world.actions).to.deep.equal(['stop script:web on 1', 'start script:web on 2']);
    world.start(1);
    await world.settle();
    expect(world.status('db')).to.include({ state: 'started', owner: 1, frozen: true });
    expect(world.fencings).to.deep.equal([]);
  });

  it('fences a node that has left with a frozen service, when that is unfrozen', async () => {
    const world = await started([service('web')]);
    await world.request('freeze', 'web');
    await world.shutDown(1);
    await world.request('unfreeze', 'web');
    await world.reaches('web', 'started', 2);
    expect(world.fencings).to.have.length(1);
  });
});

describe('rgmanager: configuration updates', () => {
  const { started } = useClusters();
  const web = (...more: ReturnType<typeof script>[]) => service('web', {}, script('web'), ...more);

  it('changes only what has changed', async () => {
    const world = await started([web(script('old')), service('db'), service('gone')]);
    world.configure([web(script('new')), service('db', { recovery: 'relocate' }), service('added')]);
    await world.settle();
    expect(world.actions).to.have.members([
      'stop script:old on 1',
      'start script:new on 1',
      'stop script:gone on 3',
      'start script:added on 3',
    ]);
    expect(world.engine(2).status.services.map(({ name, state }) => `${name} ${state}`)).to.deep.equal([
      'service:web started',
      'service:db started',
      'service:added started',
    ]);
  });

  it('stops a resource in one service before it starts in another', async () => {
    const world = await started([web(script('moved')), service('db')]);
    world.behaviour = on('stop', { afterMs: 500 });
    world.configure([web(), service('db', {}, script('db'), script('moved'))]);
    await world.cluster.until(() => world.nodesWith('script:moved')[0] === 2, 'the move');
    expect(world.actions).to.deep.equal(['stop script:moved on 1', 'start script:moved on 2']);
  });

  it('holds a renamed service back while its old self is failed', async () => {
    const world = await started([service('web')]);
    world.behaviour = on('stop', 'fails');
    world.configure([service('www', {}, script('web'))]);
    await world.reaches('web', 'failed');
    expect(world.status('www')!.reason).to.equal('service:web must first stop script:web');
    world.behaviour = () => 'works';
    await world.request('disable', 'web');
    await world.reaches('www', 'started');
    expect(world.status('web')).to.equal(undefined);
  });

  it('changes nothing until all nodes have the same valid update', async () => {
    const world = await started([web(), service('db')]);
    world.configure([web(script('new'))], [1, 2], 2);
    world.configure([web(script('new'), element('unknown', { name: 'x' }))], [3], 2);
    await world.settle();
    expect(world.actions).to.deep.equal([]);
    expect(world.engine(1).status.warnings.join()).to.contain('configuration 2 of n3 is invalid');
    await world.request('relocate', 'web', 3);
    expect(world.actions).to.deep.equal(['stop script:web on 1', 'start script:web on 3']);
    world.configure([web(script('new'))], [3], 2);
    await world.settle();
    expect(world.actions.slice(2)).to.deep.equal(['stop script:db on 2', 'start script:new on 3']);
  });

  it('fails a service without a start record whose daemon restarts before it has stopped a removed resource', async () => {
    const world = await started([web(script('moved')), service('db')], { hasFence: false });
    world.behaviour = on('stop', 'hangs');
    world.configure([web(), service('db', {}, script('db'), script('moved'))]);
    await world.settle();
    world.killDaemon(1);
    world.recordsOf(1).clear();
    world.start(1);
    await world.settle();
    expect(world.status('web')!.reason).to.contain('script:moved may still run');
    expect(world.status('db')!.reason).to.equal('its update waits: service:web must first stop script:moved');
  });

  it('updates a frozen service when it is unfrozen', async () => {
    const world = await started([web()]);
    await world.request('freeze', 'web');
    world.configure([web(script('new'))]);
    await world.settle();
    expect(world.actions).to.deep.equal([]);
    await world.request('unfreeze', 'web');
    await world.settle();
    expect(world.actions).to.deep.equal(['start script:new on 1']);
  });

  it('leaves a removed virtual machine running, and moves a service that its domain has lost', async () => {
    const inDomain = (nodeId: number) => [domain({ restricted: '1' }, nodeId), service('web', { domain: 'd' })];
    const world = await started([...inDomain(1), element('vm', { name: 'guest', xmlfile: '/etc/guest.xml' })]);
    world.configure(inDomain(3));
    await world.settle();
    expect(world.actions).to.deep.equal(['stop script:web on 1', 'start script:web on 3']);
  });
});
