import { expect } from 'chai';
import { runManager } from '../sim/mutations/rgmanager-run.js';
import { times } from '../support/effort.js';

describe('rgmanager: whole clusters under faults', () => {
  for (let seed = 1; seed <= times(32); seed++) {
    it(`hold their properties with seed ${seed}`, async () => {
      expect((await runManager(seed)).violations).to.deep.equal([]);
    });
  }
});
