import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { packageFolder } from '../../../core/platform/package-folder.js';
import { execFileSync } from '../../support/commands.js';
import { endProcess } from '../../support/end-process.js';
import { eventually } from '../../support/wait.js';

describe('choraled on a host whose network comes late', () => {
  let directory: string;
  let daemon: ChildProcess;
  let log: string;

  before(function () {
    if (process.getuid?.() !== 0) this.skip();
  });
  afterEach(async () => {
    await endProcess(daemon, 'SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  });

  const logged = (text: string) => eventually(text, () => log.includes(text));
  const ip = (command: string) => execFileSync('nsenter', ['-n', '-t', `${daemon.pid}`, 'ip', ...command.split(' ')]);
  const inDirectory = (name: string): string => join(directory, name);

  /** Its only interface has neither an address nor a carrier, and its hosts file is empty. */
  async function boot(transport: string, address: string, rest = ''): Promise<void> {
    directory = mkdtempSync(join(tmpdir(), 'chorale-late-'));
    writeFileSync(inDirectory('hosts'), '');
    writeFileSync(inDirectory('key'), 'k'.repeat(256), { mode: 0o400 });
    writeFileSync(
      inDirectory('conf'),
      `totem {\nversion: 2\ncluster_name: late\ntransport: ${transport}\n}\nlogging {\nto_syslog: no\n}\n` +
        `nodelist {\nnode {\nnodeid: 1\nring0_addr: ${address}\n}\n}\n${rest.replace('KEY', inDirectory('key'))}` +
        `system {\nsched_rr: no\nstate_dir: ${directory}\n}\n`,
    );
    const setUp =
      'mount --bind hosts /etc/hosts; ip link set lo up; ip link add name eth0 up type veth peer name port; exec "$0" "$@"';
    const command = [
      process.execPath,
      join(packageFolder(), 'dist/core/cli/choraled.js'),
      '-f',
      '-c',
      inDirectory('conf'),
    ];
    const env = { ...process.env, CHORALE_RUN_DIR: directory };
    log = '';
    daemon = spawn('unshare', ['--net', '--mount', 'sh', '-ec', setUp, ...command], { cwd: directory, env });
    daemon.stderr!.on('data', (bytes) => (log += bytes));
    await logged('Waiting for the network');
  }

  it('ends the wait at SIGTERM', async () => {
    await boot('knet', '10.0.0.1');
    await endProcess(daemon);
    expect(daemon.exitCode, log).to.equal(0);
  });

  it('starts without a carrier once its name resolves, and gets its address on the backbone later', async () => {
    await boot('udp', 'late.test', 'rings {\nname: a\nwide: w\nkeyfile: KEY\nlisten: 10.9.0.0/16\n}\n');
    ip('address add 10.0.0.1/24 dev eth0');
    writeFileSync(inDirectory('hosts'), '10.0.0.1 late.test\n');
    await logged('ready to provide service');
    ip('address add 10.9.0.1/16 dev eth0');
    await logged('has got the address 10.9.0.1');
  });

  it('waits for the duplicate address detection of IPv6', async () => {
    await boot('udpu', 'fd00::1');
    ip('address add fd00::1/64 dev eth0');
    await logged('no interface has the address fd00::1');
    ip('link set port up');
    await logged('ready to provide service');
  });
});
