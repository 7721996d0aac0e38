// @simulation
// @minutes 3
import { expect } from 'chai';
import { runDeployment } from '../sim/mutations/deployment-run.js';
import { seeds } from '../support/effort.js';

describe('deployments under faults', () => {
  for (const seed of seeds(64)) {
    it(`keep their promises with seed ${seed}`, async () => {
      expect((await runDeployment(seed)).violations).to.deep.equal([]);
    });
  }
});
