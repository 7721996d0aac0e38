import { expect } from 'chai';
import { FailureAges } from '../../../core/sdk/supervision/failure-ages.js';
import { countFailure, faultOn, noteInability, penaltyOf } from '../../../core/sdk/supervision/faults.js';
import { supervisionWarnings } from '../../../core/sdk/supervision/warnings.js';
import { ManagedByAmf, ManagedByRgmanager, type Managed } from '../../system/workloads/policy-managers.js';

const YEAR_MS = 365 * 86_400_000;

/** Moves `web` from node 1 to node 2 and back, and then restarts node 1 with a correct clock. */
async function historiesOf(world: Managed, skewMs: number): Promise<string[][]> {
  world.start(1, 2, 3);
  const machine = world.engine(1)['machine'];
  const epochNs = machine.epochNs.bind(machine);
  machine.epochNs = () => epochNs() + BigInt(skewMs) * 1_000_000n;
  for (const owner of [1, 2, 1]) {
    await world.run(15_000);
    expect(world.nodesWith('web')).to.deep.equal([owner]);
    world.unplugged.clear();
    world.unplugged.add(owner).add(3);
  }
  world.unplugged.clear();
  world.powerOff(1);
  machine.epochNs = epochNs;
  await world.run(15_000);
  world.start(1);
  await world.run(5000);
  const engine = world.engine(1);
  const { events } = 'past' in engine ? engine.past : engine.supervision.history;
  expect(events.at(-1)!.timeMs).to.be.closeTo(Number(epochNs() / 1_000_000n), 60_000);
  const skewedMs = Number(epochNs() / 1_000_000n) + skewMs;
  expect(
    events.some(({ timeMs }) => Math.abs(timeMs - skewedMs) < 120_000),
    'an event of the wrong clock',
  ).to.equal(true);
  return [1, 2, 3].map((nodeId) => world.history(nodeId));
}

describe('the history with a wrong clock on one node', () => {
  for (const Manager of [ManagedByAmf, ManagedByRgmanager])
    it(`has the same events, order and reasons: ${Manager.name}`, async () => {
      const [expected] = await historiesOf(new Manager(1), 0);
      for (const skewMs of [YEAR_MS, -YEAR_MS])
        for (const history of await historiesOf(new Manager(1), skewMs)) expect(history).to.deep.equal(expected);
    });
});

describe('the warning of a failure on a node with a wrong clock', () => {
  for (const [Manager, skewMs] of [
    [ManagedByAmf, -90_000],
    [ManagedByRgmanager, YEAR_MS],
  ] as const)
    it(`lasts a minute on all nodes: ${Manager.name}, ${skewMs} ms`, async () => {
      const world: Managed = new Manager(1);
      world.start(1, 2, 3);
      const machine = world.engine(1)['machine'];
      const epochNs = machine.epochNs.bind(machine);
      machine.epochNs = () => epochNs() + BigInt(skewMs) * 1_000_000n;
      const warning = () =>
        [1, 2, 3].filter((id) => world.warnings(id).some(({ code }) => code === 'workload-failing'));
      await world.run(15_000);
      world.setActive(1, false);
      await world.run(55_000);
      expect(warning()).to.deep.equal([1, 2, 3]);
      await world.run(10_000);
      expect(warning()).to.deep.equal([]);
    });
});

describe('a failure that was reported with a time in the future', () => {
  const early = { node: 'n1', timeMs: 2 * YEAR_MS, cause: 'exit code 7' };
  const later = { ...early, node: 'n2', timeMs: YEAR_MS };

  it('prolongs no warning', () => {
    const record = {};
    for (const failure of [early, later]) countFailure(record, failure, true);
    const nodes = ['n1', 'n2'].map((node) => ({ node, fault: faultOn(record, node), deadLink: undefined }));
    const agesAt = (nowMs: number) => new FailureAges({ now: () => 0 }, { epochNs: () => BigInt(nowMs) * 1_000_000n });
    const warningsAt = (nowMs: number): string[] =>
      supervisionWarnings([{ manager: 'amf', name: 'web', isFrozen: false, nodes }], agesAt(nowMs)).map(
        ({ text }) => text,
      );
    expect(warningsAt(YEAR_MS + 1000).join()).to.include('n2');
    expect(warningsAt(YEAR_MS + 61_000)).to.deep.equal([]);
  });

  it('keeps the turn of its node', () => {
    const record = {};
    for (const failure of [early, later]) noteInability(record, failure, 'start');
    expect(penaltyOf(record, 'n1')).to.be.above(0).and.below(penaltyOf(record, 'n2'));
  });
});
