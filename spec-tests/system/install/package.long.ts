// @parts 2
// @needs x86_64-linux-gnu-g++ aarch64-linux-gnu-g++
// @cpus 1
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { SLICE } from '../../support/effort.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');

describe('the package', () => {
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'chorale-package-'))));
  after(() => rmSync(folder, { recursive: true }));

  it('installs from its tarball, and runs its demonstration', () => {
    const script = SLICE
      ? '"$0/.ci/package" --built'
      : `git -c safe.directory='*' clone -q --depth 1 "file://$0" checkout && cd checkout && npm ci --ignore-scripts && .ci/package`;
    const { status, stdout, stderr } = spawnSync('sh', ['-ec', script, CHECKOUT], { cwd: folder, encoding: 'utf8' });
    expect(status, `${stdout}${stderr}`).to.equal(0);
    expect(stdout).to.match(/^result: all nodes delivered the same order/m);
    expect(stdout).to.match(/^the client reads red$/m);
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
