// @slow
import { expect } from 'chai';
import { silentLogger } from '../../core/base/logger.js';
import { EventPorts } from '../../core/daemon/capabilities/event-ports.js';
import { LocalProcesses } from '../../core/daemon/capabilities/local-processes.js';
import { ProcessHelper } from '../../core/daemon/process-helper/helper.js';
import { nodeClock } from '../../core/platform/node-clock.js';
import { ProgramSupervisor } from '../../core/supervision/program-supervisor.js';
import type { ActionDone, SupervisedProgram } from '../../core/supervision/program-supervisor.js';
import { EngineUser } from './engine-user.js';

const TIMEOUT_MS = 60_000;
/** Prints its pid, and exits with 0 at SIGTERM and with 3 at SIGUSR1. */
const SERVER = `perl -e '$| = 1; $SIG{TERM} = sub { exit 0 }; $SIG{USR1} = sub { exit 3 }; print "pid $$\\n"; sleep 1 for 1..60'`;

describe('a program that its start command leaves in the background', function () {
  this.timeout(TIMEOUT_MS);
  const helper = new ProcessHelper(`background-${process.pid}`);
  let user: EngineUser;
  let supervisor: ProgramSupervisor;
  let processes: LocalProcesses;
  let lines: string[];
  let now: number;

  beforeEach(() => {
    [user, lines, now] = [new EngineUser(), [], 0];
    processes = new LocalProcesses(user, new EventPorts((_event, happen) => happen()), helper);
    const clock = { now: () => now, timer: nodeClock.timer.bind(nodeClock) };
    const log = { ...silentLogger, log: (_severity: string, line: string) => void lines.push(line) };
    supervisor = new ProgramSupervisor(processes, clock, log, (_name, _run, cause) => void lines.push(cause));
    supervisor.onUnmonitored = (name) => void lines.push(`${name} is not monitored`);
  });
  afterEach(() => user.end());

  const succeeds = async (act: (done: ActionDone) => void): Promise<void> =>
    void expect(await new Promise((resolve) => act((ok) => (resolve(ok), true)))).to.equal(true);

  async function start(script: string): Promise<{ program: SupervisedProgram; pid: number }> {
    const program = {
      name: 'web',
      command: [],
      startCommand: ['sh', '-c', script],
      stopCommand: [],
      cleanupCommand: [],
      startTimeoutMs: 20_000,
      stopTimeoutMs: TIMEOUT_MS,
      cleanupTimeoutMs: TIMEOUT_MS,
      reportsReady: false,
      options: {},
    };
    await succeeds((done) => supervisor.start(program, 1, done));
    return { program, pid: Number(/pid (\d+)/.exec(await user.until(() => lines.shift()))![1]) };
  }

  for (const [prefix, afterMs, signal, outcome] of [
    ['setsid', 0, 'SIGKILL', 'its last process was killed by SIGKILL'],
    ['setsid', 3000, 'SIGTERM', 'its last process exited with code 0'],
    ['setsid', 1000, 'SIGTERM', 'is not monitored'],
    ['env', 0, 'SIGUSR1', 'its last process exited with code 3'],
    ['env', 30_000, 'SIGTERM', 'is not monitored'],
    ['env', TIMEOUT_MS, 'SIGTERM', 'its last process exited with code 0'],
  ] as const)
    it(`with ${prefix}, and ${signal} after ${afterMs} ms: ${outcome}`, async () => {
      const { pid } = await start(`${prefix} ${SERVER} &`);
      now += afterMs;
      process.kill(pid, signal);
      expect(await user.until(() => lines[0])).to.include(outcome);
    });

  it('has not failed when it is stopped or cleaned up', async () => {
    const { program, pid } = await start(`setsid ${SERVER} &`);
    await succeeds((done) => supervisor.stop({ ...program, stopCommand: ['sh', '-c', `kill -9 ${pid}`] }, done));
    await start(`setsid ${SERVER} &`);
    await succeeds((done) => supervisor.cleanup(program, false, done));
    expect(lines).to.deep.equal([]);
  });

  it('is not monitored if the command leaves no process, as when another daemon starts it', async () => {
    await start('echo pid 0');
    expect(await user.until(() => lines[0])).to.equal('web is not monitored');
  });

  it('has not ended with the process helper if it outlives that', async () => {
    const ends: unknown[] = [];
    const options = { name: 'db', outlives: true, abortOnStop: true, reportsLastExit: true };
    const script = `tail --pid=${(await start(`setsid ${SERVER} &`)).pid} -f /dev/null &`;
    processes.start({ program: 'sh', arguments: ['-c', script], ...options }, (event) => {
      if (event.kind === 'ended') ends.push(event.last ?? event.exitCode);
    });
    await user.until(() => ends.length > 0 || undefined);
    helper['child']!.kill('SIGKILL');
    await user.until(() => lines[0]);
    await new Promise<void>((resolve) => processes.end('web', resolve));
    expect(ends).to.deep.equal([0]);
  });

  it('has failed when the process helper dies', async () => {
    await start(`setsid ${SERVER} &`);
    helper['child']!.kill('SIGKILL');
    expect(await user.until(() => lines[0])).to.include('killed by SIGKILL');
  });
});
