import { expect } from 'chai';
import { TransferWindow } from '../../../core/replication/transfer-window.js';

describe('the window of a state transfer', () => {
  const links: [name: string, rotationMs: number, chunkMs: number, sizes: number[]][] = [
    ['stays full on a LAN', 0.3, 0.3, [6]],
    ['grows on a fast link with a long round trip', 100, 0.3, [48]],
    ['grows until it adds a quarter to the round trip', 20, 0.3, [24, 25]],
    ['hardly grows where the CPU is the limit', 0.3, 2, [7, 8]],
    ['is small on a slow link', 0.3, 50, [1, 2]],
  ];
  for (const [name, rotationMs, chunkMs, expected] of links) {
    it(name, () => {
      let now = 0;
      const window = new TransferWindow({ now: () => now }, 6);
      const sizes = Array.from({ length: 80 }, () => {
        const { size } = window;
        now += rotationMs + size * chunkMs;
        for (let chunk = 0; chunk < size; chunk++) window.delivered();
        return size;
      });
      expect([...new Set(sizes.slice(60))]).to.have.members(expected);
    });
  }

  it('does not stay at one chunk when losses delay the rounds after a quick one', () => {
    let now = 0;
    const window = new TransferWindow({ now: () => now }, 6);
    for (let chunks = 0, round = 0; chunks < 106; round++) {
      now += round === 3 ? 10 : [250, 400, 330][round % 3]!;
      for (let left = window.size; left > 0; left--, chunks++) window.delivered();
    }
    // One chunk in each round would take 35 s.
    expect(now).to.be.below(10_000);
  });
});
