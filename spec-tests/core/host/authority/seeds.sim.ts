// @parts 2
import { expect } from 'chai';
import { configurationOf, runAuthority } from './authority-run.js';
import { fewSeeds } from '../../../support/effort.js';

/** A stale log meets a later one, which few seeds bring about. */
const FIXED_SEEDS = [500];

describe('writes, a lock and AMF under every quorum rule', () => {
  for (const seed of fewSeeds(256, FIXED_SEEDS)) {
    it(`hold their properties with ${JSON.stringify(configurationOf(seed))}`, async () => {
      expect((await runAuthority(seed)).violations).to.deep.equal([]);
    });
  }
});
