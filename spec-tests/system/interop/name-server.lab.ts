import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { needsLab } from './lab.js';

const CLI = fileURLToPath(new URL('../../../dist/core/cli/', import.meta.url));

/** Takes questions, tells of each on a line, and answers none. */
const SILENT_SERVER = `
const socket = require('node:dgram').createSocket('udp4');
socket.on('message', (question) => console.log('asked for', question.toString('latin1').replace(/[^a-z0-9]+/gi, ' ')));
socket.bind(53, '127.0.0.9', () => console.log('silent'));
`;

const CONFIGURATION = `
totem {
  version: 2
  transport: udpu
}
nodelist {
  node {
    ring0_addr: db1
    name: one
    nodeid: 1
  }
  node {
    ring0_addr: db2
    name: two
    nodeid: 2
  }
}
logging {
  to_stderr: yes
  to_syslog: no
}
system {
  sched_rr: no
  rehearsal: no
}
`;

/** Names are in the hosts file, and more addresses on the interfaces than anybody has names for. */
const MACHINE = `
ip link set lo up
for i in 1 2 3 4 5 6; do ip addr add 10.9.$i.1/24 dev lo; done
mount --bind hosts /etc/hosts
mount --bind resolv.conf /etc/resolv.conf
mount --bind run /run
hostname elsewhere
`;

describe('a machine whose name server does not answer', function () {
  needsLab(this);
  let directory: string;
  let machine: ChildProcess;
  let output = '';

  /** Runs on the machine, which begins with the first command. */
  function exec(...command: readonly string[]): ChildProcess {
    const child = spawn(command[0]!, command.slice(1), { cwd: directory, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
    return child;
  }

  const inside = (...command: readonly string[]): ChildProcess =>
    exec('nsenter', '-t', `${machine.pid}`, '-m', '-n', '--uts', `--wd=${directory}`, ...command);

  const says = (text: string): Promise<unknown> =>
    eventually(`"${text}" in the output`, () => output.includes(text)).catch((error: Error) => {
      throw new Error(`${error.message}:\n${output}`);
    });

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-names-'));
    for (const name of ['run', 'state']) mkdirSync(join(directory, name));
    writeFileSync(join(directory, 'hosts'), '127.0.0.1 localhost\n10.9.3.1 db1\n10.9.3.2 db2\n');
    writeFileSync(join(directory, 'resolv.conf'), 'nameserver 127.0.0.9\n');
    writeFileSync(join(directory, 'server.cjs'), SILENT_SERVER);
    const state = CONFIGURATION.replace('system {', `system {\n  state_dir: ${directory}/state`);
    writeFileSync(join(directory, 'corosync.conf'), state);
    const script = `${MACHINE}exec ${process.execPath} server.cjs`;
    machine = exec('unshare', '--net', '--mount', '--uts', 'bash', '--norc', '-ec', script);
    await says('silent');
  });

  after(() => {
    machine.kill('SIGKILL');
    rmSync(directory, { recursive: true });
  });

  it('is not asked for anything when the hosts file has the names', async () => {
    const check = inside(process.execPath, join(CLI, 'choraled.js'), '-t', '-c', 'corosync.conf');
    expect((await once(check, 'close'))[0], output).to.equal(0);
    const daemon = inside(process.execPath, join(CLI, 'choraled.js'), '-f', '-c', 'corosync.conf');
    await says('Completed service synchronization');
    daemon.kill('SIGHUP');
    await says('configuration reloaded');
    const status = inside(process.execPath, join(CLI, 'chorale.js'), 'status');
    expect((await once(status, 'close'))[0], output).to.equal(0);
    const ended = once(daemon, 'close');
    daemon.kill('SIGTERM');
    await ended;
    expect(output).to.not.contain('asked for');
  });
});
