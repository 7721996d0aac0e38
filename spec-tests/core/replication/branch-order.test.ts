import { expect } from 'chai';
import { inMergeOrder, type RankedBranch } from '../../../core/replication/branch-order.js';

const side = (nodes: number[], quorate: boolean, seq: number, members: number[], since = 1): RankedBranch => ({
  nodes,
  quorate,
  since,
  lastQuorate: { seq, members },
});

/** The winner, then the loser. */
const CASES: Record<string, [RankedBranch, RankedBranch]> = {
  'the side that lost quorum later, though it is smaller': [
    side([5], false, 12, [3, 4, 5]),
    side([1, 2], false, 8, [1, 2, 3, 4, 5]),
  ],
  'a side that went on while a paused node still thinks it is quorate': [
    side([3], false, 12, [2, 3]),
    side([1], true, 8, [1, 2]),
  ],
  'the node that got the vote of a quorum device while the other was paused': [
    side([2], true, 12, [2]),
    side([1], true, 8, [1, 2]),
  ],
  'the larger of two sides that were quorate side by side': [side([2, 3], true, 8, [2, 3]), side([1], true, 20, [1])],
  'the side that has served longer, though it is smaller and has the higher id': [
    side([3], true, 12, [3]),
    side([1, 2], true, 4, [1, 2], 2),
  ],
  'a quorate side that restarted with new ring sequence numbers': [
    side([2, 3], true, 4, [2, 3], 2),
    side([1], false, 100, [1, 2, 3]),
  ],
  'the side whose last ring was quorate, if no ring is recorded': [
    { nodes: [3], quorate: true },
    { nodes: [1, 2], quorate: false },
  ],
};

describe('the first branch of a merge', () => {
  for (const [title, [winner, loser]] of Object.entries(CASES)) {
    it(`is ${title}`, () => {
      expect(inMergeOrder([winner, loser])[0]).to.equal(winner);
      expect(inMergeOrder([loser, winner])[0]).to.equal(winner);
    });
  }

  it('is the one with the lowest id beside a member that ignores the age', () => {
    const [older, lower] = [side([2], true, 12, [2]), side([1], true, 4, [1], 2)];
    expect(inMergeOrder([older, lower], false)[0]).to.equal(lower);
  });
});
