import { expect } from 'chai';
import { runDurable } from '../sim/mutations/durable-run.js';
import { times } from '../support/effort.js';

describe('durable replication under faults', () => {
  for (let seed = 1; seed <= times(256); seed++) {
    it(`holds its properties with seed ${seed}`, async () => {
      expect((await runDurable(seed)).violations).to.deep.equal([]);
    });
  }
});
