import { expect } from 'chai';
import type { CpgEngine } from '../../../../core/services/cpg/engine.js';
import type { StreamAddress } from '../../../../core/base/streams.js';
import type { ProxyHandoverOptions } from '../../../../core/features/satellites/engine/proxy-handover.js';
import type { SatelliteTable } from '../../../../core/features/satellites/engine/table.js';
import { SatelliteCluster } from './cluster.js';
import { Member } from './member.js';
import { PORT, hostOf } from './world.js';
import { fiveWithASatellite, run, witnessed } from './group-setup.js';

/** Of a ring node's engine: how it says that another is gone, which spoke for satellites. */
interface ProxyInternals {
  readonly handover: { readonly options: Pick<ProxyHandoverOptions, 'reportLost'> };
  readonly state: Pick<SatelliteTable, 'proxies'>;
}

describe('satellites: process groups when a parent fails', () => {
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
});
