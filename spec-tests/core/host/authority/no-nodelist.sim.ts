import { expect } from 'chai';
import type { Plugin } from 'chorale/sdk';
import { JOURNAL, journalPlugin } from '../../replication/durable/journal.js';
import { openaisConfOf } from '../../../system/whole/configuration.js';
import { WatchedCluster, fileOf } from './pair-cluster.js';

describe('the authority of a pair without a nodelist', () => {
  let cluster: WatchedCluster;
  let plugins: Plugin[];

  beforeEach(async () => {
    plugins = [];
    cluster = await WatchedCluster.create(fileOf(2), { plugins: () => plugins });
    for (const node of [1, 2]) {
      const file = openaisConfOf({ rule: 'no_provider', size: 2 }, node);
      cluster.simulated.machine(node).configuration = file.replace('10.0.0.', '192.0.2.');
    }
    await cluster.heal();
    expect(await cluster.write(1)).to.equal(true);
  });
  afterEach(() => cluster.simulated.close());

  it('makes the lower id wait after a restart, however many rounds it has gone on alone', async () => {
    const { simulated } = cluster;
    simulated.partition([1], [2]);
    await cluster.run(5000);
    expect(cluster.deciding).to.deep.equal([1]);
    simulated.node(1).host.restart('evt');
    await cluster.run(1000);
    simulated.powerOff(1);
    cluster.authority(2).acknowledge(1);
    await simulated.start(1);
    await cluster.run(5000);
    expect(cluster.deciding).to.deep.equal([2]);
  });

  it('lets only the half that may act begin the state of a new service', async () => {
    const { simulated } = cluster;
    const serving = (): number[] =>
      [1, 2].filter((node) => simulated.node(node).host.service(JOURNAL.name)!.durability!.status.state === 'serving');
    await simulated.leave(2);
    await simulated.leave(1);
    plugins = [journalPlugin()];
    simulated.partition([1], [2]);
    await simulated.start();
    await cluster.run(5000);
    expect(serving()).to.deep.equal([1]);
    await cluster.heal();
    expect(serving()).to.deep.equal([1, 2]);
  });
});

describe('an emptied node without a nodelist', () => {
  it('waits for a ring that has yet to notice its crash', async () => {
    const cluster = await WatchedCluster.create(fileOf(3));
    const { simulated } = cluster;
    try {
      for (const node of [1, 2, 3]) {
        const file = openaisConfOf({ rule: 'no_provider', size: 3 }, node).replace('10.0.0.', '192.0.2.');
        simulated.machine(node).configuration = file.replace('totem {', '$&\ntoken: 10000');
      }
      await simulated.start();
      await simulated.run(25_000);
      expect(await cluster.write(1)).to.equal(true);
      simulated.powerOff(3);
      simulated.disk(3).clear();
      await simulated.run(500);
      await simulated.start(3);
      expect(await cluster.write(3, 6000)).to.equal(false);
      await simulated.run(20_000);
      expect([await cluster.write(1), await cluster.write(3)]).to.deep.equal([true, true]);
    } finally {
      simulated.close();
    }
  });
});
