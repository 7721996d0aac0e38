import { expect } from 'chai';
import { LONG } from '../support/effort.js';
import { knownSeeds } from './mutations/known-seeds.js';
import { mutatedSource } from './mutations/patch.js';
import { searchAll } from './mutations/search.js';
import { mutations } from './mutations/table.js';

/** Seeds tried for a mutation that the known seed does not show any more; `npm run mutations` tries more. */
const MOST = 60;
/** The long tests run every mutation. Other runs take a sample that is spread over the table. */
const STEP = LONG ? 1 : 64;

describe('the checker', function () {
  // All take three minutes on two quiet processors: a process and two runs for each.
  this.timeout(1_500_000);

  it('is held against at least 25 mutations that still fit the code, each with a name of its own', () => {
    expect(mutations.length).to.be.at.least(25);
    expect(new Set(mutations.map(({ id }) => id)).size).to.equal(mutations.length);
    for (const mutation of mutations) mutatedSource(mutation);
  });

  it('knows a seed for each', () => {
    expect(Object.keys(knownSeeds())).to.deep.equal(mutations.map(({ id }) => id));
  });

  it(`finds ${LONG ? 'every mutation' : 'a sample of the mutations'} of the protocol`, async () => {
    const wanted = mutations.filter((_, i) => i % STEP === 0);
    const verdicts = await searchAll(wanted, { from: 1, most: MOST, known: true });
    const again = verdicts.filter(({ runs }) => runs > 1).map(({ mutation, runs }) => `${mutation.id} (${runs} seeds)`);
    if (again.length > 0)
      console.log(`      not by the known seed, npm run mutations -- --record: ${again.join(', ')}`);
    const survivors = verdicts.filter(({ caught }) => caught === undefined).map(({ mutation }) => mutation.id);
    expect(survivors).to.deep.equal([]);
  });
});
