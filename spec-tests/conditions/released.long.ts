// @minutes 1
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { CHORALE, CHORALED, TestCluster, run } from '../cli/processes.js';
import { needsReleases, releasedDaemon } from '../released/builds.js';
import { eventually } from '../support/wait.js';

/** The last release that has only texts. */
const COMMIT = 'e5bd3d22';

describe('commands and daemons with and without codes', () => {
  needsReleases(COMMIT);

  for (const isDaemonReleased of [true, false]) {
    it(`agree on warnings, refusals and a recovery, with a released ${isDaemonReleased ? 'daemon' : 'command'}`, async () => {
      const released = releasedDaemon(COMMIT);
      const oldCommand = join(dirname(released), 'chorale.js');
      const cluster = await TestCluster.make({
        nodes: 2,
        quorum: ['provider: corosync_votequorum'],
        system: ['manage_config: yes'],
      });
      const json = async (program: string, ...args: string[]) => {
        const { stdout, stderr } = await run(program, ['-i', 'n1', ...args, '--json'], cluster.env);
        return JSON.parse(stdout || stderr);
      };
      try {
        for (const node of [1, 2]) cluster.configure(node, ['config_version: 5', 'token: 3000']);
        const daemons = [1, 2].map((node) => cluster.start(node, [], {}, isDaemonReleased ? released : CHORALED));
        for (const daemon of daemons) await daemon.isWith(cluster, [1, 2]);
        expect((await cluster.command(1, 'map', 'set', 'color', 'red')).code).to.equal(0);

        const file = join(cluster.directory, 'old.conf');
        writeFileSync(
          file,
          readFileSync(cluster.configFile(1), 'utf8').replace('config_version: 5', 'config_version: 4'),
        );
        const { error } = await json(oldCommand, 'config', 'push', file);
        expect((await json(CHORALE, 'config', 'push', file)).error).to.deep.equal({
          ...error,
          refusalCode: 'config-outdated',
        });

        await daemons[1]!.kill();
        await daemons[0]!.isWith(cluster, [1]);
        expect(await json(CHORALE, 'quorum', 'expected', '1')).not.to.have.property('error');
        const waiting = async () =>
          (await json(CHORALE, 'status')).conditions.find(
            ({ code }: { code: string }) => code === 'durable-awaits-absent-node',
          );
        await eventually('the warning', async () => (await waiting()) !== undefined);
        expect((await json(oldCommand, 'status')).warnings).to.include((await waiting()).text);

        expect(await json(isDaemonReleased ? CHORALE : oldCommand, 'recover', 'n1', '--yes')).to.include({
          done: true,
        });
        expect((await cluster.command(1, 'map', 'get', 'color')).stdout).to.equal('red\n');
      } finally {
        await cluster.close();
      }
    });
  }
});
