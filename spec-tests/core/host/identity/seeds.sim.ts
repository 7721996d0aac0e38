import { expect } from 'chai';
import { runNames } from './names-run.js';
import { runPin } from './pin-run.js';
import { seeds } from '../../../support/effort.js';

describe('two services with one id', () => {
  for (const seed of seeds(48, [1, 2, 3, 4])) {
    it(`stay apart with seed ${seed}`, async () => {
      expect((await runNames(seed)).violations).to.deep.equal([]);
    });
  }
});

describe('a client whose node comes back changed', () => {
  for (const seed of seeds(8, [1, 2])) {
    it(`uses only its own cluster with seed ${seed}`, async () => {
      expect((await runPin(seed)).violations).to.deep.equal([]);
    });
  }
});
