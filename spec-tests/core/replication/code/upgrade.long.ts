import { expect } from 'chai';
import { runWithFaults } from 'chorale/testing';
import { runFailingDeployment } from './failure-run.js';
import { LedgerClient, SERVICE, ledger } from './ledger.js';
import { runUpgrades } from './upgrade-run.js';

describe('upgrades of a plugin under faults', function () {
  this.timeout(120_000);
  for (let seed = 2; seed <= 13; seed++) it(`lose no update with seed ${seed}`, () => runUpgrades(seed));
  for (let seed = 0; seed < 40; seed++)
    it(`keep every result if the new code may fail, with seed ${seed}`, () => runFailingDeployment(seed));

  it('are made by a workload', async () => {
    const [first, second] = [ledger('session', 1), ledger('session', 2)];
    await runWithFaults({
      seeds: 1,
      async workload({ nodeId }, { deploy, rollback, program, sleep }) {
        if (nodeId !== 1) return;
        const client = new LedgerClient('session', program);
        for (const change of [() => deploy(first), () => deploy(second), () => rollback(SERVICE.name)]) {
          await change();
          while (!(await client.add('entry').catch(() => client.hasSent))) await sleep(100);
        }
        expect((await client.list()).map(([, version]) => version)).to.deep.equal([1, 2, 1]);
      },
    });
  });
});
