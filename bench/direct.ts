/**
 * Measures round trips of short messages between two nodes in alternating runs: chorale/direct in C and TypeScript, and plain UDP and
 * TCP sockets. See docs/reference/libraries/direct.md.
 */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import Table from 'cli-table3';
import { Command } from 'commander';
import { configurationOf } from './ring/cluster-config.js';
import { DaemonProcess } from './ring/daemon-process.js';
import { NetlabHosts } from './ring/hosts.js';
import { usageOf } from './ring/proc.js';
import { wholeNumber } from './whole-number.js';

const PORT = 7000;
const MESSAGES = fileURLToPath(new URL('direct/messages.js', import.meta.url));

interface Options {
  readonly size: readonly number[];
  readonly count: number;
  readonly runs: number;
  readonly shared: boolean;
}

interface Measured {
  readonly way: string;
  readonly size: number;
  readonly p50: number;
  readonly p99: number;
  /** CPU time of both programs per round trip. */
  readonly cpu: number;
}

/** A transport under test: the echo server on one node and the sender on the other. */
interface Way {
  readonly name: string;
  readonly answer: readonly string[];
  readonly ask: readonly string[];
}

const execute = (program: string, ...words: readonly string[]): void =>
  void execFileSync(program, words, { stdio: ['ignore', 'ignore', 'inherit'] });

/** As on separate hosts, each node gets its own CPU, on which its program has priority. */
const placed = (processor: number): string[] => ['chrt', '-r', '5', 'taskset', '-c', `${processor}`];

/** Compiles the C programs and returns the transports by name. */
function waysIn(directory: string, sources: string, address: string): Way[] {
  const folders = [`BUILD=${join(directory, 'build')}`, `LIBDIR=${directory}`, `INCLUDEDIR=${directory}`];
  execute('make', '-j2', '-C', join(sources, '../../native/direct'), 'install', ...folders);
  const compile = (name: string, ...words: string[]): string => {
    execute('cc', '-O2', '-o', join(directory, name), join(sources, `${name}.c`), ...words);
    return join(directory, name);
  };
  const sockets = compile('sockets');
  const messages = compile(
    'messages',
    `-I${directory}`,
    `-L${directory}`,
    `-Wl,-rpath,${directory}`,
    '-lchorale-direct',
  );
  const plain = (protocol: string): Way => ({
    name: `${protocol.toUpperCase()} sockets in C`,
    answer: [sockets, protocol, 'answer', address, `${PORT}`],
    ask: [sockets, protocol, 'ask', address, `${PORT}`],
  });
  const typescript = [process.execPath, MESSAGES];
  return [
    plain('udp'),
    plain('tcp'),
    { name: 'libchorale-direct', answer: [messages, 'answer'], ask: [messages, 'ask', '2'] },
    { name: 'chorale/direct', answer: [...typescript, 'answer'], ask: [...typescript, 'ask', '2'] },
  ];
}

async function measure(
  way: Way,
  from: DaemonProcess,
  answerer: ChildProcess,
  size: number,
  count: number,
): Promise<Measured> {
  const before = 1e9 * usageOf(answerer.pid!).cpuSeconds;
  const output = await from.execUntil({ timeout: 60_000 }, ...placed(0), ...way.ask, `${size}`, `${count}`);
  const answered = 1e9 * usageOf(answerer.pid!).cpuSeconds - before;
  const numbers = output.trim().split('\n').map(Number);
  const used = numbers.pop()!;
  if (numbers.length !== count) throw new Error(`${way.name}: ${numbers.length} of ${count} round trips`);
  numbers.sort((a, b) => a - b);
  const at = (share: number): number => numbers[Math.floor(count * share)]! / 1000;
  return { way: way.name, size, p50: at(0.5), p99: at(0.99), cpu: (used + answered) / count / 1000 };
}

/** Prints the medians of the runs, and the ratio to the first transport within each run. */
function show(all: readonly Measured[], ways: readonly Way[], sizes: readonly number[]): string {
  const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;
  const table = new Table({ head: ['bytes', 'way', 'p50 µs', 'p99 µs', 'of UDP', 'processor µs'] });
  for (const size of sizes) {
    const of = (name: string): Measured[] => all.filter((one) => one.size === size && one.way === name);
    const first = of(ways[0]!.name);
    for (const { name } of ways) {
      const runs = of(name);
      const ratio = median(runs.map((run, i) => run.p50 / first[i]!.p50));
      const cells = [median(runs.map(({ p50 }) => p50)), median(runs.map(({ p99 }) => p99))].map((value) =>
        value.toFixed(1),
      );
      table.push([size, name, ...cells, ratio.toFixed(2), median(runs.map(({ cpu }) => cpu)).toFixed(1)]);
    }
  }
  return table.toString();
}

async function main({ size: sizes, count, runs, shared }: Options): Promise<void> {
  const hosts = new NetlabHosts(2);
  const directory = mkdtempSync(join(tmpdir(), 'chorale-direct-'));
  const answerers: ChildProcess[] = [];
  const daemons: DaemonProcess[] = [];
  try {
    const ways = waysIn(directory, join(dirname(hosts.netlab), '../../bench/direct'), hosts.addressOf(2));
    const configuration = join(directory, 'corosync.conf');
    const addressOf = (id: number): string => hosts.addressOf(id);
    writeFileSync(
      configuration,
      configurationOf({ nodes: 2, transport: 'udpu', addressOf, network: hosts.network, spinning: false }),
    );
    for (const host of [1, 2])
      daemons.push(new DaemonProcess(hosts, 'chorale', host, configuration, join(directory, `${host}`)));
    for (const daemon of daemons) await daemon.onRingOf(2);
    for (const { answer } of ways) {
      const child = spawn(
        'nsenter',
        ['-t', `${daemons[1]!.pid}`, '-m', '-n', '--uts', ...placed(shared ? 0 : 1), ...answer],
        {
          stdio: ['ignore', 'pipe', 'inherit'],
        },
      );
      answerers.push(child);
      await once(child.stdout!, 'data');
    }
    const all: Measured[] = [];
    // The first run is a warm-up.
    for (let run = 0; run <= runs; run++) {
      for (const size of sizes) {
        for (const [i, way] of ways.entries()) {
          const measured = await measure(way, daemons[0]!, answerers[i]!, size, count);
          if (run === 0) continue;
          all.push(measured);
          console.log(JSON.stringify({ bench: 'direct', run, ...measured }));
        }
      }
    }
    console.log(show(all, ways, sizes));
  } finally {
    for (const child of answerers) child.kill('SIGKILL');
    await Promise.all(daemons.map((daemon) => daemon.end()));
    hosts.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

new Command('direct')
  .description('Measure round trips of direct messages against plain sockets (needs root).')
  .option(
    '--size <bytes,...>',
    'sizes of the messages',
    (text) => text.split(',').map(wholeNumber(1, 65536)),
    [64, 512],
  )
  .option('--count <n>', 'round trips of a run', wholeNumber(100, 100_000), 20_000)
  .option('--runs <n>', 'runs of each kind', wholeNumber(1, 1000), 5)
  .option('--shared', 'both nodes share one CPU', false)
  .action(main)
  .parseAsync()
  .catch((error: Error) => {
    console.error(error.message);
    process.exitCode = 1;
  });
