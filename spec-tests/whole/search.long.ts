// @simulation
// @minutes 20
// @parts 2
import { expect } from 'chai';
import { RUN_SEED, range } from '../support/effort.js';
import { runWhole } from './generator.js';

const HISTORIES = 100;
/** The only node that returns lacks the latest applications, so the work waits for `accept-loss`. */
const LEFT_BEHIND = 119;
/** A kill and a graceful stop leave one node, which lacks the latest state in memory. */
const MEMORY_LOST = 700207;

describe('the whole product keeps its promises', function () {
  this.timeout(1_500_000);

  for (const seed of new Set([
    ...range(1, HISTORIES),
    LEFT_BEHIND,
    MEMORY_LOST,
    ...range(HISTORIES + RUN_SEED, HISTORIES),
  ])) {
    it(`in the random history of seed ${seed}`, async () => {
      expect((await runWhole(seed)).violations).to.deep.equal([]);
    });
  }
});
