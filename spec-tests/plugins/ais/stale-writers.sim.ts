import { expect } from 'chai';
import { COMBINATIONS, runStaleWriter } from './stale-writer-run.js';
import { seeds } from '../../support/effort.js';

describe('old handles of the SA Forum services with ais.require_quorum', () => {
  for (const seed of seeds(16 * COMBINATIONS)) {
    it(`write nothing after their node was left out or their lock was lost (seed ${seed})`, async () => {
      expect((await runStaleWriter(seed)).violations).to.deep.equal([]);
    });
  }
});
