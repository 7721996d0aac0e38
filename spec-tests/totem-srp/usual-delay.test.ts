import { expect } from 'chai';
import { UsualDelay } from '../../core/totem/failure/usual-delay.js';

/** Reports for 16 s without finding a cause. `delayAt` gives each second's delay, or 0. */
function observed(delayAt: (second: number) => number): UsualDelay {
  const delay = new UsualDelay();
  for (let second = 0; second <= 16; second++) {
    if (delayAt(second) > 0) delay.isSymptom(delayAt(second), 1000 * second);
    delay.review('no cause', 1000 * second);
  }
  return delay;
}

describe('the usual delay of a ring', () => {
  it('is twice the observed one, for a minute', () => {
    const delay = observed(() => 200);
    expect(delay.isSymptom(400, 17_000)).to.equal(false);
    expect(delay.isSymptom(401, 17_000)).to.equal(true);
    expect(delay.isSymptom(200, 76_000)).to.equal(true);
  });

  it('does not include a delay that has only just begun', () => {
    expect(observed((second) => (second < 14 ? 0 : 600)).isSymptom(600, 17_000)).to.equal(true);
  });

  it('is at most a second', () => {
    expect(observed((second) => (second === 0 ? 2000 : 200)).isSymptom(1200, 17_000)).to.equal(true);
  });
});
