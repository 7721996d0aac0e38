import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Lab, needsLab, type Daemon, type Kind } from './lab.js';
import { clusterCalls, cmapCalls, cpgCalls, statisticsCalls, type Call } from './library-calls.js';
import { buildPuppet, play, type Outcome } from './library-puppet.js';

/** Sequences that once found a difference, and another one, which may be given. */
const SEED = Number(process.env['LIBRARY_SEED'] ?? 7);
const SEEDS = [1, 4, SEED];
const COUNT = 150;

/**
 * What differs from run to run in keys and values of the statistics; and the length of a text there while iterating, which
 * Corosync gives as 0.
 */
function masked({ answers, events }: Outcome): Outcome {
  const mask = (text: string): string =>
    text
      .replace(/(stats\.ipcs\.service\d+)\.\d+\.0x[0-9a-f]+/g, '$1.PID.CONNECTION')
      .replace(/(procname 11) \d+$/, '$1')
      .replace(/( (?:new|old) [0-9]+ [0-9]+) [0-9a-f]+/g, (whole, head: string) =>
        text.includes('stats.') ? head : whole,
      );
  return {
    answers: answers.map(mask),
    events: Object.fromEntries(Object.entries(events).map(([key, list]) => [key, list.map(mask)])),
  };
}

describe("Random calls of Corosync's client libraries", function () {
  this.timeout(240_000);
  needsLab(this);

  let directory: string;
  const outcomes = new Map<Kind, Map<string, Outcome>>();

  /** Makes all the calls on a ring of two daemons of one kind. */
  async function run(kind: Kind, program: string): Promise<Map<string, Outcome>> {
    // These daemons run at normal priority, and a new ring after a pause of one second would add events on one side only.
    const lab = new Lab({ nodes: 2, transport: 'udpu', token: 'default' });
    try {
      const [one, two] = lab.start(kind, kind) as [Daemon, Daemon];
      await lab.oneRing();
      const done = new Map<string, Outcome>();
      const make = async (name: string, daemons: readonly Daemon[], calls: readonly Call[]): Promise<void> => {
        const outcome = masked(await play(program, daemons, calls));
        done.set(name, outcome);
      };
      await make('statistics', [one], statisticsCalls());
      for (const seed of SEEDS) {
        await make(`cpg ${seed}`, [one, one, two], cpgCalls(seed, COUNT, 3));
        await make(`cmap ${seed}`, [one], cmapCalls(seed, COUNT));
        await make(`cluster ${seed}`, [one, two], clusterCalls(seed, COUNT, 2));
      }
      return done;
    } finally {
      await lab.close();
    }
  }

  before(async () => {
    console.log(`      LIBRARY_SEED=${SEED}`);
    directory = mkdtempSync(join(tmpdir(), 'chorale-puppet-'));
    const program = buildPuppet(directory);
    for (const kind of ['corosync', 'chorale'] as const) outcomes.set(kind, await run(kind, program));
  });
  after(() => rmSync(directory, { recursive: true, force: true }));

  function compare(name: string): void {
    const [theirs, ours] = [outcomes.get('corosync')!.get(name)!, outcomes.get('chorale')!.get(name)!];
    const at = theirs.answers.findIndex((answer, i) => answer !== ours.answers[i]);
    expect(ours.answers[at], `answer ${at}; LIBRARY_SEED=${SEED}`).to.equal(theirs.answers[at]);
    expect(ours.events, `events; LIBRARY_SEED=${SEED}`).to.deep.equal(theirs.events);
    expect(theirs.answers.filter((answer) => / = 1\b/.test(answer)).length).to.be.above(20);
  }

  it('follow the statistics, with the same answers and events from both daemons', () => compare('statistics'));
  for (const [kind, what] of [
    ['cpg', 'of libcpg by three processes on two nodes'],
    ['cmap', 'of libcmap'],
    ['cluster', 'of libquorum, libvotequorum and libcfg on two nodes'],
  ] as const) {
    for (const seed of SEEDS) {
      it(`${what}, seed ${seed}: the same answers and events from both daemons`, () => compare(`${kind} ${seed}`));
    }
  }
});
