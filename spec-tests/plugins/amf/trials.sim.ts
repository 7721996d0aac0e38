import { expect } from 'chai';
import { TRIAL_EPISODES, runTrials } from './trial-run.js';
import { seeds } from '../../support/effort.js';

describe('AMF: the first start of a definition', function () {
  this.timeout(120_000);
  for (const seed of seeds(48, [...TRIAL_EPISODES.keys()])) {
    it(`keeps its promises: ${TRIAL_EPISODES[seed % TRIAL_EPISODES.length]}, with seed ${seed}`, async () => {
      expect((await runTrials(seed)).violations).to.deep.equal([]);
    });
  }
});
