import { fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { expect } from 'chai';
import { EventPorts } from '../../../core/daemon/capabilities/event-ports.js';
import { LocalProcesses } from '../../../core/daemon/capabilities/local-processes.js';
import { ProcessHelper } from '../../../core/daemon/process-helper/helper.js';
import type { ProcessCommand, ProcessEvent, WatchedEnd } from '../../../core/base/processes.js';
import { EngineUser } from './engine-user.js';

let helpers = 0;

describe('processes of service engines', () => {
  let user: EngineUser;
  let processes: LocalProcesses;
  beforeEach(() => {
    user = new EngineUser();
    const helper = new ProcessHelper(`test-${process.pid}-${++helpers}`);
    processes = new LocalProcesses(user, new EventPorts((_event, happen) => happen()), helper);
  });
  afterEach(() => user.end());

  /** A process, its events, and the next one of a kind. */
  function run(command: ProcessCommand) {
    const { listener, events, next } = user.follow<ProcessEvent>();
    const running = processes.start(command, listener);
    expect(events, 'before the call has returned').to.deep.equal([]);
    return { ...running, events, next };
  }

  const textOf = (events: readonly ProcessEvent[]): string =>
    events.map((event) => (event.kind === 'output' ? new TextDecoder().decode(event.bytes) : '')).join('');

  const isAlive = (pid: number): boolean => {
    try {
      return !/^State:\tZ/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
    } catch {
      return false;
    }
  };

  const parentOf = (pid: number) => Number(/^PPid:\t(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
  const isSleeping = (pid: number) => /^State:\tS/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));

  it('tell their pid, output and exit code', async () => {
    const script = 'echo "$WORD"; echo "$PWD" >&2; exit 3';
    const environment = { WORD: 'hello' };
    const one = run({ program: 'sh', arguments: ['-c', script], environment, directory: '/usr', output: true });
    expect(await one.next('ended')).to.deep.equal({ kind: 'ended', exitCode: 3 });
    expect((await one.next('started')).pid).to.be.above(0);
    expect(textOf(one.events)).to.include('hello\n').and.to.include('/usr\n');
  });

  it('say why they cannot start', async () => {
    expect((await run({ program: '/no/such/program' }).next('ended')).failure).to.match(/ENOENT/);
    expect((await run({ program: 'a\0b' }).next('ended')).failure).to.match(/null bytes/);
  });

  it('get signals with all that they have started', async () => {
    const one = run({ program: 'sh', arguments: ['-c', 'sleep 1000 & echo $!; wait'], output: true });
    const child = Number(new TextDecoder().decode((await one.next('output')).bytes));
    one.signal('SIGTERM');
    expect(await one.next('ended')).to.deep.equal({ kind: 'ended', signal: 'SIGTERM' });
    await user.until(() => !isAlive(child) || undefined);
  });

  it('need not be there to end', async () => {
    await new Promise<void>((resolve) => processes.end('nobody', resolve));
  });

  it('end by their names, wherever they have gone', async () => {
    const script = 'setsid sleep 1000 & echo $!; wait';
    const one = run({ program: 'sh', arguments: ['-c', script], output: true, name: 'one' });
    const other = run({ program: 'sleep', arguments: ['1000'], name: 'one more' });
    const daemon = Number(new TextDecoder().decode((await one.next('output')).bytes));
    await new Promise<void>((resolve) => processes.end('one', resolve));
    expect(isAlive(daemon)).to.equal(false);
    expect(isAlive((await other.next('started')).pid)).to.equal(true);
  });

  it('have the variables, the user and the limits that they are given', async () => {
    const script = 'env; id -u; ulimit -n';
    const environment = { WORD: 'hello' };
    const command = {
      program: '/bin/sh',
      arguments: ['-c', script],
      environment,
      cleanEnvironment: true,
      openFiles: 99,
    };
    const me = userInfo();
    const one = run({ ...command, output: true, ...(me.uid === 0 && { user: 'nobody' }) });
    await one.next('ended');
    const lines = textOf(one.events).trim().split('\n');
    const names = lines.flatMap((line) => /^(\w+)=/.exec(line)?.[1] ?? []);
    const ofUser = me.uid === 0 ? ['HOME', 'LOGNAME', 'USER'] : [];
    expect(names).to.have.members(['CHORALE_PROCESS', 'CHORALE_SOCKET', 'PATH', 'PWD', 'WORD', ...ofUser]);
    expect(lines.slice(-2)).to.deep.equal([me.uid === 0 ? '65534' : `${me.uid}`, '99']);
    if (me.uid === 0) {
      const unknown = await run({ program: 'true', user: 'no-such-user' }).next('ended');
      expect(unknown.failure).to.include('no-such-user');
    }
  });

  it('may print what they like: what is too much is left out, and that is told', async () => {
    const one = run({ program: 'sh', arguments: ['-c', 'head -c 30000000 /dev/zero; echo end'], output: true });
    await one.next('ended');
    const text = textOf(one.events);
    expect(text).to.have.length.below(5 << 20);
    expect(text).to.match(/\d+ more bytes were dropped/);
  });

  it('are watched, whoever started them', async () => {
    const mine = run({ program: 'sh', arguments: ['-c', 'read line < /dev/null; sleep 0.3; exit 7'] });
    const foreign = spawn('sleep', ['1000']);
    const ends: WatchedEnd[] = [];
    const watch = (pid: number): unknown => processes.watch(pid, 0, (end) => ends.push(end));
    const { pid } = await mine.next('started');
    watch(pid);
    watch(foreign.pid!);
    foreign.kill();
    await user.until(() => ends.length === 2 || undefined);
    expect(ends).to.have.deep.members([{ pid, exitCode: 7 }, { pid: foreign.pid! }]);
  });

  it('go on being started when the process that starts them has died', async () => {
    const one = run({ program: 'sleep', arguments: ['1000'] });
    const { pid } = await one.next('started');
    const parent = Number(/^PPid:\t(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
    process.kill(parent, 'SIGKILL');
    expect((await one.next('ended')).failure).to.match(/has died/);
    expect(await run({ program: 'true' }).next('ended')).to.deep.equal({ kind: 'ended', exitCode: 0 });
    expect(isAlive(pid)).to.equal(false);
  });

  it('end with a daemon that is killed', async () => {
    const daemon = fork(new URL('./process-owner.ts', import.meta.url), { execArgv: ['--import=tsx'] });
    const [pid] = (await once(daemon, 'message')) as [number];
    expect(isAlive(pid)).to.equal(true);
    daemon.kill('SIGKILL');
    await user.until(() => !isAlive(pid) || undefined);
  });

  it('are not started for a daemon that was killed, which would delay the end of the running ones', async () => {
    const daemon = fork(new URL('./process-owner.ts', import.meta.url), { execArgv: ['--import=tsx'] });
    const [pid] = (await once(daemon, 'message')) as [number];
    let helper = pid;
    while (parentOf(helper) !== daemon.pid) helper = parentOf(helper);
    const file = `${tmpdir()}/chorale-started-${daemon.pid}`;
    process.kill(helper, 'SIGSTOP');
    daemon.send(Array.from({ length: 30 }, () => ({ program: 'touch', arguments: [file] })));
    await once(daemon, 'message');
    daemon.kill('SIGKILL');
    await once(daemon, 'close');
    process.kill(helper, 'SIGCONT');
    await user.until(() => (!isAlive(helper) && !isAlive(pid)) || undefined);
    const wasStarted = existsSync(file);
    rmSync(file, { force: true });
    expect(wasStarted).to.equal(false);
  });

  for (const isDone of [false, true]) {
    it(`with abortOnStop, ${isDone ? 'leave their children running' : 'are killed if unfinished'} when the daemon is killed`, async () => {
      const script = `sleep 1000 > /dev/null 2>&1 & echo $$ $! $PPID; ${isDone ? '' : 'wait'}`;
      const command = { program: 'sh', arguments: ['-c', script], output: true, outlives: true, abortOnStop: true };
      const words = [`test-${process.pid}-${++helpers}`, JSON.stringify(command)];
      const daemon = fork(new URL('./process-owner.ts', import.meta.url), words, { execArgv: ['--import=tsx'] });
      const [text] = (await once(daemon, 'message')) as [string];
      const [shell, child, subreaper] = text.split(' ').map(Number) as [number, number, number];
      const helper = parentOf(subreaper);
      if (isDone) await user.until(() => !isAlive(shell) || undefined);
      daemon.kill('SIGKILL');
      if (isDone) {
        await user.until(() => (!isAlive(helper) && isSleeping(subreaper)) || undefined);
        expect(isAlive(child)).to.equal(true);
        process.kill(child);
      }
      await user.until(() => ![shell, child, subreaper].some(isAlive) || undefined);
    });
  }

  it('end with their engine, but for those that outlive it', async () => {
    const one = await run({ program: 'sleep', arguments: ['1000'] }).next('started');
    const other = run({ program: 'sleep', arguments: ['1000'], outlives: true });
    const { pid } = await other.next('started');
    user.end();
    await user.until(() => !isAlive(one.pid) || undefined);
    expect(isAlive(pid)).to.equal(true);
    process.kill(pid);
  });
});
