import { expect } from 'chai';
import { runDeployment } from './deployment-run.js';
import { fewSeeds } from '../../../../support/effort.js';

describe('deployments under faults', () => {
  // With seed 6, a lower version is proposed just after the commit of a higher one.
  for (const seed of fewSeeds(64, [6])) {
    it(`keep their promises with seed ${seed}`, async () => {
      expect((await runDeployment(seed)).violations).to.deep.equal([]);
    });
  }
});
