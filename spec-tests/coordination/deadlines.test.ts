// @simulation
// @minutes 2
import { expect } from 'chai';
import { PROCEDURES, runDeadlines } from '../sim/mutations/deadline-run.js';
import { seeds } from '../support/effort.js';

describe('deadlines', () => {
  for (const seed of seeds(16 * PROCEDURES.length)) {
    it(`are on time after ${PROCEDURES[seed % PROCEDURES.length]}, with seed ${seed}`, async () => {
      expect((await runDeadlines(seed)).violations).to.deep.equal([]);
    });
  }
});
