import { expect } from 'chai';
import { parseSize, sizeText } from '../../../../core/base/ais-limits.js';

describe('a size in corosync.conf', () => {
  it('is a number of bytes, or has a binary unit', () => {
    const texts = ['2097152', '2048K', '2048 KiB', '2m', '2MiB', '2\tmib'];
    expect(texts.map(parseSize)).to.deep.equal(texts.map(() => 2n ** 21n));
    expect(parseSize('3 GiB')).to.equal(3n * 2n ** 30n);
  });

  it('has no ambiguous form', () => {
    for (const text of ['2MB', '1.5G', '1,024', '-1', 'G', '', '2 X'])
      expect(parseSize(text), text).to.equal(undefined);
  });

  it('is shown as it can be written', () => {
    const sizes = [1025, 1024, 3 * 2 ** 20, 2 ** 30 + 1024, 2 ** 40];
    expect(sizes.map(sizeText)).to.deep.equal(['1025', '1 KiB', '3 MiB', '1048577 KiB', '1 TiB']);
    expect(sizes.map((size) => Number(parseSize(sizeText(size))))).to.deep.equal(sizes);
  });
});
