import { tmpdir } from 'node:os';
import { expect } from 'chai';
import { freeSpace, usableBytes } from '../../../../core/platform/free-space.js';

describe('the free space of a directory', () => {
  const ext4 = { type: 0xef53, frsize: 4096, blocks: 1_000_000, bfree: 54_096, bavail: 0 };

  it("includes root's reserve only for root on ext4, and never the file system's own", () => {
    expect(usableBytes(ext4, true)).to.equal(50_000 * 4096);
    expect(usableBytes(ext4, false)).to.equal(0);
    expect(usableBytes({ ...ext4, bfree: 4096 }, true)).to.equal(0);
    expect(usableBytes({ ...ext4, type: 0x6969 }, true)).to.equal(0);
  });

  it('is unknown without a size, and an error without the directory', async () => {
    expect((await freeSpace(tmpdir())).bytes).to.be.above(0);
    expect((await freeSpace('/proc')).bytes).to.equal(undefined);
    expect(await freeSpace('/proc/missing').catch(String)).to.include('ENOENT');
  });
});
