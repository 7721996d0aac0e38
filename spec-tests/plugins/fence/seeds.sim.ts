import { expect } from 'chai';
import { runFenceRace } from './fence-race-run.js';
import { runFence } from './fence-run.js';
import { runWatchdog } from './watchdog-run.js';
import { seeds } from '../../support/effort.js';
import { runLoneStart } from './lone-start-run.js';

describe('fence: whole clusters under faults', () => {
  for (const seed of seeds(32)) {
    it(`hold their properties with seed ${seed}`, async () => {
      expect((await runFence(seed)).violations).to.deep.equal([]);
    });
  }
  for (const seed of seeds(32)) {
    it(`hold their properties with watchdogs and seed ${seed}`, async () => {
      expect((await runWatchdog(seed)).violations).to.deep.equal([]);
    });
  }
  for (const seed of seeds(144)) {
    it(`spare the running peers of restarted nodes with seed ${seed}`, async () => {
      expect((await runLoneStart(seed)).violations).to.deep.equal([]);
    });
  }
  // With seed 131, a command is completed after the nodes have merged. With 195, one of two separate devices hangs.
  for (const seed of seeds(256, [131, 195])) {
    it(`keep exactly one side of a split with seed ${seed}`, async () => {
      expect((await runFenceRace(seed)).violations).to.deep.equal([]);
    });
  }
});
