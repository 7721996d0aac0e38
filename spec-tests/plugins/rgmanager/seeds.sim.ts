import { expect } from 'chai';
import { runManager } from './rgmanager-run.js';
import { seeds } from '../../support/effort.js';

describe('rgmanager: whole clusters under faults', () => {
  for (const seed of seeds(32, [24])) {
    it(`hold their properties with seed ${seed}`, async () => {
      expect((await runManager(seed)).violations).to.deep.equal([]);
    });
  }
});
