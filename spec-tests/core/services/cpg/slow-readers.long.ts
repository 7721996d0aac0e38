// @cpus 1
import { appendFileSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { startNode } from 'chorale';
import { openCpg, type CpgClient } from 'chorale/cpg';
import { backlogShare } from '../../../../core/daemon/backlog-limits.js';
import { memorySize } from '../../../../core/platform/memory-size.js';
import { needsLab, type Daemon, type Kind } from '../../../system/interop/lab.js';
import { SatelliteLab, parentOf } from '../../../system/interop/satellite-lab.js';
import { eventually } from '../../../support/wait.js';
import { Member, compileMember } from './paced-program.js';

const CHORALE = fileURLToPath(new URL('../../../../dist/core/cli/chorale.js', import.meta.url));
const TOKEN_MS = 5000;
const PATIENCE_MS = 120_000;
const MIB = 1024 * 1024;
/** The default of a machine with 1 GiB. */
const SMALL_MACHINE = [`ipc_queue_total: ${256 * MIB}`];
const WRITTEN_LIMIT = [`ipc_queue_limit: ${32 * MIB}`];
const MAX_DAEMON_BYTES = 300e6;

function memoryOf({ pid }: Daemon, field: 'VmHWM' | 'RssAnon'): number {
  return 1024 * Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
}

/** Each multicast is awaited in the loop that reads, so the reader does not dispatch while it waits. */
async function floodOwnClients(sender: CpgClient, reader: CpgClient, limitBytes: number): Promise<void> {
  const [holdBytes, data] = [0.6 * limitBytes, new Uint8Array(50_000)];
  const count = Math.round((holdBytes + 100e6) / data.length);
  const events = reader.events();
  await reader.join('news');
  await sender.join('news');
  let [sent, received, lead] = [0, 0, 0];
  const send = async (): Promise<void> => {
    for (; sent < count; sent++) await sender.multicast(data.fill(sent));
  };
  const read = async (): Promise<void> => {
    await eventually('a backlog', () => sent * data.length > holdBytes, PATIENCE_MS);
    for await (const event of events) {
      if (event.kind !== 'message' || event.data.length < data.length) continue;
      expect(event.data[0]).to.equal(received % 256);
      lead = Math.max(lead, sent - received);
      if (++received === count) return;
      await reader.multicast('seen');
      if (sent < count) await sleep(3);
    }
  };
  await Promise.all([send(), read()]).finally(() => [sender, reader].forEach((client) => client.close()));
  expect(received).to.equal(count);
  expect(lead * data.length).to.be.below(holdBytes + 32 * MIB);
}

describe('slow readers under a flood @alone', function () {
  needsLab(this);
  this.timeout(600_000);
  let lab: SatelliteLab;
  let members: Member[] = [];

  afterEach(async () => {
    for (const { child } of members.splice(0)) child.kill('SIGKILL');
    await lab.close();
  });

  async function ring(
    third: Kind = 'chorale',
    clientsOutside = false,
    limits = WRITTEN_LIMIT,
  ): Promise<[Daemon, Daemon, Daemon]> {
    lab = new SatelliteLab(5, TOKEN_MS, clientsOutside, { system: ['sched_rr: no', 'rehearsal: no', ...limits] });
    compileMember(lab);
    const last = lab.daemon(3, third);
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

  const heldAt = (daemon: Daemon, patienceMs = PATIENCE_MS): Promise<string> =>
    daemon.output.find(/the senders of group news are held back/, 0, daemon.name, patienceMs);

  /** Lets the flood go on, and then expects that every member gets every message. */
  async function finish(floodMs: number, maxBytes = MAX_DAEMON_BYTES): Promise<void> {
    const marks = lab.daemons.map(({ output }) => output.count);
    await sleep(floodMs);
    for (const { child } of members) child.kill('SIGUSR2');
    const errors = (): string => members.map((member) => member.errors).join('');
    const hasAll = ({ counts }: Member): boolean =>
      counts!.received === members.reduce((sum, member) => sum + member.counts!.sent, 0);
    await eventually('all messages', () => errors() !== '' || members.every(hasAll), PATIENCE_MS);
    expect(errors()).to.equal('');
    lab.daemons.forEach((daemon, i) => {
      expect(daemon.output.since(marks[i]!).join('\n')).not.to.match(/is disconnected|new membership|unknown|ignored/i);
      expect(memoryOf(daemon, 'VmHWM'), `memory of ${daemon.name}`).to.be.below(maxBytes);
    });
  }

  for (const [what, limits, maxBytes] of [
    ['a small machine', SMALL_MACHINE, 400e6],
    ['this machine', [], 1700e6],
  ] as const) {
    it(`stay for 60 s, 30 on one node, with the defaults of ${what}, and the memory returns`, async () => {
      const [one, two] = await ring('chorale', false, [...limits]);
      const before = memoryOf(two, 'RssAnon');
      const sender = new Member(one, 'flood', 0);
      await begin(sender, ...Array.from({ length: 30 }, (_, i) => new Member(two, 'read', 500 + 50 * i)));
      // The hold may begin at 1.2 GiB, and on two CPUs the flood gains only about 12 MB/s on these readers.
      await heldAt(one, 3 * PATIENCE_MS);
      const isNamed = (): boolean =>
        /process \d+ on node 2 \(n2\) reads too slowly/.test(one.exec(process.execPath, CHORALE, 'status'));
      await eventually('the warning in the status', isNamed, PATIENCE_MS);
      await finish(60_000, maxBytes);
      expect(sender.counts!.refused).to.be.above(0);
      expect(sender.counts!.sent).to.be.above(10_000);
      await eventually('the return of the memory', () => memoryOf(two, 'RssAnon') < before + 64 * MIB);
    });
  }

  for (const where of ['ring node', 'satellite']) {
    it(`keep no sender on a ${where} waiting for a second, whatever the length of its messages`, async () => {
      const limit = `ipc_queue_limit: ${128 * MIB}`;
      const [first, two, three] = await ring('chorale', false, [limit]);
      const one = where === 'satellite' ? lab.satellite(4) : first;
      if (one !== first) {
        appendFileSync(one.configuration!, `system {\n  ${limit}\n}\n`);
        one.start();
        await eventually('the parent', () => parentOf(one) > 0, PATIENCE_MS);
      }
      const flooders = [200, 8000, 1_000_000, MIB].map((bytes) => new Member(one, 'flood', 0, bytes));
      const senders = [...flooders, new Member(one, 'write', 100_000), new Member(three, 'write', 500_000, MIB)];
      await begin(...senders, new Member(two, 'read', 2000));
      await heldAt(one);
      await finish(4000, 400e6);
      const waits = senders.map(({ counts }) => counts!.longestMs);
      expect(Math.max(...waits), `the longest of ${waits.join(', ')} ms`).to.be.below(1000);
    });
  }

  it('are named and then disconnected if even a slowed sender is too fast', async () => {
    const [one, two] = await ring();
    const [sender, reader] = [new Member(one, 'flood', 0), new Member(two, 'read', 1_000_000)];
    await begin(sender, reader);
    expect(await heldAt(one)).to.include(`process ${reader.child.pid} on node 2`);
    await two.output.find(
      new RegExp(`client ${reader.child.pid} .* is disconnected: .*ipc_queue_limit`),
      0,
      two.name,
      PATIENCE_MS,
    );
    expect(sender.errors).to.equal('');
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
    await begin(new Member(one, 'flood', 0, 5_000_000), new Member(two, 'read', 500_000));
    await heldAt(one);
    await finish(10_000);
  });

  it('stay on a satellite, with senders on the ring and on another satellite', async () => {
    const [one] = await ring();
    const [near, far] = [lab.satellite(4, [2]), lab.satellite(5, [3])];
    appendFileSync(near.configuration!, `system {\n  ${WRITTEN_LIMIT[0]}\n}\n`);
    for (const satellite of [near, far]) satellite.start();
    await eventually('the parents', () => parentOf(near) > 0 && parentOf(far) > 0, PATIENCE_MS);
    await begin(new Member(one, 'flood', 0), new Member(far, 'flood', 0), new Member(near, 'read', 1000));
    await heldAt(far);
    await finish(15_000);
  });

  it('stay beside Corosync, until a sender there exceeds the memory limit', async () => {
    const [one, two, three] = await ring('corosync');
    await begin(new Member(one, 'flood', 0), new Member(two, 'read', 2000), new Member(three, 'read', 0));
    await heldAt(one);
    await finish(10_000);
    for (const { child } of members) child.kill('SIGKILL');
    await begin(new Member(three, 'flood', 0), new Member(two, 'read', 20_000));
    await two.output.find(/is disconnected: it does not read its messages fast enough/, 0, two.name, PATIENCE_MS);
  });

  it('stay with chorale/cpg', async () => {
    const [one, two] = await ring('chorale', true);
    await floodOwnClients(await openCpg({ path: one.socket }), await openCpg({ path: two.socket }), 32 * MIB);
  });
});

describe('a slow reader of an embedded node @alone', function () {
  this.timeout(600_000);

  it('stays under a flood', async () => {
    await using cluster = await startNode();
    await floodOwnClients(
      await openCpg({ ...cluster.node, pid: 1 }),
      await openCpg(cluster.node),
      Math.min(2048 * MIB, backlogShare(memorySize())),
    );
  });
});
