import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { endOf } from '../../../../core/platform/child-end.js';
import { Lab, needsLab, type Daemon } from '../../../system/interop/lab.js';
import { canBuildCard, Card } from '../../../support/lab/verbs/card.js';
import { execFileSync } from '../../../support/commands.js';
import { times } from '../../../support/effort.js';
import { programFile } from '../../../support/program-file.js';
import { eventually } from '../../../support/wait.js';

const CHECKOUT = fileURLToPath(new URL('../../../../', import.meta.url));
const IN_C = join(CHECKOUT, 'spec-tests/core/services/direct/direct-program.c');
const OPENING = join(CHECKOUT, 'spec-tests/core/services/direct/opening-program.c');
const IN_TYPESCRIPT = join(CHECKOUT, 'spec-tests/core/services/direct/direct-program.ts');

/** A program on a node that sends what it is told to, and prints what happens. */
class Program {
  readonly lines: string[] = [];
  readonly child: ChildProcess;

  constructor(daemon: Daemon, command: readonly string[]) {
    this.child = spawn('nsenter', ['-t', `${daemon.pid}`, '-m', '-n', '--uts', ...command, 'files'], {
      cwd: CHECKOUT,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    createInterface({ input: this.child.stdout! }).on('line', (line) => this.lines.push(line));
  }

  send(node: number, bytes: number, tag: number): void {
    this.child.stdin!.write(`send ${node} ${bytes} ${tag}\n`);
  }

  /** Has it say how messages go to a node. */
  ask(node: number): void {
    this.child.stdin!.write(`way ${node}\n`);
  }

  /** Waits for a line; how long that took, in ms. */
  async says(...wanted: readonly string[]): Promise<number> {
    const began = performance.now();
    const isSaid = (): boolean => wanted.every((line) => this.lines.includes(line));
    await eventually(`"${wanted.join('", "')}"`, isSaid).catch((error: Error) => {
      throw new Error(`${error.message} of a program that says ${this.lines.slice(-9).join(', ')}`);
    });
    return performance.now() - began;
  }

  /** Has it stall; resolves when all its threads do. */
  async stop(): Promise<void> {
    this.child.kill('SIGSTOP');
    const threads = `/proc/${this.child.pid}/task`;
    const stands = (thread: string): boolean => /\) T/.test(readFileSync(join(threads, thread, 'stat'), 'utf8'));
    await eventually('a program that stalls', () => readdirSync(threads).every(stands));
  }

  async end(): Promise<void> {
    this.child.kill('SIGKILL');
    await endOf(this.child);
  }
}

async function atRealTimePriority<T>(pids: readonly number[], work: () => Promise<T>): Promise<T> {
  const schedule = (policy: string, priority: number): void => {
    for (const pid of pids) execFileSync('chrt', ['--all-tasks', policy, '--pid', `${priority}`, `${pid}`]);
  };
  schedule('--rr', 1);
  try {
    return await work();
  } finally {
    schedule('--other', 0);
  }
}

/** As direct-program reckons it. */
function sumOf(tag: number, bytes: number): number {
  let sum = 0;
  for (let i = 0; i < bytes; i++) sum = (sum * 31 + ((tag + i) & 255)) % 1000003;
  return sum;
}

describe('direct messages between hosts', function () {
  this.timeout(180_000);
  needsLab(this);

  let directory: string;
  let lab: Lab | undefined;
  const programs: Program[] = [];
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-direct-'));
    const folders = [`BUILD=${join(directory, 'build')}`, `LIBDIR=${directory}`, `INCLUDEDIR=${directory}`];
    const library = join(CHECKOUT, 'native/direct');
    execFileSync('make', ['-j2', '-C', library, 'install', ...folders, 'CXXFLAGS=-O1 -Werror'], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const words = ['-std=c99', '-D_GNU_SOURCE', '-Wall', '-Wextra', '-Wpedantic', '-Werror', `-I${directory}`];
    for (const [source, program] of [
      [IN_C, 'program'],
      [OPENING, 'opening'],
    ] as const) {
      const built = join(directory, program);
      execFileSync('cc', [...words, source, '-o', built, `-L${directory}`, '-lchorale-direct'], { stdio: 'inherit' });
    }
  });
  afterEach(async () => {
    await Promise.all(programs.splice(0).map((program) => program.end()));
    await lab?.close();
    lab = undefined;
  });
  after(() => rmSync(directory, { recursive: true, force: true }));

  function run(daemon: Daemon, language: 'C' | 'TypeScript', card?: Card): Program {
    return start(
      daemon,
      language === 'C' ? [join(directory, 'program')] : [process.execPath, ...programFile(IN_TYPESCRIPT)],
      card,
    );
  }

  function start(daemon: Daemon, command: readonly string[], card?: Card): Program {
    const { LD_LIBRARY_PATH: standIn = '', RDMA_CARD = '' } = card?.environment ?? {};
    const environment = ['env', `LD_LIBRARY_PATH=${directory}:${standIn}`, `RDMA_CARD=${RDMA_CARD}`];
    const program = new Program(daemon, [...environment, ...command]);
    programs.push(program);
    return program;
  }

  it('follow the ring when it turns encryption on and rotates its key, and no peer leaves', async () => {
    const settings = { nodes: 2, transport: 'knet' } as const;
    lab = new Lab(settings);
    const [one, two] = lab.start('chorale', 'chorale') as [Daemon, Daemon];
    await lab.oneRing();
    const [c, typescript] = [run(one, 'C'), run(two, 'TypeScript')];
    await Promise.all([c.says('joined 2'), typescript.says('joined 1')]);
    // An encrypted message of 1000 bytes has this length, and begins with its cipher session.
    const rule = 'udp dport != 5405 udp length 1084 add @sessions { @th,64,32 }';
    const set = 'set sessions { typeof @th,64,32; flags dynamic; }';
    one.exec('nft', `table inet direct { ${set}; chain input { type filter hook input priority 0; ${rule}; }; }`);
    let tag = 0;
    const sessions = async (): Promise<number> => {
      c.send(2, 1000, ++tag);
      typescript.send(1, 1000, tag);
      await Promise.all([c, typescript].map((program) => program.says(`delivered ${tag}`)));
      return one.exec('nft', 'list set inet direct sessions').match(/0x\w+/g)?.length ?? 0;
    };
    expect(await sessions()).to.equal(0);

    lab.configure({ ...settings, encryption: ['aes256-gcm', 'none'] });
    for (let rotation = 0; rotation < 2; rotation++) {
      const [before, from] = [await sessions(), one.output.count];
      lab.makeKey();
      one.exec('corosync-cfgtool', '-R');
      await one.output.find(/complete, now/, from, one.name);
      await eventually('another session', async () => (await sessions()) > before);
    }
    expect([...c.lines, ...typescript.lines].filter((line) => /^(left|failed)/.test(line))).to.deep.equal([]);
  });

  it('are told as delivered or failed, in C and TypeScript, on an encrypted ring of Chorale and on links @alone', async () => {
    lab = new Lab({ nodes: 3, transport: 'knet', networks: 2, encryption: ['aes256-gcm', 'none'] });
    const [one, two, three] = lab.start('chorale', 'chorale', 'chorale') as [Daemon, Daemon, Daemon];
    await lab.oneRing();
    const [c, typescript, last] = [run(one, 'C'), run(two, 'TypeScript'), run(three, 'C')];
    await c.says('open 1', 'joined 2', 'joined 3');
    await typescript.says('open 2', 'joined 1', 'joined 3');

    const sizes = [0, 1, 1400, 1500, 65536];
    sizes.forEach((size, i) => c.send(2, size, 100 + i));
    sizes.forEach((size, i) => typescript.send(1, size, 200 + i));
    await c.says(...sizes.map((_, i) => `delivered ${100 + i}`));
    await typescript.says(...sizes.map((_, i) => `delivered ${200 + i}`));
    const received = (program: Program): string[] => program.lines.filter((line) => line.startsWith('message'));
    expect(received(typescript)).to.deep.equal(sizes.map((size, i) => `message 1 ${size} ${sumOf(100 + i, size)}`));
    expect(received(c)).to.deep.equal(sizes.map((size, i) => `message 2 ${size} ${sumOf(200 + i, size)}`));

    c.send(1, 3, 1);
    typescript.send(2, 3, 1);
    await c.says('delivered 1', `message 1 3 ${sumOf(1, 3)}`);
    await typescript.says('delivered 1', `message 2 3 ${sumOf(1, 3)}`);
    for (const program of [c, typescript]) {
      program.send(2, 65537, 7);
      program.send(9, 1, 8);
      await program.says('refused 7 too long', 'refused 8 absent');
    }
    const second = run(one, 'C');
    await second.says(`error process ${c.child.pid} of this node has this name open: use it, or another name`);

    // A network fails: messages take the other one.
    lab.cut(2, 0);
    c.send(2, 10, 9);
    expect(await c.says('delivered 9')).to.be.below(1000);

    // A program that stalls has not got what was sent meanwhile, and gets it no more.
    await last.stop();
    // The library's timeout is 800 ms, which leaves no time to wait for a CPU beside the other tests of CI.
    const took = await atRealTimePriority([process.pid, typescript.child.pid!, c.child.pid!], () => {
      typescript.send(3, 5, 10);
      c.send(3, 5, 11);
      return Promise.all([typescript.says('failed 10'), c.says('failed 11')]);
    });
    expect(Math.max(...took)).to.be.below(1000);
    last.child.kill('SIGCONT');
    c.send(3, 5, 12);
    await c.says('delivered 12');
    expect(received(last)).to.deep.equal([`message 1 5 ${sumOf(12, 5)}`]);

    last.child.kill('SIGKILL');
    expect(await typescript.says('left 3')).to.be.below(1000);

    // Programs open and close the name all the time, while a node goes and comes back.
    await Promise.all([c.end(), typescript.end()]);
    const often = times(800);
    const opening = [one, two].map((daemon) => start(daemon, [join(directory, 'opening'), `${often}`]));
    await three.kill();
    three.start();
    for (const program of opening) await program.says(`opened ${often}`);
  });

  it('travel through RDMA cards where both have one, and by UDP when nothing comes through them @alone', async function () {
    if (!canBuildCard) {
      if (process.env['CI']) throw new Error('this test needs libibverbs-dev: see .ci/run');
      this.skip();
    }
    const card = new Card();
    lab = new Lab({ nodes: 2, transport: 'udpu', encryption: ['aes256-gcm', 'none'] });
    const [one, two] = lab.start('chorale', 'chorale') as [Daemon, Daemon];
    await lab.oneRing();
    const [c, typescript] = [run(one, 'C', card), run(two, 'TypeScript', card)];
    await Promise.all([c.says('joined 2'), typescript.says('joined 1')]);
    for (const [program, other] of [
      [c, 2],
      [typescript, 1],
    ] as const) {
      program.send(other, 65536, 1);
      program.send(other, 64, 2);
      await program.says('delivered 1', 'delivered 2');
      program.ask(other);
      await program.says(`way ${other} rdma`);
    }
    expect(typescript.lines).to.include(`message 1 65536 ${sumOf(1, 65536)}`);

    card.tell('loss 100');
    c.send(2, 64, 3);
    expect(await c.says('delivered 3')).to.be.below(1000);
    c.ask(2);
    await c.says('way 2 udp');
    card.remove();
  });

  it('travel on a ring of Corosync nodes too', async () => {
    lab = new Lab({ nodes: 2, transport: 'udpu' });
    const [one, two] = lab.start('corosync', 'corosync') as [Daemon, Daemon];
    await lab.oneRing();
    const [c, typescript] = [run(one, 'C'), run(two, 'TypeScript')];
    await Promise.all([c.says('joined 2'), typescript.says('joined 1')]);
    c.send(2, 64, 1);
    typescript.send(1, 64, 2);
    await Promise.all([c.says('delivered 1'), typescript.says('delivered 2')]);
  });
});
