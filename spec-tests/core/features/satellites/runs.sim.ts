import { expect } from 'chai';
import { runGroups } from './group-run.js';
import { runSatellites } from './satellite-run.js';
import { runSlowSatellite } from './slow-satellite-run.js';
import { seeds, times } from '../../../support/effort.js';

/** Of seeds that once showed a mistake: a merge of sides of which one had given a satellite up, and a node that had forgotten. */
const OLD_MISTAKES = [129, 142];

const GROUP_SEEDS = seeds(64);
const SLOW_SEEDS = seeds(16);

describe('satellites: whole clusters under faults', function () {
  this.timeout(600_000);

  it(`in ${times(64)} clusters nobody is given up who counts on quorum, and in the end all have quorate parents`, async () => {
    for (const seed of seeds(64, OLD_MISTAKES)) {
      const { violations } = await runSatellites(seed);
      expect(violations.slice(0, 3), `seed ${seed}`).to.deep.equal([]);
    }
  });

  it(`in ${GROUP_SEEDS.length} clusters programs in groups go through one order, whatever becomes of parents`, async () => {
    const checks = { strict: 0, relaxed: 0, partitioned: 0 };
    for (const seed of GROUP_SEEDS) {
      const { violations, orderCheck } = await runGroups(seed);
      expect(violations.slice(0, 3), `seed ${seed}`).to.deep.equal([]);
      checks[orderCheck]++;
    }
    // Otherwise a bug that breaks rings up would switch the check off.
    expect(checks.strict, `runs with the strict order check: ${JSON.stringify(checks)}`).to.be.above(
      3 * checks.relaxed,
    );
  });

  it(`in ${SLOW_SEEDS.length} clusters nobody hears anything later because a satellite does not read, and little waits for that`, async () => {
    for (const seed of SLOW_SEEDS) {
      const { violations } = await runSlowSatellite(seed);
      expect(violations.slice(0, 3), `seed ${seed}`).to.deep.equal([]);
    }
  });
});
