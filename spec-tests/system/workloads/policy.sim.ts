import { expect } from 'chai';
import { AdminOperation, type AmfTree } from '../../../plugins/amf/index.js';
import { recordsOf } from '../../support/sim/faulty-records.js';
import { ManagedByAmf, ManagedByRgmanager, policyFile } from './policy-managers.js';
import { POLICY_EPISODES, runPolicy } from './policy-run.js';
import { seeds } from '../../support/effort.js';

describe('the supervision policy of both managers', function () {
  this.timeout(300_000);

  for (const seed of seeds(48, [...POLICY_EPISODES.keys()])) {
    const { fault, manager } = POLICY_EPISODES[seed % POLICY_EPISODES.length]!;
    it(`${manager}: ${fault}, with seed ${seed}`, async () => {
      expect((await runPolicy(seed)).violations.slice(0, 3)).to.deep.equal([]);
    });
  }

  for (const Manager of [ManagedByAmf, ManagedByRgmanager])
    it(`${Manager.name}: reports a crash, but no failed start for a disk that was full`, async () => {
      const world = new Manager(1);
      world.start(1, 2, 3);
      await world.run(8000);
      recordsOf(world.cluster.disk(1)).trouble = 'full';
      world.setActive(1, false);
      await world.run(4000);
      recordsOf(world.cluster.disk(1)).trouble = undefined;
      await world.run(3000);
      const codes = world.warnings(3).map(({ code }) => code);
      expect(world.nodesWith('web')).to.deep.equal([2]);
      expect(codes).to.include('workload-failing').and.not.include('workload-cannot-start');
      if (world instanceof ManagedByRgmanager)
        expect(world.engine(3).dump()).to.have.property('degraded').with.keys('service:web');
      world.cluster.close();
    });
});

describe('AMF under the supervision policy', function () {
  this.timeout(120_000);
  let world: ManagedByAmf;
  afterEach(() => world.cluster.close());

  async function start(settings?: Parameters<typeof policyFile>[0]): Promise<void> {
    world = new ManagedByAmf(1, policyFile(settings));
    world.start(1, 2, 3);
    await world.run(6000);
    world.actions.length = 0;
  }

  async function crash(times = 1): Promise<void> {
    for (let left = times; left > 0; left--) {
      world.setActive(world.nodesWith('web')[0]!, false);
      await world.run(2000);
    }
  }

  const load = (component: object) => world.ask((amf) => amf.load(policyFile({ component }), 'new.json'));
  const refusalOf = (call: Promise<unknown>) => call.then(() => 'accepted', String);
  const summary = () => (world.engine(3).dump() as AmfTree).applications[0]!.summary!;

  it('keeps the escalation that a file writes, even with the default value', async () => {
    await start({ group: { restartMax: 2 } });
    await crash(4);
    expect(world.nodesWith('web')).to.deep.equal([1]);
  });

  for (const [node, stopsNeighbour] of [
    [{}, false],
    [{ failoverMax: 2 }, true],
  ] as const)
    it(`${stopsNeighbour ? 'stops' : 'spares'} the neighbour of an escalating SG on nodes with ${JSON.stringify(node)}`, async () => {
      await start({ group: { nodes: ['1'], restartMax: 0, unitRestartMax: 0 }, node });
      await crash(3);
      expect(world.lab.world.log.join()).to.contain('all its components are terminated');
      expect(world.actions.includes('stop db on 1')).to.equal(stopsNeighbour);
      expect(world.nodesWith('web')).to.deep.equal([1]);
    });

  for (const monitorInterval of [0, 3_600_000])
    it(`applies a new interval at its load, after one of ${monitorInterval} ms`, async () => {
      await start();
      await load({ monitorInterval });
      await world.run(500);
      await crash();
      expect(world.nodesWith('web')).to.deep.equal([]);
      await load({});
      await world.run(2000);
      expect(world.nodesWith('web')).to.deep.equal([1]);
    });

  it('refuses to interrupt a frozen application, and stops a copy from the freeze before a restart', async () => {
    await start();
    await world.freeze(true);
    expect(summary()).to.deep.include({ state: 'frozen', nodes: ['1'] });
    expect(await refusalOf(load({ parameters: { name: 'other' } }))).to.contain('amf unfreeze web');
    expect(await refusalOf(world.ask((amf) => amf.administer(AdminOperation.LOCK, 'safAmfNode=1')))).to.contain(
      'frozen',
    );
    await load({ monitorInterval: 500 });
    world.setActive(1, false);
    world.setActive(3, true);
    world.lab.machine(3).delayMs = () => 1000;
    await world.freeze(false);
    await world.run(6000);
    expect(world.actions).to.deep.equal(['stop web on 3', 'stop web on 1', 'start web on 1']);
  });

  it('stops a copy from the freeze on a drained node too', async () => {
    await start();
    world.engine(3).drainNode(() => undefined);
    await world.run(1000);
    await world.freeze(true);
    world.setActive(1, false);
    world.setActive(3, true);
    world.lab.machine(3).delayMs = () => 1000;
    await world.freeze(false);
    await world.run(6000);
    expect(world.actions).to.deep.equal(['stop web on 3', 'stop web on 1', 'start web on 1']);
  });

  it('displaces a frozen application only when it is unfrozen', async () => {
    await start({ group: { apartFrom: ['db'] } });
    const [frozenOn] = world.nodesWith('web');
    await world.freeze(true);
    world.fails = (action, name, nodeId) => action === 'start' && name === 'db' && nodeId !== frozenOn;
    world.lab.machine(world.nodesWith('db')[0]!).active.delete('db');
    await world.run(4000);
    expect(world.actions.filter((one) => one.endsWith(`on ${frozenOn}`))).to.deep.equal([]);
    await world.freeze(false);
    await world.run(4000);
    expect(world.nodesWith('db')).to.deep.equal([frozenOn]);
  });

  it('refuses to keep a frozen application apart from a further one', async () => {
    await start();
    await world.freeze(true);
    const file = policyFile({ group: { apartFrom: ['db'] } });
    const refusal = await refusalOf(world.ask((amf) => amf.load(file, 'new.json')));
    await world.run(1000);
    expect(world.actions).to.deep.equal([]);
    expect(refusal).to.contain('amf unfreeze web');
  });

  it('keeps a move in the history through a night of retries on the broken node', async () => {
    await start();
    await crash(3);
    const { stored } = world.engine(3).supervision.history;
    const failure = stored.latest(({ kind }) => kind === 'failed')!;
    for (let retry = 1; retry <= 1000; retry++)
      stored.add({ ...failure, id: `${retry}`, timeMs: failure.timeMs + retry * 30_000 });
    await world.run(500);
    expect(world.history(3)).to.have.length(500);
    expect(summary().sinceMs).to.be.a('number');
    expect(world.history(3).join()).to.contain('web runs on 2, because web keeps failing on 1');
  });

  it('sums an application up, and forgets its failures at a repair', async () => {
    await start();
    const { sinceMs } = summary();
    await crash();
    expect(summary()).to.include({ state: 'degraded' }).and.to.have.property('sinceMs').above(sinceMs!);
    await world.ask((amf) => amf.administer(AdminOperation.REPAIRED, 'safApp=web'));
    await world.ask((amf) => amf.administer(AdminOperation.SI_SWAP, 'safSi=web,safApp=web'));
    await world.run(1000);
    expect(summary()).to.deep.include({ state: 'running', nodes: ['2'], reason: 'an operator has moved it from 1' });
    await world.lab.shutDown(2);
    await world.run(1000);
    expect(summary().reason).to.equal('2 was drained or shut down');
  });

  it('names the application, the component and the node in the steps of a handover', async () => {
    await start();
    const steps = new Set<string | undefined>();
    const stopped = world.cluster.node(1).host.prepareStop();
    await world.lab.run(1000, () => steps.add(world.engine(1).handoverStep).has('db of db is stopping on 1'));
    await world.cluster.settled(stopped);
    expect([...steps].join())
      .to.contain('db of db is stopping on 1')
      .and.not.contain('saf');
  });

  it('gives the return of a node as the reason for a start on that node', async () => {
    await start({ group: { nodes: ['1'] } });
    await world.lab.shutDown(1);
    world.start(1);
    await world.run(10_000);
    expect(summary().reason).to.equal('1 is back after a drain or a shutdown');
    world.cluster.partition([1], [2], [3]);
    await world.lab.run(120_000, () => world.nodesWith('web').length === 0);
    world.cluster.partition([1, 2, 3]);
    await world.run(15_000);
    expect(summary().reason).to.equal('1 has quorum again');
  });
});
