import { expect } from 'chai';
import { runReplica } from './replica-run.js';
import { seeds } from '../../../../support/effort.js';

describe('deployed services under each quorum rule', () => {
  for (const seed of seeds(16)) {
    it(`serve wherever the map does, and leave nothing in memory, with seed ${seed}`, async () => {
      expect((await runReplica(seed)).violations).to.deep.equal([]);
    });
  }
});
