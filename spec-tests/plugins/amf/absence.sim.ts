import { expect } from 'chai';
import { LONG, RUN_SEED, range } from '../../support/effort.js';
import { ABSENCES, runAbsence } from './absence-run.js';

describe('AMF: a node that starts without its peer', function () {
  this.timeout(120_000);
  for (const seed of range(RUN_SEED + 1, ABSENCES.length * (LONG ? 10 : 1))) {
    const [rule, ending, remedy] = ABSENCES[(seed - 1) % ABSENCES.length]!;
    it(`${remedy ? `waits for ${remedy}` : 'does not wait'} if it ${ending} (${rule}, seed ${seed})`, async () => {
      expect((await runAbsence(seed)).violations).to.deep.equal([]);
    });
  }
});
