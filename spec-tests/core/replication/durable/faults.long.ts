// @cpus 1
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { Random } from '../../../../core/sdk/testing/random.js';
import { needsLab } from '../../../system/interop/lab.js';
import { eventually } from '../../../support/wait.js';
import { PROPERTIES, missingJobs, type DurableHistory } from './daemons/checks.js';
import { logsOf, type Event } from './daemons/events.js';
import { FaultyCluster } from '../../../system/faults/cluster.js';
import { modesFor, type Mode } from '../../../system/faults/modes.js';
import { Run } from '../../../system/faults/run.js';
import { Schedule, type Episode } from '../../../system/faults/schedule.js';
import { now } from '../../../system/faults/writing.js';
import { RUN_SEED } from '../../../support/effort.js';

const ROUNDS = Number(process.env['FAULTS_ROUNDS'] ?? 8);
const NODES = Number(process.env['FAULTS_NODES'] ?? 3);
const MODES = (process.env['FAULTS_MODES'] ?? 'timeouts,leases').split(',');
const COMMAND = `CHORALE_SEED=${RUN_SEED} FAULTS_ROUNDS=${ROUNDS} FAULTS_NODES=${NODES} FAULTS_MODES=${MODES.join()} npx mocha spec-tests/core/replication/durable/faults.long.ts`;
const RECOVERY_MS = 180_000;

/** The rounds take turns: any faults; all nodes killed at once; a lost state directory; a kill on the majority's side of a partition. */
function episodesOf(round: number, random: Random, { hosts }: FaultyCluster, { roundMs, bounds }: Mode): Episode[] {
  const [node, other] = random.shuffled(hosts.ring) as [number, number];
  const lastsMs = (): number => Math.round(random.logUniform(100, roundMs / 2));
  switch (round % 4) {
    case 1:
      return new Schedule(random, hosts).mixed(roundMs);
    case 2:
      return hosts.ring.map((one) => ({ from: 0, lastsMs: lastsMs(), fault: { kind: 'kill', node: one } }));
    case 3:
      return [{ from: 0, lastsMs: lastsMs(), fault: { kind: 'kill', node, losesDisk: true } }];
    default: {
      // The latest changes are then on fewer running nodes than a majority, and the stale node returns first.
      const from = bounds.detectionMs + 1500;
      const others = hosts.ring.filter((one) => one !== node);
      return [
        { from: 0, lastsMs: from + 200, fault: { kind: 'split', nodes: [node], others } },
        ...others.map((one): Episode => ({
          from,
          lastsMs: one === other ? roundMs / 2 : 300,
          fault: { kind: 'kill', node: one },
        })),
      ];
    }
  }
}

async function play(cluster: FaultyCluster, run: Run, random: Random, mode: Mode): Promise<DurableHistory> {
  const failures: string[] = [];
  const history = (): DurableHistory => ({
    logs: logsOf(cluster.clients),
    failures,
    pauses: cluster.pauses,
    waits: cluster.cpu.waits,
  });
  const reached = (what: string, holds: () => boolean): Promise<unknown> =>
    eventually(what, holds, RECOVERY_MS).catch(() => failures.push(`not within ${RECOVERY_MS} ms: ${what}`));
  const eachClient = (what: string, shows: (event: Event) => boolean): Promise<unknown> =>
    reached(what, () =>
      logsOf(cluster.clients).every(({ events, killed }) => killed !== undefined || events.findLast(shows)),
    );

  for (let round = 1; failures.length === 0; round++) {
    const from = now();
    await eachClient(
      `a write of every client before round ${round}`,
      (event) => event.is === 'added' && event.at > from,
    );
    await reached(`the lock before round ${round}`, () =>
      logsOf(cluster.clients).some(({ events }) => events.findLast((event) => event.is === 'held' && event.at > from)),
    );
    for (const daemon of cluster.daemons) {
      if (!daemon.running) failures.push(`node ${daemon.host} has ended:\n${daemon.output.text.slice(-1000)}`);
    }
    if (round > ROUNDS || failures.length > 0) break;
    await sleep(random.below(1000));
    await run.play(episodesOf(round, random.split(`round ${round}`), cluster, mode));
  }
  for (const client of cluster.livingClients) client.quiet();
  const quietAt = now();
  await reached('the last jobs', () => missingJobs(history()).length === 0 && now() > quietAt + 1000);
  const end = now();
  await eachClient('the last reads', (event) => event.is === 'read' && event.call.from > end);
  await Promise.all(cluster.clients.map((client) => client.kill()));
  return history();
}

/** The coordination service on real daemons and satellites under faults. The variables are those of faults.long.ts. */
describe('durable state under faults', function () {
  needsLab(this);
  this.timeout(0);
  before(() => console.log(`      to repeat: ${COMMAND}`));

  for (const [name, mode] of Object.entries(modesFor(NODES)).filter(([one]) => MODES.includes(one))) {
    describe(`with ${name}`, () => {
      let history: DurableHistory;
      let steps: readonly string[];
      before(async () => {
        const options = { nodes: NODES, ...mode.settings, encryption: ['aes256-gcm', 'none'], mapEveryMs: 0 } as const;
        const cluster = new FaultyCluster({
          ...options,
          services: [],
          program: 'core/replication/durable/daemons/program.js',
        });
        const run = new Run(cluster, mode.bounds);
        steps = run.steps;
        const logs = process.env['CHORALE_LAB_LOGS'] && join(process.env['CHORALE_LAB_LOGS'], name);
        if (logs) mkdirSync(logs, { recursive: true });
        try {
          history = await play(cluster, run, new Random(RUN_SEED).split(name), mode);
          if (logs) writeFileSync(join(logs, 'history.json'), JSON.stringify({ ...history, steps }));
        } finally {
          await cluster.close(logs);
        }
      });

      for (const [property, check] of Object.entries(PROPERTIES)) {
        it(property, () => {
          const found = check(history);
          if (found.length > 0)
            expect.fail([...found.slice(0, 10), `${found.length} in all; ${COMMAND}`, ...steps].join('\n'));
        });
      }
    });
  }
});
