import { expect } from 'chai';
import { VotingRing } from './ring-vote-run.js';

describe("a ring's vote", function () {
  this.timeout(60_000);
  let ring: VotingRing;

  afterEach(() => ring.simulated.close());

  it('stays with the lower node under two_node, and the other says why it lacks it', async () => {
    ring = new VotingRing({ size: 2, quorum: { two_node: 1 } });
    await ring.form();
    ring.split([1]);
    expect(await ring.counting()).to.deep.equal([1]);
    expect(
      ring
        .status(2)
        .conditions.map(({ text }) => text)
        .join(),
    ).to.include("quorate but lacks the ring's vote");
  });

  it('goes to the higher node if a quorum device with ffsplit votes for it', async () => {
    ring = new VotingRing({ size: 2, device: 'ffsplit' });
    await ring.form();
    ring.split([1], [1]);
    expect(await ring.counting()).to.deep.equal([2]);
  });

  it('counts for one of two halves that auto_tie_breaker makes quorate', async () => {
    ring = new VotingRing({ size: 4, quorum: { auto_tie_breaker: 1 } });
    await ring.form();
    ring.split([1]);
    expect(await ring.counting()).to.deep.equal([2, 3, 4]);
    ring.split([1, 4]);
    expect(await ring.counting()).to.deep.equal([2, 3]);
  });
});
