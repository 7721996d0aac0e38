import { expect } from 'chai';
import type { ClusterElement } from 'chorale/sdk';
import { recordsOf } from '../../support/sim/faulty-records.js';
import { element, script, service, type Behaviour, type ManagerCluster } from './cluster.js';
import { on, useClusters } from './scenario.js';

const WEB = 'script:web';
const EDITED = service('web', {}, script('web', { file: '/etc/init.d/other' }));
const GUEST = element('vm', { name: 'guest', xmlfile: '/etc/guest.xml' });

const warningsOf = (world: ManagerCluster): string => world.engine().status.warnings.join('\n');

/** Kills the daemons, and starts them before they are fenced. */
async function restart(world: ManagerCluster, ids = world.ids, rm?: ClusterElement[]): Promise<void> {
  world.canFence = false;
  for (const nodeId of ids) world.killDaemon(nodeId);
  if (rm !== undefined) world.configure(rm, ids);
  world.calls.length = 0;
  world.start(...ids);
  await world.settle();
  world.canFence = true;
}

function breakAgents(world: ManagerCluster, nodeId: number, behaviour: Behaviour = 2): void {
  world.behaviour = ({ node }) => (node === nodeId ? behaviour : 'works');
}

describe('rgmanager: start records', () => {
  const { create, started } = useClusters();

  describe('after the file was edited while daemons were down', () => {
    it('the owner keeps the service, and stops it with the old definition', async () => {
      const world = await started([service('web')]);
      await restart(world, [1], [EDITED]);
      await world.request('relocate', 'web', 2);
      expect(world.actions).to.deep.equal(['stop script:web on 1', 'start script:web on 2']);
      expect(world.ids.map((id) => world.recordsOf(id).has('service:web'))).to.deep.equal([false, true, false]);
    });

    it('a resource leaves a frozen service only when that is unfrozen', async () => {
      const world = await started([service('web', {}, script('web'), script('moved')), service('db')]);
      await world.request('freeze', 'web');
      await restart(world, world.ids, [service('web'), service('db', {}, script('db'), script('moved'))]);
      expect(world.actions).to.deep.equal([]);
      expect(warningsOf(world)).to.contain('n1 may still run script:moved of service:web');
      await world.request('unfreeze', 'web');
      await world.settle();
      expect([world.nodesWith('script:moved'), warningsOf(world)]).to.deep.equal([[2], '']);
    });

    it('a removed service stops, and a removed virtual machine keeps running', async () => {
      const world = await started([service('web'), GUEST]);
      await restart(world, world.ids, []);
      expect(world.actions).to.deep.equal(['stop script:web on 1']);
      expect(world.recordsOf(2).has('vm:guest')).to.equal(false);
    });

    it('a service that has become invalid keeps running, with a warning', async () => {
      const world = await started([service('web')]);
      await restart(world, world.ids, [service('web', {}, element('scirpt', { name: 'web' }))]);
      expect(warningsOf(world)).to.contain('n1 may still run service:web');
      world.configure([service('web')]);
      await world.reaches('web', 'started', 1);
      expect(world.actions).to.deep.equal([]);
    });

    it('a renamed service is failed while its old definition does not stop', async () => {
      const world = await started([service('www', {}, script('web'))]);
      world.behaviour = on('stop', 'fails');
      await restart(world, world.ids, [EDITED]);
      expect(world.status('web')!.reason).to.contain('script:web may still run for service:www');
      expect((await world.request('disable', 'web')).code).to.equal('warning');
      expect((await world.request('enable', 'web')).code).to.equal('success');
    });
  });

  describe('a node without a record', () => {
    it('is ineligible while its agents fail, and blocks no other', async () => {
      const world = create([service('web')]);
      breakAgents(world, 1);
      world.start(1, 2, 3);
      await world.reaches('web', 'started', 2);
      expect(world.status('web')!.reason).to.equal('autostart is set');
      expect(warningsOf(world)).to.contain('n1 cannot run service:web, because its state is unclear');
      expect((await world.request('relocate', 'web', 1)).text).to.contain('n1 cannot run it');
      world.powerOff(2);
      await world.reaches('web', 'started', 3);
      world.behaviour = () => 'works';
      await world.cluster.until(() => warningsOf(world) === '', 'the next probe');
      expect(await world.request('relocate', 'web', 1)).to.include({ owner: 1 });
    });

    it('is ineligible while its probe fails, even if its stop succeeds', async () => {
      const world = create([service('web', {}, element('ip', { address: '192.0.2.1' }), script('web'))]);
      world.behaviour = (call) => (call.id === WEB ? on('probe', 1, 1)(call) : 'works');
      world.start(1, 2, 3);
      await world.settle();
      await world.cluster.run(11_000);
      expect([world.nodesWith(WEB), world.actions.length]).to.deep.equal([[2], 4]);
      expect(warningsOf(world)).to.contain('n1 cannot run service:web');
    });

    it("stays eligible if its probe fails without the service's file system, and its stop succeeds", async () => {
      const disk = element('fs', { name: 'data', device: '/dev/sdb', mountpoint: '/srv', fstype: 'ext4' });
      const world = create([service('web', {}, disk, script('web'))]);
      world.behaviour = (call) => (call.id === WEB ? on('probe', 1)(call) : 'works');
      world.start(1, 2, 3);
      await world.reaches('web', 'started', 1);
    });

    it('starts a script whose status always succeeds, and adopts it only with its record', async () => {
      const world = create([service('web')], { nodes: 1, verifiesStops: true });
      world.behaviour = on('probe', 0);
      world.start(1);
      await world.reaches('web', 'started', 1);
      expect(world.actions).to.deep.equal(['stop script:web on 1', 'start script:web on 1']);
      await restart(world);
      expect([world.status('web')!.state, world.actions]).to.deep.equal(['started', []]);
      world.powerOff(1);
      await restart(world);
      expect(world.nodesWith(WEB)).to.deep.equal([1]);
    });

    it('blocks no other if its stop hangs', async () => {
      const world = create([
        service('web', {}, element('script', script('web')[1], element('action', { name: 'stop', timeout: '2' }))),
      ]);
      world.behaviour = ({ node, action }) => (node !== 1 ? 'works' : action === 'stop' ? 'hangs' : 1);
      world.start(1, 2, 3);
      await world.reaches('web', 'started', 2);
    });

    it('stays eligible if its script reports a dead program, and cannot stop that', async () => {
      const world = create([service('web')]);
      world.behaviour = ({ action }) => (action === 'probe' ? 'dead' : action === 'stop' ? 1 : 'works');
      world.start(1, 2, 3);
      await world.reaches('web', 'started', 1);
    });

    it('gives up a service that it owned before a reboot, even if it was not fenced', async () => {
      const world = await started([service('web')]);
      world.powerOff(1);
      breakAgents(world, 1);
      await restart(world, [1]);
      expect(world.status('web')).to.include({ state: 'started', owner: 2 });
    });

    it('gives up a service that its previous daemon has stopped without quorum', async () => {
      const world = await started([service('web')]);
      world.canFence = false;
      world.cluster.partition([1], [2, 3]);
      await world.cluster.until(() => !world.recordsOf(1).has('service:web'), 'the stop');
      world.cluster.partition();
      await restart(world, [1], [EDITED]);
      await world.reaches('web', 'started', 2);
    });

    it('keeps a service without a record that it cannot probe or stop, also if it starts alone', async () => {
      const world = await started([service('web')]);
      world.recordsOf(1).clear();
      breakAgents(world, 1);
      world.canFence = false;
      world.killDaemon(1);
      world.cluster.partition([1], [2, 3]);
      world.start(1);
      await world.cluster.until(() => world.actions.length > 0, 'its first probe and stop');
      world.cluster.partition();
      await world.reaches('web', 'failed', undefined, 2);
    });

    it('does not answer for such a service with another definition', async () => {
      const world = await started([service('web')]);
      world.recordsOf(1).clear();
      await restart(world, [1], [EDITED]);
      expect(world.status('web')!.reason).to.equal('it may still run on n1');
      world.configure([service('web')], [1], 1);
      await world.reaches('web', 'started', 1);
      expect(world.actions).to.deep.equal([]);
    });
  });

  it('keep a failed stop over a restart of all daemons, and not over a reboot', async () => {
    const world = await started([service('web')]);
    world.behaviour = on('stop', 'fails');
    await world.request('relocate', 'web');
    world.behaviour = on('probe', 7);
    await restart(world);
    expect(world.status('web')!.state).to.equal('failed');
    world.powerOff(1);
    await restart(world);
    expect(world.status('web')!.state).to.equal('started');
  });

  it('hold a service whose script was deleted, or whose record is damaged', async () => {
    const world = await started([service('web'), service('db')]);
    world.recordsOf(1).set('service:web', '');
    breakAgents(world, 2, 5);
    await restart(world, world.ids, [EDITED, service('db')]);
    expect([world.status('web')!.state, world.status('db')!.state]).to.deep.equal(['failed', 'failed']);
  });

  for (const trouble of ['full', 'hangs', 'unreadable'] as const) {
    it(`make a node ineligible while its disk fails (${trouble})`, async () => {
      const world = await started([service('web')]);
      recordsOf(world.cluster.disk(2)).trouble = trouble;
      if (trouble === 'unreadable') await restart(world, [2]);
      await world.request('relocate', 'web', 2);
      expect(world.actions).not.to.include('start script:web on 2');
      expect(world.nodesWith(WEB)).to.have.length(1);
      expect(warningsOf(world)).to.contain('n2 cannot run service:web, because the start records cannot be');
      recordsOf(world.cluster.disk(2)).trouble = undefined;
      await world.cluster.until(() => warningsOf(world) === '', 'the disk');
      expect(await world.request('relocate', 'web', 2)).to.include({ owner: 2 });
    });
  }

  it('follow a password inside mount options, on which no multicast hash depends', async () => {
    const share = { name: 'share', host: 'h', export: '/x', mountpoint: '/srv', fstype: 'cifs' };
    const rm = (word: string) => [service('web', {}, element('netfs', { ...share, options: `ro,password=${word}` }))];
    const world = await started(rm('one'));
    const hashes = () => JSON.stringify([world.engine()['state'].policy, world.engine()['state'].nodes]);
    const before = hashes();
    world.configure(rm('two'), world.ids, 1);
    await world.settle();
    expect(world.actions).to.deep.equal(['stop netfs:share on 1', 'start netfs:share on 1']);
    expect(hashes()).to.equal(before);
  });

  it('follow a migration', async () => {
    const world = await started([GUEST]);
    const holders = (): number[] => world.ids.filter((id) => world.recordsOf(id).has('vm:guest'));
    world.behaviour = on('migrate', 150);
    await world.request('migrate', 'vm:guest', 3);
    world.behaviour = on('migrate', { afterMs: 200 });
    void world.ask({ action: 'migrate', service: 'vm:guest', nodeId: 2 });
    await world.cluster.run(100);
    expect(holders()).to.deep.equal([1, 2]);
    await world.cluster.run(200);
    expect(holders()).to.deep.equal([2]);
  });

  it('do not let a presumed fencing release a frozen service, after all daemons have restarted', async () => {
    const world = await started([service('web')]);
    await world.request('freeze', 'web');
    await world.shutDown(1);
    for (const nodeId of [2, 3]) world.killDaemon(nodeId);
    world.presumed.add(1);
    world.start(2, 3);
    await world.settle();
    await world.request('unfreeze', 'web');
    await world.settle();
    expect(world.actions).to.deep.equal([]);
    expect(warningsOf(world)).to.contain('n1 left it running while it was frozen');
    world.powerOff(1);
    world.presumed.clear();
    await world.reaches('web', 'started');
  });
});
