import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../core/platform/free-port.js';
import { spawnSync } from '../../support/commands.js';
import { endProcess } from '../../support/end-process.js';
import { programFile } from '../../support/program-file.js';
import { OWN_STATE } from '../../support/own-state.js';
import { Lines } from './lines.js';
import { CHORALE, CHORALED, run } from './processes.js';

/** Where a daemon without a configuration has its files: each of the two gets its own. */
const OWN = `mount -t tmpfs none /var/run && ${OWN_STATE}`;
const canMount = (): boolean => process.getuid?.() === 0 && spawnSync('unshare', ['--mount', 'true']).status === 0;

describe('choraled --join', () => {
  const directory = mkdtempSync(join(tmpdir(), 'chorale-join-'));
  const daemons: ChildProcess[] = [];
  let env: NodeJS.ProcessEnv;

  before(async function () {
    if (!canMount()) this.skip();
    const port = await freePort(['127.0.0.1', '127.0.0.2']);
    env = { CHORALE_RUN_DIR: join(directory, 'run'), CMAN_IP_PORT: `${port}` };
    writeFileSync(join(directory, 'key'), randomBytes(256), { mode: 0o600 });
  });
  after(async () => {
    await Promise.all(daemons.map((daemon) => endProcess(daemon, 'SIGKILL')));
    rmSync(directory, { recursive: true });
  });

  /** The log of a daemon that knows its own address, the name of the cluster and the key. */
  const start = (id: number): Lines => {
    const args = ['-f', '-i', `n${id}`, '--join', 'tryout', '--node', `127.0.0.${id}`, '--key', join(directory, 'key')];
    const command = [process.execPath, ...programFile(CHORALED), ...args];
    const daemon = spawn('unshare', ['--mount', 'sh', '-c', `${OWN} && exec "$0" "$@"`, ...command], {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    daemons.push(daemon);
    return new Lines(daemon.stderr);
  };

  it('makes a cluster of nodes that know nothing of each other', async () => {
    const [first, second] = [start(1), start(2)];
    await Promise.all([first, second].map((log) => log.find(/Members\[2\]: 2130706433 2130706434/)));
    await first.find(
      /Completed service synchronization/,
      first.all.findIndex((line) => line.includes('Members[2]')),
    );
    const { stdout } = await run(CHORALE, ['-i', 'n1', 'cman', 'nodes'], env);
    expect(stdout)
      .to.match(/2130706433 +M .* n1$/m)
      .and.match(/2130706434 +M .* Node2130706434$/m);

    expect((await run(CHORALE, ['-i', 'n1', 'cmap', 'list', 'runtime.members.'], env)).stdout).to.include(
      'ip(127.0.0.2)',
    );

    // Though no nodelist names it, its end is seen at once, not after the token's timeout.
    await endProcess(daemons[1]!, 'SIGKILL');
    await first.find(/Node 2130706434 is gone: its process has ended/);
  });
});
