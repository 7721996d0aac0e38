import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'chai';
import { programFile } from '../../support/program-file.js';
import { eventually } from '../../support/wait.js';
import { Lab, needsLab, type Daemon } from './lab.js';

const CHORALE = fileURLToPath(new URL('../../../core/cli/chorale.ts', import.meta.url));
const BUS = 'unix:path=/run/test-bus';
/** Prints the datagrams that come to two ports of this host. */
const MANAGER = `for (const port of [162, 1162]) {
  const socket = require('dgram').createSocket('udp4');
  socket.on('message', (message) => console.log(port, message.toString('hex'))).bind(port, '127.0.0.1');
  socket.on('listening', () => console.log('ready', port));
}`;

/** Debian's corosync-notifyd and Chorale's beside each other on one node. */
describe('chorale notify and corosync-notifyd', function () {
  this.timeout(180_000);
  needsLab(this);

  let lab: Lab;
  let node: Daemon;
  const children: ChildProcess[] = [];

  const inside = (...command: string[]): string[] => on(node, ...command);

  /** A program on a host, and the lines that it has written. */
  function on({ pid }: Daemon, ...command: string[]): string[] {
    const child = spawn('nsenter', ['-t', `${pid}`, '-m', '-n', '--uts', ...command], {
      env: { ...process.env, DBUS_SYSTEM_BUS_ADDRESS: BUS, CHORALE_RUN_DIR: '/run/chorale' },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const lines: string[] = [];
    for (const stream of [child.stdout, child.stderr]) {
      let rest = '';
      stream.on('data', (chunk: Buffer) => {
        const parts = `${rest}${chunk.toString()}`.split('\n');
        rest = parts.pop()!;
        lines.push(...parts);
      });
    }
    children.push(child);
    return lines;
  }

  before(async function () {
    const isThere = existsSync('/usr/sbin/corosync-notifyd');
    if (!isThere && process.env['CI']) throw new Error('corosync-notifyd is missing: see .ci/run');
    if (!isThere) this.skip();
    lab = new Lab({ nodes: 3, transport: 'knet' });
    node = lab.start('chorale', 'corosync', 'chorale')[0]!;
    await lab.oneRing();
  });
  after(async () => {
    for (const child of children) child.kill('SIGKILL');
    await lab?.close();
  });

  it('tell the same by SNMP, D-Bus and in print, byte by byte', async () => {
    const bus = inside('dbus-daemon', '--session', '--nofork', '--print-address', `--address=${BUS}`);
    const traps = inside(process.execPath, '-e', MANAGER);
    await eventually(
      'the bus and the manager',
      () => bus.some((line) => line.startsWith('unix:')) && traps.length === 2,
    );
    const signals = inside('dbus-monitor', '--address', BUS, "type='signal',interface='org.corosync'");
    await eventually('the monitor', () => signals.length > 0);
    const theirs = inside('corosync-notifyd', '-f', '-o', '-d', '-s', '-n');
    const ours = inside(
      process.execPath,
      ...programFile(CHORALE),
      ...'notify -f -o -d -n -m 127.0.0.1:1162'.split(' '),
    );
    const both = (pattern: RegExp): Promise<unknown> =>
      eventually(`${pattern} of both; ours:\n${ours.join('\n')}`, () =>
        [theirs, ours].every((lines) => lines.some((line) => pattern.test(line))),
      );
    await both(/is now quorate/);
    const [, two, three] = lab.daemons as [Daemon, Daemon, Daemon];
    // Chorale's follows a Corosync daemon, too.
    const other = on(two, process.execPath, ...programFile(CHORALE), 'notify', '-f', '-o', '-n');
    const there = (pattern: RegExp): Promise<unknown> =>
      eventually(`${pattern} on node 2:\n${other.join('\n')}`, () => other.some((line) => pattern.test(line)));
    await there(/n2\[2\] is now quorate/);
    await three.kill();
    await both(/link 0 to node 3 is now disconnected/);
    await there(/link 0 to node 3 is now disconnected/);
    await there(/\[3\] ip:10.77.0.3 left/);
    await two.kill();
    await both(/has lost quorum/);
    await both(/link 0 to node 2 is now disconnected/);
    two.start();
    await both(/link 0 to node 2 is now operational/);
    await both(/\[2\] ip:\S+ joined/);
    await eventually('quorum again, of both', () =>
      [theirs, ours].every((lines) => lines.filter((line) => line.includes('is now quorate')).length === 2),
    );

    const events = (lines: readonly string[]): string[] =>
      lines.filter((line) => line.startsWith('[notice]') && !line.includes('corosync')).sort();
    expect(events(ours)).to.deep.equal(events(theirs));
    expect(events(ours)).to.have.length.above(7);

    /** Without what differs from trap to trap: the request's number and the time. */
    const trapsAt = (port: number): string[] =>
      traps
        .filter((line) => line.startsWith(`${port} `))
        .map((line) =>
          line
            .replace(/^\d+ /, '')
            .replace(/0204[0-9a-f]{8}(?=020100020100)/, '')
            .replace(/4304[0-9a-f]{8}/, ''),
        )
        .sort();
    // The manager and the monitor print later than the programs that notify them.
    const count = events(ours).length;
    await eventually('all traps', () => trapsAt(162).length >= count && trapsAt(162).length === trapsAt(1162).length);
    expect(trapsAt(1162)).to.deep.equal(trapsAt(162));
    expect(trapsAt(162)).to.have.length.above(7);

    /** By sender: what each has said, without connections, of which each knows others. */
    const signalsBySender = (): string[][] => {
      const said = new Map<string, string[]>();
      for (const text of signals.join('\n').split(/^(?=signal )/m)) {
        const [, sender, rest] = /sender=(:\S+) .*?(path=\/org\/corosync[^]*)/.exec(text) ?? [];
        if (sender && !rest!.includes('ConnectionStateChange'))
          said.set(sender, [...(said.get(sender) ?? []), rest!.trim()]);
      }
      return [...said.values()].map((all) => all.sort());
    };
    await eventually('the same signals of both', () => {
      const [one = [], another] = signalsBySender();
      return one.length >= count && isDeepStrictEqual(one, another);
    });
    expect(signalsBySender()).to.have.length(2);
  });
});
