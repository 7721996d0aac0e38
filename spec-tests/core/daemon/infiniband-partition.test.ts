import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { partitionWarning } from '../../../core/daemon/process/infiniband-partition.js';

describe('the InfiniBand partition of an interface', () => {
  let sysfs: string;
  before(() => (sysfs = mkdtempSync(join(tmpdir(), 'chorale-sysfs-'))));
  after(() => rmSync(sysfs, { recursive: true }));

  function warningOf(name: string, pkey: string): string | undefined {
    const files = { pkey, dev_port: '1', 'device/infiniband/mlx5_0/ports/2/pkeys/0': '0x7fff' };
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(join(sysfs, name, file)), { recursive: true });
      writeFileSync(join(sysfs, name, file), `${text}\n`);
    }
    return partitionWarning(name, sysfs);
  }

  it('is warned of unless it is the first of the port', () => {
    expect(warningOf('ib0.8001', '0x8001')).to.match(/ib0\.8001 is in InfiniBand partition 0x8001/);
    expect(warningOf('ib0', '0xffff')).to.equal(undefined);
    expect(partitionWarning('eth0', sysfs)).to.equal(undefined);
  });
});
