// @cpus 1
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Random } from '../../../core/sdk/testing/random.js';
import { needsLab } from '../interop/lab.js';
import { RUN_SEED, SLICE } from '../../support/effort.js';
import { PROPERTIES } from './checks.js';
import { FaultyCluster } from './cluster.js';
import type { History } from './history.js';
import { modesFor, type Mode } from './modes.js';
import { Run } from './run.js';
import { Schedule, type Fault } from './schedule.js';

const ROUNDS = Number(process.env['FAULTS_ROUNDS'] ?? (SLICE ? 1 : 5));
const NODES = Number(process.env['FAULTS_NODES'] ?? 3);
const MODES = (process.env['FAULTS_MODES'] ?? `timeouts,leases${SLICE ? '' : ',defaults'}`).split(',');
const CIPHERS = [
  ['aes256', 'sha256'],
  ['aes256-gcm', 'none'],
  ['chacha20-poly1305', 'none'],
] as const;
/** Longer than the token timeout of the short modes. */
const HARMLESS_MS = 1500;
/** Every fifth round has one fault only, which lasts. */
const LASTING_EVERY = 5;
const MAX_MAP_KEYS = 1500;

function commandFor(modes: readonly string[]): string {
  const variables = `CHORALE_SEED=${RUN_SEED} FAULTS_ROUNDS=${ROUNDS} FAULTS_NODES=${NODES} FAULTS_MODES=${modes.join()}`;
  return `${variables} npx mocha --no-parallel spec-tests/system/faults/faults.long.ts`;
}

/** The interval between a client's changes of the cluster map: all clients together add at most MAX_MAP_KEYS keys in a run. */
function mapIntervalMs(roundMs: number): number {
  return Math.max(100, (NODES * ROUNDS * roundMs) / MAX_MAP_KEYS);
}

/**
 * The time in which each service must answer once during a fault. A lossy node may stay a member, and then slows the ring twice: each
 * token needs more retransmits to reach it, and each message needs more rotations.
 */
function servingMs(fault: Fault): number {
  return 10_000 / (fault.kind === 'loss' ? (1 - fault.percent / 100) ** 2 : 1);
}

async function playRounds(run: Run, cluster: FaultyCluster, random: Random, { roundMs, bounds }: Mode): Promise<void> {
  if (!(await run.calm())) return;
  await run.tolerate(new Schedule(random.split('harmless'), cluster.hosts).harmless(), HARMLESS_MS);
  for (let round = 1; (await run.calm()) && round <= ROUNDS; round++) {
    const schedule = new Schedule(random.split(`round ${round}`), cluster.hosts);
    for (const client of cluster.livingClients) client.allowKeys(Math.floor(roundMs / mapIntervalMs(roundMs)));
    if (round === 1) await run.play(schedule.failover(roundMs, cluster.application.copies.at(-1)!.node));
    else if (round % LASTING_EVERY === 0) {
      const fault = schedule.lasting();
      await run.endure(fault, bounds.answerMs + servingMs(fault));
    } else await run.play(schedule.mixed(roundMs));
  }
}

/**
 * Real daemons under faults that a seed draws. A client on each ring node and satellite records what it sees, and the checks
 * (faults/checks.ts) compare that with what the manual promises. A seed repeats the faults, but not their exact timing.
 *
 * FAULTS_ROUNDS, FAULTS_NODES and FAULTS_MODES (faults/modes.ts) set the size of the run.
 * With CHORALE_LAB_LOGS each mode keeps its logs and history in a directory there.
 */
describe('a cluster under faults', function () {
  needsLab(this);
  // Every wait of a run has its own limit.
  this.timeout(0);
  before(() => console.log(`      to repeat: ${commandFor(MODES)}`));

  for (const [name, mode] of Object.entries(modesFor(NODES)).filter(([one]) => MODES.includes(one))) {
    describe(`with ${name}`, () => {
      let history: History;
      let steps: readonly string[];
      before(async () => {
        const random = new Random(RUN_SEED).split(name);
        const cluster = new FaultyCluster({
          nodes: NODES,
          ...mode.settings,
          encryption: random.pick(CIPHERS),
          totem: [...(mode.settings.totem ?? []), `link_mode: ${random.pick(['passive', 'active', 'rr'])}`],
          mapEveryMs: mapIntervalMs(mode.roundMs),
        });
        const run = new Run(cluster, mode.bounds);
        steps = run.steps;
        const logs = process.env['CHORALE_LAB_LOGS'] && join(process.env['CHORALE_LAB_LOGS'], name);
        if (logs) mkdirSync(logs, { recursive: true });
        try {
          await playRounds(run, cluster, random, mode);
          history = await run.finish();
          if (logs) writeFileSync(join(logs, 'history.json'), JSON.stringify({ ...history, steps }));
        } finally {
          await cluster.close(logs);
        }
      });

      for (const [property, check] of Object.entries(PROPERTIES)) {
        it(property, () => {
          const found = check(history, mode.bounds);
          if (found.length === 0) return;
          const summary = `${found.length} in all; to repeat: ${commandFor([name])}`;
          expect.fail([...found.slice(0, 10), summary, ...steps].join('\n'));
        });
      }
    });
  }
});
