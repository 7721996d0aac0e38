/**
 * Measures how long a ring stalls when a daemon is killed, its host vanishes or a cable is pulled, and whether a node that was only
 * busy or briefly unreachable is excluded. Alternates Chorale and Corosync. Prints one JSON line per fault, then a table. See
 * README.md.
 */
import { spawn } from 'node:child_process';
import { Command } from 'commander';
import { flushAndExit } from '../core/platform/process-end.js';
import { afterDeath, DEATHS, type Death } from '../spec-tests/system/interop/deaths.js';
import { Lab, type Daemon, type Kind } from '../spec-tests/system/interop/lab.js';
import { numbers } from './ais/command.js';
import { wholeNumber } from './whole-number.js';

/** A disturbance that every node must survive. Resolves when it is over. */
type Trial = (lab: Lab, victim: Daemon) => Promise<void>;

/** Below half of host_timeout. */
const TRIAL_MS = 150;
/** Time after a trial within which a false exclusion would show. */
const SETTLED_MS = 1500;
const LOSS_MS = 4000;

const TRIALS: Readonly<Record<string, Trial>> = {
  'stopped for 150 ms': async (_, victim) => {
    victim.signal('SIGSTOP');
    await sleep(TRIAL_MS);
    victim.signal('SIGCONT');
  },
  'host away for 150 ms': async (lab, victim) => {
    victim.signal('SIGSTOP');
    lab.forward(victim.host, false);
    await sleep(TRIAL_MS);
    lab.forward(victim.host, true);
    victim.signal('SIGCONT');
  },
  '20 % loss': async (lab) => {
    for (const { host } of lab.daemons) lab.loss(host, 20);
    await sleep(LOSS_MS);
    lab.heal();
  },
};

interface Options {
  readonly nodes: readonly number[];
  readonly runs: number;
  readonly corosyncRuns: number;
  readonly busy: number;
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Counts the live nodes that were excluded from the ring. */
async function afterTrial(lab: Lab, victim: Daemon, trial: Trial): Promise<number> {
  const from = lab.daemons.map((daemon) => daemon.output.count);
  await trial(lab, victim);
  await sleep(SETTLED_MS);
  await lab.oneRing();
  const isExclusion = (line: string): boolean => line.includes('A new membership') && line.includes('left:');
  return lab.daemons.filter((daemon, i) => daemon.output.since(from[i]!).some(isExclusion)).length;
}

async function measure(kind: Kind, nodes: number, runs: number, results: Map<string, number[]>): Promise<void> {
  const lab = new Lab({ nodes, transport: 'udpu', token: 'default', totem: ['host_timeout: 400'], system: [] });
  try {
    lab.start(...Array.from({ length: nodes }, () => kind));
    await lab.oneRing();
    const kinds = [...Object.keys(DEATHS), ...(kind === 'chorale' ? Object.keys(TRIALS) : [])];
    for (let run = 0; run < runs; run++) {
      for (const what of kinds) {
        // Daemons announce their isolation deadlines and settle within a second.
        await sleep(SETTLED_MS);
        const victim = lab.daemons[nodes - 1 - (run % nodes)]!;
        const death = DEATHS[what as keyof typeof DEATHS] as Death | undefined;
        const value = death ? await afterDeath(lab, victim, death) : await afterTrial(lab, victim, TRIALS[what]!);
        const key = `${nodes} | ${what} | ${kind}`;
        results.set(key, [...(results.get(key) ?? []), value]);
        console.log(
          JSON.stringify({ kind, nodes, run: run + 1, what, [death ? 'ms' : 'excluded']: Math.round(value) }),
        );
      }
    }
  } finally {
    await lab.close();
  }
}

function shown(values: readonly number[] | undefined): string {
  if (values === undefined) return '';
  const sorted = [...values].sort((a, b) => a - b).map(Math.round);
  return `${sorted[sorted.length >> 1]} (${sorted[0]} to ${sorted.at(-1)})`;
}

function table(results: ReadonlyMap<string, readonly number[]>, sizes: readonly number[]): string {
  const deaths = sizes.flatMap((nodes) =>
    Object.keys(DEATHS).map((what) => {
      const of = (kind: Kind): string => shown(results.get(`${nodes} | ${what} | ${kind}`));
      return `| ${nodes} | ${what} | ${of('chorale')} | ${of('corosync')} |`;
    }),
  );
  const trials = sizes.flatMap((nodes) =>
    Object.keys(TRIALS).map((what) => {
      const values = results.get(`${nodes} | ${what} | chorale`) ?? [];
      return `| ${nodes} | ${what} | ${values.filter((excluded) => excluded > 0).length} of ${values.length} |`;
    }),
  );
  return [
    '| hosts | fault | ms until all others serve: Chorale | Corosync |',
    '| --- | --- | --- | --- |',
    ...deaths,
    '',
    '| hosts | trial | a node was excluded |',
    '| --- | --- | --- |',
    ...trials,
  ].join('\n');
}

new Command('failover')
  .description('Measure how long a ring stalls when a node fails.')
  .option('--nodes <n,...>', 'sizes of rings', numbers, [3, 8])
  .option('--runs <n>', 'runs of each fault', wholeNumber(1, 1000), 20)
  .option('--corosync-runs <n>', 'runs of each fault with Corosync, which is slower', wholeNumber(0, 1000), 2)
  .option('--busy <n>', 'background processes that each keep a CPU busy', wholeNumber(0, 1000), 0)
  .action(async ({ nodes, runs, corosyncRuns, busy }: Options) => {
    const programs = Array.from({ length: busy }, () =>
      spawn('sh', ['-c', 'while :; do :; done'], { stdio: 'ignore' }),
    );
    const results = new Map<string, number[]>();
    try {
      for (const size of nodes) {
        await measure('chorale', size, runs, results);
        if (corosyncRuns > 0) await measure('corosync', size, corosyncRuns, results);
      }
    } finally {
      for (const program of programs) program.kill('SIGKILL');
    }
    console.log(`\n${table(results, nodes)}`);
    return flushAndExit(0);
  })
  .parseAsync()
  .catch((error: Error) => {
    console.error(error.message);
    return flushAndExit(1);
  });
