import { expect } from 'chai';
import { STACK_EPISODES, runStacks } from './stack-run.js';
import { seeds } from '../../support/effort.js';

describe('AMF: a stack of resources', function () {
  this.timeout(120_000);

  for (const seed of seeds(64, [...STACK_EPISODES.keys(), 21])) {
    it(`keeps the common rules: ${STACK_EPISODES[seed % STACK_EPISODES.length]}, with seed ${seed}`, async () => {
      expect((await runStacks(seed)).violations.slice(0, 3)).to.deep.equal([]);
    });
  }
});
