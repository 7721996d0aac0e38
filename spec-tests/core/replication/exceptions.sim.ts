import { expect } from 'chai';
import { EXCEPTIONS, runExceptions } from './exceptions-run.js';
import { seeds } from '../../support/effort.js';

describe("exceptions in a user's ReplicatedEngine", () => {
  for (const promise of Object.keys(EXCEPTIONS)) {
    it(promise, async () => {
      for (const seed of seeds(32))
        expect((await runExceptions(seed, [promise])).violations, `seed ${seed}`).to.deep.equal([]);
    });
  }
});
