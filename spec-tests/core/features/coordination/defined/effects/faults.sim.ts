import { expect } from 'chai';
import { runEffects } from './effects-run.js';
import { seeds } from '../../../../../support/effort.js';

describe('effects under faults', () => {
  for (const seed of seeds(32)) {
    it(`keep their promises with seed ${seed}`, async () => {
      expect((await runEffects(seed)).violations).to.deep.equal([]);
    });
  }
});
