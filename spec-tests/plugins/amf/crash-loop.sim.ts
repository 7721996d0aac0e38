import { expect } from 'chai';
import { AdminOperation, RecommendedRecovery } from '../../../plugins/amf/index.js';
import { AmfCluster, component, instance, unit, type ModelChanges } from './cluster.js';
import { proxied } from './proxy-rows.js';

const ONE = { components: { C1: { types: ['T1'] } }, instances: { S: { group: 'G', work: { X1: { type: 'T1' } } } } };

const LOCAL = { category: 'local', instantiate: '', terminate: '', command: '/start' };
const NEVER_ESCALATES = { restartMax: 100 };

/** A cluster in which a component of U1 has failed so often that its next start is 4 s away. */
async function backingOff(changes: ModelChanges, name: string): Promise<AmfCluster> {
  const at = await AmfCluster.of({ ...changes, group: NEVER_ESCALATES });
  for (const delay of [0, 0, 250, 500, 1000, 2000, 0]) {
    await at.ais.settled(at.amf.componentErrorReport(component(name), 0n, RecommendedRecovery.COMPONENT_RESTART));
    await at.quiet(delay + 50);
  }
  return at;
}

describe('AMF: components that do not come up', () => {
  it('back off, end in a stable failed state, and start again when repaired', async () => {
    const at = await AmfCluster.of({ ...ONE, group: { restartMax: 100 } });
    const { programs } = at.machines.get(1)!;
    const waits: number[] = [];
    for (let failure = 0; failure < 9; failure++) {
      at.process('C1').exit(1);
      let waited = 0;
      for (; waited < 9000 && at.find('C1') === undefined; waited += 250) await at.quiet(250);
      waits.push(waited);
      await at.quiet(100);
    }
    expect(waits[0]).to.equal(250);
    expect(waits[7]).to.be.within(4000, 8500);
    expect(programs).to.have.length(9);
    expect((await at.unit('U1')).presence).to.equal('INSTANTIATION_FAILED');
    expect((await at.unit('U2')).assignments[0]!.ha).to.equal('ACTIVE');
    await at.administer(AdminOperation.REPAIRED, unit('U1'));
    expect((await at.unit('U1')).presence).to.equal('INSTANTIATED');
  });

  for (const capability of ['x_active_and_y_standby', 'non_preinstantiable']) {
    it(`back off when a proxy starts them: ${capability}`, async () => {
      const at = await backingOff(proxied({ capability }), 'D');
      const { told } = at.process('P');
      expect(told.at(-1)!.name).to.equal('proxiedComponentCleanup');
      const { length } = told;
      await at.quiet(3800);
      expect(told).to.have.length(length);
      await at.quiet(300);
      expect(told.at(-1)!.name).to.equal('csiSet');
    });
  }

  const looping: Record<string, readonly [ModelChanges, string]> = {
    'a plain program': [{ ...ONE, component: LOCAL }, 'C1'],
    'an SA-aware one': [ONE, 'C1'],
    'one of two': [{}, 'C1'],
    'a proxied one': [proxied(), 'D'],
    'a proxied one that its work starts': [proxied({ capability: 'non_preinstantiable' }), 'D'],
  };
  for (const [what, [changes, name]] of Object.entries(looping)) {
    it(`can be locked at once during a backoff: ${what}`, async () => {
      const at = await backingOff(changes, name);
      await at.administer(AdminOperation.LOCK, unit('U1'));
      expect(await at.ais.settled(at.amf.isDone(AdminOperation.LOCK, unit('U1')))).to.equal(true);
      expect((await at.unit('U1')).assignments).to.deep.equal([]);
      expect((await at.unit('U2')).assignments[0]!.ha).to.equal('ACTIVE');
      await at.administer(AdminOperation.LOCK_INSTANTIATION, unit('U1'));
      expect(await at.ais.settled(at.amf.isDone(AdminOperation.LOCK_INSTANTIATION, unit('U1')))).to.equal(true);
      expect((await at.unit('U1')).presence).to.equal('UNINSTANTIATED');
    });
  }

  it('are not started again once they are locked', async () => {
    const at = await backingOff({ ...ONE, component: LOCAL }, 'C1');
    at.commands();
    await at.administer(AdminOperation.LOCK, unit('U1'));
    await at.quiet(5000);
    expect(at.machines.get(1)!.commands).to.deep.equal([]);
  });

  it('let their instance be locked during a backoff', async () => {
    const at = await backingOff(ONE, 'C1');
    await at.administer(AdminOperation.LOCK, instance('S'));
    expect((await at.unit('U1')).assignments).to.deep.equal([]);
  });

  it('keep their work from other nodes while their start may still succeed', async () => {
    const at = await AmfCluster.of(
      { ...ONE, component: { category: 'local' } },
      { prepare: ({ machines }) => void (machines.get(1)!.behaves = () => 'silent') },
    );
    expect(at.find('C1'), 'its instantiate command still runs').not.to.equal(undefined);
    await at.administer(AdminOperation.LOCK, unit('U1'));
    expect(at.machines.get(2)!.commands).not.to.include('/start C1');
    at.process('C1').exit(0);
    await at.quiet();
    expect(at.machines.get(2)!.commands).to.include('/start C1');
  });

  it('start although the precautionary cleanup fails; a later cleanup counts', async () => {
    const prepare = ({ machines }: AmfCluster): void => {
      machines.get(1)!.behaves = ({ program }) => (program === '/clean' ? 'exit' : 'well');
    };
    const at = await AmfCluster.of(ONE, { prepare });
    at.process('C1').exit(1);
    await at.quiet();
    expect((await at.unit('U1')).presence).to.equal('TERMINATION_FAILED');
  });
});
