import { expect } from 'chai';
import { runAccess } from './access-run.js';
import { seeds } from '../../support/effort.js';

describe('an application that ignores the protocol', () => {
  for (const seed of seeds(32)) {
    it(`stays within its grant, seed ${seed}`, async () => {
      expect((await runAccess(seed)).violations).to.deep.equal([]);
    });
  }
});
