import { expect } from 'chai';
import { drainAndRestart } from './procedures.js';
import { cellOf } from './simulated/known-faults.js';
import { runCell, type Scenario } from './simulated/run.js';
import { CATCH_UP_MS } from './simulated/slow-transfers.js';

/** With a quick catch-up, every procedure would pass without its waits. */
describe('the model of the simulated procedures', () => {
  for (const slow of ['map', 'checkpoint'] as const) {
    it(`takes 30 s to transfer the ${slow}`, async () => {
      const run: Scenario['run'] = async (operator) => {
        await operator.stop(2);
        await operator.start(2);
        const began = operator.cluster.now;
        await operator.awaitCheck(2);
        expect(operator.cluster.now - began).to.be.within(CATCH_UP_MS - 1000, CATCH_UP_MS + 3000);
      };
      const cell = cellOf('rolling restart', 2, 'auto_tie_breaker', { slow, scenario: { name: 'one restart', run } });
      expect((await runCell(cell)).violations).to.deep.equal([]);
    });
  }

  it('changes the boot id in a planned reboot', async () => {
    const run: Scenario['run'] = async (operator) => {
      const bootId = () => operator.cluster.host(2).machine.readFile('/proc/sys/kernel/random/boot_id');
      const before = bootId();
      await drainAndRestart(operator, 2);
      expect(bootId()).to.not.equal(before);
    };
    const cell = cellOf('rolling restart', 2, 'auto_tie_breaker', { scenario: { name: 'one reboot', run } });
    expect((await runCell(cell)).violations).to.deep.equal([]);
  });
});
