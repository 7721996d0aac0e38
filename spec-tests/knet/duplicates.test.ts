import { expect } from 'chai';
import fc from 'fast-check';
import { DuplicateWindow } from '../../core/knet/duplicates.js';

const after = (seq: number): number => (seq === 65_535 ? 1 : seq + 1);

describe('knet: copies of messages', () => {
  it('each message is new once, with copies that are late on another link, at every border of the numbers', () => {
    fc.assert(
      fc.property(
        fc.constantFrom(1, 4090, 8185, 65_000, 65_530),
        fc.integer({ min: 0, max: 4000 }),
        fc.integer({ min: 1, max: 6000 }),
        (first, late, count) => {
          const window = new DuplicateWindow();
          const sent: number[] = [];
          let delivered = 0;
          const arrives = (seq: number): void => {
            if (!window.isNew(seq)) return;
            window.delivered(seq);
            delivered++;
          };
          for (let seq: number = first, i = 0; i < count; i++, seq = after(seq)) {
            arrives(seq);
            sent.push(seq);
            if (i >= late) arrives(sent[i - late]!);
          }
          expect(delivered).to.equal(count);
        },
      ),
      { numRuns: 60 },
    );
  });

  it('a host that was restarted is heard again from 1 on, once it has said so', () => {
    const window = new DuplicateWindow();
    for (let seq = 1; seq <= 10; seq++) {
      expect(window.isNew(seq)).to.equal(true);
      window.delivered(seq);
    }
    window.ping(10, true);
    expect(window.isNew(1)).to.equal(false);
    window.ping(0, true);
    expect(window.isNew(1)).to.equal(true);
    window.delivered(1);
    // The next ones say 0 too, until it has sent anything.
    window.ping(0, true);
    expect(window.isNew(1)).to.equal(false);
  });

  it('a host that was not heard for a whole round of numbers is heard', () => {
    const window = new DuplicateWindow();
    expect(window.isNew(100)).to.equal(true);
    window.delivered(100);
    for (let seq = 8191; seq < 65_536; seq += 8191) window.ping(seq, false);
    expect(window.isNew(100)).to.equal(true);
  });
});
