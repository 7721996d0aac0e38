// @simulation
import { expect } from 'chai';
import { ManagedByAmf, ManagedByRgmanager } from '../../sim/mutations/policy-managers.js';
import type { Managed } from '../../sim/mutations/policy-managers.js';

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
  return [1, 2, 3].map((nodeId) => world.history(nodeId));
}

describe('the history with a wrong clock on one node', () => {
  for (const Manager of [ManagedByAmf, ManagedByRgmanager])
    it(`has the same events, order and reasons: ${Manager.name}`, async () => {
      const [expected] = await historiesOf(new Manager(1), 0);
      for (const history of await historiesOf(new Manager(1), YEAR_MS)) expect(history).to.deep.equal(expected);
    });
});
