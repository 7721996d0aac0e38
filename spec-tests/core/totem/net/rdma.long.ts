// @needs qemu-system-x86_64 busybox cpio
// @cpus 1
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { spawnSync } from '../../../support/commands.js';

const TESTS = join(resolve(import.meta.dirname, '../../../..'), 'spec-tests/support/lab/rdma-tests');

describe('a ring over the real libibverbs and the kernel’s own RoCE', () => {
  it('forms on an emulated machine, carries messages, and has a member and a port back', function () {
    const isThere = spawnSync('qemu-system-x86_64', ['--version']).status === 0;
    if (!isThere && process.env['CI'] !== 'true') this.skip();
    expect(spawnSync(TESTS, ['ring'], { stdio: 'inherit', timeout: 1_500_000 }).status).to.equal(0);
  });
});
