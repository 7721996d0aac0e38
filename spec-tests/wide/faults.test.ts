import { expect } from 'chai';
import { runRings } from '../sim/mutations/rings-run.js';
import { times } from '../support/effort.js';

describe('wide groups under random faults', function () {
  this.timeout(120_000);

  for (let seed = 1; seed <= times(16) + 1; seed++) {
    it(`keep W1 to W7 with seed ${seed}`, async () => {
      expect((await runRings(seed)).violations).to.deep.equal([]);
    });
  }
});
