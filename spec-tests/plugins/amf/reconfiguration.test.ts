import { expect } from 'chai';
import { B_01_01 } from 'chorale/sdk';
import { AdminOperation, AmfLibrary } from '../../../plugins/amf/index.js';
import { AmfCluster, component, modelM, unit, type ModelChanges } from './cluster.js';

describe('AMF: another configuration while applications run', () => {
  const load = (at: AmfCluster, changes: ModelChanges, preview = false): Promise<readonly string[]> =>
    at.ais.settled(at.amf.load(JSON.stringify(modelM(changes)), 'next.json', { preview }));
  const activeUnits = async (at: AmfCluster): Promise<readonly string[]> =>
    (await at.tree()).applications[0]!.instances[0]!.active;

  it('restarts units one after the other, and work is never without one', async () => {
    const at = await AmfCluster.of({ units: 3 });
    const changes = { units: 3, component: { environment: { VERSION: '2' } } };
    const plan = await load(at, changes, true);
    expect(plan.filter((line) => line.includes('is restarted'))).to.have.length(3);
    expect(plan.at(-1)).to.equal('1 instance will move');
    const before = at.process('C1', 'U2');
    expect(before.process.running).to.equal(true);
    expect(await load(at, changes)).to.deep.equal(plan);
    for (let i = 0; i < 200; i++) {
      await at.quiet(5);
      const running = [1, 2, 3].filter((number) => at.find('C1', `U${number}`) !== undefined);
      expect(running.length, 'units that run').to.be.at.least(2);
    }
    for (const name of ['U1', 'U2', 'U3']) {
      expect(at.process('C1', name).process.command.environment).to.include({ VERSION: '2' });
    }
    expect(await activeUnits(at)).to.have.length(1);
    expect(await load(at, changes, true)).to.deep.equal(['nothing changes']);
  });

  it('changes settings without a restart', async () => {
    const at = await AmfCluster.of();
    const [one, other] = [at.process('C1'), at.process('C1', 'U2')];
    const changes = { component: { cleanupTimeout: 100 }, group: { restartMax: 7 } };
    expect(await load(at, changes)).to.deep.equal(['settings change; nothing is restarted, and no SI moves']);
    await at.quiet();
    expect([at.process('C1'), at.process('C1', 'U2')]).to.deep.equal([one, other]);
  });

  it('ends units that are not wanted any more, and begins new ones', async () => {
    const at = await AmfCluster.of({ units: 3 });
    const two = modelM({ units: 3 }) as { applications: { A: { groups: { G: { units: Record<string, unknown> } } } } };
    delete two.applications.A.groups.G.units['U1'];
    const lines = await at.ais.settled(at.amf.load(JSON.stringify(two), 'two.json'));
    expect(lines).to.deep.equal([`${unit('U1')} ends`, '1 instance will move']);
    await at.quiet(1000);
    expect(at.find('C1')).to.equal(undefined);
    expect(await activeUnits(at)).to.deep.equal([unit('U2')]);
    expect(await load(at, { units: 3 })).to.deep.equal([`${unit('U1')} is new`]);
    await at.quiet(1000);
    expect(at.process('C1').name).to.equal(component('C1'));
  });

  it('tries again what could not be started', async () => {
    const at = await AmfCluster.of(
      { group: { autoRepair: false } },
      {
        prepare: ({ machines }) =>
          (machines.get(1)!.behaves = ({ program }) => (program === '/start' ? 'exit' : 'well')),
      },
    );
    await at.quiet(1000);
    expect((await at.unit('U1')).presence).to.equal('INSTANTIATION_FAILED');
    at.machines.get(1)!.behaves = () => 'well';
    await load(at, { group: { autoRepair: false }, component: { environment: { FIXED: 'yes' } } });
    await at.quiet(1000);
    expect((await at.unit('U1')).presence).to.equal('INSTANTIATED');
  });

  it('is said by root and by the user of the daemon, and by nobody else', async () => {
    const at = await AmfCluster.of();
    const program = at.ais.cluster.program(1);
    const foreign = { pid: 1, uid: 1000, gid: 1000 };
    const bindings = {
      clock: program.clock,
      entropy: program.entropy,
      connect: async (service: string) => at.ais.cluster.node(1).connect(service, foreign),
    };
    const amf = await at.ais.settled(new AmfLibrary(bindings, undefined).initialize({}, B_01_01));
    expect(await at.outcome(() => amf.load('{}', 'x'))).to.equal('ACCESS');
    expect(await at.outcome(() => amf.administer(AdminOperation.LOCK, unit('U1')))).to.equal('ACCESS');
    expect(await at.outcome(() => amf.tree())).to.equal('OK');
  });

  it('refuses what is wrong, with its place, and goes on', async () => {
    const at = await AmfCluster.of();
    const error = await at.ais.error(() => at.amf.load('{\n  "applications": { "A": { "colour": 1 } }\n}', 'new.json'));
    expect(error.message).to.match(/INVALID_PARAM: new.json:2: .*colour/);
    expect(await activeUnits(at)).to.have.length(1);
  });
});
