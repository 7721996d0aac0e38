import { expect } from 'chai';
import { runServiceRecovery } from './service-recovery-run.js';
import { seeds } from '../../support/effort.js';

describe('rgmanager: a service that starts nowhere or fails to stop', function () {
  this.timeout(60_000);

  for (const seed of seeds(16, [0, 1, 2, 3])) {
    it(`is reported, retried or fenced as its settings say, with seed ${seed}`, async () => {
      expect((await runServiceRecovery(seed)).violations.slice(0, 3)).to.deep.equal([]);
    });
  }
});
