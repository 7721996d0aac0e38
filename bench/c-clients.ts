/**
 * Compares the C libraries of native/ais with the TypeScript ones in alternating runs on three loopback daemons: checkpoint writes,
 * and messages sent to and read from a queue. Prints one JSON line per run. See README.md.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { B_01_01, SA_TIME_END, daemonBindings } from 'chorale/sdk';
import { CkptLibrary, CreationFlags, OpenFlags, SA_CKPT_DEFAULT_SECTION_ID } from 'chorale/ckpt';
import { MsgLibrary, OpenFlags as QueueFlags } from 'chorale/msg';
import { benchCommand, numbers, ratio } from './ais/command.js';
import { LoopbackRing } from './ais/loopback.js';

/** Relative to dist/bench. */
const CHECKOUT = fileURLToPath(new URL('../../', import.meta.url));

type Work = 'write' | 'message';

/** One round of a client: the undisturbed latency of an operation and the client's CPU time for it, in microseconds. */
interface Turn {
  readonly perSecond: number;
  readonly microseconds: number;
  readonly cpuMicroseconds: number;
}

/** Rounds of each client per run. */
const TURNS = 5;

/** The C program, compiled with libraries of this checkout. */
class CClient {
  private readonly directory = mkdtempSync(join(tmpdir(), 'chorale-bench-c-'));
  private readonly program = join(this.directory, 'c-client');

  constructor() {
    const make = ['-s', '-C', join(CHECKOUT, 'native/ais'), 'FAMILY=openais', `BUILD=${this.directory}`];
    execFileSync('make', make, { stdio: 'inherit' });
    const libraries = ['libSaCkpt.so.3', 'libSaMsg.so.4'].map((name) => join(this.libraries, name));
    const source = join(CHECKOUT, 'bench/ais/c-client.c');
    const words = ['-O2', '-pthread', `-I${CHECKOUT}/native/ais/include`, source, '-o', this.program];
    execFileSync('cc', [...words, ...libraries], { stdio: 'inherit' });
  }

  private get libraries(): string {
    return join(this.directory, 'openais');
  }

  turn(ring: LoopbackRing, work: Work, size: number, seconds: number, lines: number): Turn {
    const env = { ...process.env, LD_LIBRARY_PATH: this.libraries, CHORALE_SOCKET: ring.path(1) };
    const said = execFileSync(this.program, [work, `${size}`, `${seconds}`, `${lines}`], { env, encoding: 'utf8' });
    const [count = 0, took = 0, microseconds = 0, used = 0] = said.split(' ').map(Number);
    return { perSecond: (1e6 * count) / took, microseconds, cpuMicroseconds: used / count };
  }

  close(): void {
    rmSync(this.directory, { recursive: true });
  }
}

/** The same workload with the TypeScript library: the repeated operation and its cleanup. */
async function typescript(ring: LoopbackRing, work: Work, size: number, lines: number) {
  const bindings = daemonBindings({ path: ring.path(1) });
  const data = new Uint8Array(size);
  if (work === 'write') {
    const ckpt = await new CkptLibrary(bindings).initialize({}, B_01_01);
    const limits = { checkpointSize: size, maxSections: 1, maxSectionSize: size, maxSectionIdSize: 0 };
    const attributes = { creationFlags: CreationFlags.WR_ALL_REPLICAS, retentionDuration: 0n, ...limits };
    const flags = OpenFlags.WRITE | OpenFlags.CREATE;
    const checkpoint = await ckpt.checkpointOpen('typescript', attributes, flags, SA_TIME_END);
    const element = { sectionId: SA_CKPT_DEFAULT_SECTION_ID, dataBuffer: data };
    return { once: () => checkpoint.write([element]), end: () => ckpt.finalize() };
  }
  const msg = await new MsgLibrary(bindings).initialize({}, B_01_01);
  const attributes = { creationFlags: 0, size: Array<number>(4).fill(4 * lines * size), retentionTime: 0n };
  const queue = await msg.queueOpen('typescript', attributes, QueueFlags.CREATE, SA_TIME_END);
  const once = async (): Promise<void> => {
    await msg.messageSend('typescript', { data }, SA_TIME_END);
    await queue.messageGet(SA_TIME_END);
  };
  return { once, end: () => msg.finalize() };
}

/** The TypeScript equivalent of c-client. */
async function turnOf(once: () => Promise<unknown>, seconds: number, lines: number): Promise<Turn> {
  const times: number[] = [];
  let count = 0;
  const used = process.cpuUsage();
  const began = performance.now();
  const line = async (_: unknown, place: number): Promise<void> => {
    for (let last = began; last < began + 1000 * seconds; count++) {
      await once();
      const now = performance.now();
      if (place === 0) times.push(now - last);
      last = now;
    }
  };
  await Promise.all(Array.from({ length: lines }, line));
  const took = performance.now() - began;
  const { user, system } = process.cpuUsage(used);
  const microseconds = 1000 * sorted(times)[Math.floor(times.length / 20)]!;
  return { perSecond: (1000 * count) / took, microseconds, cpuMicroseconds: (user + system) / count };
}

const sorted = (values: readonly number[]): number[] => [...values].sort((a, b) => a - b);
const median = (values: readonly number[]): number => sorted(values)[values.length >> 1]!;

async function measure(ring: LoopbackRing, c: CClient, work: Work, size: number, seconds: number, lines: number) {
  const { once, end } = await typescript(ring, work, size, lines);
  const turns: Record<'typescript' | 'c', Turn[]> = { typescript: [], c: [] };
  for (let turn = 0; turn < TURNS; turn++) {
    const { perSecond } = await turnOf(once, seconds / TURNS, lines);
    turns.typescript.push({ ...(await turnOf(once, seconds / TURNS, 1)), perSecond });
    const many = c.turn(ring, work, size, seconds / TURNS, lines);
    turns.c.push({ ...c.turn(ring, work, size, seconds / TURNS, 1), perSecond: many.perSecond });
  }
  await end();
  const figure = (of: keyof Turn) => {
    const [typescriptMedian, cMedian] = [turns.typescript, turns.c].map((all) => median(all.map((turn) => turn[of])));
    return {
      typescript: Math.round(typescriptMedian!),
      c: Math.round(cMedian!),
      ratio: ratio(cMedian!, typescriptMedian!),
    };
  };
  return {
    microseconds: figure('microseconds'),
    perSecond: figure('perSecond'),
    cpuMicroseconds: figure('cpuMicroseconds'),
  };
}

const command = benchCommand('c-clients', 'Measure the C libraries of AIS, against the TypeScript ones.', [100])
  .option('--lines <n,...>', 'concurrent calls, for the rates', numbers, [16])
  .action(async (options: { size: number[]; lines: number[]; seconds: number; runs: number }) => {
    const c = new CClient();
    try {
      for (const [service, work] of [
        ['ckpt', 'write'],
        ['msg', 'message'],
      ] as const) {
        const ring = await LoopbackRing.of(`chorale/${service}`);
        try {
          for (let run = 1; run <= options.runs; run++) {
            for (const size of options.size) {
              for (const lines of options.lines) {
                const figures = await measure(ring, c, work, size, options.seconds, lines);
                console.log(JSON.stringify({ bench: 'c-clients', run, work, size, lines, ...figures }));
              }
            }
          }
        } finally {
          await ring.close();
        }
      }
    } finally {
      c.close();
    }
  });
command.parseAsync().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
