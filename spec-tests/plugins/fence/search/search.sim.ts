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

  it('a node that arrives during startup fencing does not make it begin again', async () => {
    const history =
      'lms 4 reboot amf 20 2391: kill 4 settle, stop 2 settle, kill 3 50, stop 1 5, split 1 1240, cut 4 688, heal 4 4000, hang 2 587, thaw 2 1500, cut 4 1503, heal 4 settle';
    const log: string[] = [];
    const { violation } = await replay(parseHistory(history), (line) => log.push(line));
    expect(violation).to.equal(undefined);
    expect(log.join().match(/(?<=sends "off" for )n\d/g)).to.deep.equal(['n4', 'n3', 'n1', 'n2']);
  });

  for (const seed of SEEDS) {
    it(`hold in the random history of seed ${seed}`, async () => {
      const { history, violation } = await explore(settingOf(seed));
      const text = formatHistory(history);
      expect(violation, text).to.equal(undefined);
      expect(formatHistory(parseHistory(text))).to.equal(text);
    });
  }
});
