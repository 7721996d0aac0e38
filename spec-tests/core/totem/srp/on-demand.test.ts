import { expect } from 'chai';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';
import type { RingState } from '../../../../core/totem/srp/ring-state.js';
import { TokenRetransmit } from '../../../../core/totem/srp/token-retransmit.js';
import { runToken, TOKEN_EPISODES } from './token-run.js';
import { Rings } from './rings.js';

describe('the token on demand', () => {
  for (const [index, episode] of TOKEN_EPISODES.entries()) {
    it(`keeps its promises in ${JSON.stringify(episode)}`, async () => {
      expect((await runToken(index + 1)).violations).to.deep.equal([]);
    });
  }

  it('lets a bulk sender refill its queue while the token travels, also after a rest', () => {
    const ids = [1, 2, 3];
    const rings = new Rings(ids, { parameters: { tokenOnDemand: true, sequencer: false } });
    const { ring } = rings.nodes.get(2)!;
    rings.until(ids, 10_000);
    rings.send(2);
    rings.run(50);
    const held = (): number => ring.statistics.tokensReceived - ring.statistics.tokensSent;
    const atRest = held();
    const hasLeft: boolean[] = [];
    const fill = (): void => {
      for (let i = 0; i < 8; i++) rings.send(2);
    };
    fill();
    ring.afterToken(() => {
      fill();
      return hasLeft.push(held() < atRest) < 3;
    });
    rings.run(50);
    expect(hasLeft).to.deep.equal([true, true, true]);
  });

  for (const when of ['before', 'after']) {
    it(`makes all rotations that one member has configured ${when} the ring formed`, () => {
      const ids = [1, 2, 3];
      const rings = new Rings(ids, { parameters: { tokenOnDemand: true } });
      const { ring } = rings.nodes.get(2)!;
      if (when === 'after') rings.until(ids, 10_000);
      ring.reconfigure({ ...DEFAULT_RING_PARAMETERS, tokenOnDemand: false }, ids);
      rings.until(ids, 10_000);
      rings.run(50);
      const { tokensReceived } = ring.statistics;
      rings.send(1);
      rings.run(50);
      expect(ring.statistics.tokensReceived - tokensReceived).to.be.within(30, 34);
      for (const { state } of rings.nodes.values()) expect(state.isOnDemand).to.equal(when === 'after');
    });
  }
});

describe('the retransmission timeout of the token', () => {
  for (const isOnDemand of [true, false]) {
    it(`follows a rotation time that rises after a loss, ${isOnDemand ? 'on demand' : 'beside Corosync'}`, () => {
      let now = 1;
      const statistics = { lastTokenAt: 0, tokensReceived: 0 };
      const ring = {
        isOnDemand,
        statistics,
        hasFastFailover: true,
        parameters: DEFAULT_RING_PARAMETERS,
        clock: { now: () => now },
      };
      const delays = new TokenRetransmit(ring as RingState);
      /** Returns the number of retransmissions. */
      const rotate = (ms: number): number => {
        const arrival = now + ms;
        let count = 0;
        for (now += delays.delayMs; now < arrival; now += delays.again()) count++;
        statistics.lastTokenAt = now = arrival;
        statistics.tokensReceived++;
        delays.accepted(ms);
        return count;
      };
      for (let i = 0; i < 50; i++) rotate(1);
      rotate(delays.delayMs + 1);
      expect(rotate(30)).to.be.above(1);
      for (let i = 0; i < 40; i++) rotate(30);
      expect(rotate(30)).to.equal(0);
    });
  }
});
