import { expect } from 'chai';
import { runEvents } from '../../sim/mutations/event-run.js';
import { times } from '../../support/effort.js';

const SEEDS = times(48);

describe('EVT: more events than a program takes', function () {
  this.timeout(120_000);

  it(`are lost with a notice for each burst, in ${SEEDS} clusters`, async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      expect((await runEvents(seed)).violations, `seed ${seed}`).to.deep.equal([]);
    }
  });
});
