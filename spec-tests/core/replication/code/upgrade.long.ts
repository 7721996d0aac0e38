import { runUpgrades } from './upgrade-run.js';

describe('upgrades of a plugin under faults', function () {
  this.timeout(120_000);
  for (let seed = 2; seed <= 13; seed++) it(`lose no update with seed ${seed}`, () => runUpgrades(seed));
});
