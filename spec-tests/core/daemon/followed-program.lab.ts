import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { attempt } from '../../../core/base/errors.js';
import { FollowedProgram, type StartedTree } from '../../../core/daemon/process-helper/followed-program.js';
import { ProcessScan } from '../../../core/daemon/process-helper/process-scan.js';
import { processTable } from '../../../core/daemon/process-helper/process-table.js';
import { Programs } from '../../../core/daemon/process-helper/programs.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';

const LISTENS = 'socket S, 2, 1, 0; bind S, pack("SnC4x8", 2, 0, 127, 0, 0, 1); listen S, 1;';
const HAS_CHILD = 'pipe R, W; if (!fork) { close W; <R>; sleep 1; exit 0 }';
const HAS_LOGGER = 'pipe R, W; fork or do { $0 = "logger"; close W; sleep 60; exit }; close W; <R>;';
/** It listens when the next command begins. */
const OTHER_SERVER = `perl -e '${LISTENS} fork and exit; sleep 60';`;

describe('the verdict on the processes that a start has left', function () {
  this.timeout(60_000);
  let programs: Programs;
  let folder: string;
  let script: string;
  let tree: StartedTree;
  let followed: FollowedProgram;
  let pid: number;

  before(() => (programs = new Programs({ socket: '', daemon: `followed-${process.pid}` })));
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'followed-'));
    script = join(folder, basename(folder));
  });
  afterEach(() => {
    programs.killAllPrograms();
    attempt(() => process.kill(pid, 'SIGKILL'));
    rmSync(folder, { recursive: true });
  });

  const stateAt = async (seconds: number) => (await followed.review(new ProcessScan(), seconds * 1000)).kind;

  async function untilStarted(): Promise<void> {
    const file = join(folder, 'pid');
    await eventually('its start', () => existsSync(file) && (pid = Number(readFileSync(file, 'utf8'))) > 0);
    rmSync(file);
  }

  /** The process exits with 0 at SIGTERM, and with 3 at SIGUSR1. A restart waits for the end of its input. */
  async function start(prefix: string, setup: string): Promise<void> {
    const code = `${setup} $SIG{TERM} = sub { exit 0 }; $SIG{USR1} = sub { exit 3 }; open F, ">pid"; print F $$; close F; sleep 1 for 1..60`;
    writeFileSync(script, `#!/bin/sh\ncd ${folder}; read _\n${prefix} perl -e '${code}' ${folder} &\n`, {
      mode: 0o755,
    });
    await new Promise<void>((resolve) =>
      programs.start({ program: script, arguments: ['start'] }, folder, ({ kind }) => kind === 'ended' && resolve()),
    );
    await untilStarted();
    tree = programs.treeOf(folder, false);
    followed = new FollowedProgram(tree, [script], 0);
    expect(await stateAt(0)).to.equal('running');
  }

  async function end(signal: string, isLast = true): Promise<void> {
    process.kill(pid, signal);
    await eventually(
      'its end',
      () => processTable([pid]).every((one) => one.isZombie) && !(isLast && tree.isReporting()),
    );
  }

  for (const [title, prefix, setup, signal, seconds, states] of [
    ['a brief job', '', '', 'SIGTERM', 30, 'none none none'],
    ['a job that fails', '', '', 'SIGUSR1', 1, 'ended ended ended'],
    ['a long job', '', '', 'SIGTERM', 600, 'ended ended ended'],
    ['a detached job that fails', 'setsid', '', 'SIGUSR1', 20, 'ended ended ended'],
    ['a daemon that exits', 'setsid', '', 'SIGTERM', 60, 'missing missing dead'],
    ['a server that fails early', '', LISTENS, 'SIGUSR1', 1, 'missing missing dead'],
    ['a killed program whose child exits with 0', '', HAS_CHILD, 'SIGKILL', 1, 'missing dead dead'],
  ] as const)
    it(`is "${states}" for ${title}`, async () => {
      await start(prefix, setup);
      // An earlier kill counts as the script's own.
      if (setup === HAS_CHILD) await sleep(250);
      await end(signal);
      expect([await stateAt(seconds), await stateAt(seconds + 3), await stateAt(seconds + 10)].join(' ')).to.equal(
        states,
      );
    });

  for (const [title, prefix, setup, signal, states] of [
    ['a server that fails beside a logger', 'sleep 60 &', LISTENS, 'SIGUSR1', 'missing dead'],
    ['a server that succeeds beside a logger', 'sleep 60 &', LISTENS, 'SIGTERM', 'missing missing'],
    ['a server that fails below a wrapper', 'wrap() { "$@"; sleep 60; }; wrap', LISTENS, 'SIGUSR1', 'missing missing'],
    ['a server that fails beside another', OTHER_SERVER, LISTENS, 'SIGUSR1', 'ended ended'],
    ['a job that fails beside a server', OTHER_SERVER, '', 'SIGUSR1', 'running running'],
    ['a program that fails, and leaves its logger', '', HAS_LOGGER, 'SIGUSR1', 'ended ended'],
    ['a server that fails, and leaves a child with its port', '', LISTENS + HAS_LOGGER, 'SIGUSR1', 'ended ended'],
  ] as const)
    it(`is "${states}" for ${title}`, async () => {
      await start(prefix, setup);
      await end(signal, false);
      if (signal !== 'SIGTERM' && !prefix.includes('wrap')) await eventually('its report', () => tree.hasFailed(pid));
      expect([await stateAt(3), await stateAt(100)].join(' ')).to.equal(states);
    });

  for (const [how, signal, expected] of [
    ['is killed', 'SIGKILL', 'ended'],
    ['fails', 'SIGUSR1', 'ended'],
    ['succeeds', 'SIGTERM', 'running'],
  ] as const)
    it(`is "${expected}" until its restart if a process without a port ${how} beside another`, async () => {
      await start('[ $1 = restart ] || sleep 60 &', '');
      // An earlier kill counts as the script's own.
      await sleep(250);
      await stateAt(100);
      await end(signal, false);
      if (expected === 'ended') await eventually('an early scan', () => followed.needsScan(100_000));
      expect([await stateAt(100), await stateAt(200)]).to.deep.equal([expected, expected]);
      spawn(script, ['restart'], { stdio: 'ignore' });
      await untilStarted();
      expect(await stateAt(201)).to.equal('running');
    });

  it('judges the moment of its scan if the program is killed during the review', async () => {
    await start('setsid', '');
    // An earlier kill counts as the script's own.
    await sleep(250);
    const scan = new ProcessScan();
    await end('SIGKILL');
    expect([(await followed.review(scan, 1000)).kind, await stateAt(1)]).to.deep.equal(['running', 'missing']);
  });

  it('follows a program that was restarted from outside when a job of its start ends much later', async () => {
    await start('[ $1 = restart ] || { sleep 60 & echo $! > job; };', '');
    await end('SIGTERM', false);
    // Start times count in ticks of 10 ms.
    await sleep(20);
    spawn(script, ['restart'], { stdio: 'ignore' });
    await untilStarted();
    await sleep(20);
    const later = spawn('sleep', ['60']);
    const states = [await stateAt(100), await stateAt(200)];
    later.kill();
    process.kill(Number(readFileSync(join(folder, 'job'), 'utf8')));
    await eventually("the job's end", () => !tree.isReporting());
    states.push(await stateAt(4000), await stateAt(4100));
    expect(states.join(' ')).to.equal('running running running running');
  });

  it('takes no second worker with the same command line for the replacement of the first', async () => {
    const setup = 'open G, ">>all"; print G "$$ "; close G;';
    await start('twice() { "$@" & sleep 0.02; "$@" & }; twice', setup);
    const workers = () => readFileSync(join(folder, 'all'), 'utf8').trim().split(' ').map(Number);
    const orphans = () => processTable(workers()).filter(({ parent }) => parent === tree.subreapers[0]!.pid);
    await eventually('both workers', () => orphans().length === 2);
    await stateAt(1);
    // An earlier kill counts as the script's own.
    await sleep(250);
    pid = workers()[0]!;
    await end('SIGKILL', false);
    await eventually('its report', () => tree.hasFailed(pid));
    expect(await stateAt(100)).to.equal('ended');
  });

  it('takes no process for ended when the file descriptors run out', () => {
    const code = `import { openSync } from 'node:fs';
      import { ProcessScan } from './dist/core/daemon/process-helper/process-scan.js';
      new ProcessScan();
      const { stdout } = process;
      try { for (;;) openSync('/dev/null'); } catch {}
      const scan = new ProcessScan();
      stdout.write(await scan.wordsOf(scan.all.find(({ pid }) => pid === process.pid)).then(String, ({ code }) => code));`;
    const words = ['--nofile=64', process.execPath, '--input-type=module', '-e', code];
    expect(execFileSync('prlimit', words, { encoding: 'utf8' })).to.equal('EMFILE');
  });

  it('follows the pid file to a process that has long run beside the old one, as after a reload of HAProxy', async () => {
    await start('setsid', '');
    const stateWith = async (owner: number, seconds: number): Promise<string> => {
      const scan = new ProcessScan();
      scan.pidFileOf = (one) => Promise.resolve(one.pid === owner ? '/run/server.pid' : undefined);
      return (await followed.review(scan, seconds * 1000)).kind;
    };
    await stateWith(pid, 1);
    await end('SIGTERM');
    expect([await stateWith(process.pid, 600), await stateWith(process.pid, 610)].join(' ')).to.equal(
      'running running',
    );
  });

  it('waits for a slow restart from outside, and then follows the new process', async () => {
    await start('setsid', '');
    const restart = spawn(script, ['restart'], { stdio: ['pipe', 'ignore', 'ignore'] });
    await end('SIGTERM');
    const meanwhile = [await stateAt(100), await stateAt(160)];
    restart.stdin.end();
    await untilStarted();
    await eventually('the end of the script', () => restart.exitCode === 0);
    expect([...meanwhile, await stateAt(161), await stateAt(900)].join(' ')).to.equal(
      'missing missing running running',
    );
    await end('SIGKILL');
    expect([await stateAt(1000), await stateAt(1010)]).to.deep.equal(['missing', 'dead']);
  });
});
