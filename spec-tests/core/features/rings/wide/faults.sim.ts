import { expect } from 'chai';
import {
  runBriefHalves,
  runBriefSplit,
  runBusyRings,
  runGatewayPairs,
  runLateGateway,
  runRings,
} from './rings-scenarios.js';
import { runWideList } from './wide-list-run.js';
import { seeds } from '../../../../support/effort.js';

describe('wide groups under random faults', function () {
  this.timeout(120_000);

  // With seed 27 a gateway resumes while its partner fails. With seed 1049 one becomes active before it has delivered its own admission.
  // With seed 1132 a replacement gateway stops when only some of the others have installed its backbone ring.
  for (const seed of [27, 1049, 1132, ...seeds(16).map((seed) => seed + 1)]) {
    it(`keep W1 to W7 and M1 with seed ${seed}`, async () => {
      expect((await runRings(seed)).violations).to.deep.equal([]);
    });
  }

  // With seeds 2 and 4 a ring is admitted with batches that another ring has delivered, with seed 4 after a merge of its parts.
  for (const seed of seeds(16, [2, 4, 127])) {
    it(`keep them when several gateways fail under load, with seed ${seed}`, async () => {
      expect((await runBusyRings(seed)).violations).to.deep.equal([]);
    });
  }

  for (const seed of [1, 3, 4, 12]) {
    it(`keep them when two rings lose a gateway each, with seed ${seed}`, async () => {
      expect((await runGatewayPairs(seed)).violations).to.deep.equal([]);
    });
  }

  for (const seed of [2, 5, 7]) {
    it(`keep them when the backbone splits briefly, with seed ${seed}`, async () => {
      expect((await runBriefSplit(seed)).violations).to.deep.equal([]);
    });
  }

  it('keep them when it splits briefly into two rings and two', async () => {
    expect((await runBriefHalves(1)).violations).to.deep.equal([]);
  });

  for (const seed of [3, 7, 9]) {
    it(`keep them when a gateway becomes active behind its ring, with seed ${seed}`, async () => {
      expect((await runLateGateway(seed)).violations).to.deep.equal([]);
    });
  }

  it('keep them and W9 while the nodes get another list one by one', async () => {
    expect((await runWideList(1)).violations).to.deep.equal([]);
  });
});
