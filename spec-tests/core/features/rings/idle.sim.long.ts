import { expect } from 'chai';
import { freshSeeds } from '../../../support/effort.js';
import { growthOf, idleCost, runSilentRings } from './backbone/idle-run.js';

describe('a node that is no gateway', function () {
  this.timeout(0);

  for (const hasMulticast of [true, false])
    for (const sites of [3, 8, 16, 32])
      it(`has the same idle cost in ${sites} rings as in two, with ${hasMulticast ? 'multicast' : 'seeds'}`, () => {
        const [ofTwo, cost] = [idleCost(2, hasMulticast), idleCost(sites, hasMulticast)];
        console.log(`      2 rings: ${JSON.stringify(ofTwo)}; ${sites} rings: ${JSON.stringify(cost)}`);
        expect(growthOf(ofTwo, cost, sites)).to.deep.equal([]);
      });

  for (const seed of freshSeeds(20))
    it(`stops counting the rings that it or its gateways have lost, with seed ${seed}`, () => {
      expect(runSilentRings(seed)).to.deep.equal([]);
    });
});
