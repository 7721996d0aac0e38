import { expect } from 'chai';
import * as fc from 'fast-check';
import { concat, u32Bytes } from '../../../../../core/base/bytes.js';
import { MalformedMessage } from '../../../../../core/base/message-view.js';
import {
  EXPECTED,
  FRAME_HEADER_BYTES,
  FrameKind,
  FrameReader,
  encodeFrame,
  streamPath,
  type Expected,
  type Frame,
} from '../../../../../core/client/protocol/stream.js';
import { times } from '../../../../support/effort.js';

const SMALL: Expected = new Map([
  [FrameKind.REQUEST, 300],
  [FrameKind.END, 0],
]);
const cuts = fc.array(fc.integer({ min: 1, max: 400 }), { minLength: 1 });

/** Reads the bytes in chunks of these lengths. */
function parse(
  bytes: Uint8Array,
  lengths: readonly number[],
  expected = SMALL,
): { frames: Frame[]; rest: number | 'malformed' } {
  const reader = new FrameReader();
  const frames: Frame[] = [];
  try {
    for (let at = 0, turn = 0; at < bytes.length;) {
      reader.push(Buffer.from(bytes.subarray(at, (at += lengths[turn++ % lengths.length]!))));
      for (let frame; (frame = reader.next(expected)) !== undefined;) frames.push(frame);
    }
  } catch (error) {
    if (!(error instanceof MalformedMessage)) throw error;
    return { frames, rest: 'malformed' };
  }
  return { frames, rest: reader.unread };
}

describe('the frames of the stream socket', () => {
  const bodies = fc.array(fc.uint8Array({ maxLength: 300, size: 'max' }));
  const streamOf = (all: Uint8Array[]): Uint8Array => concat(all.map((body) => encodeFrame(FrameKind.REQUEST, [body])));

  it('arrive whole and stay intact, however the stream is cut', async () => {
    const property = fc.property(bodies, cuts, (all, lengths) => {
      const frames = all.map((body) => ({ kind: FrameKind.REQUEST, body }));
      expect(parse(streamOf(all), lengths)).to.deep.equal({ frames, rest: 0 });
    });
    await fc.assert(property, { numRuns: times(3200) });
  });

  it('are refused or read within their limits after any damage, whatever the cuts', async () => {
    const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1 });
    const property = fc.property(bodies, damage, cuts, (all, changes, lengths) => {
      const bytes = streamOf([new Uint8Array(1), ...all]);
      for (const [at, value] of changes) bytes[at % bytes.length] = value;
      const result = parse(bytes, lengths);
      expect(result).to.deep.equal(parse(bytes, [bytes.length]));
      for (const { kind, body } of result.frames) expect(body.length).to.be.at.most(SMALL.get(kind)!);
      if (result.rest !== 'malformed') expect(result.rest).to.be.below(FRAME_HEADER_BYTES + 300);
    });
    await fc.assert(property, { numRuns: times(3200) });
  });

  it('are refused at the first byte of text, and at the header of an oversized one', () => {
    expect(parse(Buffer.from('G'), [1], EXPECTED.open).rest).to.equal('malformed');
    const header = (length: number): Uint8Array => concat([Uint8Array.of(FrameKind.REQUEST), u32Bytes(length)]);
    expect(parse(header(2 ** 20), [1], EXPECTED.requests).rest).to.equal(FRAME_HEADER_BYTES);
    for (const length of [2 ** 20 + 1, 2 ** 32 - 1])
      expect(parse(header(length), [1], EXPECTED.requests).rest).to.equal('malformed');
  });
});

describe('the path of the stream socket', () => {
  it('is never in the directory of the control socket', () => {
    expect(['/run/chorale/choraled.sock', '/srv/run/choraled-n1.sock'].map(streamPath)).to.deep.equal([
      '/run/chorale-stream/choraled.stream',
      '/srv/run/stream/choraled-n1.stream',
    ]);
  });
});
