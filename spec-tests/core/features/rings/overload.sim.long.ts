import { expect } from 'chai';
import { generatePlan } from '../../../support/sim/generate.js';
import type { Plan } from '../../../support/sim/plan.js';
import { runPlan } from '../../../support/sim/run.js';
import { runOverload, violationsOf, type Overload } from '../rings/backbone/overload.js';
import { crashAfterLoss, sharedRecovery } from '../../../support/sim/plan-changes.js';
import { seeds } from '../../../support/effort.js';

const RECOVERY_SEEDS = 100;

const OVERLOADS: readonly Overload[] = [
  { sites: 3, megabits: 2, queueMs: 200, cutOff: 5 },
  { sites: 3, megabits: 2, queueMs: 50, oneWayMs: 0.5 },
  { sites: 5, megabits: 2, queueMs: 20, seconds: 15 },
  { sites: 5, megabits: 2, queueMs: 1000 },
  { sites: 3, megabits: 5, queueMs: 50, bytes: 100 },
  { sites: 3, megabits: 5, queueMs: 50, bytes: 100_000 },
  { sites: 3, megabits: 5, queueMs: 200, cutOff: 4 },
  { sites: 4, megabits: 5, queueMs: 50, limitsAll: true },
  { sites: 5, megabits: 5, queueMs: 1000, senders: [9] },
  { sites: 3, megabits: 10, queueMs: 50, loss: 0.03 },
  { sites: 3, megabits: 10, queueMs: 200, senders: [1, 2, 3, 4, 5, 6] },
  { sites: 3, megabits: 20, queueMs: 2, oneWayMs: 0.2 },
  { sites: 3, megabits: 20, queueMs: 5 },
  { sites: 3, megabits: 20, queueMs: 200 },
  { sites: 2, megabits: 100, queueMs: 5, bytes: 8000, seconds: 3 },
  { sites: 5, megabits: 100, queueMs: 200, bytes: 8000, seconds: 3, senders: [1] },
];

async function brokenBy(plan: Plan): Promise<string[]> {
  return (await runPlan(sharedRecovery(plan))).violations.map(({ property }) => property);
}

describe('simulated sites with overloaded lines', function () {
  this.timeout(0);

  for (const overload of OVERLOADS) {
    it(`keep C1 to C4: ${JSON.stringify(overload)}`, () => {
      const result = runOverload(overload);
      console.log(
        `${JSON.stringify(overload)}: ${result.share.toFixed(2)} of the rate, ${result.dropped.toFixed(2)} dropped`,
      );
      expect(violationsOf(result)).to.deep.equal([]);
    });
  }

  it('lose only throughput if the queue of a line holds a single packet', () => {
    // Four senders collide in that queue at any rate, and the order advances in bursts that are seconds apart.
    const result = runOverload({ sites: 5, megabits: 2, queueMs: 5, seconds: 30 });
    expect(violationsOf(result, { minShare: 0.4, maxDropped: 0.25 })).to.deep.equal([]);
  });

  it("keep extended virtual synchrony with the backbone's shared recovery", async () => {
    for (const seed of seeds(RECOVERY_SEEDS)) {
      expect(await brokenBy(generatePlan(seed)), `seed ${seed}`).to.deep.equal([]);
    }
  });

  it('recover the messages that only some members have from a crashed one', async () => {
    for (const seed of seeds(RECOVERY_SEEDS / 20)) {
      const plan = generatePlan(seed, { nodes: 4, links: false, byzantine: false, faultsMs: 10_000 });
      expect(await brokenBy(crashAfterLoss(plan)), `seed ${seed}`).to.deep.equal([]);
    }
  });
});
