import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster, type TestDaemon } from '../../../core/cli/processes.js';
import { execFileSync } from '../../../support/commands.js';
import { FILLED, Programs, SERVICES } from './programs.js';

describe('the snapshots of real daemons', () => {
  let cluster: TestCluster;
  afterEach(() => cluster.close());

  const on = (node: number) => new Programs(() => ({ path: join(cluster.runDirectory, `choraled-n${node}.sock`) }));

  async function stop(daemon: TestDaemon): Promise<void> {
    daemon.child.kill('SIGTERM');
    expect(await daemon.ended()).to.equal(0);
  }

  it('outlast a stop of three nodes in turn, and are private', async () => {
    cluster = await TestCluster.make({ nodes: 3, services: SERVICES, quorum: ['provider: corosync_votequorum'] });
    const daemons = await cluster.formed();
    await on(1).fill();
    for (const daemon of daemons) await stop(daemon);
    expect(statSync(join(cluster.stateDirectory(3), 'ckpt.node3.stopped')).mode & 0o077).to.equal(0);
    await cluster.formed();
    expect(await on(1).contents()).to.equal(FILLED);
  });

  it('outlast an unload, a load and a restart of the services by their commands', async () => {
    cluster = await TestCluster.make({ services: SERVICES });
    await cluster.formed();
    await on(1).fill();
    for (const command of ['unload ckpt --force', 'load chorale/ckpt', 'restart msg']) {
      const { code, stderr } = await cluster.command(1, 'plugin', ...command.split(' '));
      expect(code, stderr).to.equal(0);
    }
    expect(await on(1).contents()).to.equal(FILLED);
  });

  // The archive has the files of CKPT, EVT and MSG from the state directory of a node that has stopped after `fill`.
  it('open in format 1', async () => {
    cluster = await TestCluster.make({ services: SERVICES });
    const archive = join(import.meta.dirname, 'format-1.tar.gz');
    execFileSync('tar', ['-xzf', archive, '--no-same-owner', '-C', cluster.stateDirectory(1)]);
    await cluster.formed();
    expect(await on(1).contents()).to.equal(FILLED);
  });
});
