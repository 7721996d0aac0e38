import { expect } from 'chai';
import { EPISODES, runReaders } from '../sim/mutations/readers-run.js';
import { times } from '../support/effort.js';

describe('a flooded group with slow readers (docs/operating/tuning.md)', function () {
  this.timeout(600_000);

  EPISODES.forEach((episode, index) => {
    it(`keeps B1 to B7 in the episode ${episode}`, async () => {
      for (let round = 0; round < times(12); round++) {
        const seed = index + round * EPISODES.length;
        const { violations } = await runReaders(seed);
        expect(violations.slice(0, 3), `seed ${seed}`).to.deep.equal([]);
      }
    });
  });
});
