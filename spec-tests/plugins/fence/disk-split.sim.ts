import { expect } from 'chai';
import { seeds } from '../../support/effort.js';
import { COMBINATIONS, runDiskSplit } from './disk-split-run.js';

describe('fence: a split with a quorum disk', () => {
  // Two nodes have all combinations with a slow device. With 30 and 48, more nodes have a master in the smaller or the later half.
  for (const seed of seeds(4 * COMBINATIONS, [30, 48, 72])) {
    it(`has one judge with seed ${seed}`, async () => {
      expect((await runDiskSplit(seed)).violations).to.deep.equal([]);
    });
  }
});
