import { expect } from 'chai';
import { runResize } from './resize-run.js';
import { seeds } from '../../../support/effort.js';

describe('a simulated cluster that grows and shrinks by restarts', () => {
  for (const seed of seeds(64)) {
    it(`keeps its state, and needs a majority of its list: seed ${seed}`, async () => {
      expect((await runResize(seed)).violations).to.deep.equal([]);
    });
  }
});
