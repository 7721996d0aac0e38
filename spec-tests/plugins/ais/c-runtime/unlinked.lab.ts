import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster } from '../../../core/cli/processes.js';
import { execFileSync } from '../../../support/commands.js';
import { Programs } from '../stored/programs.js';
import { build, canBuild } from './build.js';

describe('a C program that tracks a checkpoint', function () {
  this.timeout(180_000);
  let cluster: TestCluster | undefined;
  after(() => cluster?.close());

  it('gets a reset when that is unlinked, and can still track all others', async function () {
    if (!canBuild()) this.skip();
    cluster = await TestCluster.make({ services: ['chorale/ckpt'] });
    const program = build(cluster.directory, 'unlinked.c', ['Ckpt']);
    await cluster.formed();
    const path = join(cluster.runDirectory, 'choraled-n1.sock');
    await new Programs(() => ({ path })).write('C', 'x');
    const output = execFileSync(program, [], { env: { CHORALE_SOCKET: path }, encoding: 'utf8' });
    expect(output).to.equal('resets 1\none is missing 1\nall are tracked 1\n');
  });
});
