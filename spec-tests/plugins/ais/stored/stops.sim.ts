import { expect } from 'chai';
import { seeds } from '../../../support/effort.js';
import { runStops } from './stops-run.js';

describe('CKPT under random stops, starts, unloads and faults', () => {
  for (const seed of seeds(64, [162])) {
    it(`keeps its latest state (seed ${seed})`, async () => {
      expect((await runStops(seed)).violations).to.deep.equal([]);
    });
  }
});
