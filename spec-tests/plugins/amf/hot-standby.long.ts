import { expect } from 'chai';
import { takeOver } from '../ckpt/takeover.js';

describe('a hot standby with 100,000 sessions @alone', function () {
  this.timeout(300_000);
  for (const language of ['TypeScript', 'C'] as const) {
    it(`serves within 0.5 s of kill -9, and a cold one loads in 5 s, in ${language}`, async () => {
      const { takeoverMs, loadMs } = await takeOver(language, 100_000);
      console.log(`${language}: takeover in ${Math.round(takeoverMs)} ms, load in ${loadMs} ms`);
      expect(takeoverMs).to.be.below(500);
      expect(loadMs).to.be.below(5000);
    });
  }
});
