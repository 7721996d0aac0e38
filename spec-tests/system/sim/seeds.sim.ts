import { readdirSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { hunt } from '../../support/sim/command/lanes.js';
import type { SeedReport } from '../../support/sim/command/worker.js';
import { readPlan } from '../../support/sim/plan-file.js';
import { runPlan } from '../../support/sim/run.js';
import { RUN_SEED, freshSeeds, times } from '../../support/effort.js';

const SEEDS = times(125);
const PLANS = new URL('./plans/', import.meta.url);

describe('sim: seeds', function () {
  // A busy machine takes several times as long as a quiet one.
  this.timeout(600_000);

  for (const [from, count] of [
    [1, SEEDS],
    [RUN_SEED, freshSeeds(SEEDS).length],
  ] as const) {
    if (count === 0) continue;
    it(`seeds ${from} to ${from + count - 1} break no property`, async () => {
      const reports: SeedReport[] = [];
      await hunt({ from, seeds: count, jobs: 2, isOver: () => false, onReport: (report) => reports.push(report) });
      expect(reports).to.have.length(count);
      const broken = reports.filter(({ violations }) => violations.length > 0);
      const told = broken.map(({ seed, violations }) => `npm run search -- sim --seed ${seed}: ${violations[0]!.text}`);
      expect(told).to.deep.equal([]);
    });
  }

  // Runs that found a mistake once, shrunk: they do not change with the generator, as seeds do.
  for (const file of readdirSync(PLANS)) {
    it(`${file.replace('.json', '').replaceAll('-', ' ')}: not again`, async () => {
      const { violations } = await runPlan(readPlan(readFileSync(new URL(file, PLANS), 'utf8')));
      expect(violations).to.deep.equal([]);
    });
  }
});
