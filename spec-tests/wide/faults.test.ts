import { expect } from 'chai';
import { runRings } from '../sim/mutations/rings-run.js';
import { times } from '../support/effort.js';

describe('wide groups under random faults', function () {
  this.timeout(120_000);

  // Seed 237 merges a ring whose sides have ordered the same batches differently.
  for (const seed of [237, ...Array.from({ length: times(16) }, (_, at) => at + 2)]) {
    it(`keep W1 to W7 with seed ${seed}`, async () => {
      expect((await runRings(seed)).violations).to.deep.equal([]);
    });
  }
});
