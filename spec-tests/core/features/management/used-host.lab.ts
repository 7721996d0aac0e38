import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../../core/platform/free-port.js';
import { temporaryDirectory } from '../../../../core/platform/loopback-layout.js';
import { CHORALE, CHORALED, processesWith, run } from '../../cli/processes.js';
import { eventually } from '../../../support/wait.js';

const ADDRESS = '127.0.41.1';

/** As on a busy host, a daemon still has its state directory locked for a while after its socket has closed. */
const SLOW_EXIT = `if (process.argv[1]?.endsWith('choraled.js'))
  process.on('exit', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 700));`;

describe('management: "init --force" on a host that has data', () => {
  let directory: string;
  let port: number;
  const at = (path: string): string => join(directory, path);
  const files = (): Buffer[] => ['corosync.conf', 'authkey'].map((name) => readFileSync(at(`used/${name}`)));

  async function chorale(exitCode: number, instance: string, ...words: string[]): Promise<string> {
    const env = { CHORALE_RUN_DIR: at('run'), NODE_OPTIONS: `--require ${at('slow-exit.cjs')}` };
    const { code, stdout, stderr } = await run(CHORALE, ['-i', instance, '--timeout', '60', ...words], env);
    expect(code, stdout + stderr).to.equal(exitCode);
    return stdout + stderr;
  }

  function init(exitCode: number, instance: string, ...words: string[]): Promise<string> {
    const settings = ['logging.to_syslog=no', 'system.sched_rr=no', `totem.interface.mcastport=${port}`];
    const host = ['-c', at(`${instance}/corosync.conf`), '--state-dir', at('state'), '--link', ADDRESS];
    return chorale(
      exitCode,
      instance,
      'init',
      '--force',
      ...host,
      ...settings.flatMap((one) => ['--set', one]),
      ...words,
    );
  }

  async function kill(): Promise<void> {
    for (const pid of processesWith(directory)) process.kill(pid, 'SIGKILL');
    await eventually('the end of the daemon', () => processesWith(directory).length === 0);
  }

  before(async () => {
    directory = await temporaryDirectory('chorale-used-');
    writeFileSync(at('slow-exit.cjs'), SLOW_EXIT);
    port = await freePort([ADDRESS], 2);
    await init(0, 'used', '--tokens', '0');
    await chorale(0, 'used', 'map', 'set', 'color', 'red');
  });
  after(async () => {
    await kill();
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });

  it('takes neither the files nor the state of a running daemon', async () => {
    const before = files();
    expect(await init(1, 'used')).to.include('a daemon is already running here');
    expect(await init(1, 'other', '--no-start')).to.include('give another --state-dir');
    expect(files()).to.deep.equal(before);
    expect(readdirSync(at('state')).filter((name) => name.endsWith('.bak'))).to.deep.equal([]);
  });

  it('puts the file, the key and the state back if it fails after the new daemon has started', async () => {
    await kill();
    const before = files();
    const squatter = createServer().listen(port + 1, ADDRESS);
    await once(squatter, 'listening');
    const output = await init(1, 'used', '--set', `system.join_port=${port + 1}`).finally(() => squatter.close());
    expect(output).to.match(/Moved .*\.durable[^]*Started[^]*No cluster was created/);
    expect(output).not.to.include('Cannot');
    expect(files()).to.deep.equal(before);
    const { code, stderr } = await run(CHORALED, ['-c', at('used/corosync.conf')], { CHORALE_RUN_DIR: at('run') });
    expect(code, stderr).to.equal(0);
    expect(await chorale(0, 'used', 'map', 'get', 'color')).to.equal('red\n');
  });

  it('keeps the last quorate ring of the earlier cluster out of the new one', async () => {
    await kill();
    writeFileSync(at('state/fence.node1.ring'), '{"seq":900,"live":[]}\n');
    expect(await init(0, 'used', '--no-start')).to.match(/Moved .*fence\.node1\.ring/);
    expect(readdirSync(at('state'))).not.to.include('fence.node1.ring');
  });
});
