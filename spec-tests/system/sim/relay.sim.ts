import { expect } from 'chai';
import { seeds } from '../../support/effort.js';
import { RELAY_KINDS } from '../../support/sim/failover.js';
import { generatePlan } from '../../support/sim/generate.js';
import { without } from '../../support/sim/plan.js';
import { runPlan, runSeed } from '../../support/sim/run.js';

const PINNED_SEEDS = { paths: [30], relays: [], connectivity: [69, 77] };

describe('sim: the relay', function () {
  this.timeout(600_000);

  for (const failover of RELAY_KINDS) {
    it(`${failover}: breaks no property`, async () => {
      for (const seed of seeds(32, PINNED_SEEDS[failover]))
        expect((await runSeed(seed, { failover })).violations, `seed ${seed}`).to.deep.equal([]);
    });
  }

  it('breaks no property under all other faults, also if one node lacks it', async () => {
    for (const seed of seeds(16)) {
      // With the relay, a lasting one-way cut excludes nobody.
      const plan = without(generatePlan(seed, { links: true, nodes: 4, byzantine: false }), 'unheard');
      const relay = seed % 4 === 0 ? [0, 1, 2] : [0, 1, 2, 3];
      const { violations } = await runPlan({ ...plan, ...(plan.links && { links: { ...plan.links, relay } }) });
      expect(violations, `seed ${seed}`).to.deep.equal([]);
    }
  });
});
