import { expect } from 'chai';
import { runDefined } from './defined-run.js';
import { runExecutor } from './executor-run.js';
import { runHandlers } from './handlers-run.js';
import { seeds } from '../../../../support/effort.js';

describe('a defined service under faults and a rolling upgrade', () => {
  // With the first seed, a new epoch drops the announcements of several timers.
  for (const seed of [5_694_104, ...seeds(48)]) {
    it(`keeps its promises with seed ${seed}`, async () => {
      expect((await runDefined(seed)).violations).to.deep.equal([]);
    });
  }
});

describe("a defined service's executor, with one distant node", () => {
  for (const seed of seeds(9)) {
    it(`is near a quorum, and keeps its long work, with seed ${seed}`, async () => {
      expect((await runExecutor(seed)).violations).to.deep.equal([]);
    });
  }
});

describe('a defined service whose handlers are slow, hang and exit', () => {
  for (const seed of seeds(48)) {
    it(`keeps its promises with seed ${seed}`, async () => {
      expect((await runHandlers(seed)).violations).to.deep.equal([]);
    });
  }
});
