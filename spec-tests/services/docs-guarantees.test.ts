// @slow
import { expect } from 'chai';
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createDaemonNode, type Daemon } from '../../core/roles/compose.js';
import { thisHost } from '../../core/config/host.js';
import { loadConfig } from '../../core/config/load.js';
import { createLogging } from '../../core/log/logging.js';
import { reservePort } from '../../core/platform/free-port.js';

const ROOT = resolve(import.meta.dirname, '../..');

/** Two nodes of which each needs the other, and the example that the page links to on the first. */
describe('the leader of docs/concepts/guarantees.md', () => {
  const port = reservePort();
  const source = join(ROOT, 'dist/examples/lck-leader/quorate.js');
  const nodes: Daemon[] = [];
  let directory: string;
  let program: ChildProcess;
  let output = '';

  async function start(nodeId: number): Promise<Daemon> {
    const own = join(directory, `${nodeId}`);
    mkdirSync(own, { recursive: true });
    const lines = [
      `totem {\n version: 2\n transport: udpu\n token: 300\n interface {\n  mcastport: ${port}\n }\n}`,
      'nodelist {',
      ...[1, 2].map((id) => ` node {\n  nodeid: ${id}\n  name: n${id}\n  ring0_addr: 127.0.0.${id}\n }`),
      '}\nquorum {\n provider: corosync_votequorum\n}',
      `system {\n state_dir: ${own}\n}\nlogging {\n to_stderr: no\n to_syslog: no\n}`,
      'service {\n name: chorale/lck\n}',
    ];
    writeFileSync(join(own, 'node.conf'), lines.join('\n'));
    const { config } = await loadConfig(join(own, 'node.conf'), thisHost(`n${nodeId}`));
    const logging = createLogging(config.logging, { program: 'choraled', hostname: 'test', pid: process.pid });
    return createDaemonNode({ config, logging, socketPath: join(own, 'choraled.sock') });
  }

  async function says(text: string): Promise<void> {
    while (output !== text) await new Promise((done) => program.stdout!.once('data', done));
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-docs-'));
    nodes.push(await start(1));
    program = spawn(process.execPath, [source], {
      cwd: ROOT,
      env: { ...process.env, CHORALE_RUN_DIR: join(directory, '1') },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    program.stdout!.on('data', (chunk: Buffer) => (output += chunk.toString()));
  });
  after(async () => {
    program.kill('SIGKILL');
    await Promise.all(nodes.map((node) => node.leave()));
    rmSync(directory, { recursive: true });
  });

  it('leads only while its node is quorate', async () => {
    const second = await start(2);
    await says('leads\n');
    await second.leave();
    await says('leads\nleads no more\n');
    nodes.push(await start(2));
    await says('leads\nleads no more\nleads\n');
    expect(program.exitCode).to.equal(null);
  });
});
