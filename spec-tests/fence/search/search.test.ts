// @simulation
import { expect } from 'chai';
import { settingOf } from './generator.js';
import { formatHistory, parseHistory } from './history.js';
import { explore, replay } from './play.js';
import { REGRESSIONS } from './regressions.js';

/** Together they have every quorum rule, size, method and manager. */
const SEEDS = [1, 3, 7, 10, 12, 14, 15, 42, 44, 254];

describe('fence: the promises', () => {
  for (const { name, history, owner } of REGRESSIONS) {
    it(name, async () => {
      const outcome = await replay(parseHistory(history));
      expect(outcome.violation, JSON.stringify(outcome.violation)).to.equal(undefined);
      if (owner !== undefined) expect(outcome.owner).to.equal(owner);
    });
  }

  for (const seed of SEEDS) {
    it(`hold in the random history of seed ${seed}`, async () => {
      const { history, violation } = await explore(settingOf(seed, []));
      const text = formatHistory(history);
      expect(violation, text).to.equal(undefined);
      expect(formatHistory(parseHistory(text))).to.equal(text);
    });
  }
});
