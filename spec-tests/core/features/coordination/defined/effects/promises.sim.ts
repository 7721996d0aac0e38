import { expect } from 'chai';
import { EFFECT_SCENARIOS, runEffectPromises } from './effect-promises-run.js';
import { seeds } from '../../../../../support/effort.js';

describe('the effects of a deployed service', () => {
  for (const round of seeds(16)) {
    EFFECT_SCENARIOS.forEach(({ name }, at) => {
      const seed = round * EFFECT_SCENARIOS.length + at + 1;
      it(`keep their promises in the scenario ${name}, with seed ${seed}`, async () => {
        expect((await runEffectPromises(seed)).violations).to.deep.equal([]);
      });
    });
  }
});
