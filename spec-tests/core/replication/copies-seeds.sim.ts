import { expect } from 'chai';
import { seeds } from '../../support/effort.js';
import { runCopies } from './copies-run.js';

describe('the copies of a state in memory', () => {
  for (const seed of seeds(192)) {
    it(`stop when they differ, and are repaired, with seed ${seed}`, async () => {
      expect((await runCopies(seed)).violations).to.deep.equal([]);
    });
  }
});
