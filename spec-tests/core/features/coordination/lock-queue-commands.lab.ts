import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { programFile } from '../../../support/program-file.js';
import { eventually } from '../../../support/wait.js';
import { Lines } from '../../cli/lines.js';
import {
  CHORALE,
  TestCluster,
  processesWith,
  run,
  start,
  type Finished,
  type Running,
  type TestDaemon,
} from '../../cli/processes.js';

describe('chorale lock and chorale queue', () => {
  let cluster: TestCluster;
  let daemon: TestDaemon;
  const chorale = (...args: string[]): Promise<Finished> => cluster.command(1, ...args);
  /** Part of the command line of every process that a holder starts. */
  const mark = (): string => `${cluster.directory}/holder`;
  const survivors = (): number[] => processesWith(`${mark()}-child`);

  /** A holder whose command reports SIGTERM and goes on, with a descendant in a session of its own. */
  async function holder(): Promise<{ child: Running; out: Lines; err: Lines }> {
    const script = `trap 'echo term' TERM; setsid sh -c 'echo holds; while :; do sleep 1; done' "$0-child" & while :; do wait; done`;
    const child = start(CHORALE, ['-i', 'n1', 'lock', 'a', '--', 'sh', '-c', script, mark()], cluster.env);
    const [out, err] = [new Lines(child.stdout), new Lines(child.stderr)];
    await out.find(/^holds$/);
    expect(survivors()).not.to.deep.equal([]);
    return { child, out, err };
  }

  before(async () => {
    cluster = await TestCluster.make();
    daemon = (await cluster.formed())[0]!;
  });
  after(() => cluster.close());

  it("causes no signal to its caller's process group, which under cron or systemd has no terminal", async () => {
    const script = 'sleep 60 >&- 2>&- & kill -STOP $!; "$@"; ps -o state= -p $!; kill -KILL $!';
    const lock = [process.execPath, ...programFile(CHORALE), '-i', 'n1', 'lock', 'a', '--', 'sleep', '0.1'];
    const env = { ...process.env, ...cluster.env };
    const { stdout } = await promisify(execFile)('setsid', ['-w', 'sh', '-c', script, 'sh', ...lock], { env });
    expect(stdout).to.equal('T\n');
  });

  it('passes arguments, streams, the token and the exit code, and ends what the command leaves behind', async () => {
    const script =
      'setsid sh -c "sleep 60; :" "$0-child" & cat; echo "$1 $CHORALE_LOCK_NAME $CHORALE_LOCK_TOKEN"; exit 7';
    const args = ['-i', 'n1', 'lock', 'a', '--', 'sh', '-c', script, mark(), '--json -i'];
    const { code, stdout } = await run(CHORALE, args, cluster.env, 'input\n');
    expect([code, survivors()]).to.deep.equal([7, []]);
    expect(stdout).to.match(/^input\n--json -i a [1-9]\d*\n$/);
    expect(await chorale('lock', 'a', '--', './no-such-program')).to.include({
      code: 127,
      stderr: 'chorale: ./no-such-program: command not found\n',
    });
    expect((await chorale('lock', 'a', 'sed', '-n', 'p')).code).to.equal(2);
  });

  it('ends all processes of the command before the next holder starts, when chorale is killed', async () => {
    const { child, out } = await holder();
    const busy = await chorale('lock', '-n', '-E', '9', 'a', '--', 'true');
    expect(busy).to.include({ code: 9 });
    const next = start(CHORALE, ['-i', 'n1', 'lock', 'a', '--', 'echo', 'next'], cluster.env);
    const { stdout } = await eventually('the waiter', async () => {
      const list = await chorale('lock', '--list');
      return list.stdout.includes('waits') && list;
    });
    expect(stdout).to.match(
      new RegExp(`^a +holds +\\d+ +1 +${child.pid} +lock sh\na +waits +- +1 +${next.pid} +lock echo$`, 'm'),
    );
    child.kill('SIGTERM');
    await out.find(/^term$/);
    child.kill('SIGKILL');
    await new Lines(next.stdout).find(/^next$/);
    expect(processesWith(mark())).to.deep.equal([]);
  });

  it('adds, processes, sets aside and retries jobs', async () => {
    const added = await run(CHORALE, ['-i', 'n1', 'queue', 'add', '--attempts', '1', 'q'], cluster.env, 'good\nbad\n');
    const [, bad] = added.stdout.trim().split('\n');
    expect(await chorale('queue', 'work', '-n', '2', 'q', '--', 'grep', 'good')).to.include({
      code: 0,
      stdout: 'good\n',
    });
    expect((await chorale('queue')).stdout).to.match(/^q +0 +0 +0 +1 +0$/m);
    expect((await chorale('queue', 'failed', 'q')).stdout).to.equal(`${bad}  bad  attempt 1: grep exited with 1\n`);
    expect((await chorale('queue', 'retry', 'q', bad!)).stdout).to.equal('1 job queued again\n');
    expect(JSON.parse((await chorale('queue', 'take', '--json', '-n', '1', 'q')).stdout)).to.deep.equal({
      id: Number(bad),
      attempt: 1,
      data: 'bad',
    });
    expect((await chorale('queue', 'drop', 'q', bad!)).code).to.equal(1);
  });

  it('discards the jobs of a queue only with --force', async () => {
    await chorale('queue', 'add', 'old', 'a', 'b');
    expect((await chorale('queue', 'clear', 'old')).stderr).to.match(/2 jobs of queue old would be lost.*--force/);
    expect((await chorale('queue', 'clear', 'old', '--force')).stdout).to.equal('2 jobs removed\n');
  });

  it('ends all processes of the command when the lock is lost', async () => {
    const { child, out, err } = await holder();
    const closed = once(child, 'close');
    await daemon.kill();
    expect([(await closed)[0], processesWith(mark()), out.all]).to.deep.equal([1, [], ['holds', 'term']]);
    expect(err.text).to.match(/^chorale: the command was ended, because the lock "a" is lost: /);
  });
});
