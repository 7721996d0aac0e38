import { expect } from 'chai';
import { FORWARDING, runForwarding } from './forwarding-run.js';
import { seeds } from '../../../support/effort.js';

describe("users' plugins on satellites", () => {
  for (const promise of Object.keys(FORWARDING)) {
    it(promise, async () => {
      for (const seed of seeds(16))
        expect((await runForwarding(seed, [promise])).violations, `seed ${seed}`).to.deep.equal([]);
    });
  }
});
