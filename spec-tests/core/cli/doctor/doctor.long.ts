import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { ControlClient } from '../../../../core/client/control-client.js';
import type { Finding } from '../../../../core/cli/doctor/index.js';
import { warningsOf } from '../../../../core/client/protocol/node-warnings.js';
import type { ClusterSettings } from '../../../system/interop/lab-configuration.js';
import { Lab, namespaceOf, needsLab, type Daemon, type Kind } from '../../../system/interop/lab.js';
import { execFileSync } from '../../../support/commands.js';
import { OWN_STATE } from '../../../support/own-state.js';
import { eventually } from '../../../support/wait.js';

const CHORALE = fileURLToPath(new URL('../../../../dist/core/cli/chorale.js', import.meta.url));
const KNET = { nodes: 3, transport: 'knet', encryption: ['aes256', 'sha256'], token: 3000 } as const;
const UDPU = { nodes: 3, transport: 'udpu', totem: ['secauth: off'], token: 3000 } as const;
const SYSTEM = ['sched_rr: no'];

/** Prints the findings of each run. */
const isVerbose = process.env['DOCTOR_VERBOSE'] !== undefined;

describe('chorale doctor on laboratory hosts', function () {
  this.timeout(300_000);
  needsLab(this);
  let lab: Lab;
  afterEach(() => lab.close());

  const create = (settings: ClusterSettings): Lab => (lab = new Lab({ ...settings, system: SYSTEM }));

  /** Runs the command beside the host's daemon if there is one, and otherwise with a /run and a state directory of its own. */
  async function doctor(host: number, prepare = 'true'): Promise<{ code: number; findings: Finding[] }> {
    const daemon = lab.daemons.find((one) => one.host === host && one.running);
    const empty = `mount -t tmpfs none /run; ${OWN_STATE}`;
    const enter = daemon
      ? ['nsenter', '-t', `${daemon.pid}`, '-m', '-n', '--uts']
      : ['ip', 'netns', 'exec', namespaceOf(host), 'unshare', '-m'];
    const file = daemon?.kind === 'chorale' ? '' : `-c ${lab.configuration}`;
    const script = `${daemon ? '' : `${empty};`} ${prepare}; exec ${process.execPath} ${CHORALE} doctor --json ${file}`;
    const env = { ...process.env, CHORALE_RUN_DIR: '/run/chorale' };
    const child = spawn(enter[0]!, [...enter.slice(1), 'bash', '--norc', '-ec', script], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    const [code] = (await once(child, 'close')) as [number];
    const { findings } = JSON.parse(output) as { findings: Finding[] };
    if (isVerbose) console.log(`host ${host}:\n${findings.map(lineOf).join('\n')}`);
    for (const one of findings) expect(one.status === 'ok' || one.remedy, lineOf(one)).to.be.ok;
    return { code, findings };
  }

  const lineOf = ({ nodeId = 0, link, status, check, text, remedy = '' }: Finding): string =>
    `${nodeId}${link ? `/${link}` : ''} ${status} ${check}: ${text} -> ${remedy}`;

  /** The problems and warnings are exactly these, apart from those that `chorale status` has too. */
  function expectFaults({ code, findings }: Awaited<ReturnType<typeof doctor>>, ...wanted: RegExp[]): void {
    const isFault = ({ status }: Finding): boolean => status === 'problem' || status === 'warning';
    const isOfStatus = ({ status, check }: Finding): boolean => status === 'warning' && check === 'daemon';
    const faults = findings.filter((one) => isFault(one) && !isOfStatus(one)).map(lineOf);
    expect(faults, faults.join('\n')).to.have.length(wanted.length);
    wanted.forEach((pattern, index) => expect(faults[index]).to.match(pattern));
    expect(code).to.equal(findings.some(isFault) ? 4 : 0);
  }

  const STOPPED = /^0 problem daemon: no daemon listens/;
  const PAIR = /^0 warning configuration: each of the two nodes waits/;

  /** Starts a daemon whose file is changed by `edit`. */
  function startWith(host: number, kind: Kind, edit: (text: string) => string): Daemon {
    const daemon = lab.daemon(host, kind);
    daemon.configuration = lab.file(`n${host}.conf`);
    writeFileSync(daemon.configuration, edit(readFileSync(lab.configuration, 'utf8')));
    return daemon.start();
  }

  function withOtherKey(text: string): string {
    writeFileSync(lab.file('other-key'), randomBytes(256), { mode: 0o400 });
    return text.replace(lab.keyFile, lab.file('other-key'));
  }

  async function overviewOf({ socket: path }: Daemon) {
    const control = await ControlClient.connect({ path });
    return control.overview().finally(() => control.close());
  }

  const ringsOf = (daemons: readonly Daemon[]) => Promise.all(daemons.map((daemon) => daemon.membership()));

  for (const [name, settings] of Object.entries({
    'two knet links': { ...KNET, networks: 2, mixedFamilies: true },
    udpu: UDPU,
  } as const)) {
    it(`finds nothing in a healthy mixed ring on ${name}, and leaves no trace in it`, async () => {
      const daemons = create(settings).start('chorale', 'chorale', 'corosync');
      await lab.oneRing();
      const isWatched = async () => (await overviewOf(daemons[0]!)).failover!.members.some(({ process }) => process);
      await eventually('the liveness connection', isWatched);
      const rings = await ringsOf(daemons);
      const marks = daemons.map(({ output }) => output.count);
      const result = await doctor(1);
      expectFaults(result);
      expect(await isWatched()).to.equal(true);
      const settingsOf = result.findings.filter(({ check }) => check === 'settings').map(lineOf);
      expect(settingsOf.join('\n')).to.match(/^2 ok .*\n3 unchecked .*Corosync does not tell/);
      const beside = await doctor(3);
      expectFaults(beside);
      expect(lineOf(beside.findings[0]!)).to.contain('Corosync is running here');
      expect(await ringsOf(daemons)).to.deep.equal(rings);
      const logged = daemons.flatMap(({ output }, index) => output.since(marks[index]!));
      expect(logged.filter((line) => !/pmtud|PMTUD|link/.test(line))).to.deep.equal([]);
    });
  }

  for (const [kinds, encryption] of [
    [
      ['chorale', 'corosync'],
      ['aes256', 'sha256'],
    ],
    [
      ['chorale', 'chorale'],
      ['aes256-gcm', 'none'],
    ],
  ] as const) {
    it(`proves ports and key from a stopped node, with ${kinds.join(' and ')} on ${encryption[0]}`, async () => {
      const daemons = create({ ...KNET, encryption }).start(...kinds);
      await lab.oneRing();
      const rings = await ringsOf(daemons);
      const result = await doctor(3);
      expectFaults(result, STOPPED);
      const proven = result.findings.filter(({ check, status }) => /key|ring-port/.test(check) && status === 'ok');
      expect(proven.map(({ nodeId }) => nodeId)).to.deep.equal([1, 1, 2, 2]);
      expect(await ringsOf(daemons)).to.deep.equal(rings);
      // The peers have the new key in their files, and would load it for a packet that it decrypts.
      lab.makeKey();
      expectFaults(await doctor(3), STOPPED, /^1 problem key: it has another key/, /^2 problem key: /);
      expect(warningsOf(await overviewOf(daemons[0]!)).join()).not.to.contain('decrypt');
      expect(daemons[0]!.output.text).not.to.match(/Key rotation|decrypt/);
    });
  }

  it('says what an ordinary user cannot check, and raises no false alarm', async () => {
    create(KNET).start('chorale', 'chorale', 'chorale');
    await lab.oneRing();
    chmodSync(lab.file('.'), 0o755);
    const asNobody = `setpriv --reuid=65534 --regid=65534 --clear-groups env -u CHORALE_RUN_DIR -u XDG_RUNTIME_DIR`;
    const result = await doctor(
      1,
      `exec ${asNobody} ${process.execPath} ${CHORALE} doctor --json -c ${lab.configuration}`,
    );
    expectFaults(result);
    const checks = result.findings.filter(({ status }) => status === 'unchecked').map(({ check }) => check);
    expect(checks).to.include.members(['daemon', 'key', 'ring-port', 'mtu', 'settings']);
  });

  for (const settings of [KNET, UDPU]) {
    it(`recognizes a killed daemon on ${settings.transport} at once, and without ICMP errors`, async () => {
      const [first, , third] = create(settings).start('chorale', 'chorale', 'chorale');
      await lab.oneRing();
      await eventually('the liveness connections', async () =>
        (await overviewOf(first!)).failover!.members.every(({ process }) => process),
      );
      lab.firewall(1, 'icmp type destination-unreachable drop');
      await third!.kill();
      await first!.on([1, 2]);
      expectFaults(await doctor(1), /^3 problem ring-port: .* its daemon has ended/);
    });
  }

  it('finds a wrong clock from both sides', async () => {
    create({ ...KNET, nodes: 2 }).start('chorale');
    writeFileSync(lab.file('ahead.cjs'), 'const { now } = Date; Date.now = () => now() + 7_230_000;');
    const environment = { NODE_OPTIONS: `--require ${lab.file('ahead.cjs')}` };
    Object.assign(lab.daemon(2, 'chorale'), { environment }).start();
    await lab.oneRing();
    expectFaults(await doctor(1), PAIR, /^2 warning clock: its clock is 2 h.* ahead of/);
    expectFaults(await doctor(2), PAIR, /^1 warning clock: its clock is 2 h.* behind/);
  });

  it('tells a stopped daemon from a host that is down', async () => {
    await create(KNET).start('chorale')[0]!.on([1]);
    lab.cut(3, 0);
    expectFaults(
      await doctor(1),
      /^2 problem ring-port: nothing listens on UDP port 5405/,
      /^3 problem ring-port: .* the host is down/,
    );
  });

  for (const settings of [KNET, UDPU]) {
    it(`finds a blocked UDP port on ${settings.transport}`, async () => {
      create(settings);
      for (const host of [2, 3]) lab.firewall(host, 'udp dport 5405 ip saddr 10.77.0.1 drop');
      lab.firewall(1, 'udp dport 5405 ip saddr != 10.77.0.1 drop');
      const [first, second] = lab.start('chorale', 'chorale', 'corosync');
      await Promise.all([first!.on([1]), second!.on([2, 3])]);
      expectFaults(
        await doctor(1),
        /^2 problem ring-port: its daemon runs, but .* allow UDP port 5405/,
        /^3 problem ring-port: .*a firewall drops/,
      );
    });
  }

  it('tells a daemon behind a firewall that rejects TCP and UDP from a stopped one', async () => {
    const [first] = create(KNET).start('chorale', 'chorale', 'chorale');
    await lab.oneRing();
    lab.firewall(3, 'udp dport 5405 reject', 'tcp dport 5405 reject with tcp reset');
    await first!.on([1, 2]);
    await eventually('the link', async () => (await overviewOf(first!)).links[0]!.hosts.some(({ heard }) => heard));
    expectFaults(await doctor(1), /^3 problem ring-port: .*(is rejected by a firewall|its daemon runs, but)/);
  });

  it('finds ports that are blocked in one direction or on one link, from a stopped node', async () => {
    create({ ...KNET, networks: 2 }).start('chorale', 'corosync');
    await lab.oneRing();
    lab.firewall(1, 'tcp dport 5405 ip saddr 10.77.0.3 drop', 'udp dport 5406 ip saddr 10.78.0.3 reject');
    lab.firewall(2, 'udp dport 5405 ip saddr 10.77.0.3 drop');
    expectFaults(
      await doctor(3),
      STOPPED,
      /^1 warning tcp-port: TCP port 5405 of 10.77.0.1 is blocked/,
      /^1\/1 problem ring-port: its packets arrive here, but it does not answer on UDP port 5406/,
      /^2 problem ring-port: its packets arrive here, but it does not answer on UDP port 5405/,
    );
  });

  it('finds other keys on Chorale and Corosync from a running node', async () => {
    const [first] = create(KNET).start('chorale');
    startWith(2, 'chorale', withOtherKey);
    startWith(3, 'corosync', (text) => text.replace(lab.keyFile, lab.file('other-key')));
    await first!.on([1]);
    await eventually('rejected packets', async () => (await overviewOf(first!)).rejected!.undecryptable.length === 2);
    expectFaults(await doctor(1), /^2 problem key: it has another key/, /^3 problem key: its packets cannot be read/);
  });

  it('finds settings that differ, and files that were changed without a reload', async () => {
    create(KNET).start('chorale');
    const second = startWith(2, 'chorale', (text) => text.replace('token: 3000', 'token: 5000'));
    const third = startWith(3, 'chorale', (text) => `# A comment\n${text}`);
    await lab.oneRing();
    writeFileSync(third.configuration!, withOtherKey(readFileSync(second.configuration!, 'utf8')));
    const pending = [
      /problem settings: .*n3.conf differs from the settings that the daemon uses, in totem.token/,
      /problem key: the key file differs/,
    ];
    expectFaults(
      await doctor(1),
      /^2 problem settings: its settings differ: .*totem.token \(3000 here, 5000 there\)/,
      ...pending,
    );
    const own = await doctor(3);
    expect(own.findings.map(lineOf).join('\n')).to.match(/^0 problem key: the key file differs/m);
  });

  it('finds a peer that does not list this node, and one with another transport', async () => {
    create(UDPU);
    const first = startWith(1, 'chorale', (text) => text.replace('10.77.0.3', '10.77.0.9'));
    const second = startWith(2, 'chorale', (text) => text.replace('transport: udpu', 'transport: knet'));
    await Promise.all([first.on([1]), second.on([2])]);
    const lines = (await doctor(3)).findings.map(lineOf).join('\n');
    expect(lines).to.match(/^1 problem settings: the daemon at 10.77.0.1 does not have 10.77.0.3 in its nodelist/m);
    expect(lines).to.match(/^2 problem settings: .*totem.transport \(udpu here, knet there\)/m);
  });

  it('measures a small MTU in the path, with and without ICMP', async () => {
    const narrow = (): unknown =>
      execFileSync('ip', ['-n', `${process.env['NETLAB']}-hub`, 'link', 'set', 'p0-2', 'mtu', '1300']);
    create(UDPU);
    narrow();
    const [failing] = lab.start('chorale', 'corosync', 'chorale');
    await failing!.output.find(/FAILED TO RECEIVE/, 0, failing!.name);
    expectFaults(
      await doctor(1),
      /^2 problem mtu: only packets of up to 130\d bytes pass, and totem.netmtu is 1500.* "netmtu: 130\d"/,
    );
    await lab.close();

    create(KNET);
    narrow();
    lab.firewall(2, 'icmp type echo-request drop');
    const [first] = lab.start('chorale', 'chorale');
    await lab.oneRing();
    const adapts = /^2 warning mtu: only packets of up to 12[89]\d bytes pass/;
    expectFaults(await doctor(3), STOPPED, adapts);
    await first!.output.find(/PMTUD link change for host: 2/, 0, first!.name);
    expectFaults(await doctor(1), adapts, /^3 problem ring-port: nothing listens/);
  });

  it('compares the round trip with the leases and the token timeout', async () => {
    create({ ...UDPU, nodes: 2, totem: [...UDPU.totem, 'host_timeout: 400'] });
    lab.delay(2, 200);
    const closed = /^2 problem ring-port: nothing listens/;
    expectFaults(
      await doctor(1),
      STOPPED,
      PAIR,
      closed,
      /^2 problem round-trip: .* takes 2\d\d ms, too long for leases of 400 ms.*host_timeout: \d+/,
    );
    lab.configure({ ...UDPU, nodes: 2, token: 300, system: SYSTEM });
    expectFaults(
      await doctor(1),
      STOPPED,
      PAIR,
      closed,
      /^2 problem round-trip: .* of its timeout of 300 ms.*"token: \d+"/,
    );
  });

  it('finds names that resolve to a loopback address', async () => {
    create({ ...KNET, nodes: 2 });
    const text = readFileSync(lab.configuration, 'utf8').replace(/10\.77\.0\.(\d)/g, 'node$1');
    writeFileSync(lab.configuration, text);
    const hosts = (lines: string): string => {
      writeFileSync(lab.file('hosts'), lines);
      return `mount --bind ${lab.file('hosts')} /etc/hosts; exec unshare --uts bash -c 'hostname n1; exec ${process.execPath} ${CHORALE} doctor --json -c ${lab.configuration}'`;
    };
    expectFaults(
      await doctor(1, hosts('127.0.1.1 node1\n10.77.0.2 node2\n')),
      STOPPED,
      /^0 problem address: .*127.0.1.1 is a loopback address.* -> correct "node1" in \/etc\/hosts/,
    );
    expectFaults(
      await doctor(1, hosts('10.77.0.1 node1\n127.0.1.1 node2\n')),
      STOPPED,
      /^0 problem address: .*node 2 cannot be reached/,
      PAIR,
    );
  });

  it('finds a full state directory here and on a peer, and a daemon that is stopped by a signal', async () => {
    const [, second, third] = create(KNET).start('chorale', 'chorale', 'chorale');
    await lab.oneRing();
    // A node would prefer this directory if only it were on a disk.
    second!.exec('mount', '-t', 'tmpfs', 'none', '/var/lib/corosync');
    second!.exec(
      'bash',
      '-c',
      'mount -t tmpfs -o size=2m none /var/lib/chorale; head -c 3M /dev/zero > /var/lib/chorale/filler',
    );
    const full = 'problem state-directory: the state directory /var/lib/chorale is full';
    expectFaults(await doctor(2), new RegExp(`^0 ${full}`));
    third!.signal('SIGSTOP');
    await second!.on([1, 2]);
    expectFaults(await doctor(1), new RegExp(`^2 ${full}`), /^3 problem daemon: .* does not respond/);
  });
});
