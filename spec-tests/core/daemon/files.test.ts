import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { LocalMachine } from '../../../core/daemon/machine/local-machine.js';
import { MachineStore, StoredFiles } from '../../../core/daemon/machine/machine-store.js';

describe('files that engines read', () => {
  const folder = mkdtempSync(join(tmpdir(), 'chorale-files-'));
  after(() => rmSync(folder, { recursive: true }));
  const nothing = { load: () => undefined, save: () => undefined };
  const files = new StoredFiles(
    new MachineStore(nothing, new LocalMachine(), undefined, join(folder, 'corosync.conf')),
  );

  it('begin at the folder of the configuration, unless their paths are whole', () => {
    writeFileSync(join(folder, 'one'), 'text\n');
    expect(files.read('one')).to.equal('text\n');
    expect(files.read(join(folder, 'one'))).to.equal('text\n');
  });

  it('may be missing; one that cannot be read says why', () => {
    expect(files.read('other')).to.equal(undefined);
    expect(() => files.read('.')).to.throw(/EISDIR/);
  });
});
