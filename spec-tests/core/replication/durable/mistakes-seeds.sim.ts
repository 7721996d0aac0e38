import { expect } from 'chai';
import { runMistakes } from './mistakes-run.js';
import { seeds } from '../../../support/effort.js';

describe("a durable service under its author's mistakes", () => {
  for (const seed of seeds(64)) {
    it(`holds its properties with seed ${seed}`, async () => {
      expect((await runMistakes(seed)).violations).to.deep.equal([]);
    });
  }
});
