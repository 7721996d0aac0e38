import { expect } from 'chai';
import { isAfter } from '../../../plugins/msg/eras.js';
import { runWraps } from './wrap-run.js';
import { seeds } from '../../support/effort.js';

describe('the counters of the SA Forum services', () => {
  for (const seed of seeds(32)) {
    it(`wrap into nothing that still lives (seed ${seed})`, async () => {
      expect((await runWraps(seed)).violations).to.deep.equal([]);
    });
  }

  it('order a message after one that was read before an upgrade, however many calls lie between', () => {
    const [old, recent] = [
      { call: 5, sequence: 10 },
      { call: 2 ** 29 + 9, sequence: 11, era: 0 },
    ];
    expect([isAfter(recent, old), isAfter(old, recent)]).to.deep.equal([true, false]);
  });
});
