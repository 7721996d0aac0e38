import { expect } from 'chai';
import { runFenceRace } from '../sim/mutations/fence-race-run.js';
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
  // With seed 131, a command is completed after the nodes have merged.
  for (const seed of new Set([131, ...Array.from({ length: times(256) }, (_, at) => at + 1)])) {
    it(`keep exactly one side of a split with seed ${seed}`, async () => {
      expect((await runFenceRace(seed)).violations).to.deep.equal([]);
    });
  }
});
