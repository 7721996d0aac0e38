import { expect } from 'chai';
import { EPISODES, runCausalEpisode } from './causal-episodes.js';
import { runCausal } from './causal-run.js';
import { fewSeeds } from '../../support/effort.js';

describe('the causal order across services', () => {
  for (const [at, name] of EPISODES.entries()) {
    it(`holds in the episode ${name}`, async () => {
      expect((await runCausalEpisode(at + 1)).violations).to.deep.equal([]);
    });
  }

  for (const seed of fewSeeds(128)) {
    it(`holds with seed ${seed}`, async () => {
      expect((await runCausal(seed)).violations.slice(0, 3)).to.deep.equal([]);
    });
  }
});
