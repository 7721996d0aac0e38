import { expect } from 'chai';
import { runAmfStore } from './amf-store-run.js';
import { LONG, RUN_SEED, range } from '../../support/effort.js';

describe('AMF: the stored configuration and locks', function () {
  this.timeout(120_000);
  for (const seed of range(RUN_SEED, LONG ? 50 : 3)) {
    it(`survive concurrent edits and restarts, and give way to an edited file (seed ${seed})`, async () => {
      expect((await runAmfStore(seed)).violations).to.deep.equal([]);
    });
  }
});
