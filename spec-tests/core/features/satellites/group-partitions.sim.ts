import { expect } from 'chai';
import type { StreamAddress } from '../../../../core/base/streams.js';
import { SatelliteCluster } from './cluster.js';
import { Member } from './member.js';
import { PORT, hostOf } from './world.js';
import { run, witnessed } from './group-setup.js';

describe('satellites: process groups in a partition', () => {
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
