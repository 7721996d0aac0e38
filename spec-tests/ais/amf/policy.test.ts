// @simulation
import { expect } from 'chai';
import amfPlugin, { AdminOperation } from '../../../plugins/amf/index.js';
import type { AmfTree } from '../../../plugins/amf/index.js';
import { ManagedByAmf, policyFile } from '../../sim/mutations/policy-managers.js';
import { POLICY_EPISODES, runPolicy } from '../../sim/mutations/policy-run.js';
import { seeds } from '../../support/effort.js';
import { olderPlugin } from '../older.js';

describe('the supervision policy of both managers', function () {
  this.timeout(300_000);

  for (const seed of seeds(48, [...POLICY_EPISODES.keys()])) {
    const { fault, manager } = POLICY_EPISODES[seed % POLICY_EPISODES.length]!;
    it(`${manager}: ${fault}, with seed ${seed}`, async () => {
      expect((await runPolicy(seed)).violations.slice(0, 3)).to.deep.equal([]);
    });
  }
});

describe('AMF under the supervision policy', function () {
  this.timeout(120_000);
  let world: ManagedByAmf;
  afterEach(() => world.cluster.close());

  async function start(settings?: Parameters<typeof policyFile>[0], earlierNode?: number): Promise<void> {
    world = new ManagedByAmf(1, policyFile(settings));
    world.lab.pluginOf = (id) => (id === earlierNode ? olderPlugin(amfPlugin, 4, 255) : amfPlugin);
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

  it('keeps the earlier rules beside an earlier release, and changes with its upgrade', async () => {
    await start({}, 3);
    await crash(3);
    expect(world.nodesWith('web')).to.deep.equal([1]);
    expect(JSON.stringify(world.engine(1)['state'])).not.to.contain('faults');
    expect(await refusalOf(world.freeze(true))).to.contain('upgrade all nodes');
    await world.lab.shutDown(3);
    await world.run(10_000);
    await crash(3);
    expect(world.nodesWith('web')).to.deep.equal([2]);
  });
});
