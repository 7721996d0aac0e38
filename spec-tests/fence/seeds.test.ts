import { expect } from 'chai';
import { runFence } from '../sim/mutations/fence-run.js';
import { runWatchdog } from '../sim/mutations/watchdog-run.js';
import { times } from '../support/effort.js';

describe('fence: whole clusters under faults', () => {
  for (let seed = 1; seed <= times(32); seed++) {
    it(`hold their properties with seed ${seed}`, async () => {
      expect((await runFence(seed)).violations).to.deep.equal([]);
    });
  }
  for (let seed = 1; seed <= times(32); seed++) {
    it(`hold their properties with watchdogs and seed ${seed}`, async () => {
      expect((await runWatchdog(seed)).violations).to.deep.equal([]);
    });
  }
});
