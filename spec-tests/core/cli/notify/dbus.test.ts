import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { expect } from 'chai';
import { socketsOf } from '../../../../core/cli/notify/dbus/bus.js';
import { DbusTarget } from '../../../../core/cli/notify/dbus/target.js';
import { Lines } from '../lines.js';
import { spawnSync } from '../../../support/commands.js';

type Program = ChildProcessByStdio<null, Readable, null>;

describe('D-Bus signals', function () {
  this.timeout(30_000);
  let directory: string;
  let address: string;
  const original = process.env['DBUS_SYSTEM_BUS_ADDRESS'];
  const programs: Program[] = [];
  const start = (...[name, ...args]: [string, ...string[]]): Lines => {
    const child = spawn(name, args, { stdio: ['ignore', 'pipe', 'ignore'] });
    programs.push(child);
    return new Lines(child.stdout);
  };
  const startBus = (): Promise<string> =>
    start('dbus-daemon', '--session', '--nofork', '--print-address', `--address=${address}`).find(/^unix:/);

  before(function () {
    const isThere = ['dbus-daemon', 'dbus-monitor'].every((name) => spawnSync('which', [name]).status === 0);
    if (!isThere && process.env['CI']) throw new Error('dbus is missing: see .ci/run');
    if (!isThere) this.skip();
    directory = mkdtempSync(join(tmpdir(), 'chorale-bus-'));
    address = `unix:path=${directory}/bus`;
  });
  after(() => {
    for (const program of programs) program.kill('SIGKILL');
    if (original === undefined) delete process.env['DBUS_SYSTEM_BUS_ADDRESS'];
    else process.env['DBUS_SYSTEM_BUS_ADDRESS'] = original;
    if (directory) rmSync(directory, { recursive: true, force: true });
  });

  it('wait for a bus that is not there yet, and go on with one that was started again', async () => {
    process.env['DBUS_SYSTEM_BUS_ADDRESS'] = address;
    const complaints: string[] = [];
    const target = new DbusTarget((text) => void complaints.push(text));
    const notify = (name: string): void =>
      target.notify({
        kind: 'node',
        state: 'left',
        nodeId: 3,
        address: '10.0.0.3',
        timeMs: 0,
        localId: 1,
        localName: 'n1',
        name,
      });
    for (const name of ['früh', 'again']) {
      await startBus();
      const signals = start('dbus-monitor', '--address', address, "interface='org.corosync'");
      await signals.find(/NameAcquired/);
      notify(name);
      await signals.find(/path=\/org\/corosync; interface=org.corosync; member=NodeStateChange/);
      await signals.find(new RegExp(`string "${name}"`));
      await signals.find(/uint32 3/);
      const bus = programs.at(-2)!;
      bus.kill('SIGKILL');
      await new Promise((resolve) => bus.once('close', resolve));
      rmSync(join(directory, 'bus'), { force: true });
    }
    await target.close();
    expect(complaints.join('\n')).to.match(/the system bus unix:path=.* cannot be used/);
  });

  it('find the sockets in an address', () => {
    expect(socketsOf('tcp:host=x;unix:guid=1,path=/run/a%20b;unix:abstract=/tmp/c,guid=2')).to.deep.equal([
      '/run/a b',
      '\0/tmp/c',
    ]);
  });
});
