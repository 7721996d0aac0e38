import { expect } from 'chai';
import { sharedAnswer } from '../../../core/daemon/monitoring/http/thread/shared-answer.js';

describe('the cache of the status page and the metrics', () => {
  afterEach(() => void Reflect.deleteProperty(performance, 'now'));

  it('keeps an answer for 2 s at most, although the daemon was paused while it made it', async () => {
    let now = 0;
    Object.defineProperty(performance, 'now', { value: () => now, configurable: true });
    const answer = sharedAnswer(250, () => Promise.resolve({ answer: now, costMs: 500 }));
    const answers = [];
    for (now of [0, 1999, 2000]) answers.push(await answer());
    expect(answers).to.deep.equal([0, 0, 2000]);
  });
});
