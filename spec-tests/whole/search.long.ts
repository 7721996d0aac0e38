// @simulation
// @minutes 20
// @parts 2
import { expect } from 'chai';
import { RUN_SEED, range } from '../support/effort.js';
import { runWhole } from './generator.js';

const HISTORIES = 100;

describe('the whole product keeps its promises', function () {
  this.timeout(1_500_000);

  for (const seed of [...range(1, HISTORIES), ...range(HISTORIES + RUN_SEED, HISTORIES)]) {
    it(`in the random history of seed ${seed}`, async () => {
      expect((await runWhole(seed)).violations).to.deep.equal([]);
    });
  }
});
