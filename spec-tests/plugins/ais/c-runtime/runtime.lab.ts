import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { createInterface } from 'node:readline';
import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster, type TestDaemon } from '../../../core/cli/processes.js';
import { build, canBuild } from './build.js';
import { SaErrorCode } from '../../../../core/client/protocol/ais/error.js';

const { OK, ERR_LIBRARY, ERR_TIMEOUT, ERR_TRY_AGAIN } = SaErrorCode;
/** All of poll, select and epoll. */
const READABLE = 7;

/** program.c, in one of its parts. */
class Program {
  private readonly child: ChildProcessByStdio<Writable, Readable, null>;
  private readonly lines: AsyncIterator<string>;

  constructor(file: string, part: string, env: NodeJS.ProcessEnv) {
    this.child = spawn(file, [part], { env, stdio: ['pipe', 'pipe', 'inherit'] });
    this.lines = createInterface(this.child.stdout)[Symbol.asyncIterator]();
  }

  /** It does these steps, with these results; its last words may ask for something, which is done when this resolves. */
  async does(...steps: readonly (readonly [step: string, result: number])[]): Promise<void> {
    const said: string[] = [];
    while (said.length < steps.length) {
      said.push(((await this.lines.next()).value as string | undefined) ?? 'it has ended');
    }
    expect(said).to.deep.equal(steps.map(([step, result]) => `${step} ${result}`));
  }

  goOn(): void {
    this.child.stdin.write('\n');
  }

  async ended(): Promise<void> {
    expect((await this.lines.next()).done).to.equal(true);
  }

  kill(): void {
    this.child.kill('SIGKILL');
  }
}

describe('programs with the C libraries', function () {
  let cluster: TestCluster;
  let daemon: TestDaemon;
  const programs: Program[] = [];
  const begin = (part: string): Program => {
    const socket = join(cluster.runDirectory, 'choraled-n1.sock');
    const program = new Program(join(cluster.directory, 'program'), part, { CHORALE_SOCKET: socket });
    programs.push(program);
    return program;
  };

  before(async function () {
    if (!canBuild()) this.skip();
    cluster = await TestCluster.make({ services: ['chorale/clm', 'chorale/evt', 'chorale/lck'] });
    daemon = cluster.start(1);
    build(cluster.directory, 'program.c', ['Clm', 'Evt', 'Lck']);
    await daemon.synchronized();
  });
  after(async () => {
    for (const program of programs) program.kill();
    await cluster?.close();
  });

  it('poll, select or epoll their selection objects', async () => {
    const program = begin('selected');
    await program.does(['clm', OK], ['selection object', OK], ['ways', 0]);
    await program.does(['track', OK], ['ways', READABLE], ['node', OK], ['ways', READABLE]);
    await program.does(['callback', OK], ['dispatch', OK], ['ways', 0], ['finalize', OK]);
    await program.ended();
  });

  it('keep their selection objects exact in the process that goes on after a fork', async () => {
    const program = begin('forked');
    const steps = [
      ['callback', OK],
      ['lock again', ERR_TIMEOUT],
      ['readable', 0],
      ['close', OK],
    ] as const;
    await program.does(...steps, ...steps, ['finalize', OK], ['finalize', OK]);
    await program.ended();
  });

  it('serve forked workers that call at once, with timeouts that openais ignores', async () => {
    const program = begin('workers');
    await program.does(['open', OK], ['worker', 0], ['worker', 0], ['worker', 0], ['worker', 0], ['finalize', OK]);
    await program.ended();
  });

  it('are interrupted by signals without noticing', async () => {
    const program = begin('interrupted');
    await program.does(['open', OK], ['locks', OK], ['lock', OK]);
    await program.does(['lock again', ERR_TIMEOUT], ['in time', 1], ['finalize', OK]);
    await program.ended();
  });

  it('cancel their threads that dispatch', async () => {
    const program = begin('cancelled');
    await program.does(['lck', OK], ['open', OK], ['lock', OK], ['unlock', OK], ['lock', OK], ['unlock', OK]);
    await program.does(['lock async', OK], ['unlock', OK], ['finalize', OK]);
    await program.ended();
  });

  it('may ask for hundreds of things before they let the first one happen', async () => {
    const program = begin('crowded');
    await program.does(['lck', OK], ['open', OK], ['selection object', OK], ['lock', OK]);
    await program.does(
      ['asked', OK],
      ['readable', 0],
      ['granted', 0],
      ['unlock', OK],
      ['granted', 150],
      ['finalize', OK],
    );
    await program.ended();
  });

  it('have their timeouts while the daemon stalls, and go on after it', async () => {
    const program = begin('stopped');
    await program.does(['open', OK], ['clm', OK], ['stop the daemon', 0]);
    daemon.child.kill('SIGSTOP');
    program.goOn();
    await program.does(['lock', ERR_TIMEOUT], ['node', ERR_TIMEOUT], ['dispatch', OK], ['continue the daemon', 0]);
    daemon.child.kill('SIGCONT');
    program.goOn();
    await program.does(['node', OK], ['lock', OK], ['finalize', OK], ['clm finalize', OK]);
    await program.ended();
  });

  it('hear of a lost daemon wherever they wait, and find the next one', async () => {
    const program = begin('lost');
    await program.does(['open', OK], ['lock', OK], ['evt', OK], ['selection object', OK], ['readable', 0]);
    await program.does(['kill the daemon', 0]);
    await daemon.kill();
    program.goOn();
    await program.does(['blocked lock', ERR_LIBRARY], ['blocked dispatch', ERR_LIBRARY], ['readable', 1]);
    await program.does(['evt dispatch', ERR_LIBRARY], ['unlock', ERR_LIBRARY], ['close', ERR_LIBRARY]);
    await program.does(['finalize', OK], ['evt finalize', OK], ['open', ERR_TRY_AGAIN], ['start the daemon', 0]);
    daemon = cluster.start(1);
    program.goOn();
    await program.does(['open', OK], ['lock', OK], ['finalize', OK]);
    await program.ended();
  });
});
