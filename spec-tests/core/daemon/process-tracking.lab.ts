import { spawn, type ChildProcess } from 'node:child_process';
import { on } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  rmdirSync,
  appendFileSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import type { ProcessCommand, ProcessEvent } from '../../../core/base/processes.js';
import { EventPorts } from '../../../core/daemon/capabilities/event-ports.js';
import { LocalProcesses } from '../../../core/daemon/capabilities/local-processes.js';
import { Exemptions } from '../../../core/daemon/process-helper/exemptions.js';
import { ProcessHelper } from '../../../core/daemon/process-helper/helper.js';
import type { ProgramEvent } from '../../../core/daemon/process-helper/messages.js';
import { Programs } from '../../../core/daemon/process-helper/programs.js';
import { nodeClock } from '../../../core/platform/node-clock.js';
import { execFileSync } from '../../support/commands.js';
import { EngineUser } from './engine-user.js';

const OWNER = fileURLToPath(new URL('./process-owner.ts', import.meta.url));
const SOURCES = fileURLToPath(new URL('../../support/sources.mjs', import.meta.url));
/** Starts a process without parent, session or environment, as a daemonized nginx is. Prints its pid and the shell's. */
const DAEMONIZE = `echo $(env -i setsid sh -c 'echo $$; exec sleep 100 >&-' &) $$`;
const shell = (script: string): ProcessCommand => ({ program: 'sh', arguments: ['-c', script], output: true });
const SERVER = shell(`${DAEMONIZE}; exec sleep 100`);
const ACTION = { outlives: true, abortOnStop: true };

const statusOf = (pid: number): string => readFileSync(`/proc/${pid}/status`, 'utf8');
const parentOf = (pid: number): number => Number(/^PPid:\t(\d+)/m.exec(statusOf(pid))![1]);
const pidsIn = (text: string): [number, number] => text.split(' ').map(Number) as [number, number];

function isAlive(pid: number): boolean {
  try {
    return !/^State:\tZ/m.test(statusOf(pid));
  } catch {
    return false;
  }
}

let sockets = 0;

describe('tracking of programs that engines start', () => {
  let user: EngineUser;
  let processes: LocalProcesses;
  let socket: string;
  const owners: ChildProcess[] = [];
  beforeEach(() => {
    user = new EngineUser();
    socket = `tracking-${process.pid}-${++sockets}`;
    const helper = new ProcessHelper(socket);
    processes = new LocalProcesses(user, new EventPorts((_event, happen) => happen()), helper);
  });
  afterEach(() => {
    user.end();
    for (const owner of owners.splice(0)) owner.kill('SIGKILL');
  });

  async function run(command: ProcessCommand) {
    const followed = user.follow<ProcessEvent>();
    processes.start({ name: 'one', ...command }, followed.listener);
    const [daemon, main] = pidsIn(new TextDecoder().decode((await followed.next('output')).bytes));
    return { ...followed, daemon, main };
  }
  const end = (name = 'one'): Promise<void> => new Promise((resolve) => processes.end(name, resolve));
  const death = (pid: number): Promise<true> => user.until(() => !isAlive(pid) || undefined);

  /** A daemon in another process, started through the command line `prefix`. */
  function owner(command: ProcessCommand, ...prefix: string[]) {
    const [program, ...words] = [...prefix, process.execPath, '--import', SOURCES, OWNER];
    const child = spawn(program, [...words, socket, JSON.stringify(command)], { stdio: [0, 1, 2, 'ipc'] });
    owners.push(child);
    const messages = on(child, 'message', { close: ['close'] });
    return { child, next: async () => ((await messages.next()).value as [string])[0] };
  }

  it('kills a daemonized process after its starter has exited, and no other', async () => {
    const one = await run(shell(DAEMONIZE));
    const other = await run({ ...SERVER, name: 'other' });
    await one.next('ended');
    expect(isAlive(one.daemon)).to.equal(true);
    await end();
    expect([one.daemon, other.daemon, other.main].map(isAlive)).to.deep.equal([false, true, true]);
  });

  it('kills it when its subreaper is killed, and no other', async () => {
    const one = await run(SERVER);
    const other = await run({ ...SERVER, name: 'other' });
    process.kill(parentOf(one.main), 'SIGKILL');
    await one.next('ended');
    await end();
    expect([one.daemon, one.main, other.daemon, other.main].map(isAlive)).to.deep.equal([false, false, true, true]);
  });

  it('kills it on a request that is sent before the exit of the helper is reported', async () => {
    const one = await run(SERVER);
    const helper = parentOf(parentOf(one.main));
    process.kill(helper, 'SIGKILL');
    // The event loop must not run until the helper's last thread has closed the channel.
    while (isAlive(helper) || readdirSync(`/proc/${helper}/task`).length > 1);
    await end();
    expect(isAlive(one.daemon)).to.equal(false);
  });

  it('kills it when the daemon and its helper are killed together', async () => {
    const { child, next } = owner(SERVER);
    const [daemon, main] = pidsIn(await next());
    child.kill('SIGSTOP');
    process.kill(parentOf(parentOf(main)), 'SIGKILL');
    child.kill('SIGKILL');
    await death(daemon);
    await death(main);
  });

  /** Kills a daemon with its helper and a subreaper, so that none of them can react. */
  async function killTogether(daemon: ChildProcess, subreaper: number): Promise<void> {
    const all = [subreaper, parentOf(subreaper), daemon.pid!];
    for (const signal of ['SIGSTOP', 'SIGKILL']) for (const pid of all) process.kill(pid, signal);
    for (const pid of all) await death(pid);
  }

  for (const [kind, options] of Object.entries({ program: {}, action: ACTION })) {
    it(`kills at the next start what a running ${kind} has detached, without a cgroup`, async () => {
      const { child, next } = owner({ ...SERVER, ...options });
      const [daemon, main] = pidsIn(await next());
      await killTogether(child, parentOf(main));
      expect(isAlive(daemon)).to.equal(true);
      await end();
      expect([daemon, main].map(isAlive)).to.deep.equal([false, false]);
    });
  }

  it('finds a process whose limits were reset by its record, and spares one that has reused a pid', async () => {
    const bystander = spawn('sleep', ['100']);
    owners.push(bystander);
    const { child, next } = owner(shell(`prlimit --pid $$ --locks=unlimited; ${DAEMONIZE}; exec sleep 100`));
    const [daemon, main] = pidsIn(await next());
    const record = /CHORALE_RECORD=([^\0]+)/.exec(readFileSync(`/proc/${parentOf(main)}/environ`, 'utf8'))![1]!;
    await user.until(() => (existsSync(record) && readFileSync(record, 'utf8').includes(` ${daemon}@`)) || undefined);
    await killTogether(child, parentOf(main));
    appendFileSync(record, `${bystander.pid}@1\n`);
    expect(isAlive(daemon)).to.equal(true);
    await end();
    expect([isAlive(daemon), isAlive(bystander.pid!), existsSync(record)]).to.deep.equal([false, true, false]);
  });

  it('kills what an interrupted action has detached before it reports the end', async () => {
    const one = await run({ ...SERVER, ...ACTION });
    process.kill(one.main, 'SIGKILL');
    expect((await one.next('ended')).signal).to.equal('SIGKILL');
    expect(isAlive(one.daemon)).to.equal(false);
  });

  it('kills what a failed action has left, and spares what a successful one has, also at the next start', async () => {
    const all = await Promise.all(
      [0, 190, 1].map((code) => run({ ...shell(`${DAEMONIZE}; exit ${code}`), ...ACTION })),
    );
    for (const one of all) await one.next('ended');
    const pids = all.map(({ daemon }) => daemon);
    try {
      await end();
      expect(pids.map(isAlive)).to.deep.equal([true, true, false]);
      const helper = parentOf(parentOf(pids[0]!));
      process.kill(helper, 'SIGKILL');
      await death(helper);
      await end();
      expect(pids.map(isAlive)).to.deep.equal([true, true, false]);
    } finally {
      for (const pid of pids.filter(isAlive)) process.kill(pid, 'SIGKILL');
    }
  });

  it("ends a guard's input only after the programs that it guards", async () => {
    const options = { name: 'guard', input: '', outlives: true, holdsInput: true, guards: 'one' };
    const guard = await run({ ...shell('echo 0 $$; cat'), ...options });
    await run(SERVER);
    await end('guard');
    await (await run({ ...shell('echo 0 0'), name: 'other' })).next('ended');
    expect(isAlive(guard.main)).to.equal(true);
    await end();
    expect((await guard.next('ended')).exitCode).to.equal(0);
  });

  it('kills all programs on request, and starts others afterwards', async () => {
    const programs = new Programs({ socket, daemon: socket });
    const start = async (): Promise<number[]> => {
      const { listener, next } = user.follow<ProgramEvent>();
      programs.start(SERVER, `${socket}/one/`, listener);
      return pidsIn(new TextDecoder().decode((await next('output')).bytes));
    };
    for (let round = 0; round < 2; round++) {
      const pids = [...(await start()), ...(await start())];
      expect(pids.every(isAlive)).to.equal(true);
      programs.killAllPrograms();
      for (const pid of pids) await death(pid);
    }
  });

  it('spares an exempt program and its guard when the lease expires, unless the daemon hangs', async () => {
    const programs = new Programs({ socket, daemon: socket });
    const start = async (name: string, command: ProcessCommand, guarded?: string): Promise<number> => {
      const { listener, next } = user.follow<ProgramEvent>();
      programs.start(command, `${socket}/${name}/`, listener, guarded);
      return pidsIn(new TextDecoder().decode((await next('output')).bytes))[0];
    };
    const mark = `${socket}/one/`;
    const guard = { ...shell('echo $$; exec cat >/dev/null'), input: 'a', outlives: true, holdsInput: true };
    const exempt = [await start('guard', guard, mark), await start('one', SERVER)];
    const other = await start('other', SERVER);
    const exemptions = new Exemptions((marks) => programs.killAllPrograms(marks));
    exemptions.add(1, { marks: [mark], limitMs: 0, expired: () => exemptions.forget(1) });
    exemptions.leaseExpired();
    await death(other);
    const wereAlive = exempt.map(isAlive);
    exemptions.add(2, { marks: [mark], limitMs: 0, expired: () => undefined });
    exemptions.leaseExpired();
    for (const pid of exempt) await death(pid);
    expect(wereAlive).to.deep.equal([true, true]);
  });

  it("kills an engine's programs at its deadline, also those that start late, and no others", async () => {
    const [helper, ports] = [new ProcessHelper(socket), new EventPorts((_event, happen) => happen())];
    const otherUser = Object.assign(new EngineUser(), { service: 'other' });
    try {
      processes = new LocalProcesses(otherUser, ports, helper);
      const events = otherUser.follow<ProcessEvent>();
      processes.start(SERVER, events.listener);
      const [, other] = pidsIn(new TextDecoder().decode((await events.next('output')).bytes));
      processes = new LocalProcesses(user, ports, helper);
      processes.killAt(nodeClock.now() + 600_000);
      const one = await run(SERVER);
      const deadlineMs = nodeClock.now() + 200;
      processes.killAt(deadlineMs);
      await one.next('ended');
      expect(nodeClock.now()).to.be.at.least(deadlineMs - 2);
      await death(one.daemon);

      const late = user.follow<ProcessEvent>();
      processes.start(SERVER, late.listener);
      expect((await late.next('ended')).signal).to.equal('SIGKILL');
      processes.killAt(Infinity);
      expect([(await run(SERVER)).main, other].map(isAlive)).to.deep.equal([true, true]);
    } finally {
      otherUser.end();
    }
  });

  it('passes on what is printed after the program has exited, if asked to', async () => {
    const script = 'trap "printf late; exit" USR1; echo $$; while :; do sleep 0.02; done';
    const one = await run({ ...shell(`sh -c '${script}' &`), outputAfterEnd: true });
    await one.next('ended');
    process.kill(one.daemon, 'SIGUSR1');
    const text = (): string => one.events.map((e) => (e.kind === 'output' ? Buffer.from(e.bytes) : '')).join('');
    await user.until(() => text().endsWith('late\n') || undefined);
  });

  it('reports all output of a program before its end, also when the helper is descheduled', async () => {
    const programs = new Programs({ socket, daemon: socket });
    const stall = new Int32Array(new SharedArrayBuffer(4));
    const eventsOf = (script: string): Promise<string[]> =>
      new Promise((resolve) => {
        const kinds: string[] = [];
        programs.start(shell(script), `${socket}/one/`, ({ kind }) => {
          if (kind !== 'started') kinds.push(kind);
          // Other programs print and exit between the event loop's poll and its reads.
          if (kind === 'output') Atomics.wait(stall, 0, 0, 100);
          if (kind === 'closed') resolve(kinds);
        });
      });
    const all = Promise.all(['echo first', 'sleep 0.1; echo last'].map(eventsOf));
    Atomics.wait(stall, 0, 0, 50);
    for (const kinds of await all) expect(kinds).to.deep.equal(['output', 'ended', 'closed']);
  });

  it('serves timers and kill requests between the starts of a long queue', async () => {
    const programs = new Programs({ socket, daemon: socket });
    const start = (program: string): Promise<boolean> =>
      new Promise((resolve) => {
        let hasStarted = false;
        programs.start({ program, arguments: ['100'] }, `${socket}/one/`, ({ kind }) => {
          hasStarted ||= kind === 'started';
          if (kind === 'closed') resolve(hasStarted);
        });
      });
    await start('true');
    const queue = Array.from({ length: 50 }, () => start('sleep'));
    setTimeout(() => programs.killAllPrograms());
    expect((await Promise.all(queue)).filter(Boolean)).to.have.length.below(10);
  });

  describe('as root', () => {
    before(function () {
      if (process.getuid!() !== 0) this.skip();
    });

    it('reports a process that it may not kill, and its end only when it has ended', async () => {
      const { child, next } = owner({ ...SERVER, user: 'nobody' }, 'setpriv', '--bounding-set=-kill');
      const pids = pidsIn(await next());
      try {
        child.send('end');
        expect(await next()).to.match(/process \d+ cannot be killed.*CAP_KILL/);
        expect(pids.map(isAlive)).to.deep.equal([true, true]);
      } finally {
        for (const pid of pids) process.kill(pid, 'SIGKILL');
      }
      expect(await next()).to.equal('gone');
    });

    it("gives a program its user's groups and home, and none of the daemon's privileges", async () => {
      const folder = mkdtempSync(join(tmpdir(), 'chorale-users-'));
      try {
        writeFileSync(join(folder, 'passwd'), 'shop:x:4001:4001::/srv/shop:/bin/sh\n');
        writeFileSync(join(folder, 'group'), 'shop:x:4001:\ntls:x:4002:shop\n');
        const setUp = `mount --bind ${folder}/passwd /etc/passwd && mount --bind ${folder}/group /etc/group && exec "$@"`;
        const script = 'echo $(id -G) $HOME $USER $LOGNAME $(grep CapAmb /proc/self/status)';
        const prefix = ['unshare', '--mount', 'sh', '-c', setUp, 'sh', 'setpriv', '--securebits=+no_setuid_fixup'];
        const capabilities = ['--inh-caps=+sys_nice', '--ambient-caps=+sys_nice'];
        const { next } = owner({ ...shell(script), user: 'shop' }, ...prefix, ...capabilities);
        expect(await next()).to.equal('4001 4002 /srv/shop shop shop CapAmb: 0000000000000000\n');
      } finally {
        rmSync(folder, { recursive: true });
      }
    });

    describe('in a delegated cgroup', () => {
      let cgroup: string;
      let inCgroup: string[];
      const remove = (path: string): void => {
        for (const entry of readdirSync(path, { withFileTypes: true })) {
          if (entry.isDirectory()) remove(join(path, entry.name));
        }
        rmdirSync(path);
      };
      beforeEach(() => {
        const root = ['/sys/fs/cgroup/unified', '/sys/fs/cgroup'].find((path) => existsSync(`${path}/cgroup.procs`))!;
        cgroup = join(root, /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))![1]!, socket);
        mkdirSync(cgroup);
        execFileSync('python3', ['-c', 'import os, sys; os.setxattr(sys.argv[1], "user.delegate", b"1")', cgroup]);
        inCgroup = ['sh', '-c', `echo $$ > ${cgroup}/cgroup.procs && exec "$@"`, 'sh'];
      });
      afterEach(async () => {
        writeFileSync(join(cgroup, 'cgroup.kill'), '1');
        const isEmpty = (): boolean => readFileSync(join(cgroup, 'cgroup.events'), 'utf8').includes('populated 0');
        await user.until(() => isEmpty() || undefined);
        remove(cgroup);
      });

      it('kills a program of another user without CAP_KILL, and removes its cgroup', async () => {
        const { child, next } = owner({ ...SERVER, user: 'nobody' }, ...inCgroup, 'setpriv', '--bounding-set=-kill');
        const pids = pidsIn(await next());
        const own = join(cgroup, readFileSync(`/proc/${pids[0]}/cgroup`, 'utf8').split(socket)[1]!.trim());
        expect(own).to.not.equal(cgroup);
        child.send('end');
        expect(await next()).to.equal('gone');
        expect([...pids.map(isAlive), existsSync(own)]).to.deep.equal([false, false, false]);
      });

      it('kills at the next start what survived the daemon, the helper and the subreaper', async () => {
        const first = owner(SERVER, ...inCgroup);
        const [daemon, main] = pidsIn(await first.next());
        await killTogether(first.child, parentOf(main));
        expect(isAlive(daemon)).to.equal(true);
        await owner(shell('echo up'), ...inCgroup).next();
        expect(isAlive(daemon)).to.equal(false);
      });
    });
  });
});
