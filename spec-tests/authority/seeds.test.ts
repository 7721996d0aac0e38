import { expect } from 'chai';
import { configurationOf, runAuthority } from '../sim/mutations/authority-run.js';
import { times } from '../support/effort.js';

describe('writes, a lock and AMF under every quorum rule', () => {
  for (let seed = 1; seed <= times(256); seed++) {
    it(`hold their properties with ${JSON.stringify(configurationOf(seed))}`, async () => {
      expect((await runAuthority(seed)).violations).to.deep.equal([]);
    });
  }
});
