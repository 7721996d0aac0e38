import { spawn } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Systemd } from '../../../core/daemon/process/systemd.js';
import type { Logger } from '../../../core/base/logger.js';
import { endProcess } from '../../support/end-process.js';
import { Lines } from './lines.js';
import { TestCluster } from './processes.js';

/** A socket that is full until a line comes on standard input; then every datagram is printed, its line ends as blanks. */
const NOTIFY_SOCKET = [
  'import socket,sys',
  's=socket.socket(socket.AF_UNIX,socket.SOCK_DGRAM)',
  's.bind(sys.argv[1])',
  'full=socket.socket(socket.AF_UNIX,socket.SOCK_DGRAM)',
  'full.setblocking(False)',
  'try:',
  '  while True: full.sendto(b"full",sys.argv[1])',
  'except BlockingIOError: print("bound",flush=True)',
  'sys.stdin.readline()',
  'while True: print(s.recv(4096).decode().replace("\\n"," "),flush=True)',
].join('\n');

/** Its handover ends at SIGUSR2. */
const SLOW_PLUGIN = `const service = { id: 60, name: 'slow' };
export default { name: 'slow', version: '1', sdk: 1, service, create: () => ({
  ...service, priority: 10, version: 0, messages: [], stopTimeoutMs: 60000, handoverStep: 'the database stops',
  prepareStop: (done) => process.once('SIGUSR2', done),
}) };`;

describe('cli: what systemd is told', () => {
  it('is that the node is ready after the first synchronization, what it does, and that it stops', async () => {
    const cluster = await TestCluster.make();
    const path = join(cluster.directory, 'notify');
    const listener = spawn('python3', ['-c', NOTIFY_SOCKET, path], { stdio: ['pipe', 'pipe', 'inherit'] });
    try {
      const told = new Lines(listener.stdout);
      await told.find(/bound/);
      writeFileSync(join(cluster.directory, 'slow.mjs'), SLOW_PLUGIN);
      appendFileSync(cluster.configFile(1), 'service {\nname: ./slow.mjs\n}\n');
      const daemon = cluster.start(1, [], { NOTIFY_SOCKET: path });
      await daemon.synchronized();
      listener.stdin.write('read\n');
      await told.find(/^READY=1$/);
      await told.find(/^STATUS=On ring 1\.[0-9a-f]+ with nodes 1$/);
      const mark = told.all.length;
      daemon.child.kill('SIGHUP');
      await told.find(/^RELOADING=1 MONOTONIC_USEC=\d+$/, mark);
      await told.find(/^READY=1$/, mark);
      daemon.child.kill('SIGTERM');
      await told.find(/^STOPPING=1$/);
      await told.find(/^STATUS=Handing over: slow: the database stops$/);
      await told.find(/^EXTEND_TIMEOUT_USEC=15000000$/);
      await daemon.log.find(/Node 1 \(\S+\) waits before it stops: slow: the database stops/);
      daemon.child.kill('SIGUSR2');
      expect(await daemon.ended()).to.equal(0);
      const first = told.all.findIndex((line) => line === 'READY=1');
      expect(
        told.all.slice(0, first).every((line) => /^(bound|full|STATUS=Synchronizing ring .*)$/.test(line)),
      ).to.equal(true);
    } finally {
      await endProcess(listener);
      await cluster.close();
    }
  });

  const environment = { pid: 42, monotonicUsec: () => 7n };
  const logged: string[] = [];
  const log: Logger = { enabled: () => true, log: (severity, text) => void logged.push(`${severity}: ${text}`) };
  beforeEach(() => logged.splice(0));

  it('is nothing of a reload before it is ready, and READY once', () => {
    const sent: string[] = [];
    const systemd = new Systemd({ sdNotify: (state) => sent.push(state) > 0 }, environment, log);
    systemd.reloading();
    systemd.reloaded();
    systemd.ready();
    systemd.ready();
    systemd.reloading();
    systemd.status('two\nlines');
    expect(sent).to.deep.equal(['READY=1', 'RELOADING=1\nMONOTONIC_USEC=7', 'STATUS=two lines']);
  });

  it('is that it lives, at half the period of its watchdog, until it stops', async () => {
    let systemd: Systemd | undefined;
    const sent: string[] = [];
    await new Promise<void>((resolve) => {
      const sdNotify = (state: string): boolean => {
        sent.push(state);
        if (sent.length === 3) resolve();
        return true;
      };
      const watched = { ...environment, watchdogUsec: '20000', watchdogPid: '42' };
      systemd = new Systemd({ sdNotify }, watched, log);
    });
    systemd!.stopping();
    expect(sent.slice(0, 3)).to.deep.equal(['WATCHDOG=1', 'WATCHDOG=1', 'WATCHDOG=1']);
    expect(sent.at(-1)).to.equal('STOPPING=1');
  });

  it('waits for room, in order, and only the newest of each kind', async () => {
    const sent: string[] = [];
    let room = false;
    const complete = new Promise<void>((resolve) => {
      const sdNotify = (state: string): boolean => {
        if (!room) throw Object.assign(new Error('full'), { code: 'EAGAIN' });
        if (sent.push(state) === 3) resolve();
        return true;
      };
      const systemd = new Systemd({ sdNotify }, environment, log);
      systemd.status('one');
      systemd.ready();
      systemd.status('two');
      systemd.stopping();
    });
    room = true;
    await complete;
    expect(sent).to.deep.equal(['READY=1', 'STATUS=two', 'STOPPING=1']);
    expect(logged).to.deep.equal([]);
  });

  it('reports no readiness after the stop has begun', () => {
    const sent: string[] = [];
    const systemd = new Systemd({ sdNotify: (state) => sent.push(state) > 0 }, environment, log);
    systemd.stopping();
    systemd.ready();
    expect(sent).to.deep.equal(['STOPPING=1']);
  });

  it('fails with one warning, however often', () => {
    const sdNotify = (): boolean => {
      throw new Error('no such socket');
    };
    const systemd = new Systemd({ sdNotify }, environment, log);
    systemd.ready();
    systemd.status('x');
    systemd.stopping();
    expect(logged).to.deep.equal(['warning: Cannot notify systemd of "READY=1": no such socket']);
  });
});
