import { expect } from 'chai';
import { PacketType } from '../../support/sim/faulty-conditions.js';
import { FAILOVER_KINDS } from '../../support/sim/failover.js';
import { generatePlan } from '../../support/sim/generate.js';
import { without, type Episode, type Plan } from '../../support/sim/plan.js';
import { runPlan, runSeed } from '../../support/sim/run.js';
import { seeds } from '../../support/effort.js';

const SEEDS = seeds(32);
const AT = 10_000;

interface Seen {
  /** From the fault on. */
  readonly afterMs: number;
  /** `3 lost quorum`, or `1 in 1 2` for the ring that node 1 has installed. */
  readonly what: string;
}

/** Three nodes with usual timeouts and clocks that agree, and one thing that happens at AT: what each had of it. */
async function happens(
  fault: Episode['fault'] | readonly Episode['fault'][],
  lastsMs = 6000,
  change: (plan: Plan) => Plan = (plan) => plan,
): Promise<Seen[]> {
  const drawn = generatePlan(1, { nodes: 3, faultsMs: 26_000, failover: 'deaths' });
  const nodes = drawn.nodes.map((node) => ({ ...node, clockRate: 1 }));
  const episodes = [fault].flat().map((one) => ({ at: AT, until: AT + lastsMs, fault: one }));
  const { violations, history } = await runPlan(change(without({ ...drawn, nodes, episodes }, 'failover')));
  expect(violations).to.deep.equal([]);
  return history.events
    .filter((event) => event.at >= AT && event.at < AT + lastsMs && event.process >= 0)
    .flatMap((event) => {
      const afterMs = event.at - AT;
      const node = history.processes[event.process]!.nodeId;
      if (event.kind === 'regular') return [{ afterMs, what: `${node} in ${event.members.join(' ')}` }];
      return event.kind === 'quorum' && !event.quorate ? [{ afterMs, what: `${node} lost quorum` }] : [];
    });
}

/** What happened within these times, in the order of the alphabet. */
function within(seen: readonly Seen[], fromMs: number, toMs: number): string[] {
  return seen
    .filter(({ afterMs }) => afterMs >= fromMs && afterMs < toMs)
    .map(({ what }) => what)
    .sort();
}

const cut3 = {
  kind: 'cut',
  links: [
    [0, 2],
    [1, 2],
    [2, 0],
    [2, 1],
  ],
} as const;

describe('sim: failover', function () {
  this.timeout(600_000);

  for (const kind of FAILOVER_KINDS) {
    it(`${kind}: ${SEEDS.length} seeds break no property`, async () => {
      const broken: string[] = [];
      for (const seed of SEEDS) {
        const { violations } = await runSeed(seed, { failover: kind });
        if (violations.length > 0) broken.push(`seed ${seed}: ${violations[0]!.property}: ${violations[0]!.text}`);
      }
      expect(broken).to.deep.equal([]);
    });
  }

  const withoutLeases = (plan: Plan): Plan => ({ ...plan, nodes: plan.nodes.map((node) => ({ ...node, hosts: {} })) });

  for (const [mode, change] of [
    ['with leases', undefined],
    ['by default', withoutLeases],
  ] as const) {
    it(`a killed process, ${mode}: the others go on within 50 ms`, async () => {
      const seen = await happens({ kind: 'crash', node: 2, loseStore: false }, 6000, change);
      expect(within(seen, 0, 50)).to.deep.equal(['1 in 1 2', '2 in 1 2']);
    });
  }

  for (const [role, late] of [
    ['the representative', 0],
    ['another member', 1],
  ] as const) {
    it(`a killed process, whose exit ${role} sees late: the others do not wait for its lease`, async () => {
      const seen = await happens([
        { kind: 'delay', leastMs: 80, types: [PacketType.TCP], to: [late] },
        { kind: 'crash', node: 2, loseStore: false },
      ]);
      expect(within(seen, 80, 110)).to.deep.equal(['1 in 1 2', '2 in 1 2']);
    });
  }

  it('a node that is cut off is on a ring of its own before the others go on', async () => {
    const seen = await happens(cut3);
    expect(within(seen, 0, 200)).to.deep.equal([]);
    expect(within(seen, 200, 340)).to.include.members(['3 in 3', '3 lost quorum']);
    expect(within(seen, 0, 340).filter((what) => !what.startsWith('3'))).to.deep.equal([]);
    expect(within(seen, 340, 500)).to.deep.equal(['1 in 1 2', '2 in 1 2']);
  });

  it('by default an outage of the whole network for two seconds changes nothing', async () => {
    expect(await happens({ kind: 'loss', probability: 1 }, 2000, withoutLeases)).to.deep.equal([]);
  });

  it('a node whose round trip jumps above what its lease allows returns, and stays', async () => {
    const slow = [{ from: [2] }, { to: [2] }].map((way) => ({ kind: 'delay', leastMs: 150, ...way }) as const);
    const seen = await happens(slow, 15_000);
    expect(within(seen, 0, 6000)).to.include.members(['3 in 3', '1 in 1 2 3', '3 in 1 2 3']);
    expect(within(seen, 6000, 15_000)).to.deep.equal([]);
  });

  it('a node of Corosync, which gives up late, is waited for as long as ever', async () => {
    const corosync = (plan: Plan): Plan => ({
      ...plan,
      nodes: plan.nodes.map((node, i) => (i === 2 ? without(without(node, 'hosts'), 'tuning') : node)),
    });
    const seen = await happens(cut3, 12_000, corosync);
    expect(within(seen, 0, 7500)).to.deep.equal([]);
    expect(seen[0]!.what).to.equal('3 lost quorum');
    expect(seen[1]!.what).to.match(/^[12] in 1 2$/);
  });
});
