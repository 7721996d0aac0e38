import { expect } from 'chai';
import { connect } from '../../../../core/features/coordination/client/index.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { FaultyCluster } from '../../../support/sim/faulty-cluster.js';
import { FULL_LINES, runFullLine } from './full-line-run.js';
import { runLossyNode } from './lossy-node-run.js';

describe('a member with a bad line', () => {
  for (const [at, { megabits, queueMs, writers, bytes }] of FULL_LINES.entries()) {
    it(`is not flooded by ${writers} writers of ${bytes} bytes, at ${megabits} Mbit/s with a queue of ${queueMs} ms`, async () => {
      expect((await runFullLine(at + 1)).violations).to.deep.equal([]);
    });
  }

  for (const seed of [1, 2, 3, 4, 5, 31, 34, 35]) {
    it(`leaves the others their ring at 30 % loss, with seed ${seed}`, async () => {
      expect((await runLossyNode(seed)).violations).to.deep.equal([]);
    });
  }

  for (const seed of [1, 2]) {
    it(`does not count as silent at 30 % loss, so that the others' writes avoid the ring, with seed ${seed}`, async () => {
      const nodes = [1, 2, 3, 4, 5];
      // The comparison of the copies would take minutes for these thousands of writes, and is not the subject.
      const cluster = new FaultyCluster({ nodes, seed, checkServices: false });
      cluster.start();
      await cluster.formed(...nodes);
      let longestMs = 0;
      for (const node of nodes) {
        const program = cluster.program(node);
        const { map } = await cluster.settled(connect({ ...program, timeoutMs: Infinity }));
        const write = async (began: number): Promise<void> => {
          await map.set('key', node);
          if (node !== 5) longestMs = Math.max(longestMs, cluster.now - began);
          writer.start(20);
        };
        const writer = program.clock.timer(() => void write(cluster.now));
        writer.start(0);
      }
      await cluster.run(2000);
      longestMs = 0;
      cluster.faults.begin({ kind: 'loss', probability: 0.3, to: [4] });
      await cluster.run(20_000);
      cluster.close();
      expect(longestMs).to.be.within(0.1, 20);
    });
  }

  for (const [loss, distanceMs, limitMs] of [
    [0.01, 20, 5000],
    [0.1, 4, 3000],
  ] as const) {
    it(`catches up with 3.4 MB beside a writer, at ${100 * loss} % loss with reordering, ${distanceMs} ms away`, async () => {
      const cluster = new FaultyCluster({ nodes: [1, 2, 3], distanceMs: (from, to) => (from === to ? 0 : distanceMs) });
      cluster.useLongFrames();
      cluster.start();
      const program = cluster.program(2);
      const { map } = await cluster.settled(connect(program));
      const write = (key: number): Promise<unknown> => map.set(`key${key}`, new Uint8Array(60_000));
      await cluster.settled(write(0));
      await cluster.leave(3);
      await cluster.settled(Promise.all(Array.from({ length: 57 }, (_, key) => write(key))));
      cluster.start(3);
      await cluster.formed(1, 2, 3);
      cluster.faults.begin({ kind: 'loss', probability: loss });
      cluster.faults.begin({ kind: 'reorder', probability: 1, delayMs: distanceMs });
      const writer = program.clock.timer(() => void write(0).then(() => writer.start(200)));
      writer.start(0);
      const { durability } = cluster.node(3).host.service('coordination')!;
      await cluster.until(() => durability!.status.state === 'serving', 'the catch-up', limitMs);
      cluster.close();
    });
  }

  it('returns to a node that has not seen it fail, when that node needs it for a majority', async () => {
    const cluster = new FaultyCluster({ nodes: [1, 2, 3], distanceMs: (from, to) => (from === to ? 0 : 4) });
    cluster.useLongFrames();
    cluster.network.maxFragmentCopies = 1;
    cluster.start(1, 3);
    await cluster.formed(1, 3);
    const client = await cluster.settled(connect(cluster.program(1)));
    cluster.faults.begin({ kind: 'loss', probability: 0.3, to: [2] });
    void client
      .topic('news')
      .publish(new Uint8Array(60_000))
      .catch(() => undefined);
    await cluster.formed(3);
    cluster.faults.clear();
    cluster.crash(1);
    cluster.start(2);
    await cluster.until(() => cluster.node(3).status.members.includes(2), 'the merge', 10_000);
    cluster.close();
  });

  it('shows in the statistics, which name the sequencer and the leader', async () => {
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3] });
    cluster.start();
    await cluster.formed(1, 2, 3);
    const client = await cluster.settled(connect(cluster.program(2)));
    const repeat = async (call: () => Promise<unknown>): Promise<void> => {
      for (let count = 0; count < 80; count++) await cluster.settled(call());
    };
    const direct = (node: number) => cluster.node(node).host.service('coordination')!.durability!.status.direct!;
    const ring = (node: number) => cluster.node(node).ringCounters.ring;
    await repeat(() => client.topic('news').publish(0));
    expect([1, 2, 3].map((node) => ring(node).sequencer)).to.deep.equal([2, 2, 2]);
    expect(ring(1).sequencerChanges).to.be.above(0);
    await repeat(() => client.map.set('key', 0));
    for (const node of [1, 2, 3]) expect(direct(node)).to.include({ leader: 2, repairs: 0 });
    expect(direct(1).leaderChanges).to.be.above(0);

    cluster.block([2], [3]);
    await cluster.settled(client.map.set('key', 1));
    await cluster.run(50);
    expect(direct(2).repairs).to.be.within(1, 10);
    const { multicasts } = direct(2);
    await cluster.run(200);
    expect(direct(2).multicasts).to.be.above(multicasts);
    cluster.close();
  });
});
