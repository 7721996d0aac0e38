import { expect } from 'chai';
import { runEvents } from './event-run.js';
import { seeds } from '../../support/effort.js';

const SEEDS = seeds(48);

describe('EVT: more events than a program takes', function () {
  this.timeout(120_000);

  it(`are lost with a notice for each burst, in ${SEEDS.length} clusters`, async () => {
    for (const seed of SEEDS) {
      expect((await runEvents(seed)).violations, `seed ${seed}`).to.deep.equal([]);
    }
  });
});
