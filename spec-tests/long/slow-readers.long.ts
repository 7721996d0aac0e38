// @busy
import { spawn } from 'node:child_process';
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { startNode } from 'chorale';
import { openCpg } from 'chorale/cpg';
import type { CpgClient } from 'chorale/cpg';
import { needsLab } from '../interop/lab.js';
import type { Daemon, Kind } from '../interop/lab.js';
import { SatelliteLab, parentOf } from '../interop/satellite-lab.js';
import { execFileSync } from '../support/commands.js';
import { eventually } from '../support/wait.js';
import { releasedDaemon } from './releases.js';

const SOURCE = fileURLToPath(new URL('paced-member.c', import.meta.url));
const CHORALE = fileURLToPath(new URL('../../dist/core/cli/chorale.js', import.meta.url));
const TOKEN_MS = 5000;
const PATIENCE_MS = 120_000;
const MAX_DAEMON_BYTES = 300e6;

/** See paced-member.c. */
class Member {
  readonly child: ChildProcessWithoutNullStreams;
  counts: { readonly sent: number; readonly received: number; readonly refused: number } | undefined;
  errors = '';

  constructor(daemon: Daemon, mode: 'read' | 'flood' | 'answer', pauseUs: number, bytes = 8000) {
    const command = [daemon.lab.file('paced-member'), 'news', `${pauseUs}`, `${bytes}`, mode];
    this.child = spawn('nsenter', ['-t', `${daemon.pid}`, '-m', '-n', ...command]);
    // libcpg reports there each retry of a fragment.
    createInterface(this.child.stderr).on('line', (line) => (this.errors += line.startsWith('sleep.') ? '' : line));
    createInterface(this.child.stdout).on('line', (line) => {
      const [sent = 0, received = 0, refused = 0] = line.split(' ').map(Number);
      this.counts = { sent, received, refused };
    });
  }
}

/** Each multicast is awaited in the loop that reads, so the reader does not dispatch while it waits. */
async function floodOwnClients(sender: CpgClient, reader: CpgClient): Promise<void> {
  const [count, data] = [2500, new Uint8Array(50_000)];
  const events = reader.events();
  await reader.join('news');
  await sender.join('news');
  let [sent, received, lead] = [0, 0, 0];
  const send = async (): Promise<void> => {
    for (; sent < count; sent++) await sender.multicast(data.fill(sent));
  };
  const read = async (): Promise<void> => {
    await eventually('a backlog', () => sent * data.length > 22e6, PATIENCE_MS);
    for await (const event of events) {
      if (event.kind !== 'message' || event.data.length < data.length) continue;
      expect(event.data[0]).to.equal(received % 256);
      lead = Math.max(lead, sent - received);
      if (++received === count) return;
      await reader.multicast('seen');
      await sleep(3);
    }
  };
  await Promise.all([send(), read()]).finally(() => [sender, reader].forEach((client) => client.close()));
  expect(received).to.equal(count);
  expect(lead * data.length).to.be.below(64e6);
}

describe('slow readers under a flood', function () {
  needsLab(this);
  this.timeout(600_000);
  let lab: SatelliteLab;
  let members: Member[] = [];

  afterEach(async () => {
    for (const { child } of members.splice(0)) child.kill('SIGKILL');
    await lab.close();
  });

  async function ring(third: Kind | 'released' = 'chorale', clientsOutside = false): Promise<[Daemon, Daemon, Daemon]> {
    lab = new SatelliteLab(5, TOKEN_MS, clientsOutside);
    execFileSync('cc', ['-O2', '-Wall', '-Werror', '-o', lab.file('paced-member'), SOURCE, '-lcpg']);
    const last = lab.daemon(3, third === 'released' ? 'chorale' : third);
    if (third === 'released') last.program = releasedDaemon('9951e65b');
    const [one, two] = lab.start('chorale', 'chorale');
    last.start();
    await lab.oneRing(PATIENCE_MS);
    return [one!, two!, last];
  }

  async function begin(...all: Member[]): Promise<void> {
    members = all;
    await eventually('the joins', () => members.every(({ counts }) => counts), PATIENCE_MS);
    for (const { child } of members) child.kill('SIGUSR1');
  }

  const heldAt = (daemon: Daemon): Promise<string> =>
    daemon.output.find(/the senders of group news are held back/, 0, daemon.name, PATIENCE_MS);

  /** Lets the flood go on, and then expects that every member gets every message. */
  async function finish(floodMs: number): Promise<void> {
    const marks = lab.daemons.map(({ output }) => output.count);
    await sleep(floodMs);
    for (const { child } of members) child.kill('SIGUSR2');
    const errors = (): string => members.map((member) => member.errors).join('');
    const hasAll = ({ counts }: Member): boolean =>
      counts!.received === members.reduce((sum, member) => sum + member.counts!.sent, 0);
    await eventually('all messages', () => errors() !== '' || members.every(hasAll), PATIENCE_MS);
    expect(errors()).to.equal('');
    lab.daemons.forEach(({ name, pid, output }, i) => {
      expect(output.since(marks[i]!).join('\n')).not.to.match(/is disconnected|new membership|unknown|ignored/i);
      const peakKb = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
      expect(peakKb * 1024, `memory of ${name}`).to.be.below(MAX_DAEMON_BYTES);
    });
  }

  it('stay for 60 s, 30 on one node, with each daemon below 300 MB', async () => {
    const [one, two] = await ring();
    const sender = new Member(one, 'flood', 0);
    await begin(sender, ...Array.from({ length: 30 }, (_, i) => new Member(two, 'read', 500 + 50 * i)));
    await heldAt(one);
    const isNamed = (): boolean =>
      /process \d+ on node 2 reads too slowly/.test(one.exec(process.execPath, CHORALE, 'status'));
    await eventually('the warning in the status', isNamed, PATIENCE_MS);
    await finish(60_000);
    expect(sender.counts!.refused).to.be.above(0);
    expect(sender.counts!.sent).to.be.above(10_000);
  });

  it('go on if they answer each message and retry without dispatching', async () => {
    const [one, two] = await ring();
    const reader = new Member(two, 'answer', 1000, 1000);
    await begin(new Member(one, 'flood', 0), reader);
    await heldAt(one);
    const { sent } = reader.counts!;
    await finish(10_000);
    expect(reader.counts!.sent - sent).to.be.above(1000);
  });

  it('get messages that libcpg sends in fragments', async () => {
    const [one, two] = await ring();
    await begin(new Member(one, 'flood', 0, 5_000_000), new Member(two, 'read', 900_000));
    await heldAt(one);
    await finish(10_000);
  });

  it('stay on a satellite, with senders on the ring and on another satellite', async () => {
    const [one] = await ring();
    const [near, far] = [lab.satellite(4, [2]).start(), lab.satellite(5, [3]).start()];
    await eventually('the parents', () => parentOf(near) > 0 && parentOf(far) > 0, PATIENCE_MS);
    await begin(new Member(one, 'flood', 0), new Member(far, 'flood', 0), new Member(near, 'read', 2000));
    await heldAt(far);
    await finish(15_000);
  });

  for (const other of ['corosync', 'released'] as const) {
    it(`stay beside a ${other} node, until a sender there exceeds the memory limit`, async () => {
      const [one, two, three] = await ring(other);
      await begin(new Member(one, 'flood', 0), new Member(two, 'read', 2000), new Member(three, 'read', 0));
      await heldAt(one);
      await finish(10_000);
      for (const { child } of members) child.kill('SIGKILL');
      await begin(new Member(three, 'flood', 0), new Member(two, 'read', 20_000));
      await two.output.find(/is disconnected: its group has senders that could not/, 0, two.name, PATIENCE_MS);
    });
  }

  it('stay with chorale/cpg', async () => {
    const [one, two] = await ring('chorale', true);
    await floodOwnClients(await openCpg({ path: one.socket }), await openCpg({ path: two.socket }));
  });
});

describe('a slow reader of an embedded node', function () {
  this.timeout(600_000);

  it('stays under a flood', async () => {
    await using cluster = await startNode();
    await floodOwnClients(await openCpg({ ...cluster.node, pid: 1 }), await openCpg(cluster.node));
  });
});
