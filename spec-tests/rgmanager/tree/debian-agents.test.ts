import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { RealAgents } from './real-agents.js';

const ATTRIBUTES = 'agent_directory="/nonexistent"';
const check = (depth: number): string => `<action name="status" depth="${depth}" interval="0.1"/>`;

describe("rgmanager's types on Debian's resource-agents, in network and mount namespaces", () => {
  let holder: ChildProcess | undefined;
  let directory: string;
  let device: string | undefined;
  let real: RealAgents;
  const enter = (): string[] => ['nsenter', `--target=${holder!.pid}`, '--mount', '--net'];
  const inside = (command: string): string =>
    execFileSync('nsenter', [...enter().slice(1), 'sh', '-ec', command], { encoding: 'utf8' }).trim();
  const mounts = (): string => inside(`findmnt -n -o TARGET ${device} || true`);

  const failure = (): Promise<string> => eventually('a failed check', () => real.failures[0]);

  before(async function () {
    const needed = ['/usr/lib/ocf/resource.d/heartbeat/Filesystem', '/dev/loop-control'];
    if (process.getuid!() !== 0 || !needed.every(existsSync)) this.skip();
    directory = mkdtempSync(join(tmpdir(), 'chorale-debian-agents-'));
    holder = spawn('unshare', ['--mount', '--net', 'sh', '-c', 'echo; exec cat']);
    await once(holder.stdout!, 'data');
    inside(`mount -t tmpfs none /run; mount -t sysfs none /sys; mkdir /run/resource-agents
      ip link add lan type veth peer name switch; ip address add 192.0.2.1/24 dev lan; ip link set lan up; ip link set switch up
      truncate -s 8M ${directory}/disk; mkfs.ext4 -q ${directory}/disk`);
    device = inside(`losetup --find --show ${directory}/disk`);
  });

  after(async () => {
    if (holder === undefined) return;
    if (device !== undefined) inside(`losetup --detach ${device}`);
    holder.stdin!.end();
    await once(holder, 'close');
    rmSync(directory, { recursive: true });
  });

  beforeEach(() => (real = new RealAgents(enter())));
  afterEach(() => real.runner.close());

  it('adds an address, and fails when its link goes down', async () => {
    const [service] = await real.services(
      `<service name="s"><ip address="192.0.2.10">${check(0)}</ip></service>`,
      ATTRIBUTES,
    );
    expect([await real.probe(service!), await real.act('start', service!)]).to.deep.equal(['stopped', 'ok']);
    expect(inside('ip -brief address show lan')).to.contain('192.0.2.10/24');
    inside('ip link set switch down');
    expect(await failure()).to.contain('the link of lan is down');
    expect([await real.probe(service!), await real.act('stop', service!)]).to.deep.equal(['running', 'ok']);
    expect(inside('ip -brief address show lan')).not.to.contain('192.0.2.10');
  });

  it('mounts a file system, and notices that it cannot be written', async () => {
    const content = `<fs name="f" device="${device}" mountpoint="${directory}/data" fstype="ext4">${check(20)}</fs>`;
    const [service] = await real.services(`<service name="s">${content}</service>`, ATTRIBUTES);
    expect([await real.probe(service!), await real.act('start', service!)]).to.deep.equal(['stopped', 'ok']);
    expect(mounts()).to.equal(`${directory}/data`);
    // The remount fails while a check is writing.
    await eventually('the remount', () => inside(`mount -o remount,ro ${directory}/data 2>&1 || true`) === '');
    expect(await failure()).to.contain('Failed to write status file');
    expect([await real.act('stop', service!), mounts()]).to.deep.equal(['ok', '']);
  });

  it('keeps a shared file system until its last service stops', async () => {
    const services = await real.services(
      `<resources><clusterfs name="g" device="${device}" mountpoint="${directory}/shared" fstype="ext4"/></resources>
      <service name="s"><clusterfs ref="g"/></service><service name="t"><clusterfs ref="g"/></service>`,
      ATTRIBUTES,
    );
    expect(await Promise.all(services.map((service) => real.act('start', service)))).to.deep.equal(['ok', 'ok']);
    expect([await real.act('stop', services[0]!), mounts()]).to.deep.equal(['ok', `${directory}/shared`]);
    expect([await real.act('stop', services[1]!), mounts()]).to.deep.equal(['ok', '']);
  });

  it('runs another OCF agent', async () => {
    const content = `<ocf name="l" agent="ocf:heartbeat:symlink" link="${directory}/link" target="${directory}/disk"/>`;
    const [service] = await real.services(`<service name="s">${content}</service>`, ATTRIBUTES);
    expect([await real.act('start', service!), existsSync(`${directory}/link`)]).to.deep.equal(['ok', true]);
    expect([await real.act('stop', service!), await real.probe(service!)]).to.deep.equal(['ok', 'stopped']);
  });
});
