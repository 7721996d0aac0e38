import { expect } from 'chai';
import { seeds } from '../../../support/effort.js';
import { runConfdb } from './run.js';

describe('confdb with writers on all nodes', () => {
  for (const seed of seeds(16))
    it(`keeps its promises with seed ${seed}`, async () => {
      expect((await runConfdb(seed)).violations).to.deep.equal([]);
    });
});
