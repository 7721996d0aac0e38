import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { attempt } from '../../../../core/base/errors.js';
import { CHORALED, TestCluster, run } from '../../../core/cli/processes.js';
import { execFileSync } from '../../../support/commands.js';
import { eventually } from '../../../support/wait.js';

describe('qdisk: with a real daemon', function () {
  this.timeout(120_000);
  let cluster: TestCluster;
  before(async () => (cluster = await TestCluster.make()));
  after(() => cluster.close());

  /** Nothing can order a reset: no other node evicts this one, and it has no heuristic, `io_timeout` or `paranoid`. */
  function configure(disk: string): string {
    const [, port] = /mcastport: (\d+)/.exec(readFileSync(cluster.configFile(1), 'utf8'))!;
    const file = join(cluster.directory, `${disk}.conf`);
    writeFileSync(
      file,
      `<cluster name="shop" config_version="1">
        <cman transport="udpu" port="${port}" expected_votes="2"/>
        <logging to_stderr="yes" to_syslog="no" to_logfile="no"/>
        <system state_dir="${cluster.stateDirectory(1)}" sched_rr="no"/>
        <service name="chorale/cman" run_dir="${cluster.directory}"/>
        <clusternodes><clusternode name="n1" nodeid="1" ring0_addr="127.0.0.1"/></clusternodes>
        <quorumd ${disk !== 'absent' ? `device="${join(cluster.directory, disk)}"` : `label="${disk}"`}
          votes="1" reboot="0" scheduler="other"/>
      </cluster>`,
    );
    return file;
  }

  it('is checked by "choraled -t"', async () => {
    const { stderr } = await run(CHORALED, ['-t', '-i', 'n1', '-c', configure('absent')], cluster.env);
    // Only root can rule out all devices.
    expect(stderr).to.match(/quorum disk: (no block device has a quorum disk "absent"|no quorum disk is found)/);
  });

  it('does not hold up "choraled -t" when it hangs', async () => {
    // Opening a pipe blocks as a hanging device does.
    execFileSync('mkfifo', [join(cluster.directory, 'pipe')]);
    const { code, stderr } = await run(CHORALED, ['-t', '-i', 'n1', '-c', configure('pipe')], cluster.env);
    expect([code, stderr.includes('quorum disk: a device has not answered')]).to.deep.equal([8, true]);
  });

  it('is started by the daemon when it appears, and left when the daemon dies', async () => {
    const disk = join(cluster.directory, 'disk');
    const daemon = cluster.start(1, ['-c', configure('disk')]);
    await daemon.log.find(/the quorum disk is not in use: ENOENT/);
    writeFileSync(disk, new Uint8Array(73_728));
    await cluster.command(1, 'qdisk', 'make', disk, 'shop');
    await daemon.log.find(/quorum disk: the disk's votes count here/);
    expect((await cluster.command(1, 'status')).stdout).to.match(/quorum disk +1 vote, master n1, score 1 of 1/);
    const pid = Number(readFileSync(join(cluster.runDirectory, 'choraled-n1-qdisk.pid'), 'utf8'));
    await daemon.kill();
    const hasEnded = (): boolean =>
      attempt(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('qdisk')) !== true;
    await eventually('the end of the program', hasEnded);
    expect((await cluster.command(1, 'qdisk', 'list', disk)).stdout).to.match(/ none\n/);
  });
});
