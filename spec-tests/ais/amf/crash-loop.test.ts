import { expect } from 'chai';
import { AdminOperation } from '../../../plugins/amf/index.js';
import { AmfCluster, unit } from './cluster.js';

const ONE = { components: { C1: { types: ['T1'] } }, instances: { S: { group: 'G', work: { X1: { type: 'T1' } } } } };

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
