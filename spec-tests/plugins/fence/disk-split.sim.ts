import { expect } from 'chai';
import { seeds } from '../../support/effort.js';
import { COMBINATIONS, runDiskSplit } from './disk-split-run.js';

describe('fence: a split with a quorum disk', () => {
  for (const seed of seeds(COMBINATIONS)) {
    it(`has one judge with seed ${seed}`, async () => {
      expect((await runDiskSplit(seed)).violations).to.deep.equal([]);
    });
  }
});
