import { expect } from 'chai';
import { runResize } from '../sim/mutations/resize-run.js';
import { times } from '../support/effort.js';

describe('a simulated cluster that grows and shrinks by restarts', () => {
  for (let seed = 1; seed <= times(64); seed++) {
    it(`keeps its state, and needs a majority of its list: seed ${seed}`, async () => {
      expect((await runResize(seed)).violations).to.deep.equal([]);
    });
  }
});
