// @cpus 1
import { join } from 'node:path';
import { expect } from 'chai';
import { makeLibraries } from '../../spec-tests/plugins/ais/c-build.js';
import { TestCluster } from '../../spec-tests/core/cli/processes.js';
import { execFileSync, spawnSync } from '../../spec-tests/support/commands.js';
import { eventually } from '../../spec-tests/support/wait.js';

describe('the active and the standby in C', function () {
  if (spawnSync('pkg-config', ['--exists', 'libqb']).status !== 0) {
    it.skip('need a C compiler, make, and libqb-dev');
    return;
  }
  this.timeout(300_000);
  let cluster: TestCluster;
  after(() => cluster?.close());

  function build(directory: string): void {
    makeLibraries(['install', `PREFIX=${directory}`, 'FAMILY=opensaf']);
    const env = { ...process.env, PKG_CONFIG_PATH: join(directory, 'lib/pkgconfig') };
    const packages = ['--cflags', '--libs', 'opensaf-amf', 'opensaf-ckpt'];
    const flags = execFileSync('pkg-config', packages, { env, encoding: 'utf8' }).trim().split(/\s+/);
    const files = [join(import.meta.dirname, 'counter.c'), '-o', join(directory, 'counter')];
    execFileSync('cc', ['-Wall', '-Wextra', '-Werror', ...files, ...flags, `-Wl,-rpath,${directory}/lib`]);
  }

  it('continue the count after a kill, a hang and a swap', async () => {
    const services = ['chorale/amf', 'chorale/ckpt'];
    cluster = await TestCluster.make({ nodes: 2, services, quorum: ['provider: corosync_votequorum'] });
    build(cluster.directory);
    const daemons = await cluster.formed();
    const amf = async (...args: string[]): Promise<void> => {
      const { code, stderr } = await cluster.command(1, 'amf', ...args);
      expect(code, stderr).to.equal(0);
    };
    const found = (pattern: RegExp): number[] =>
      daemons.flatMap(({ log }) => Array.from(log.text.matchAll(pattern), ([, number]) => Number(number)));
    // The lines of the processes that have become active so far.
    const seen = new Set<string>();
    const takeover = async (): Promise<number> => {
      const fresh = (): string | undefined =>
        daemons
          .flatMap(({ log }) => log.text.match(/process \d+ is active at \d+/g) ?? [])
          .find((one) => !seen.has(one));
      await eventually('an active process', () => fresh() !== undefined, 60_000);
      const line = fresh()!;
      const [pid, count] = line.match(/\d+/g)!.map(Number) as [number, number];
      seen.add(line);
      const isReady = () =>
        found(/count (\d+)$/gm).includes(count + 1) && found(/(\d+) stands by/g).length >= seen.size;
      await eventually('its count and its standby', isReady, 60_000);
      return pid;
    };
    await amf('load', join(import.meta.dirname, 'counter.json'));
    process.kill(await takeover(), 'SIGKILL');
    process.kill(await takeover(), 'SIGSTOP');
    await takeover();
    await amf('swap', 'safSi=counter,safApp=counter');
    await takeover();
    const counts = found(/count (\d+)$/gm);
    expect(counts, 'no number is counted twice').to.have.length(new Set(counts).size);
    expect(found(/is active at (\d+)/g).filter((count) => count === 0)).to.have.length(1);
  });
});
