import { expect } from 'chai';
import type { RingTuning } from '../../../../core/base/ring.js';
import { RingBench, type BenchOptions } from '../../../support/ring-bench.js';

const TUNING: RingTuning = { windowSize: 160, maxMessages: 160 };

/** Node 2 on a ring whose members agreed. */
function tuned(tuning: Partial<RingTuning> = {}, options: BenchOptions = {}): RingBench {
  const bench = new RingBench(options).operational([1, 2, 3]);
  bench.ring.tune(bench.ringId, { ...TUNING, ...tuning });
  return bench;
}

function fill(bench: RingBench, count: number): void {
  for (let i = 0; i < count; i++) bench.send(`${i}`);
}

/** What left at a visit, in order: messages by number, and the token. */
function sentAt(bench: RingBench): (number | 'token')[] {
  return bench.take().map((frame) => ('mcast' in frame ? frame.mcast.seq : 'token'));
}

describe('totem srp: a ring whose members agreed on its windows', () => {
  it('one sender alone sends the whole window at every visit', () => {
    const bench = tuned();
    fill(bench, 400);
    const counts = [1, 2, 3].map(() => {
      bench.visit();
      return bench.takeOf('mcast').length;
    });
    expect(counts).to.deep.equal([160, 160, 80]);
  });

  it('every message leaves before the token that counts it', () => {
    const bench = tuned();
    fill(bench, 3);
    const { seq } = bench.nextToken;
    expect(bench.visit().seq).to.equal(seq + 3);
    expect(sentAt(bench)).to.deep.equal([seq + 1, seq + 2, seq + 3, 'token']);
  });

  it('what others sent in the last rotation counts against the window; a few frames go in any case', () => {
    const bench = tuned();
    fill(bench, 400);
    bench.visit({ fcc: 100 });
    expect(bench.takeOf('mcast')).to.have.length(60);
    bench.visit({ fcc: 60 + 500 });
    expect(bench.takeOf('mcast')).to.have.length(4);
  });

  it('bursts are short beside members that send little, for which messages wait, and for some visits after', () => {
    const bench = tuned();
    fill(bench, 160);
    const burst = (byOthers: number): number => {
      // What this node sent at its last visit is still in the token.
      bench.visit({ fcc: sent + byOthers });
      sent = bench.takeOf('mcast').length;
      fill(bench, sent);
      return sent;
    };
    let sent = 0;
    expect([1, 10, 80].map(burst)).to.deep.equal([40, 80, 80]);
    burst(1);
    expect([0, 0, 0, 0, 0, 0, 0, 0].map(burst)).to.deep.equal([40, 40, 40, 40, 40, 40, 40, 160]);
  });

  it('values of another ring change nothing', () => {
    const bench = new RingBench().operational([1, 2, 3]);
    bench.ring.tune({ ...bench.ringId, seq: bench.ringId.seq - 4 }, TUNING);
    fill(bench, 100);
    bench.visit();
    expect(bench.takeOf('mcast')).to.have.length(17);
    expect(bench.ring.tuning).to.equal(undefined);
  });

  it('the next ring begins with the configured values', () => {
    const bench = tuned();
    bench.ring.reform();
    bench.form([1, 2, 3]);
    bench.ring.synchronized();
    bench.take();
    expect(bench.ring.tuning).to.equal(undefined);
    fill(bench, 100);
    bench.visit();
    expect(bench.takeOf('mcast')).to.have.length(17);
  });

  it('values that were set while the node runs are not exceeded, now and when members agree again', () => {
    const bench = tuned();
    const { parameters } = bench.ring;
    bench.ring.reconfigure({ ...parameters, maxMessages: 25 }, [1, 2, 3]);
    expect(bench.ring.tuning).to.deep.equal({ ...TUNING, maxMessages: 25 });
    bench.ring.tune(bench.ringId, TUNING);
    expect(bench.ring.tuning).to.include({ maxMessages: 25 });
  });
});
