import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect } from 'chai';
import { Random } from '../../core/sim/random.js';
import { needsLab } from '../interop/lab.js';
import { PROPERTIES } from './faults/checks.js';
import { FaultyCluster } from './faults/cluster.js';
import { episodes, faultText, lastingFault } from './faults/schedule.js';
import type { Episode } from './faults/schedule.js';

const SEED = Number(process.env['FAULTS_SEED'] ?? Math.floor(Math.random() * 1e6));
const SECONDS = Number(process.env['FAULTS_SECONDS'] ?? 60);
const NODES = Number(process.env['FAULTS_NODES'] ?? 3);
const ROUND_MS = 12_000;
/** Each third round has one fault only, which lasts. */
const TRIAL_MS = 30_000;
/** Two sides are quorate together for a token time-out at most (docs/concepts/guarantees.md), which is 1650 ms on three nodes. */
const OVERLAP_MS = 1000 + 650 * (NODES - 2) + 350;
const BOUNDS = { overlapMs: OVERLAP_MS, wakingMs: 1000, answerMs: 20_000 };
const AGAIN = `FAULTS_SEED=${SEED} FAULTS_SECONDS=${SECONDS} FAULTS_NODES=${NODES} npm run test:long -- -f "a cluster under faults"`;

/**
 * Real daemons under faults that a seed draws, with a client program on each node that writes down what it sees. The checks
 * (faults/checks.ts) hold that against what is promised. The seed is FAULTS_SEED, a new one each time if it is not given; rounds of
 * faults begin for FAULTS_SECONDS (60), on FAULTS_NODES nodes (3). With CHORALE_LAB_LOGS the history is kept beside the logs.
 */
describe('a cluster under faults', function () {
  needsLab(this);
  let cluster: FaultyCluster;
  before(async () => {
    console.log(`      again: ${AGAIN}`);
    cluster = new FaultyCluster(NODES);
    await cluster.start();
    const random = new Random(SEED);
    const end = performance.now() + 1000 * SECONDS;
    for (let round = 1; performance.now() < end; round++) {
      console.log(`      round ${round}`);
      const own = random.split(`round ${round}`);
      if (round % 3 === 0) {
        const fault = lastingFault(own, NODES);
        console.log(`      ${TRIAL_MS / 1000} s: ${faultText(fault)}`);
        await cluster.endure(fault, TRIAL_MS);
      } else await Promise.all(episodes(own, NODES, ROUND_MS).map(happen));
      await cluster.calm(BOUNDS.answerMs + 5000);
    }
    await cluster.finish();
  });
  after(async () => {
    const keep = process.env['CHORALE_LAB_LOGS'];
    if (keep) writeFileSync(join(keep, 'history.json'), JSON.stringify(cluster.history));
    await cluster.close();
  });

  async function happen({ from, to, fault }: Episode): Promise<void> {
    await setTimeout(from);
    console.log(`      ${(from / 1000).toFixed(1)} s to ${(to / 1000).toFixed(1)} s: ${faultText(fault)}`);
    await cluster.begin(fault);
    await setTimeout(to - from);
    await cluster.end(fault);
  }

  it('keeps every daemon running', () => {
    expect(cluster.failed).to.deep.equal([]);
  });

  for (const [property, check] of Object.entries(PROPERTIES)) {
    it(property, () => {
      const found = check(cluster.history, BOUNDS);
      if (found.length > 0) expect.fail(`${found.slice(0, 10).join('\n')}\n${found.length} in all; again: ${AGAIN}`);
    });
  }
});
