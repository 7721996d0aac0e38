import { expect } from 'chai';
import { SatellitesClient, type MoveSatellites } from '../../../../core/features/satellites/client/client.js';
import { Reason, RingFn, Size } from '../../../../core/services/cpg/protocol.js';
import { EntryType, EntryWriter, entriesOf } from '../../../../core/features/satellites/link/entries.js';
import { writeChange } from '../../../../core/features/satellites/link/group-entries.js';
import type { SatelliteCpgEngine } from '../../../../core/features/satellites/engine/cpg-engine.js';
import { satelliteCpgPlugin, type SatellitesEngine } from '../../../../core/features/satellites/engine/index.js';
import { MessageView } from '../../../../core/base/message-view.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';
import { SatelliteCluster, TIMES } from './cluster.js';
import { Member } from './member.js';
import { fiveWithASatellite, run } from './group-setup.js';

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
    const alone = new MinimalCluster({ nodes: [1001], plugins: () => [satelliteCpgPlugin()] });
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

  it('keeps a link whose beats are much shorter than usual', async () => {
    const around = new SatelliteCluster([1, 2, 3], 1, { ...TIMES, beatMs: 300 });
    await around.formed();
    const satellites = Array.from({ length: 8 }, (_, i) => around.satellite(1001 + i));
    await around.cluster.run(3000);
    expect(satellites.flatMap(({ log }) => log)).to.have.length(8);
  });

  it('disconnects a program that the ring has removed from its group', async () => {
    const { cluster, near, far } = await fiveWithASatellite();
    const engine = cluster.node(2).host.service('satellites')!.engine as SatellitesEngine;
    engine['groups'].removeProcesses(1001);
    await cluster.run(500);
    expect(near.changes.at(-1)).to.equal('-1001.1 (node down): 3.1');
    expect(far.ended).to.match(/removed from group news/);
  });
});
