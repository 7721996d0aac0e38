// @simulation
// @minutes 20
// @parts 2
import { expect } from 'chai';
import { RUN_SEED, range } from '../support/effort.js';
import { runWhole } from './generator.js';

const HISTORIES = 100;
/** The only node that returns lacks the latest applications, so the work waits for `accept-loss`. */
const LEFT_BEHIND = 119;
/** A kill and a graceful stop leave one node, which lacks the latest state in memory. */
const MEMORY_LOST = 700207;
/** Nodes with a newer cluster.conf exit beside a remainder without quorum, whose first reload fails. */
const RELOAD_INTERRUPTED = 700210;
/** A node loses quorum only for one synchronization, and repeats its effects. */
const BRIEF_LOSS = 700260;
/** Restarted nodes begin with an empty checkpoint, and merge with a node that was cut off. */
const OLDER_CHECKPOINT = 700263;

describe('the whole product keeps its promises', function () {
  this.timeout(1_500_000);

  for (const seed of new Set([
    ...range(1, HISTORIES),
    ...[LEFT_BEHIND, MEMORY_LOST, RELOAD_INTERRUPTED, BRIEF_LOSS, OLDER_CHECKPOINT],
    ...range(HISTORIES + RUN_SEED, HISTORIES),
  ])) {
    it(`in the random history of seed ${seed}`, async () => {
      expect((await runWhole(seed)).violations).to.deep.equal([]);
    });
  }
});
