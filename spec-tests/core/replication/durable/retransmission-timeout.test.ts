import { expect } from 'chai';
import { RetransmissionTimeout } from '../../../../core/replication/retransmission-timeout.js';

describe('the retransmission timeout', () => {
  for (const roundTripMs of [0.2, 4, 20, 300]) {
    it(`follows a round trip of ${roundTripMs} ms`, () => {
      const timeout = new RetransmissionTimeout(5);
      for (let sample = 0; sample < 10; sample++) timeout.measured(roundTripMs);
      expect(timeout.ms).to.be.within(1.3 * roundTripMs, 2 * roundTripMs + 5);
    });
  }

  it('at most doubles after a pause', () => {
    const timeout = new RetransmissionTimeout(5);
    timeout.measured(1);
    timeout.measured(3000);
    expect(timeout.ms).to.be.at.most(14);
  });
});
