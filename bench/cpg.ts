/**
 * Compares a libcpg client on Chorale and on Corosync in alternating runs: cpg-bench floods and pings on a ring of fresh daemons.
 * Prints one JSON line per run, then a table of medians and ratios. See README.md.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import Table from 'cli-table3';
import { Command, Option } from 'commander';
import { measureClients, type ClientClusterOptions, type Measured, type Work } from './cpg/client-cluster.js';
import { NetlabHosts } from './ring/hosts.js';
import { median } from './ring/result.js';
import { wholeNumber } from './whole-number.js';

interface Options {
  readonly nodes: number;
  readonly flood: readonly number[];
  readonly ping: readonly number[];
  readonly seconds: number;
  readonly runs: number;
  readonly transport: 'udpu' | 'udp' | 'knet';
  readonly realTime: boolean;
  readonly pinned: boolean;
  readonly against?: string;
}

interface Run {
  readonly system: string;
  readonly work: Work;
  readonly measured: Measured;
}

const PINGS = 3000;

const sizes = (text: string): number[] => (text === '' ? [] : text.split(',').map(wholeNumber(8, 1_000_000)));
const command = new Command('cpg')
  .description('Measure libcpg programs on Chorale and on Corosync.')
  .option('--nodes <n>', 'nodes on the ring', wholeNumber(1, 32), 3)
  .option('--flood <bytes,...>', 'sizes of the messages of a flood', sizes, [64, 1000, 8192, 65536, 500_000])
  .option('--ping <bytes,...>', 'sizes of the messages sent one at a time', sizes, [64])
  .option('--seconds <s>', 'flood duration', wholeNumber(1, 3600), 3)
  .option('--runs <n>', 'runs of each kind', wholeNumber(1, 1000), 5)
  .option('--real-time', 'run the daemons at their default priority', false)
  .option('--pinned', 'give each node and its client a CPU of their own', false)
  .option('--against <checkout>', 'compare with the build in another checkout instead of Corosync')
  .addOption(new Option('--transport <name>').choices(['udpu', 'udp', 'knet']).default('udpu'));

/** The figure by which one kind of run is compared. */
interface Figure {
  readonly name: string;
  readonly moreIsBetter: boolean;
  of(measured: Measured): number;
}

const FLOOD: readonly Figure[] = [
  { name: 'messages/s', moreIsBetter: true, of: (run) => run.messagesPerSecond },
  { name: 'MB/s', moreIsBetter: true, of: (run) => run.megabytesPerSecond },
  { name: 'CPU us/message', moreIsBetter: false, of: (run) => run.cpuMicrosecondsPerMessage },
  { name: 'peak MB', moreIsBetter: false, of: (run) => run.peakMegabytes },
];
const PING: readonly Figure[] = [
  { name: 'p50 us', moreIsBetter: false, of: (run) => run.microsecondsP50 },
  { name: 'p99 us', moreIsBetter: false, of: (run) => run.microsecondsP99 },
];

async function main(options: Options): Promise<void> {
  if (options.pinned && options.nodes > availableParallelism())
    throw new Error(`--pinned needs a CPU for each node: use --nodes ${availableParallelism()} or fewer`);
  const { against } = options;
  const systems: Record<string, Pick<ClientClusterOptions, 'system' | 'choraled'>> = { chorale: { system: 'chorale' } };
  if (against === undefined) systems['corosync'] = { system: 'corosync' };
  else systems['other'] = { system: 'chorale', choraled: resolve(against, 'dist/core/cli/choraled.js') };
  const hosts = new NetlabHosts(options.nodes);
  const directory = mkdtempSync(join(tmpdir(), 'chorale-bench-'));
  const program = join(directory, 'cpg-bench');
  const runs: Run[] = [];
  try {
    const source = join(dirname(hosts.netlab), 'cpg-bench.c');
    execFileSync('cc', ['-O2', '-o', program, source, '-lcpg', '-lpthread'], { stdio: 'inherit' });
    const works: Work[] = [
      ...options.flood.map((size): Work => ({ kind: 'flood', size, amount: options.seconds })),
      ...options.ping.map((size): Work => ({ kind: 'ping', size, amount: PINGS })),
    ];
    for (let run = 1; run <= options.runs; run++) {
      for (const work of works) {
        for (const [system, daemon] of Object.entries(systems)) {
          const measured = await measureClients(hosts, { ...options, ...daemon, program }, work);
          runs.push({ system, work, measured });
          const { nodes, transport } = options;
          console.log(JSON.stringify({ bench: 'cpg', run, system, nodes, transport, ...work, ...measured }));
        }
      }
    }
    console.log(tableOf(Object.keys(systems), works, runs));
  } finally {
    hosts.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

function tableOf(systems: readonly string[], works: readonly Work[], runs: readonly Run[]): string {
  const table = new Table({ head: ['work', 'figure', ...systems, 'ratio'], style: { head: [], border: [] } });
  for (const work of works) {
    for (const figure of work.kind === 'flood' ? FLOOD : PING) {
      const spreads = systems.map((system) => {
        const values = runs
          .filter((run) => run.work === work && run.system === system)
          .map((run) => figure.of(run.measured));
        return { middle: median(values), least: Math.min(...values), most: Math.max(...values) };
      });
      const [ours, theirs] = spreads as [(typeof spreads)[0], (typeof spreads)[0]];
      const cells = spreads.map(({ middle, least, most }) => `${short(middle)} (${short(least)} to ${short(most)})`);
      const better = figure.moreIsBetter ? ours.middle >= theirs.middle : ours.middle <= theirs.middle;
      const ratio = `${(ours.middle / theirs.middle).toFixed(2)}${better ? '' : ' worse'}`;
      table.push([`${work.kind} ${work.size} B`, figure.name, ...cells, ratio]);
    }
  }
  return table.toString();
}

function short(value: number): string {
  return Number(value.toPrecision(3)).toLocaleString('en');
}

main(command.parse().opts<Options>()).catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
