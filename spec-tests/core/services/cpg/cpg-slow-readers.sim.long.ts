import { expect } from 'chai';
import { EPISODES, runReaders } from './readers-run.js';
import { seeds } from '../../../support/effort.js';

describe('a flooded group with slow readers (docs/reference/node/slow-readers.md)', function () {
  this.timeout(600_000);

  EPISODES.forEach((episode, index) => {
    it(`keeps B1 to B10 in the episode ${episode}`, async () => {
      for (const round of seeds(12)) {
        const seed = index + (round - 1) * EPISODES.length;
        const { violations } = await runReaders(seed);
        expect(violations.slice(0, 3), `seed ${seed}`).to.deep.equal([]);
      }
    });
  });
});
