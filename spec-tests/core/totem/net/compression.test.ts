import { expect } from 'chai';
import { loadNative } from '../../../../core/platform/native.js';

describe("the addon's compression", () => {
  const BYTES = 256;

  ['zlib', 'lz4', 'lz4hc', 'lzo2', 'lzma', 'bzip2', 'zstd'].forEach((name, index) => {
    it(`${name} reports a message that does not shrink, and one that is not compressed`, () => {
      const native = loadNative();
      const arena = new native.Arena(BYTES, 2, 0);
      new Uint8Array(arena.arena).set(Array.from({ length: BYTES }, (_, at) => at));
      expect(native.compress(arena, index + 1, 1, 0, BYTES, BYTES, BYTES - 1)).to.be.below(1);
      expect(native.decompress(arena, index + 1, 0, BYTES, BYTES, BYTES)).to.be.below(1);
    });
  });
});
