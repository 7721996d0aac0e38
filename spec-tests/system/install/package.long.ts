// @parts 2
// @needs micromamba x86_64-linux-gnu-g++ aarch64-linux-gnu-g++
// @cpus 1
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { RUN_SEED, SLICE } from '../../support/effort.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const SUPPORTED = ['20.19', '22', '24', '26'];

describe('the package', () => {
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'chorale-package-'))));
  after(() => rmSync(folder, { recursive: true }));

  const versions = SLICE ? [SUPPORTED[RUN_SEED % SUPPORTED.length]!] : SUPPORTED;

  it(`installs from its tarball, and runs its demonstration on Node.js ${versions.join(', ')}`, () => {
    const script = SLICE
      ? '"$0/.ci/package" --built "$@"'
      : `git -c safe.directory='*' clone -q --depth 1 "file://$0" checkout && cd checkout && npm ci --ignore-scripts && .ci/package "$@"`;
    const { status, stdout, stderr } = spawnSync('sh', ['-ec', script, CHECKOUT, ...versions], {
      cwd: folder,
      encoding: 'utf8',
    });
    expect(status, `${stdout}${stderr}`).to.equal(0);
    expect(stdout.match(/^result: all nodes delivered the same order/gm), stdout).to.have.length(versions.length);
    expect(stdout.match(/^the client reads red$/gm), stdout).to.have.length(versions.length);
  });

  if (SLICE) return;

  it('installs from a git URL, which has no generated files, and runs its demonstration', () => {
    const script =
      'mkdir user && cd user && npm init -y && npm install "git+file://$0" && node_modules/.bin/chorale demo --plain --seconds 4';
    const { status, stdout, stderr } = spawnSync('sh', ['-ec', script, CHECKOUT], { cwd: folder, encoding: 'utf8' });
    expect(status, `${stdout}${stderr}`).to.equal(0);
    expect(stdout).to.match(/^result: all nodes delivered the same order/m);
  });
});
