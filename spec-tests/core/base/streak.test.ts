import { expect } from 'chai';
import { Streak } from '../../../core/base/streak.js';
import { Random } from '../../../core/sdk/testing/random.js';

const MESSAGES = 100_000;

/** The share of the messages whose news is deferred. `follows` says whether the next one comes in time. */
function deferredShare(streak: Streak, follows: (isDeferred: boolean) => boolean): number {
  let deferred = 0;
  for (let message = 0; message < MESSAGES; message++) {
    const isDeferred = streak.expectsMore;
    if (isDeferred) deferred++;
    if (follows(isDeferred)) streak.extend();
    else streak.end();
  }
  return deferred / MESSAGES;
}

describe('a streak of messages', () => {
  const waits = (isDeferred: boolean): boolean => !isDeferred;

  it('delays too few messages of a waiting sender to affect their p99', () => {
    expect(deferredShare(new Streak(4), waits)).to.be.below(0.005);
  });

  it('is relied on again when that sender no longer waits, although every twentieth message is late', () => {
    const [streak, random] = [new Streak(4), new Random(1, 'streak')];
    deferredShare(streak, waits);
    expect(deferredShare(streak, () => random.below(20) > 0)).to.be.above(0.6);
  });
});
