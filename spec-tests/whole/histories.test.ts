// @simulation
import { expect } from 'chai';
import { parseHistory } from '../fence/search/history.js';
import { replay } from '../fence/search/play.js';

/** Shortened histories in which the search has found a violation. */
const HISTORIES = {
  'a victim boots and votes while the agent that switched it off still runs':
    'cman_pair 2 reboot rgmanager 5000 146 whole file=cman: hang 1 13661, start 1 2457, split 2 592, stop 2 20000',
};

describe('the whole product keeps its promises', () => {
  for (const [situation, history] of Object.entries(HISTORIES)) {
    it(`when ${situation}`, async () => {
      expect((await replay(parseHistory(history))).violation).to.equal(undefined);
    });
  }
});
