import { expect } from 'chai';
import { runRestarts } from './restart-run.js';
import { RUN_SEED } from '../../support/effort.js';

/** RESTART_SEED: run only this one; RESTART_SEEDS: so many. */
const { RESTART_SEED, RESTART_SEEDS = '6' } = process.env;
const drawn = RUN_SEED;
const SEEDS =
  RESTART_SEED === undefined
    ? [drawn, ...Array.from({ length: Number(RESTART_SEEDS) }, (_, i) => i + 1)]
    : [Number(RESTART_SEED)];

describe('AIS: nodes that were restarted while others had the data', () => {
  for (const seed of SEEDS) {
    it(`undo nothing when they meet (seed ${seed})`, async () => {
      expect((await runRestarts(seed)).violations).to.deep.equal([]);
    });
  }
});
