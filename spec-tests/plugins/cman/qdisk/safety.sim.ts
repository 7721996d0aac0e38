import { expect } from 'chai';
import { seeds } from '../../../support/effort.js';
import { runWithFaults, type Findings } from './faults.js';
import { DEFAULT_RULES, type DiskCluster } from './simulated-cluster.js';

/** cman does not end the votes by itself for a minute: all hangs on what keepers tell it. */
const OPTIONS = { pollMs: 60_000, ringMs: 1000 };
/** The ring notices that it is cut, then everybody at the disk. */
const MAX_ON_TWO_SIDES_MS = 1100 + DEFAULT_RULES.tko * DEFAULT_RULES.intervalMs;
const isSafe = ({ twoMasters, twoSides }: Findings): boolean => twoMasters === 0 && twoSides <= MAX_ON_TWO_SIDES_MS;

describe('qdisk: under any faults', () => {
  const SEEDS = seeds(400);

  it('the votes never count for two masters, and on two sides of a cut ring only until it is noticed', async () => {
    let wins = 0;
    for (const seed of SEEDS) {
      const findings = await runWithFaults(seed, OPTIONS);
      expect(isSafe(findings), `seed ${seed}: ${JSON.stringify(findings)}`).to.equal(true);
      wins += findings.wins;
    }
    expect(wins).to.be.greaterThan(2 * SEEDS.length);
  });

  /** What would break that promise, and has to be found. */
  const mistakes: Readonly<Record<string, (cluster: DiskCluster) => void>> = {
    'the loss of the votes were not told at once': ({ nodes }) => {
      for (const { cman } of nodes) cman.isDeafToNo = true;
    },
    'a node took more time than the others give it': ({ nodes }) => {
      nodes[0]!.ownRules = { tko: 15 };
    },
  };
  for (const [mistake, make] of Object.entries(mistakes)) {
    it(`they would if ${mistake}`, async () => {
      for (let seed = 1; seed <= 200; seed++) if (!isSafe(await runWithFaults(seed, OPTIONS, make))) return;
      expect.fail('no seed finds it');
    });
  }
});
