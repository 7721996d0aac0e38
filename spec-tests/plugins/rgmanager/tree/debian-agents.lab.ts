import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { AgentRunner, parseResourceAgent } from 'chorale/sdk/agents';
import type { Processes } from '../../../../core/base/processes.js';
import { nodeClock } from '../../../../core/platform/node-clock.js';
import { FOUND, inspectionOf } from '../../../../core/sdk/supervision/agents/inspections.js';
import { execFileSync } from '../../../support/commands.js';
import { eventually } from '../../../support/wait.js';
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

  it('takes a machine for stopped only if its pid file is missing or stale', () => {
    const agent = parseResourceAgent('ocf:heartbeat:VirtualDomain');
    const call = { agent, instance: 'g', action: 'stop', timeoutMs: 0, parameters: { domain_name: 'g' } };
    const codeAfter = (command: string): number =>
      Number(
        inside(`mkdir -p /run/libvirt/qemu; cd /run/libvirt/qemu; rm -rf g.pid; ${command} g.pid; set +e
        (domain=g; ${inspectionOf(call)!.script}) >/dev/null; echo $?`),
      );
    expect([':', 'echo 99999999 >', 'echo $$ >', 'mkdir', 'touch'].map(codeAfter)).to.deep.equal([0, 0, FOUND, 1, 1]);
  });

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

  for (const [address, resource] of [
    ['198.51.100.10/24', '<ip address="198.51.100.10"/>'],
    ['2001:db8::a/64', '<ocf name="a" agent="ocf:heartbeat:IPaddr2" ip="2001:DB8:0::A"/>'],
  ] as const)
    it(`finds and removes ${address} on an interface that is down, and leaves it on lo`, async () => {
      const [ip] = address.split('/');
      const [service] = await real.services(`<service name="s">${resource}</service>`, ATTRIBUTES);
      inside(`ip link set lan down; ip address add ${address} dev lan; ip address add ${ip} dev lo`);
      expect(await real.probe(service!)).not.to.be.oneOf(['stopped', 'running']);
      expect([await real.act('stop', service!), await real.probe(service!)]).to.deep.equal(['ok', 'stopped']);
      expect(inside(`ip -brief address show to ${ip} | cut -d' ' -f1`)).to.equal('lo');
    });

  it('has a guard remove an address from an interface that is down', () => {
    inside('ip link set lan down; ip address add 203.0.113.10/24 dev lan');
    // The guard's input ends at once, as at the daemon's death.
    const start: Processes['start'] = ({ program, arguments: words = [], environment, input }) => {
      execFileSync('nsenter', [...enter().slice(1), program, ...words], {
        input,
        env: { PATH: process.env['PATH'], ...environment },
      });
      return { signal: () => undefined };
    };
    const stop = {
      agent: parseResourceAgent('ocf:heartbeat:IPaddr2'),
      instance: 'a',
      action: 'stop',
      timeoutMs: 60_000,
    };
    const events = { ready: () => undefined, ended: () => undefined };
    new AgentRunner({ start } as Processes, nodeClock).guard({ ...stop, parameters: { ip: '203.0.113.10' } }, events);
    expect(inside('ip -brief address show to 203.0.113.10')).to.equal('');
  });

  it('fails the stop of a file system that is mounted elsewhere, or in use after a lazy unmount', async () => {
    const content = `<fs name="f" device="${device}" mountpoint="${directory}/data"><action name="stop" timeout="0.1"/></fs>`;
    const [service] = await real.services(`<service name="s">${content}</service>`, ATTRIBUTES);
    inside(`mkdir ${directory}/other; mount ${device} ${directory}/other`);
    const user = openSync(`/proc/${holder!.pid}/root${directory}/other`, 'r');
    try {
      expect(await real.act('stop', service!)).to.contain(`${device} mounted on ${directory}/other`);
      inside(`umount --lazy ${directory}/other`);
      expect(await real.act('stop', service!)).to.contain('in use after a lazy unmount');
    } finally {
      closeSync(user);
    }
    expect(await real.act('stop', service!)).to.equal('ok');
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
