// @slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { execFileSync, spawnSync } from '../support/commands.js';

const LIBRARY = fileURLToPath(new URL('../../native/confdb', import.meta.url));
const PROGRAM = fileURLToPath(new URL('confdb-program.c', import.meta.url));

describe('libconfdb.so.4 for cman_tool', function () {
  const directory = mkdtempSync(join(tmpdir(), 'chorale-confdb-'));
  after(() => rmSync(directory, { recursive: true }));

  it('names the modules that read the configuration, under the version that cman_tool asks for, and refuses writes', function () {
    const hasTools = ['cc', 'make'].every((tool) => spawnSync(tool, ['--version']).status === 0);
    if (!hasTools && process.env['CI'] !== 'true') this.skip();
    execFileSync('make', ['-s', '-C', LIBRARY, `BUILD=${directory}`, 'CFLAGS=-Werror'], { stdio: 'inherit' });
    const program = join(directory, 'program');
    const library = join(directory, 'libconfdb.so.4');
    execFileSync('cc', ['-Wall', '-Werror', '-o', program, PROGRAM, library], { stdio: 'inherit' });
    const env = { ...process.env, LD_LIBRARY_PATH: directory };
    const { stdout, status } = spawnSync(program, [], { env, encoding: 'utf8' });
    const line = 'COROSYNC_DEFAULT_CONFIG_IFACE=xmlconfig:cmanpreconfig';
    expect({ stdout, status }).to.deep.equal({ stdout: `${line}\n${line} 8\n`, status: 0 });
    expect(execFileSync('readelf', ['-V', program]).toString()).to.contain('COROSYNC_CONFDB_1.0');
  });
});
