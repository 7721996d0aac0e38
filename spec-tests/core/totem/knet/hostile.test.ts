import { expect } from 'chai';
import * as fc from 'fast-check';
import { HOSTS, SLOTS, bringUp, listener } from './listener.js';

const packet = fc
  .record({
    type: fc.constantFrom(0, 0, 0, 0, 0x81, 0x82, 0x83, 0x84, 0x7f),
    host: fc.integer({ min: 0, max: HOSTS + 3 }),
    rest: fc.uint8Array({ minLength: 0, maxLength: 60 }),
    filler: fc.nat(1400),
    source: fc.integer({ min: -1, max: HOSTS - 1 }),
  })
  .map(({ type, host, rest, filler, source }) => {
    const bytes = new Uint8Array(6 + rest.length + filler);
    bytes.set([1, type, 0, host]);
    bytes.set(rest, 6);
    return { bytes, source };
  });

describe('knet: packets that no correct host sends', () => {
  it('cost a bounded amount of memory, give nothing, and leave the node hearing others', async () => {
    const { node, frames, clock, take } = listener();
    for (let host = 2; host <= HOSTS + 1; host++) bringUp(take, host);
    await fc.assert(
      fc.property(fc.array(packet, { maxLength: 100 }), (packets) => {
        for (const { bytes, source } of packets) take(bytes, source);
        clock.advance(1);
        expect(frames.free).to.be.above(SLOTS - HOSTS * 40);
        expect(frames.isWhole).to.equal(true);
      }),
      { numRuns: 400, seed: 16 },
    );
    const { malformed, rejected } = node.counters;
    expect(malformed + rejected).to.be.above(1000);
    const before = node.counters.receivedFrames;
    const whole = new Uint8Array(100);
    whole.set([1, 0, 0, 2, 0, 0, 0x77, 0x77, 0, 0, 1, 1, 0, 0]);
    take(whole, 0);
    expect(node.counters.receivedFrames).to.equal(before + 1);
  });

  it('endless half messages take no more than some frames of each host', () => {
    const { frames, take } = listener();
    bringUp(take, 2);
    const half = new Uint8Array(1400);
    for (let seq = 1; seq < 5000; seq++) {
      half.set([1, 0, 0, 2, 0, 0, seq >> 8, seq & 255, 0, 0, 1, 40, 40, 0]);
      take(half, 0);
    }
    expect(frames.allocate(65_536)).to.be.at.least(0);
  });
});
