// @needs /usr/lib/ocf/resource.d/heartbeat/Dummy
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../core/platform/free-port.js';
import { temporaryDirectory } from '../../../core/platform/loopback-layout.js';
import { writeAgent } from '../../plugins/fence/daemons.js';
import { eventually } from '../../support/wait.js';
import { Lines } from './lines.js';
import { CHORALE, processesWith, run, start } from './processes.js';

const PASSWORD = 'correct-horse';
const OUTAGE = /shop.* is wanted, but running nowhere/;
const addressOf = (id: number): string => `127.0.74.${id}`;

describe('cli: fence add and amf add in a cluster from init and join', function () {
  this.timeout(300_000);
  let directory: string;
  const path = (name: string): string => join(directory, name);
  const env = () => ({ CHORALE_RUN_DIR: path('run') });
  const fileOf = (id: number): string => path(`n${id}/corosync.conf`);
  const textOf = (id: number): string => readFileSync(fileOf(id), 'utf8');
  const chorale = (id: number, words: string[], input = '') => run(CHORALE, ['-i', `n${id}`, ...words], env(), input);
  async function succeeds(id: number, words: string[], input = ''): Promise<string> {
    const { code, stdout, stderr } = await chorale(id, words, input);
    expect(code, stdout + stderr).to.equal(0);
    return stdout + stderr;
  }

  before(async () => {
    directory = await temporaryDirectory('chorale-two-');
    writeAgent(directory);
    const addresses = [1, 2, 3].map(addressOf);
    const [ringPort, joinPort] = [await freePort(addresses), await freePort(addresses)];
    const host = (id: number): string[] => ['-c', fileOf(id), '--link', addressOf(id), '--timeout', '120'];
    // Long timeouts, because a false alarm on a busy machine would fence a node.
    const settings = ['totem.host_timeout=10000', 'totem.token=10000', `totem.interface.mcastport=${ringPort}`];
    settings.push('logging.to_syslog=no', 'system.sched_rr=no', `system.join_port=${joinPort}`);
    const init = ['init', 'shop', ...host(1), ...settings.flatMap((one) => ['--set', one]), '--json'];
    const { tokens } = JSON.parse((await chorale(1, init)).stdout) as { tokens: string[] };
    for (const id of [2, 3])
      await succeeds(id, ['join', `${addressOf(1)}:${joinPort}`, '--token', tokens[id - 2]!, ...host(id)]);
  });
  after(() => {
    for (const pid of processesWith(directory)) process.kill(pid, 'SIGKILL');
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });

  it('refuses a device that cannot work, and changes nothing', async () => {
    const before = textOf(1);
    const device = ['fence', 'add', 'pdu', path('agent'), 'ip=pdu'];
    for (const [plugs, reason] of [
      [[], 'pdu is a new device'],
      [['n9=9'], 'the cluster has no node n9'],
      [['n1=1', 'n2=1', 'n3=3'], 'same plug'],
    ] as const) {
      const { code, stderr } = await chorale(1, [...device, ...plugs.flatMap((plug) => ['--plug', plug])]);
      expect([code === 0, stderr.includes(reason)], stderr).to.deep.equal([false, true]);
    }
    expect(textOf(1)).to.equal(before);
  });

  it('adds a device on all nodes, with a password from standard input', async () => {
    const words = ['fence', 'add', 'pdu', path('agent'), 'ip=pdu', '--plug', 'n1=1', '--plug', 'n2=2'];
    const password = ['--password-file', '-', '--password-parameter', 'passwd'];
    expect(await succeeds(2, [...words, ...password], `\uFEFF${PASSWORD}\r\n\r\n`)).not.to.include(PASSWORD);
    expect(await succeeds(3, ['fence', 'add', 'pdu', '--plug', 'n3=3'])).to.match(
      /failover .* about \d+ s.*To shorten/s,
    );
    for (const id of [1, 2, 3]) {
      expect(textOf(id)).to.include(`passwd: ${PASSWORD}\n`);
      expect(statSync(fileOf(id)).mode & 0o777).to.equal(0o600);
    }
    expect(await succeeds(3, ['cmap', 'list'])).not.to.include(PASSWORD);
  });

  it('wants --also or --instead for a second device, and --vouch for an agent without status', async () => {
    const words = ['fence', 'add', 'spare', '/bin/true', '--plug', 'n1'];
    expect((await chorale(1, words)).stderr).to.match(/--also.*--instead/s);
    expect((await chorale(1, [...words, '--instead'])).stderr).to.include('--vouch');
    expect(textOf(1)).not.to.include('spare');
  });

  it('shows an application that runs nowhere first, and starts it once it can', async () => {
    const notifier = start(CHORALE, ['-i', 'n2', 'notify', '-f', '-o', '-n'], env());
    try {
      const notices = new Lines(notifier.stdout);
      mkdirSync(path('missing'));
      const added = await chorale(3, [
        'amf',
        'add',
        'shop',
        'ocf:heartbeat:Dummy',
        `state=${path('missing/shop')}`,
        ...['op', 'monitor', 'interval=1s'],
      ]);
      expect([added.code, added.stderr.includes('cannot be fenced')], added.stderr).to.deep.equal([0, false]);
      rmSync(path('missing'), { recursive: true });
      await eventually(
        'a failure on each node',
        async () => (await chorale(1, ['status'])).stdout.includes('is tried again after a pause'),
        60_000,
      );
      const status = await chorale(1, ['status', '--check']);
      expect(status.code).not.to.equal(0);
      const warnings = status.stdout.split('\n').filter((line) => line.startsWith('! '));
      expect(warnings[0]).to.match(OUTAGE);
      expect(warnings.join(), 'AMF retries by itself').not.to.include('chorale amf repaired');
      const doctor = await chorale(1, ['doctor', '-c', fileOf(1)]);
      expect(doctor.stdout).to.match(OUTAGE);
      expect((await chorale(1, ['top', '-n', '1'])).stdout).to.match(OUTAGE);
      await notices.find(/shop.*running nowhere/);
    } finally {
      notifier.kill('SIGKILL');
      await once(notifier, 'close');
    }
    mkdirSync(path('missing'));
    await eventually('the start', () => existsSync(path('missing/shop')), 120_000);
  });

  it('keeps a stuck victim, and fences it with a new agent before the application moves', async () => {
    await eventually('a move to n3', async () => (await chorale(1, ['amf', 'move', 'shop', 'n3'])).code === 0);
    writeFileSync(path('other'), readFileSync(path('agent'), 'utf8').replace('/broken', '/never'), { mode: 0o755 });
    writeFileSync(path('broken'), '');
    process.kill(Number(readFileSync(path('run/choraled-n3.pid'), 'utf8')), 'SIGKILL');
    await eventually('a failed attempt', async () => (await chorale(1, ['fence'])).stdout.includes('n3 is stuck'));
    for (const command of ['fence remove pdu --allow-down --force', 'plugin unload fence'])
      expect((await chorale(2, command.split(' '))).stderr).to.include('n3 has yet to be fenced');
    await succeeds(2, ['fence', 'add', 'pdu', path('other'), '--allow-down']);
    await eventually('the fencing', () => existsSync(path('switched')) && readFileSync(path('switched')).length > 0);
    const input = readFileSync(path('switched'), 'utf8').split('\n');
    expect(input).to.include.members([`passwd=${PASSWORD}`, 'ip=pdu', 'port=3']);
    await eventually('the failover', async () =>
      /on n[12]\b.*shop|shop.* on n[12]\b/.test((await chorale(1, ['status'])).stdout),
    );
  });

  it('removes the last device with its service, and says what that risks', async () => {
    const words = ['fence', 'remove', 'pdu', '--allow-down'];
    expect((await chorale(2, words)).stderr).to.include('n1 would lose its fence device pdu');
    expect(await succeeds(2, [...words, '--force'])).to.include('no fencing now');
    expect(textOf(1)).not.to.match(/fenc|pdu/);
  });
});
