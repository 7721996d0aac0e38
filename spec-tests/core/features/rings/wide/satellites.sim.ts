import { expect } from 'chai';
import { MessageView } from '../../../../../core/base/message-view.js';
import { CpgClient } from '../../../../../core/services/cpg/client/client.js';
import { Reason } from '../../../../../core/services/cpg/protocol.js';
import { EntryType } from '../../../../../core/features/satellites/link/entries.js';
import { writeChange } from '../../../../../core/features/satellites/link/group-entries.js';
import { Writer } from '../../../../../core/base/writer.js';
import type { Satellite } from '../../../../../core/features/satellites/satellite/satellite.js';
import { cpgPlugin } from '../../../../../core/services/cpg/index.js';
import type { SatelliteCpgEngine } from '../../../../../core/features/satellites/engine/cpg-engine.js';
import { widePlugin } from '../../../../../core/features/rings/wide/index.js';
import { SimulatedRings } from '../../../../support/sim/rings.js';
import { VirtualClock } from '../../../../../core/sdk/testing/virtual-clock.js';
import { VirtualStreams } from '../../../../../core/sdk/testing/virtual-streams.js';
import { Satellites, TIMES } from '../../satellites/cluster.js';
import { PORT, hostOf } from '../../satellites/world.js';
import { QUICK_RING } from '../../../../system/sim/cluster-run.js';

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
  let parents: number[];
  let satellite: Satellite;
  let cpg: SatelliteCpgEngine;
  let program: (pid?: number) => CpgClient;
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
    parents = [1];
    const machine = around.satellite(1001, {
      parents: () => parents.map((nodeId) => ({ host: hostOf(nodeId), port: PORT })),
      prefers: () => true,
    });
    ({ satellite, cpg, program } = machine);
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

  it('is disconnected when the group becomes local or wide, and can join again', async () => {
    await create();
    for (const [pid, name] of [
      [50, 'other'],
      [51, 'news'],
    ] as const) {
      near.multicast('on its way').catch(() => undefined);
      for (const nodeId of [1, 2, 3]) rings.configure(nodeId, [name]);
      await rings.until(() => seen.near.join().includes('join again'), 'the disconnection');
      void watch((near = program(pid)), (seen.near = []));
      await rings.until(() => seen.near.includes('1001 join'), 'the join');
      void near.multicast(name);
      await rings.until(() => seen.near.includes(`1001: ${name}`), 'the message');
    }
    await rings.run(100);
    expect(seen.far.slice(-3)).to.deep.equal(['1001 node down', '1001 join', '1001: news']);
  });

  describe('while a restarted node waits for its admission', () => {
    /** Node 3 is on the ring again, and the slow backbone has not ordered its admission yet. */
    async function restartNode(eachMs: () => void = () => undefined): Promise<void> {
      rings.crash(3);
      streams.crash(hostOf(3));
      await rings.until(() => rings.node(1).members.length === 3, 'the smaller ring');
      rings.backbone.conditions.begin({ kind: 'delay', leastMs: 20 });
      streams.revive(hostOf(3));
      rings.start(3);
      for (let waited = 0; waited < 30; await rings.run(1)) {
        eachMs();
        if (rings.status(3).active !== 0) waited++;
      }
      expect(rings.status(3).admissions).to.equal(0);
    }

    /** Ends the link to node 1. The satellite tries node 3 first. */
    async function loseParent(): Promise<void> {
      parents = [3, 2];
      streams.crash(hostOf(1));
      await rings.until(() => satellite.linkStatus.parent !== 1, 'another parent');
    }

    beforeEach(() => create([1, 2, 3, 4], [1, 2]));

    it('moves to a parent that has the messages which that node skips', async () => {
      let sent = 0;
      await restartNode(() => void far.multicast(`${sent++}`));
      await loseParent();
      await rings.until(() => seen.far.length === sent && seen.near.at(-1) === seen.far.at(-1), 'the last message');
      expect(seen.near).to.deep.equal(seen.far);
    });

    it('may move to that node once it has left its wide groups', async () => {
      void near.leave();
      void program().join('local');
      await restartNode();
      await loseParent();
      expect(satellite.linkStatus.parent).to.equal(3);
    });

    it('is disconnected if no other parent is left', async () => {
      await restartNode(() => void far.multicast('skipped'));
      for (const nodeId of [2, 4]) streams.crash(hostOf(nodeId));
      await loseParent();
      expect(satellite.linkStatus.parent).to.equal(3);
      expect(seen.near.at(-1)).to.include('no parent has the group messages');
    });
  });

  it('is disconnected if it learns of its own join only as part of a merge', async () => {
    await create();
    const lines: string[] = [];
    near.close();
    await rings.run(100);
    rings.backbone.conditions.begin({ kind: 'delay', leastMs: 40 });
    void watch(program(9), lines);
    await rings.until(() => !cpg.mayResumeAt(99), 'the ring orders the request');
    const change = { joined: [{ nodeId: 1001, pid: 9, reason: Reason.NODE_UP }], left: [] };
    const body = new Writer();
    writeChange(body, Buffer.from('news'), change);
    cpg.apply({ type: EntryType.CHANGE, fn: 0, body: MessageView.over(body.bytes) });
    await rings.until(() => seen.far.at(-2) === '1001 join' && seen.far.at(-1) === '1001 process down', 'the leave');
    expect(lines).to.have.length(1);
    expect(lines[0]).to.include('join again');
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
