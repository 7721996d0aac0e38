import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { AdminOperation, RecommendedRecovery } from '../../../plugins/amf/index.js';
import { runApplications } from './application-run.js';
import { fewSeeds } from '../../support/effort.js';
import { AmfCluster } from './cluster.js';

describe('AMF: whole clusters under faults', function () {
  this.timeout(600_000);

  it('one node does all by itself', async () => {
    const at = await AmfCluster.of({ units: 1 });
    expect(at.process('C1').words).to.deep.equal(['ACTIVE X1']);
  });

  it("a command's timeout does not include the wait for the process helper", async () => {
    const prepare = ({ machines }: AmfCluster): void => void (machines.get(1)!.dyingMs = () => 200);
    const at = await AmfCluster.of({ units: 1, component: { cleanupTimeout: 100 } }, { prepare });
    expect(at.process('C1').words).to.deep.equal(['ACTIVE X1']);
  });

  it('a node that begins again is waited for until its last process is gone', async () => {
    const at = await AmfCluster.of();
    const last = at.process('C1');
    at.machines.get(1)!.dyingMs = () => 50;
    const next = at.process('C1', 'U2');
    const wasAlone: boolean[] = [];
    next.answers = () => {
      wasAlone.push(!last.process.running);
      return 'OK';
    };
    await at.outcome(() => at.amf.componentErrorReport(last.name, 0n, RecommendedRecovery.NODE_FAILFAST));
    await at.quiet(1000);
    expect(next.words.at(-1)).to.equal('ACTIVE all');
    expect(wasAlone[0]).to.equal(true);
  });

  it('an operation that only a repair can allow is refused with that remedy', async () => {
    const at = await AmfCluster.of();
    // The restart's cleanup works. Its instantiation fails, and so does the cleanup after that.
    let commands = 0;
    at.machines.get(1)!.behaves = () => (++commands === 1 ? 'well' : 'exit');
    await at.outcome(() =>
      at.amf.componentErrorReport(at.process('C1').name, 0n, RecommendedRecovery.COMPONENT_RESTART),
    );
    await at.quiet(5000);
    const [failed, standby] = [(await at.unit('U1')).name, (await at.unit('U2')).name];
    await rejects(at.administer(AdminOperation.LOCK, standby), {
      spec: 'SA_AIS_ERR_TRY_AGAIN',
      message: new RegExp(`chorale amf repaired ${failed}$`),
    });
    at.machines.get(1)!.behaves = () => 'well';
    await at.administer(AdminOperation.REPAIRED, failed);
    await at.administer(AdminOperation.LOCK, standby);
  });

  // With seed 2773291, one SU is locked while another has failed to terminate.
  // With seeds 32 and 106, an application starts while the members' histories differ.
  for (const seed of fewSeeds(240, [2773291, 32, 106])) {
    it(`work has one owner at a time, and in the end all is done, with seed ${seed}`, async () => {
      expect((await runApplications(seed)).violations.slice(0, 3)).to.deep.equal([]);
    });
  }
});
