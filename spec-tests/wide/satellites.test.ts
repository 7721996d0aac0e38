import { expect } from 'chai';
import { CpgClient } from '../../core/client/cpg/client.js';
import { cpgPlugin } from '../../core/services/cpg/index.js';
import { widePlugin } from '../../core/services/wide/index.js';
import { SimulatedRings } from '../../core/sim/rings.js';
import { VirtualClock } from '../../core/sim/virtual-clock.js';
import { VirtualStreams } from '../../core/sim/virtual-streams.js';
import { Satellites, TIMES } from '../satellites/cluster.js';
import { PORT, hostOf } from '../satellites/world.js';
import { QUICK_RING } from '../sim/mutations/cluster-run.js';

/** Ring `a` takes satellites. */
class RingsWithSatellites extends Satellites {
  readonly rings: SimulatedRings;
  readonly streams: VirtualStreams;

  constructor(nodes: readonly number[], candidates: readonly number[]) {
    super(nodes, 1, TIMES);
    this.rings = new SimulatedRings({
      rings: { a: this.nodes, b: [11, 12] },
      candidates: [...candidates, 11, 12],
      wide: ['news'],
      parameters: QUICK_RING,
      hasPromises: true,
      plugins: (nodeId, options) => [
        ...(nodeId < 10 ? this.pluginsOf(nodeId, () => this.rings.node(nodeId).clients) : [cpgPlugin()]),
        widePlugin(options),
      ],
      capabilities: (nodeId) => this.capabilitiesOf(nodeId),
    });
    this.streams = new VirtualStreams(this.rings.scheduler);
  }
}

describe('a satellite in a wide group', function () {
  this.timeout(60_000);
  let rings: SimulatedRings;
  let streams: VirtualStreams;
  let near: CpgClient;
  let far: CpgClient;
  let seen: Record<'near' | 'far', string[]>;

  async function watch(client: CpgClient, lines: string[]): Promise<void> {
    try {
      const events = client.events();
      await client.join('news');
      for await (const event of events) {
        if (event.kind === 'message') lines.push(`${event.sender.nodeId}: ${Buffer.from(event.data)}`);
        if (event.kind !== 'membership') continue;
        lines.push(...[...event.left, ...event.joined].map(({ nodeId, reason }) => `${nodeId} ${reason}`));
      }
    } catch (error) {
      lines.push((error as Error).message);
    }
  }

  async function create(nodes = [1, 2, 3], candidates = [1, 2]): Promise<void> {
    const around = new RingsWithSatellites(nodes, candidates);
    ({ rings, streams } = around);
    rings.start();
    await rings.connected();
    const { satellite, program } = around.satellite(1001, { parents: () => [{ host: hostOf(1), port: PORT }] });
    await rings.until(() => satellite.quorate, 'the satellite is attached');
    near = program();
    far = new CpgClient(rings.node(11).connect('cpg'), { clock: new VirtualClock(rings.scheduler, 1), pid: 7 });
    seen = { near: [], far: [] };
    void watch(far, seen.far);
    await rings.run(100);
    void watch(near, seen.near);
    await rings.until(() => seen.near.length > 0 && seen.far.length > 1, 'the joins');
    seen.near.length = seen.far.length = 0;
  }

  afterEach(() => rings.close());

  it('shares one order with another ring, while its parent and gateway is killed', async () => {
    await create();
    for (let round = 0; round < 20; round++) {
      void near.multicast(`${round}`);
      void far.multicast(`${round}`);
      await rings.run(1);
      if (round === 10) {
        rings.crash(1);
        streams.crash(hostOf(1));
      }
    }
    await rings.until(() => seen.near.length >= 40 && seen.far.length >= 40, 'all messages');
    expect(seen.near).to.deep.equal(seen.far);
    for (const sender of [11, 1001]) {
      const expected = Array.from({ length: 20 }, (_, round) => `${sender}: ${round}`);
      expect(seen.far.filter((line) => line.startsWith(`${sender}:`))).to.deep.equal(expected);
    }
    void near.leave();
    await rings.until(() => seen.far.at(-1) === '1001 leave', 'the leave');
  });

  it('is disconnected when a short split of its ring has kept a message from the node that sends for it', async () => {
    await create([1, 2, 3, 4, 5], [1, 4]);
    rings.ringOf(1).partition([4, 5]);
    await rings.until(() => rings.node(1).members.length === 3, 'the split');
    void near.multicast('apart').catch(() => undefined);
    await rings.run(200);
    rings.ringOf(1).partition([]);
    await rings.until(() => rings.node(1).members.length === 5, 'the merge');
    void near.multicast('merged').catch(() => undefined);
    await rings.until(() => seen.near.length > 0 && seen.far.length > 0, 'the leave');
    expect(seen.far).to.deep.equal(['1001 node down']);
    expect(seen.near.at(-1)).to.include('join again');
  });

  it('is disconnected when the node that sends for it fails', async () => {
    await create();
    rings.crash(3);
    await rings.until(() => seen.near.length > 0 && seen.far.length > 0, 'the leave');
    expect(seen.far).to.deep.equal(['1001 node down']);
    expect(seen.near.at(-1)).to.include('join again');
  });
});
