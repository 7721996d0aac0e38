import { expect } from 'chai';
import { runJoin } from './join-run.js';
import { seeds } from '../../support/effort.js';

describe('a join of a service with a large state', () => {
  for (const seed of seeds(144)) {
    it(`stops only the joining node (seed ${seed})`, async () => {
      expect((await runJoin(seed)).violations).to.deep.equal([]);
    });
  }
});
