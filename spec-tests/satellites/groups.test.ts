// @slow
import { expect } from 'chai';
import { SatellitesClient } from '../../core/satellites/client/client.js';
import type { MoveSatellites } from '../../core/satellites/client/client.js';
import { Reason, RingFn, Size } from '../../core/protocol/cpg.js';
import { EntryType, EntryWriter, entriesOf } from '../../core/satellites/link/entries.js';
import { writeChange } from '../../core/satellites/link/group-entries.js';
import type { CpgEngine } from '../../core/services/cpg/engine.js';
import type { StreamAddress } from '../../core/base/streams.js';
import type { SatelliteCpgEngine } from '../../core/satellites/engine/cpg-engine.js';
import { satelliteCpgPlugin } from '../../core/satellites/engine/index.js';
import type { SatellitesEngine } from '../../core/satellites/engine/index.js';
import type { ProxyHandoverOptions } from '../../core/satellites/engine/proxy-handover.js';
import type { SatelliteTable } from '../../core/satellites/engine/table.js';
import { SimulatedCluster } from '../../core/sim/cluster.js';
import { MessageView } from '../../core/base/message-view.js';
import { SatelliteCluster, TIMES } from './cluster.js';
import { Member } from './member.js';
import { RingWitness } from './ring-witness.js';
import { PORT, hostOf } from './world.js';

/** Five ring nodes, a program on node 3, and one on a satellite of node 2, in a group; `wrong`: what Corosync would not take. */
async function fiveWithASatellite(): Promise<{
  readonly cluster: SimulatedCluster;
  readonly wrong: readonly string[];
  readonly near: Member;
  readonly far: Member;
}> {
  const around = new SatelliteCluster([1, 2, 3, 4, 5]);
  const { cluster } = around;
  const wrong = witnessed(around);
  await around.formed();
  const satellite = around.satellite(1001, { parents: () => [{ host: hostOf(2), port: PORT }] });
  await cluster.run(1000);
  const near = await Member.on(cluster, 3, 1);
  await run(around, near.client.join('news'));
  const far = new Member('1001.1', satellite.program());
  await run(around, far.client.join('news'));
  return { cluster, wrong, near, far };
}

describe('satellites: process groups', () => {
  it('lets programs on satellites and ring nodes talk in one order, and see each other come and go', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    const satellite = around.satellite(1001);
    await cluster.run(1000);
    const near = await Member.on(cluster, 2, 20);
    await run(around, near.client.join('news'));
    const far = new Member('1001.1', satellite.program());
    const joined = await run(around, far.client.join('news'));
    expect(joined.members.map(({ nodeId }) => nodeId)).to.deep.equal([2, 1001]);
    for (let i = 0; i < 20; i++) {
      near.say(`near ${i}`);
      far.say(`far ${i}`);
      await cluster.run(1);
    }
    await cluster.run(1000);
    expect(far.heard).to.have.length(40);
    expect(far.heard).to.deep.equal(near.heard);
    await run(around, far.client.leave());
    await cluster.run(100);
    expect(near.changes).to.deep.equal(['+2.20 (join): 2.20', '+1001.1 (join): 2.20 1001.1', '-1001.1 (leave): 2.20']);
  });

  it('takes its satellites elsewhere when it is asked to, and nobody notices', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    const satellites = Array.from({ length: 9 }, (_, i) => around.satellite(1001 + i));
    await cluster.run(1000);
    const all = satellites.map((satellite, i) => new Member(`${1001 + i}.1`, satellite.program()));
    for (const member of all) await run(around, member.client.join('news'));
    const before = all.map(({ changes }) => changes.length);
    const counts = (): number[] =>
      [1, 2, 3].map((node) => satellites.filter(({ satellite }) => satellite.linkStatus.parent === node).length);
    const move = async (order: MoveSatellites): Promise<number> => {
      const { connect, clock } = cluster.program(1);
      const client = new SatellitesClient(await connect('satellites'), { clock });
      const moving = client.move(order);
      for (let i = 0; i < 100; i++) {
        all.forEach((member) => member.say(`${member.name} ${i}`));
        await cluster.run(5);
      }
      await cluster.run(1000);
      return moving;
    };
    const others = 9 - counts()[1]!;
    expect(await move({ to: 2 })).to.equal(others);
    expect(counts()).to.deep.equal([0, 9, 0]);
    expect(await move({})).to.equal(6);
    expect(counts()).to.deep.equal([3, 3, 3]);
    expect(await move({ from: 3 })).to.equal(3);
    expect(counts()[2]).to.equal(0);
    for (const [i, member] of all.entries()) {
      expect(member.heard).to.deep.equal(all[0]!.heard);
      expect(member.changes.slice(before[i])).to.deep.equal([]);
    }
    expect(all[0]!.heard).to.have.length(2700);
  });

  it('tells programs who is in groups that their satellite is not in', async () => {
    const around = new SatelliteCluster();
    await around.formed();
    const satellite = around.satellite(1001);
    const program = satellite.program();
    // Without a parent it asks again.
    expect(await run(around, program.members('news'))).to.deep.equal([]);
    await around.cluster.run(1000);
    for (const pid of [20, 21]) await run(around, (await Member.on(around.cluster, 2, pid)).client.join('news'));
    const other = new Member('1001.2', satellite.program());
    await run(around, other.client.join('alarms'));
    expect(await run(around, program.members('news'))).to.deep.equal([20, 21].map((pid) => ({ nodeId: 2, pid })));
    expect(await run(around, program.members('nobody'))).to.deep.equal([]);
    const groups = await run(around, program.groups());
    const near = await Member.on(around.cluster, 2, 30);
    expect(groups).to.deep.equal(await run(around, near.client.groups()));
  });

  it('lets a group have no more processes than Corosync can take while that is on the ring', async () => {
    const around = new SatelliteCluster();
    around.hasChoraleAlone = false;
    const { cluster } = around;
    await around.formed();
    const satellite = around.satellite(1001);
    await cluster.run(1000);
    const near = await Member.on(cluster, 1, 1);
    await run(around, near.client.join('news'));
    const far = Array.from({ length: 130 }, (_, i) => new Member(`1001.${i + 1}`, satellite.program()));
    const joins = far.map(({ client }) =>
      client.join('news').then(
        () => 'joined',
        (error: Error) => error.message,
      ),
    );
    const answers = await run(around, Promise.all(joins));
    expect(answers.slice(0, 127)).to.deep.equal(Array(127).fill('joined'));
    for (const answer of answers.slice(127))
      expect(answer).to.match(/group news: it has 128 processes, .*node 1, 2, 3/);
    expect(await run(around, near.client.members('news'))).to.have.length(128);
    // Who was refused has left no trace, and one who leaves makes room.
    await run(around, far[0]!.client.leave());
    await cluster.run(100);
    const next = new Member('1001.131', satellite.program());
    await run(around, next.client.join('news'));
    next.say('here');
    await cluster.run(500);
    expect(near.heard).to.deep.equal(['"here" of 1001.131']);
    expect(near.changes.filter((line) => line.startsWith('-'))).to.have.length(1);
    expect(satellite.cpg.outgoing.isSettled).to.equal(true);
  });

  it('leaves out a message that is too long for the ring, and goes on with what follows', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    const satellite = around.satellite(1001);
    await cluster.run(1000);
    const far = new Member('1001.1', satellite.program());
    await run(around, far.client.join('news'));
    // No program can: its daemon would not take it.
    const body = new Uint8Array(1_113_000);
    const view = new DataView(body.buffer);
    view.setUint32(0, 4, true);
    view.setUint32(136, body.length + 16 - Size.MCAST, true);
    satellite.cpg.outgoing.send(RingFn.MCAST, [body], false);
    await cluster.run(100);
    far.say('still here');
    await cluster.run(500);
    expect(far.heard).to.deep.equal(['"still here" of 1001.1']);
  });

  it('has nothing to do with the ring that a satellite has for itself, whenever that forms again', async () => {
    const alone = new SimulatedCluster({ nodes: [1001], plugins: () => [satelliteCpgPlugin()] });
    alone.start();
    await alone.formed(1001);
    const cpg = alone.node(1001).host.service('cpg')!.engine as SatelliteCpgEngine;
    const sent: number[] = [];
    cpg.outgoing.open(0, 1, ({ bytes }) => {
      for (const { fn } of entriesOf(MessageView.over(bytes), 0)) sent.push(fn);
    });
    const member = await Member.on(alone, 1001, 7);
    void member.client.join('news');
    await alone.run(10);
    const joined = [1, 1001].map((nodeId) => ({ nodeId, pid: 7, reason: Reason.JOIN }));
    const change = new EntryWriter().add(EntryType.CHANGE, (body) =>
      writeChange(body, new TextEncoder().encode('news'), { joined, left: [] }),
    );
    for (const entry of entriesOf(MessageView.over(change.bytes), 0)) cpg.apply(entry);
    alone.node(1001).reform();
    await alone.run(1000);
    await alone.formed(1001);
    expect(sent).to.deep.equal([RingFn.PROCJOIN]);
    expect(member.changes).to.deep.equal(['+1.7 (join) +1001.7 (join): 1.7 1001.7']);
  });

  it('has each message said once, also when a parent stalled that has not heard of it', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    const satellite = around.satellite(1001);
    await cluster.run(1000);
    const far = new Member('1001.1', satellite.program());
    await run(around, far.client.join('news'));
    const { parent } = satellite.satellite.linkStatus;
    const others = [1, 2, 3].filter((nodeId) => nodeId !== parent);
    const near = await Member.on(cluster, others[0]!, 1);
    await run(around, near.client.join('news'));
    // Corosync's nodes have no such judgement: they take whatever is said.
    const outside = (cluster.node(others[0]!).host.service('cpg')!.engine as CpgEngine)['outside']!;
    const judged: boolean[] = [];
    const accepts = outside.accepts.bind(outside);
    outside.accepts = (...message) => {
      const isNew = accepts(...message);
      judged.push(isNew);
      return isNew;
    };
    const node = cluster['simulated'](parent);
    const wires = [hostOf(1001), hostOf(parent)] as const;
    for (let i = 0; i < 80; i++) {
      if (i === 10) node.pause();
      // Some still reach it, and wait there for the token.
      if (i === 13)
        for (const host of wires)
          cluster.streams.cut(
            host,
            wires.find((other) => other !== host)!,
          );
      far.say(`${i} ${'.'.repeat(20_000)}`);
      await cluster.run(100);
    }
    for (const host of wires)
      cluster.streams.mend(
        host,
        wires.find((other) => other !== host)!,
      );
    expect(satellite.satellite.linkStatus.parent).not.to.equal(parent);
    node.resume(false);
    await cluster.formed(1, 2, 3);
    await cluster.run(2000);
    expect(near.heard).to.have.length(80);
    expect(judged).to.deep.equal(Array(80).fill(true));
  });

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

  it('takes back what it has said of a message when the ring loses quorum, so that Corosync hears what comes next', async () => {
    const { cluster, wrong, near, far } = await fiveWithASatellite();
    for (let i = 0; i < 10; i++) far.say(`${i} ${'.'.repeat(50_000)}`);
    await cluster.run(3);
    cluster.partition([1, 4, 5], [2, 3]);
    await cluster.run(10_000);
    expect(near.changes.at(-1)).to.equal('-1001.1 (node down): 3.1');
    expect(wrong).to.deep.equal([]);
  });

  it('has Corosync hear all that waits for a ring to which nodes come that know the half of a message', async () => {
    const { cluster, wrong, near, far } = await fiveWithASatellite();
    for (let i = 0; i < 4; i++) far.say(`${i} ${'.'.repeat(50_000)}`);
    await cluster.run(3);
    cluster.partition([1, 2, 3], [4, 5]);
    await cluster.run(4000);
    far.say('all is well');
    await cluster.run(100);
    cluster.partition();
    await cluster.until(() => cluster.node(2).state !== 'operational', 'a ring with all');
    for (let i = 4; i < 8; i++) far.say(`${i}`);
    await cluster.run(3000);
    expect(near.heard).to.have.length(9);
    expect(wrong).to.deep.equal([]);
  });

  it('lets a parent go on that others took for lost while they were cut off', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    const wrong = witnessed(around);
    await around.formed();
    const satellite = around.satellite(1001, { parents: () => [{ host: hostOf(2), port: PORT }] });
    await cluster.run(1000);
    const far = new Member('1001.1', satellite.program());
    await run(around, far.client.join('news'));
    for (let i = 0; i < 60; i++) far.say(`${i} ${'.'.repeat(4000)}`);
    await cluster.run(1);
    // Said alone, and out only when all are one ring again.
    const { handover, state } = cluster.node(3).host.service('satellites')!.engine as unknown as ProxyInternals;
    handover.options.reportLost(state.proxies.get(1001)!);
    await cluster.run(3000);
    expect(far.heard).to.have.length(60);
    expect(wrong).to.deep.equal([]);
  });

  it('is rid of what ran on a satellite before it was started again, also if the ring changes before it has said so', async () => {
    const around = new SatelliteCluster();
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
    around.satellite(1001, { parents });
    // Its parent learns that with the ring's order, and says something with the next token.
    while (around.tableOf(2)[0]!.run === before) await cluster.run(0.01);
    cluster.partition();
    cluster.node(2).reform();
    await cluster.formed(1, 2, 3);
    await cluster.run(1000);
    expect(near.changes.at(-1)).to.equal('-1001.1 (node down): 1.1');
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

  it('has programs begin again if those who wait for their satellite have heard less of it than others, so that nothing is said twice', async () => {
    const around = new SatelliteCluster([1, 2, 3, 4, 5]);
    const { cluster } = around;
    const { streams } = cluster;
    const wrong = witnessed(around);
    await around.formed();
    const far = hostOf(1001);
    for (const nodeId of [1, 3, 4, 5]) streams.cut(far, hostOf(nodeId));
    const satellite = around.satellite(1001);
    await cluster.run(2000);
    const near = await Member.on(cluster, 3, 1);
    await run(around, near.client.join('news'));
    const member = new Member('1001.1', satellite.program());
    await run(around, member.client.join('news'));
    await cluster.run(1000);
    cluster.partition([1, 2, 3, 4], [5]);
    // It does not hear that this has been said.
    streams.cut(hostOf(2), far);
    member.say('heard by most');
    await cluster.run(10);
    streams.cut(far, hostOf(2));
    await cluster.until(() => near.changes.at(-1) === '-1001.1 (node down): 3.1', 'the end of the satellite');
    cluster.partition();
    await cluster.formed(1, 2, 3, 4, 5);
    streams.mend(far, hostOf(5));
    await cluster.run(5000);
    expect(satellite.satellite.linkStatus.parent).to.equal(5);
    expect(near.heard).to.deep.equal(['"heard by most" of 1001.1']);
    expect(member.ended).to.match(/the cluster had declared this satellite gone/);
    expect(near.changes.at(-1)).to.match(/: 3\.1$/);
    expect(wrong).to.deep.equal([]);
  });

  it('goes on at no parent that was elsewhere when the satellite was heard last, if another one was there', async () => {
    const around = new SatelliteCluster([1, 2, 3, 4, 5]);
    const { cluster } = around;
    const { streams } = cluster;
    await around.formed();
    const far = hostOf(1001);
    for (const nodeId of [1, 3, 4, 5]) streams.cut(far, hostOf(nodeId));
    const parents = (): StreamAddress[] => [2, 5, 3].map((nodeId) => ({ host: hostOf(nodeId), port: PORT }));
    const satellite = around.satellite(1001, { parents, prefers: () => true });
    await cluster.run(3000);
    const member = new Member('1001.1', satellite.program());
    await run(around, member.client.join('news'));
    await cluster.run(1000);
    cluster.partition([1, 2, 3, 4], [5]);
    // It does not hear that this has been said.
    streams.cut(hostOf(2), far);
    member.say('heard by most');
    await cluster.run(3000);
    streams.cut(far, hostOf(2));
    cluster.partition();
    await cluster.formed(1, 2, 3, 4, 5);
    for (const nodeId of [3, 5]) streams.mend(far, hostOf(nodeId));
    await cluster.run(5000);
    expect(satellite.satellite.linkStatus.parent).to.equal(3);
    expect(member.heard).to.deep.equal(['"heard by most" of 1001.1']);
    expect(member.ended).to.equal(undefined);
  });

  it('has them begin again also if their satellite comes to a parent that had given it up', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    const { streams } = cluster;
    await around.formed();
    const far = hostOf(1001);
    for (const nodeId of [1, 3]) streams.cut(far, hostOf(nodeId));
    const satellite = around.satellite(1001);
    await cluster.run(2000);
    const near = await Member.on(cluster, 1, 1);
    await run(around, near.client.join('news'));
    const member = new Member('1001.1', satellite.program());
    await run(around, member.client.join('news'));
    await cluster.run(1000);
    cluster.partition([1, 2], [3]);
    streams.cut(far, hostOf(2));
    streams.cut(hostOf(2), far);
    await cluster.until(() => near.changes.at(-1) === '-1001.1 (node down): 1.1', 'the end of the satellite');
    cluster.partition();
    await cluster.formed(1, 2, 3);
    streams.mend(far, hostOf(1));
    await cluster.run(5000);
    expect(satellite.satellite.linkStatus.parent).to.equal(1);
    expect(member.ended).to.match(/the cluster had declared this satellite gone/);
    expect(near.changes.at(-1)).to.match(/: 1\.1$/);
  });

  it('has them begin again also if their satellite is at a parent by then that has heard less', async () => {
    const around = new SatelliteCluster([1, 2, 3, 4, 5]);
    const { cluster } = around;
    const { streams } = cluster;
    const wrong = witnessed(around);
    await around.formed();
    const far = hostOf(1001);
    for (const nodeId of [1, 3, 4, 5]) streams.cut(far, hostOf(nodeId));
    const satellite = around.satellite(1001);
    await cluster.run(2000);
    const near = await Member.on(cluster, 1, 1);
    await run(around, near.client.join('news'));
    const member = new Member('1001.1', satellite.program());
    await run(around, member.client.join('news'));
    streams.mend(far, hostOf(3));
    let said = 0;
    const talk = async (): Promise<void> => {
      member.say(`${++said}`);
      await cluster.run(0.02);
    };
    while (said < 20) await talk();
    // When the token comes to the first two, they say more to each other than the rest hears.
    const { statistics } = cluster.node(1)['ring'];
    const { tokensReceived } = statistics;
    while (statistics.tokensReceived === tokensReceived) await talk();
    cluster.partition([1, 2], [3, 4, 5]);
    while (around.tableOf(3)[0]!.parent !== 3) await cluster.run(0.01);
    cluster.partition();
    cluster.node(3).reform();
    await cluster.formed(1, 2, 3, 4, 5);
    await cluster.run(5000);
    expect(member.ended).to.match(/the cluster had declared this satellite gone/);
    expect(new Set(near.heard).size).to.equal(near.heard.length);
    expect(wrong).to.deep.equal([]);
  });

  for (const size of [10, 100_000]) {
    it(`goes on where a parent was killed, with messages of ${size} bytes, and nobody notices`, async () => {
      const around = new SatelliteCluster();
      const { cluster } = around;
      await around.formed();
      const satellites = [1001, 1002, 1003, 1004, 1005, 1006].map((nodeId) => around.satellite(nodeId));
      await cluster.run(1000);
      const near = await Member.on(cluster, 1, 10);
      await run(around, near.client.join('news'));
      const far = satellites.map((satellite, i) => new Member(`${1001 + i}.1`, satellite.program()));
      for (const member of far) await run(around, member.client.join('news'));
      await cluster.run(500);
      const all = [near, ...far];
      const before = all.map(({ changes }) => changes.length);
      const parent = satellites.map(({ satellite }) => satellite.linkStatus.parent).find((nodeId) => nodeId !== 1)!;
      const filling = '.'.repeat(size);
      for (let i = 0; i < 30; i++) {
        for (const member of all) member.say(`${member.name} ${i} ${filling}`);
        await cluster.run(1);
        if (i === 15) cluster.crash(parent);
      }
      await cluster.run(8000);
      expect(near.heard).to.have.length(30 * all.length);
      for (const [i, member] of all.entries()) {
        expect(member.heard.length, member.name).to.equal(near.heard.length);
        expect(
          member.heard.findIndex((line, at) => line !== near.heard[at]),
          member.name,
        ).to.equal(-1);
        expect(member.changes.slice(before[i]), member.name).to.deep.equal([]);
        expect(member.ended).to.equal(undefined);
      }
      expect(satellites.map(({ satellite }) => satellite.linkStatus.parent)).not.to.include(parent);
    });
  }

  it('goes on also if the parent was started again, and another node dies before all agree on the ring', async () => {
    const around = new SatelliteCluster([1, 2, 3, 4, 5]);
    const { cluster } = around;
    await around.formed();
    const parents = (): StreamAddress[] => [{ host: hostOf(2), port: PORT }];
    const satellite = around.satellite(1001, { parents });
    await cluster.run(1000);
    const member = new Member('1001.1', satellite.program());
    await run(around, member.client.join('news'));
    expect(satellite.satellite.linkStatus.parent).to.equal(2);
    cluster.crash(2);
    cluster.start(2);
    await cluster.until(() => cluster.node(1).state === 'synchronizing', 'a ring with the new node 2');
    cluster.crash(4);
    await cluster.run(5000);
    expect(member.changes).to.deep.equal(['+1001.1 (join): 1001.1']);
  });

  it('goes on also if the parent dies while the first program of a new satellite joins', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    await cluster.run(1000);
    const satellite = around.satellite(1001);
    await cluster.until(() => satellite.satellite.linkStatus.state === 'live', 'a parent');
    await cluster.run(10);
    const member = new Member('1001.1', satellite.program());
    const joined = member.client.join('news');
    await cluster.run(1);
    cluster.crash(satellite.satellite.linkStatus.parent);
    await run(around, joined);
    member.say('still here');
    await cluster.run(1000);
    expect(member.heard).to.deep.equal(['"still here" of 1001.1']);
  });

  it('keeps a link whose beats are much shorter than usual', async () => {
    const around = new SatelliteCluster([1, 2, 3], 1, { ...TIMES, beatMs: 300 });
    await around.formed();
    const satellites = Array.from({ length: 8 }, (_, i) => around.satellite(1001 + i));
    await around.cluster.run(3000);
    expect(satellites.flatMap(({ log }) => log)).to.have.length(8);
  });

  it('is rid of a process that left while a part of the ring was cut off, also if its connection stays', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    const satellite = around.satellite(1001);
    await cluster.run(1000);
    const near = await Member.on(cluster, 3, 30);
    await run(around, near.client.join('news'));
    const far = new Member('1001.1', satellite.program());
    await run(around, far.client.join('news'));
    cluster.partition([1, 2], [3]);
    await cluster.run(4000);
    await run(around, far.client.leave());
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await cluster.run(1000);
    expect(near.changes.at(-1)).to.match(/: 3\.30$/);
  });

  it('delivers messages after a move if the old parent released its link only in a ring of its own', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    const [host, oldParent, newParent] = [hostOf(1001), hostOf(3), hostOf(1)];
    cluster.streams.cut(host, newParent);
    const parents = (): StreamAddress[] => [oldParent, newParent].map((parent) => ({ host: parent, port: PORT }));
    const satellite = around.satellite(1001, { parents });
    await cluster.run(3000);
    const far = new Member('1001.1', satellite.program());
    const near = await Member.on(cluster, 2, 2);
    for (const { client } of [far, near]) await run(around, client.join('news'));

    cluster.streams.mend(host, newParent);
    cluster.streams.cut(host, oldParent);
    // Small steps, so that node 3 has queued its release but not yet sent it.
    const deadline = cluster.now + 10_000;
    while (around.tableOf(3)[0]!.parent !== 1 && cluster.now < deadline) await cluster.run(0.05);
    const { link } = around.tableOf(3)[0]!;
    // The majority must not form a ring without node 3: it would then release the link itself.
    const majority = [1, 2].map((nodeId) => cluster['simulated'](nodeId));
    for (const node of majority) node.pause();
    cluster.partition([1, 2], [3]);
    await cluster.formed(3);
    await cluster.run(10);
    cluster.partition();
    for (const node of majority) node.resume(false);
    await cluster.formed(1, 2, 3);

    far.say('after the merge');
    await cluster.run(100);
    expect(near.heard).to.deep.equal(['"after the merge" of 1001.1']);
    // A newer link would have caused another release.
    expect(around.tableOf(1)[0]).to.include({ parent: 1, link });
  });

  it('shows a sender leave and join to members that have missed its messages in a partition, and to no others', async () => {
    const around = new SatelliteCluster();
    const { cluster } = around;
    await around.formed();
    const satellite = around.satellite(1001, { parents: () => [{ host: hostOf(2), port: PORT }] });
    await cluster.run(1000);
    const far = new Member('1001.1', satellite.program());
    const [near, cutOff] = [await Member.on(cluster, 1, 1), await Member.on(cluster, 3, 3)];
    for (const { client } of [far, near, cutOff]) await run(around, client.join('news'));
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    far.say('missed');
    await cluster.run(100);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    far.say('got');
    await cluster.run(500);
    expect(cutOff.story.slice(-3)).to.deep.equal([
      '-1001.1 (node down): 1.1 3.3',
      '+1001.1 (node up): 1.1 3.3 1001.1',
      '"got" of 1001.1',
    ]);
    for (const { heard, changes } of [near, far]) {
      expect(heard).to.have.length(2);
      expect(changes.join()).not.to.contain('-1001.1');
    }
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

  it('disconnects a program that the ring has removed from its group', async () => {
    const { cluster, near, far } = await fiveWithASatellite();
    const engine = cluster.node(2).host.service('satellites')!.engine as SatellitesEngine;
    engine['groups'].removeProcesses(1001);
    await cluster.run(500);
    expect(near.changes.at(-1)).to.equal('-1001.1 (node down): 3.1');
    expect(far.ended).to.match(/removed from group news/);
  });

  it('takes programs to the quorate part of the ring, where they begin again if their history is not known', async () => {
    const around = new SatelliteCluster([1, 2, 3, 4, 5]);
    const { cluster } = around;
    await around.formed();
    const far = hostOf(1001);
    const others = [3, 4, 5].map(hostOf);
    for (const host of others) cluster.streams.cut(far, host);
    const satellite = around.satellite(1001);
    await cluster.run(2000);
    const member = new Member('1001.1', satellite.program());
    await run(around, member.client.join('news'));
    cluster.partition([1, 2], [3, 4, 5]);
    await cluster.run(10_000);
    expect(satellite.satellite.quorate).to.equal(false);
    for (const host of others) cluster.streams.mend(far, host);
    await cluster.run(15_000);
    expect(satellite.satellite.quorate).to.equal(true);
    expect(member.ended).to.match(/has continued without this satellite/);
  });
});

/** Of a ring node's engine: how it says that another is gone, which spoke for satellites. */
interface ProxyInternals {
  readonly handover: { readonly options: Pick<ProxyHandoverOptions, 'reportLost'> };
  readonly state: Pick<SatelliteTable, 'proxies'>;
}

/** What is wrong with what ring nodes receive. */
function witnessed({ cluster, nodes }: SatelliteCluster): readonly string[] {
  const wrong: string[] = [];
  const witness = new RingWitness(
    (nodeId) => nodeId > 1000,
    (_property, text) => wrong.push(text),
  );
  cluster.start();
  for (const nodeId of nodes) witness.watch(cluster.node(nodeId));
  return wrong;
}

/** Awaits something in virtual time. */
async function run<T>({ cluster }: SatelliteCluster, promise: Promise<T>): Promise<T> {
  let isOver = false;
  const end = (): void => {
    isOver = true;
  };
  promise.then(end, end);
  for (let i = 0; i < 1000 && !isOver; i++) await cluster.run(10);
  if (!isOver) throw new Error(`nothing has come of it after 10 s: ${JSON.stringify([...cluster.node(1).members])}`);
  return promise;
}
