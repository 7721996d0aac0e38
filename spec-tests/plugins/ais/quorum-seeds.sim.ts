import { expect } from 'chai';
import { runAisQuorum } from './ais-quorum-run.js';
import { seeds } from '../../support/effort.js';

describe('the SA Forum services with ais.require_quorum', () => {
  for (const seed of seeds(16, [7])) {
    it(`have one holder, and lose nothing that they have acknowledged (seed ${seed})`, async () => {
      expect((await runAisQuorum(seed)).violations).to.deep.equal([]);
    });
  }
});
