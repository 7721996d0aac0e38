import { expect } from 'chai';
import * as fc from 'fast-check';
import { PathMtu } from '../../../../core/totem/knet/path-mtu.js';

const LEAST = 576;
const TICK = 200;

/** Asks over a way that lets packets of `most()` bytes through and loses a share of them; says what is in use at the end. */
function search(mtu: PathMtu, interfaceMtu: number, most: () => number, ms: number, from = 0, isLost = () => false) {
  let asked = 0;
  for (let now = from; now < from + ms; now += TICK) {
    mtu.sentLongPacket();
    for (const size of mtu.due(now, interfaceMtu, 50, 30_000)) {
      asked++;
      if (size <= most() && !isLost()) mtu.answered(size);
    }
  }
  return { size: mtu.size, asked };
}

describe('knet: the longest packet that comes through', () => {
  it("is the interface's after one question where all of the way carries it", () => {
    const mtu = new PathMtu(LEAST);
    expect(mtu.due(0, 1500, 50, 30_000)).to.deep.equal([1500]);
    mtu.answered(1500);
    expect(mtu.size).to.equal(1500);
    expect(mtu.due(TICK, 1500, 50, 30_000)).to.deep.equal([]);
  });

  it('is found to the byte, whatever it is, within three seconds', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: LEAST, max: 9000 }), fc.constantFrom(1500, 9000, 65_535), (most, own) => {
        expect(search(new PathMtu(LEAST), own, () => most, 3000).size).to.equal(Math.min(most, own));
      }),
      { numRuns: 300, seed: 16 },
    );
  });

  it('is found where packets get lost as well', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: LEAST, max: 1500 }),
        fc.iterator(fc.integer({ min: 0, max: 9 }), { minLength: Infinity }),
        (most, dice) => {
          const mtu = new PathMtu(LEAST);
          const found = search(
            mtu,
            1500,
            () => most,
            70_000,
            0,
            () => dice.next().value === 0,
          );
          expect(found.size).to.be.at.most(most);
          expect(found.size).to.be.at.least(LEAST);
        },
      ),
      { numRuns: 100, seed: 16 },
    );
  });

  it('becomes shorter within two seconds when the way does, and longer with the next search', () => {
    const mtu = new PathMtu(LEAST);
    let most = 1500;
    search(mtu, 1500, () => most, 10_000);
    most = 1300;
    const soon = search(mtu, 1500, () => most, 1800, 10_000);
    expect(soon.size).to.be.at.most(1300);
    expect(search(mtu, 1500, () => most, 2000, 11_800).size).to.equal(1300);
    most = 1500;
    expect(search(mtu, 1500, () => most, 31_000, 13_800).size).to.equal(1500);
  });

  it('is verified every ten seconds while only short packets are sent, and at once after a long one', () => {
    const mtu = new PathMtu(LEAST);
    const probedAt: number[] = [];
    for (let now = 0; now < 30_000; now += TICK) {
      if (now === 23_000) mtu.sentLongPacket();
      for (const size of mtu.due(now, 1500, 50, 30_000)) {
        probedAt.push(now);
        mtu.answered(size);
      }
    }
    expect(probedAt).to.deep.equal([0, 10_000, 20_000, 23_000]);
  });

  it('costs one question a second once it is known', () => {
    const mtu = new PathMtu(LEAST);
    search(mtu, 1500, () => 1500, 1000);
    expect(search(mtu, 1500, () => 1500, 20_000, 1000).asked).to.be.within(18, 21);
  });
});
