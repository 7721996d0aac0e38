import { expect } from 'chai';
import { runDurable } from './durable-run.js';
import { seeds } from '../../../support/effort.js';

describe('durable replication under faults', () => {
  for (const seed of seeds(256)) {
    it(`holds its properties with seed ${seed}`, async () => {
      expect((await runDurable(seed)).violations).to.deep.equal([]);
    });
  }
});
