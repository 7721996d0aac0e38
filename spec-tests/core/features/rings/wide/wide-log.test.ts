import { expect } from 'chai';
import { LOG_BYTES, PIECE_BYTES } from '../../../../../core/features/rings/wide/limits.js';
import { WideLog } from '../../../../../core/features/rings/wide/wide-log.js';
import { Kind, outsidePosition } from '../../../../../core/features/rings/wide/wire.js';

describe("a gateway's log", () => {
  it('reuses the memory of dropped chunks, except of one that a channel may still be sending', () => {
    const log = new WideLog(outsidePosition(1, 1));
    const { chunks } = log;
    const frame = new Uint8Array(PIECE_BYTES);
    const add = (length: number): Uint8Array => {
      log.add(Kind.DOWN_BATCH, frame.fill(chunks.end % 251).subarray(0, length), log.after(0));
      return chunks.at(chunks.end - 1).bytes;
    };
    const inTwoPieces = add(PIECE_BYTES);
    const buffers = new Set<ArrayBufferLike>();
    while (log.total < 2 * LOG_BYTES) buffers.add(add(20_000 + chunks.end).buffer);
    expect([...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)).to.be.below(1.1 * LOG_BYTES);
    expect(inTwoPieces.every((byte) => byte === 0)).to.equal(true);
    for (let number = chunks.first; number < chunks.end; number++) {
      const { bytes } = chunks.at(number);
      expect([bytes[0], bytes.at(-1)]).to.deep.equal([number % 251, number % 251]);
    }
  });
});
