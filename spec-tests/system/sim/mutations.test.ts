// @simulation
// @minutes 32
// @parts 4
import { expect } from 'chai';
import { LONG } from '../../support/effort.js';
import { knownSeeds } from '../../support/mutations/known-seeds.js';
import { affectedBy } from '../../support/mutations/mutation.js';
import { mutatedSource } from '../../support/mutations/patch.js';
import { Control, searchAll } from '../../support/mutations/search.js';
import { catalogs, mutations } from '../../support/mutations/table.js';

/** Seeds tried for a mutation that the known seed does not show any more; `npm run mutations` tries more. */
const MAX_SEEDS = 60;

/** CI has time for the first mutation of every fourth catalog. */
const SAMPLE_EVERY = 4;

/** `npm run verify` asks for all mutations of a changed source or catalog. */
const CHANGED = process.env['CHORALE_MUTATED_FILE'];

describe('the checker', function () {
  this.timeout(1_500_000);
  const control = new Control();
  after(() => control.stop());

  it('is held against at least 25 mutations that still fit the code, each with a name of its own', () => {
    expect(mutations.length).to.be.at.least(25);
    expect(new Set(mutations.map(({ id }) => id)).size).to.equal(mutations.length);
    for (const mutation of mutations) mutatedSource(mutation);
  });

  it('has one recorded seed for the name of each, and for no other name', () => {
    expect(Object.keys(knownSeeds())).to.have.members(mutations.map(({ id }) => id));
  });

  for (const [at, [subsystem, catalog]] of [...catalogs].entries()) {
    const count = LONG ? Infinity : Number(at % SAMPLE_EVERY === 0);
    const wanted = CHANGED === undefined ? catalog.slice(0, count) : affectedBy(CHANGED, subsystem, catalog);
    if (wanted.length === 0) continue;
    it(`finds ${wanted.length} of the ${catalog.length} mutations of ${subsystem}`, async () => {
      const verdicts = await searchAll(wanted, {
        from: 1,
        most: MAX_SEEDS,
        known: true,
        control,
      });
      for (const { mutation, caught, runs } of verdicts)
        if (caught !== undefined && runs > 1) console.log(`Update known-seeds.json: "${mutation.id}": ${caught.seed}`);
      const survivors = verdicts.filter(({ caught }) => caught === undefined).map(({ mutation }) => mutation.id);
      expect(survivors).to.deep.equal([]);
    });
  }
});
