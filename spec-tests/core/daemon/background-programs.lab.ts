import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import { EventPorts } from '../../../core/daemon/capabilities/event-ports.js';
import { LocalProcesses } from '../../../core/daemon/capabilities/local-processes.js';
import { ProcessHelper } from '../../../core/daemon/process-helper/helper.js';
import { nodeClock } from '../../../core/platform/node-clock.js';
import {
  ProgramSupervisor,
  type ActionDone,
  type SupervisedProgram,
} from '../../../core/sdk/supervision/program-supervisor.js';
import { EngineUser } from './engine-user.js';

const TIMEOUT_MS = 60_000;
/** Prints its pid when the helper has had the time to see it. */
const SERVER = `perl -e '$| = 1; sleep 2; print "pid $$\\n"; sleep 60' ${process.pid}`;

describe('a program that its start command leaves in the background', function () {
  this.timeout(TIMEOUT_MS);
  const helper = new ProcessHelper(`background-${process.pid}`);
  let user: EngineUser;
  let supervisor: ProgramSupervisor;
  let processes: LocalProcesses;
  let lines: string[];

  beforeEach(() => {
    [user, lines] = [new EngineUser(), []];
    processes = new LocalProcesses(user, new EventPorts((_event, happen) => happen()), helper);
    const log = { ...silentLogger, log: (_severity: string, line: string) => void lines.push(line) };
    supervisor = new ProgramSupervisor(processes, nodeClock, log, (_name, _run, cause) => void lines.push(cause));
    supervisor.onDoubt = (_name, _run, doubt) => void lines.push(`doubt: ${doubt?.text}`);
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

  it('is shown as ended when it is killed, and then fails', async () => {
    process.kill((await start(`setsid ${SERVER} &`)).pid, 'SIGKILL');
    await user.until(() => lines[1]);
    expect(lines).to.deep.equal([
      'doubt: its last process was killed by SIGKILL',
      'its last process was killed by SIGKILL',
    ]);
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
    expect(await user.until(() => lines[0])).to.include('not monitored');
  });

  it('is followed by the next process helper if it outlives the daemon', async () => {
    const states: string[] = [];
    const program = { name: 'db', outlives: true, startCommand: [] };
    let pid: number | undefined;
    const options = { ...program, abortOnStop: true, output: true, outputAfterEnd: true };
    processes.start({ program: 'sh', arguments: ['-c', `${SERVER} &`], ...options }, (event) => {
      if (event.kind === 'output') pid = Number(Buffer.from(event.bytes).toString().slice(4));
      if (event.kind === 'ended') processes.follow(program, ({ kind }) => void states.push(kind));
    });
    await user.until(() => pid);
    const child = helper['child']!;
    child.kill('SIGKILL');
    await user.until(() => helper['child'] !== child || undefined);
    await start(`${SERVER} other &`);
    expect(states).to.deep.equal([]);
    process.kill(pid!, 'SIGKILL');
    expect(await user.until(() => states[0])).to.equal('ended');
  });

  it('has failed when the process helper dies', async () => {
    await start(`setsid ${SERVER} &`);
    helper['child']!.kill('SIGKILL');
    expect(await user.until(() => lines[0])).to.include('killed with the process helper');
  });
});
