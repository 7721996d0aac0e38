// @parts 6
import { expect } from 'chai';
import { needsReleases } from '../../../system/released/builds.js';
import { OLDEST_SUPPORTED_RELEASE } from '../../../system/released/releases.js';
import { RUN_SEED, range } from '../../../support/effort.js';
import { settingOf } from './generator.js';
import { formatHistory } from './history.js';
import { explore } from './play.js';

const HISTORIES = 5000;
const BATCH = 100;

describe('fence: the promises hold in random histories', function () {
  this.timeout(1_800_000);
  needsReleases(OLDEST_SUPPORTED_RELEASE.commit);

  const fixed = range(0, HISTORIES / BATCH).map((batch) => 1 + batch * BATCH);
  for (const first of [...fixed, HISTORIES + RUN_SEED]) {
    it(`with ${BATCH} seeds from ${first}`, async () => {
      const found: string[] = [];
      for (const seed of range(first, BATCH)) {
        const { history, violation } = await explore(settingOf(seed, OLDEST_SUPPORTED_RELEASE.commit));
        if (violation !== undefined) found.push(`${violation.property}: '${formatHistory(history)}'`);
      }
      expect(found).to.deep.equal([]);
    });
  }
});
