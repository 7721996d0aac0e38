import { expect } from 'chai';
import * as fc from 'fast-check';
import { Assembly } from '../../../../core/totem/knet/assembly.js';
import { DuplicateWindow } from '../../../../core/totem/knet/duplicates.js';
import { KnetPacket } from '../../../../core/totem/knet/packet.js';
import { FrameMemory } from '../../../../core/totem/net/frame-memory.js';

const SLOT = 2048;

/** A receiver, and its memory with a place that pieces arrive in. */
function receiver() {
  const frames = FrameMemory.create(SLOT, 4, 40);
  const window = new DuplicateWindow();
  const assembly = new Assembly(frames, window);
  const place = frames.allocate(SLOT);
  const take = (seq: number, fragments: number, fragment: number, bytes: Uint8Array): Uint8Array | undefined => {
    if (!window.isNew(seq, 0)) return undefined;
    frames.bytes.set(bytes, frames.offsetOf(place));
    const packet = Object.assign(new KnetPacket(), { seq, fragments, fragment });
    const frame = assembly.take(packet, frames.offsetOf(place), bytes.length);
    if (frame < 0) return undefined;
    window.delivered(seq);
    const at = frames.offsetOf(frame);
    const whole = frames.bytes.slice(at, at + assembly.bytes);
    frames.release(frame);
    return whole;
  };
  return { frames, assembly, take };
}

const cut = (message: Uint8Array, piece: number): Uint8Array[] =>
  Array.from({ length: Math.ceil(message.length / piece) }, (_, i) => message.subarray(i * piece, (i + 1) * piece));

describe('knet: messages in pieces', () => {
  it('are whole again in any order, with copies of pieces, and leave no frame behind', async () => {
    await fc.assert(
      fc.property(
        fc.uint8Array({ minLength: 2000, maxLength: 60_000, size: 'max' }),
        fc.integer({ min: 400, max: 1446 }),
        fc.iterator(fc.nat(), { minLength: Infinity }),
        (message, piece, order) => {
          const { assembly, take, frames } = receiver();
          const pieces = cut(message, piece).map((bytes, i) => ({
            bytes,
            fragment: i + 1,
            at: order.next().value as number,
          }));
          const shuffled = [...pieces, ...pieces.slice(0, 3)].sort((a, b) => a.at - b.at);
          const whole = shuffled.map(({ bytes, fragment }) => take(5, pieces.length, fragment, bytes)).filter(Boolean);
          expect(whole).to.have.length(1);
          expect(Buffer.from(whole[0]!).equals(message)).to.equal(true);
          assembly.reset();
          expect(frames.isWhole && frames.allocate(65_536) >= 0).to.equal(true);
        },
      ),
      { numRuns: 40 },
    );
  });

  it('wait while 32 newer messages come, and no longer', () => {
    const half = new Uint8Array(100).fill(1);
    for (const [newer, isWhole] of [
      [32, true],
      [33, false],
    ] as const) {
      const { take } = receiver();
      expect(take(1, 2, 1, half)).to.equal(undefined);
      for (let seq = 2; seq < 2 + newer; seq++) (take(seq, 2, 1, half), take(seq, 2, 2, half));
      expect(take(1, 2, 2, half)?.length, `${newer} newer ones`).to.equal(isWhole ? 200 : undefined);
    }
  });

  it('of sizes and numbers that cannot be cost a bounded amount of memory and give nothing', async () => {
    await fc.assert(
      fc.property(
        fc.array(
          fc.tuple(fc.nat(40), fc.integer({ min: 2, max: 254 }), fc.nat(253), fc.integer({ min: 0, max: SLOT })),
          {
            maxLength: 300,
          },
        ),
        (attempts) => {
          const { assembly, take, frames } = receiver();
          for (const [seq, fragments, fragment, length] of attempts) {
            const whole = take(seq + 1, fragments, 1 + (fragment % fragments), new Uint8Array(length));
            expect(whole?.length ?? 0).to.be.at.most(65_536);
          }
          assembly.reset();
          const free = Array.from({ length: 40 }, () => frames.allocate(65_536));
          expect(new Set(free).size, 'every large frame is free once').to.equal(40);
          expect(free).to.not.include(-1);
        },
      ),
      { numRuns: 100 },
    );
  });
});
