import { expect } from 'chai';
import { runSequencer, SEQUENCER_EPISODES } from './sequencer-run.js';
import { seeds } from '../../../support/effort.js';

describe('the sequencer', () => {
  for (const [index, episode] of SEQUENCER_EPISODES.entries()) {
    it(`keeps its promises in ${JSON.stringify(episode)}`, () => {
      expect(runSequencer(index + 1).violations).to.deep.equal([]);
    });
  }

  it('keeps extended virtual synchrony with unequal distances, loss, late copies and failures', () => {
    for (const seed of seeds(160))
      expect(runSequencer(SEQUENCER_EPISODES.length + seed).violations, `seed ${seed}`).to.deep.equal([]);
  });
});
