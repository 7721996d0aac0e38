import { expect } from 'chai';
import type { StreamAddress } from '../../../../core/base/streams.js';
import { SatelliteCluster } from './cluster.js';
import { Member } from './member.js';
import { PORT, hostOf } from './world.js';
import { run, witnessed } from './group-setup.js';

describe('satellites: process groups when a satellite restarts', () => {
  it('lets a satellite that was started again speak when all is out that the last life had to say', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    const wrong = witnessed(around);
    await around.formed();
    const first = around.satellite(1001);
    await cluster.run(1000);
    const near = await Member.on(cluster, 1, 1);
    await run(around, near.client.join('news'));
    const before = new Member('1001.1', first.program(1));
    await run(around, before.client.join('news'));
    for (let i = 0; i < 20; i++) before.say(`${i} ${'.'.repeat(50_000)}`);
    await cluster.run(3);
    const elsewhere = around.nodes.find((nodeId) => nodeId !== first.satellite.linkStatus.parent)!;
    const second = around.satellite(1001, { parents: () => [{ host: hostOf(elsewhere), port: PORT }] });
    const after = new Member('1001.2', second.program(2));
    await run(around, after.client.join('news'));
    after.say('here');
    await cluster.run(1000);
    expect(wrong).to.deep.equal([]);
    expect(near.heard.at(-1)).to.equal('"here" of 1001.2');
    expect(near.changes.at(-1)).to.match(/: 1\.1 1001\.2$/);
  });

  // With the token on demand the parent sends the leave at once. The merge then brings the process back, and the satellite removes it.
  for (const [when, tokenOnDemand, reason] of [
    ['before', false, 'node down'],
    ['just after', true, 'process down'],
  ] as const)
    it(`is rid of what ran on a satellite before it was started again, also if the ring changes ${when} it has said so`, async () => {
      const around = new SatelliteCluster(undefined, undefined, undefined, tokenOnDemand);
      const { cluster } = around;
      const wrong = witnessed(around);
      await around.formed();
      const parents = (): StreamAddress[] => [{ host: hostOf(2), port: PORT }];
      const first = around.satellite(1001, { parents });
      await cluster.run(1000);
      const near = await Member.on(cluster, 1, 1);
      await run(around, near.client.join('news'));
      await run(around, new Member('1001.1', first.program(1)).client.join('news'));
      cluster.partition([1, 2], [3]);
      await cluster.run(4000);
      const { run: before } = around.tableOf(2)[0]!;
      around.satellite(1001, { parents, prefers: () => true });
      // Its parent learns that with the ring's order, and says something with the next token.
      while (around.tableOf(2)[0]!.run === before) await cluster.run(0.01);
      while (tokenOnDemand && !near.changes.includes('-1001.1 (node down): 1.1')) await cluster.run(0.01);
      cluster.partition();
      cluster.node(2).reform();
      await cluster.formed(1, 2, 3);
      await cluster.run(1000);
      expect(near.changes).to.include('-1001.1 (node down): 1.1');
      expect(near.changes.at(-1)).to.equal(`-1001.1 (${reason}): 1.1`);
      expect(wrong).to.deep.equal([]);
    });

  it('is rid of it also if some hear only later that the satellite was started again', async () => {
    const around = new SatelliteCluster([1, 2, 3, 4, 5]);
    const { cluster } = around;
    await around.formed();
    const far = hostOf(1001);
    for (const nodeId of [1, 3, 4, 5]) cluster.streams.cut(far, hostOf(nodeId));
    const first = around.satellite(1001);
    await cluster.run(2000);
    const near = await Member.on(cluster, 3, 3);
    await run(around, near.client.join('news'));
    await run(around, new Member('1001.1', first.program(1)).client.join('news'));
    cluster.partition([1, 2], [3, 4, 5]);
    const second = around.satellite(1001);
    const { run: before } = around.tableOf(1)[0]!;
    await cluster.until(() => around.tableOf(1)[0]!.run !== before, 'a new life of the satellite');
    cluster.partition([2], [1, 3, 4, 5]);
    cluster.streams.mend(far, hostOf(1));
    await cluster.run(10_000);
    expect(second.satellite.linkStatus.parent).to.equal(1);
    await run(around, new Member('1001.2', second.program(2)).client.join('news'));
    await cluster.run(1000);
    expect(near.changes.at(-1)).to.match(/: 3\.3 1001\.2$/);
  });

  for (const sinceMs of [0, 1000]) {
    it(`tells a program from its predecessor with the same pid that a merge brings back (${sinceMs} ms after a restart)`, async () => {
      const around = new SatelliteCluster();
      const { cluster } = around;
      await around.formed();
      const at = (nodeId: number) => ({ parents: () => [{ host: hostOf(nodeId), port: PORT }] });
      const first = around.satellite(1001, at(3));
      await cluster.run(1000);
      const [near, cutOff] = [await Member.on(cluster, 1, 1), await Member.on(cluster, 3, 3)];
      const old = new Member('1001.1', first.program(1));
      for (const { client } of [near, cutOff, old]) await run(around, client.join('news'));
      first.die();
      cluster.partition([1, 2], [3]);
      await cluster.formed(1, 2);
      const second = around.satellite(1001, at(1));
      await cluster.until(() => around.tableOf(1)[0]!.parent === 1, 'the new parent');
      await cluster.run(sinceMs);
      cluster.partition();
      cluster.node(1).reform();
      while (cluster.node(1).members.length < 3) await cluster.run(0.05);
      const far = new Member('1001.1', second.program(1));
      await run(around, far.client.join('news'));
      await cluster.run(500);
      near.say('hello');
      await cluster.run(500);
      expect(far.story).to.deep.equal(['+1001.1 (join): 1.1 3.3 1001.1', '"hello" of 1.1']);
      expect(cutOff.changes.slice(-2).map((line) => line.split(' ')[0])).to.deep.equal(['-1001.1', '+1001.1']);
    });
  }
});
