// @parts 8
import { expect } from 'chai';
import { LOSSES, RATE, expectAllDelivered, fourSites } from '../rings/backbone/wan-checks.js';
import { RUN_SEED } from '../../../support/effort.js';

/** The runs of each kind of loss add up to an hour. */
const SEEDS = [1, 2, 3, RUN_SEED];
const MINUTES = 15;

describe('four simulated sites 50 ms apart', function () {
  this.timeout(0);

  for (const [name, lose] of Object.entries(LOSSES)) {
    for (const seed of SEEDS)
      it(`keep their membership and carry 2,000 messages of 1 kB a second for ${MINUTES} minutes, with ${name} and seed ${seed}`, () => {
        const wan = fourSites(seed, 2, lose);
        // The send windows begin with a slow start, in which an early loss holds the senders back.
        expect(wan.run(2, RATE), 'messages refused in the slow start').to.be.below(RATE / 2);
        let refused = 0;
        for (let minute = 1; minute <= MINUTES; minute++) {
          refused += wan.run(60, RATE);
          expect(wan.events, `in minute ${minute}`).to.deep.equal([]);
          const [wide, local] = [wan.wide, wan.local].map((all) =>
            [0.5, 0.99].map((share) => all.percentile(share).toFixed(2)).join(' and '),
          );
          if (minute % 10 === 0 || minute === MINUTES)
            console.log(`minute ${minute}: p50 and p99 ${wide} ms wide, ${local} ms local`);
        }
        expectAllDelivered(wan);
        expect(refused, 'messages refused').to.equal(0);
        wan.close();
      });
  }
});
