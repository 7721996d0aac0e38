// @parts 2
import { expect } from 'chai';
import { parseHistory } from '../../plugins/fence/search/history.js';
import { RUN_SEED, range } from '../../support/effort.js';
import { exploreWhole, runWhole } from './generator.js';

const HISTORIES = 100;
/** The settings whose random steps reach a rare situation. */
const RARE = {
  'the only node that returns lacks the latest applications': 'ffsplit 2 fabric amf 20 119 leases whole',
  'a kill and a stop leave one node, which lacks the state in memory': 'majority 3 off amf 5000 700207 leases whole',
  'nodes with a newer cluster.conf exit beside a remainder without quorum':
    'majority 4 reboot rgmanager 5000 700210 whole',
  'a node loses quorum only for one synchronization': 'majority 3 reboot rgmanager 20 700260 whole',
  'restarted nodes merge with a node that was cut off': 'majority 3 reboot amf 5000 700263 leases whole',
};

describe('the whole product keeps its promises', function () {
  this.timeout(1_500_000);

  for (const seed of new Set([...range(1, HISTORIES), ...range(HISTORIES + RUN_SEED, HISTORIES)])) {
    it(`in the random history of seed ${seed}`, async () => {
      expect((await runWhole(seed)).violations).to.deep.equal([]);
    });
  }

  for (const [situation, setting] of Object.entries(RARE)) {
    it(`when ${situation}`, async () => {
      expect((await exploreWhole(parseHistory(`${setting}:`).setting)).violation).to.equal(undefined);
    });
  }
});
