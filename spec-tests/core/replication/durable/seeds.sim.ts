import { expect } from 'chai';
import { runDurable } from './durable-run.js';
import { fewSeeds } from '../../../support/effort.js';

describe('durable replication under faults', () => {
  for (const seed of fewSeeds(256)) {
    it(`holds its properties with seed ${seed}`, async () => {
      expect((await runDurable(seed)).violations).to.deep.equal([]);
    });
  }
});
