import { expect } from 'chai';
import { DiskState, readNodeBlock, type NodeBlock } from '../../../../plugins/cman/qdisk/layout-status.js';
import { DiskCluster, type ClusterOptions } from './simulated-cluster.js';

describe('qdisk: keepers on one disk', () => {
  let cluster: DiskCluster;
  const begin = async (options: ClusterOptions): Promise<DiskCluster> => {
    cluster = new DiskCluster(options);
    await cluster.start();
    return cluster;
  };
  const blockOf = (node: number): NodeBlock => readNodeBlock(cluster.disk.sectors[node - 1]!, node) as NodeBlock;
  const logOf = (node: number): string => cluster.node(node).log.join('\n');
  /** How long something is so, in milliseconds. */
  const timeUntil = async (isSo: () => boolean, mostMs = 60_000): Promise<number> => {
    const { scheduler } = cluster;
    const began = scheduler.now;
    while (!isSo() && scheduler.now < began + mostMs) await cluster.run(10);
    return scheduler.now - began;
  };

  /** For how much of a time there are two masters with votes. */
  const timeOfTwoMasters = async (milliseconds: number): Promise<number> => {
    let sum = 0;
    let since = cluster.scheduler.now;
    await cluster.run(milliseconds, () => {
      const { now } = cluster.scheduler;
      if (cluster.nodes.filter(({ isMaster, diskVotes }) => isMaster && diskVotes > 0).length > 1) sum += now - since;
      since = now;
    });
    return sum;
  };

  it('have the lowest node as master, which lets all that it sees on the ring and on the disk count the votes', async () => {
    await begin({ nodes: 3 });
    expect(cluster.masters).to.deep.equal([1]);
    expect(cluster.counting).to.deep.equal([1, 2, 3]);
    expect(cluster.node(2).report).to.deep.include({ state: DiskState.RUNNING, master: 1, quorate: [1, 2, 3] });
  });

  it('go on without a master that dies: the votes count until there is another one, which evicts it', async () => {
    await begin({ nodes: 3 });
    cluster.node(1).crash();
    const taken = await timeUntil(() => cluster.masters.length > 0);
    expect(taken).to.be.within(7000, 10_000);
    await cluster.run(3000, () => expect(cluster.counting).to.deep.equal([2, 3]));
    expect(cluster.masters).to.deep.equal([2]);
    expect(blockOf(1)).to.include({ state: DiskState.EVICTED, writer: 2 });
    // Back with another incarnation it is one of them again, and the master stays.
    cluster.node(1).start();
    await cluster.run(20_000);
    expect(cluster.masters).to.deep.equal([2]);
    expect(cluster.counting).to.deep.equal([1, 2, 3]);
  });

  it('keep the votes all the time when their master dies, at whatever moment, and however soon the ring notices', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      await begin({ nodes: 3, seed, ringMs: 100 });
      if (seed % 2 === 0) cluster.disk.originals.add(2);
      await cluster.run(200 * seed);
      cluster.node(1).crash();
      await cluster.run(15_000, () => {
        expect(cluster.counting, `seed ${seed}, ${cluster.scheduler.now}`).to.deep.equal([2, 3]);
      });
      expect(cluster.masters).to.deep.equal([2]);
    }
  });

  it('lose the votes before others can have them when the disk hangs, and restart when they find themselves evicted', async () => {
    await begin({ nodes: 2, pollMs: 60_000 });
    const [first] = cluster.nodes;
    first!.path.trouble = 'hangs';
    expect(await timeUntil(() => !cluster.counting.includes(1))).to.be.within(3000, 4100);
    expect(cluster.masters).to.deep.equal([1]);
    await timeUntil(() => cluster.masters.includes(2));
    expect(first!.restarts).to.deep.equal([]);
    // The ring sees it still, so the master has it killed.
    await timeUntil(() => first!.restarts.length > 0);
    expect(first!.restarts).to.deep.equal(['killed by node 2']);
  });

  it('do not kill a node that has rebooted before its eviction', async () => {
    await begin({ nodes: 2 });
    const first = cluster.node(1);
    first.crash();
    await cluster.run(4000);
    first.startDaemon();
    expect(await timeUntil(() => blockOf(1).state === DiskState.EVICTED)).to.be.below(10_000);
    await cluster.run(1000);
    await cluster.start(1);
    expect([first.restarts, cluster.counting]).to.deep.equal([[], [1, 2]]);
  });

  it('restart at their own eviction notice where cman may not kill', async () => {
    await begin({ nodes: 2, rules: { allowKill: false } });
    const [first] = cluster.nodes;
    first!.path.trouble = 'hangs';
    await cluster.run(20_000);
    expect(first!.restarts).to.deep.equal([]);
    first!.path.trouble = undefined;
    await cluster.run(3000);
    expect(first!.restarts).to.deep.equal(['node 2 has evicted this node']);
    expect(cluster.masters).to.deep.equal([2]);
  });

  it('restart at their own eviction notice although their daemon is gone', async () => {
    await begin({ nodes: 2, rules: { allowKill: false } });
    const [first] = cluster.nodes;
    first!.path.trouble = 'hangs';
    await cluster.run(20_000);
    first!.cman.nodes = () => Promise.reject(new Error('the connection has ended'));
    first!.path.trouble = undefined;
    await cluster.run(3000);
    expect(first!.restarts).to.deep.equal(['node 2 has evicted this node']);
    expect(blockOf(1).state).to.equal(DiskState.EVICTED);
  });

  it('have the side of a cut ring that has the master keep the votes, and the other lose them', async () => {
    await begin({ nodes: 4 });
    cluster.partition([1, 2], [3, 4]);
    await timeUntil(() => cluster.counting.length < 4);
    expect(await timeUntil(() => cluster.counting.length === 2)).to.be.below(2000);
    expect(cluster.counting).to.deep.equal([1, 2]);
    cluster.partition([1, 2, 3, 4]);
    await cluster.run(5000);
    expect(cluster.counting).to.deep.equal([1, 2, 3, 4]);
  });

  it('take no part with too low a score, and restart if they are to', async () => {
    await begin({ nodes: 2, rules: { reboot: false } });
    const [first] = cluster.nodes;
    first!.score = { score: 1, max: 2 };
    expect(await timeUntil(() => !cluster.counting.includes(1))).to.be.below(1100);
    await cluster.run(12_000);
    expect(cluster.masters).to.deep.equal([2]);
    expect(blockOf(1).state).to.equal(DiskState.NONE);
    first!.score = { score: 2, max: 2 };
    await cluster.run(10_000);
    expect(cluster.counting).to.deep.equal([1, 2]);
    expect(cluster.masters).to.deep.equal([2]);

    await begin({ nodes: 1 });
    cluster.node(1).score = { score: 0, max: 1 };
    await cluster.run(1100);
    expect(cluster.node(1).restarts).to.deep.equal(['score 0 of 1 is not enough: 1 needed']);
  });

  it('with "master wins" give the votes to the master alone, and have another one before it leaves', async () => {
    await begin({ nodes: 2, rules: { masterWins: true } });
    expect(cluster.counting).to.deep.equal([1]);
    const [first] = cluster.nodes;
    first!.stop();
    await timeUntil(() => blockOf(1).state === DiskState.EXITING);
    expect(cluster.counting).to.deep.equal([]);
    await timeUntil(() => first!.ending !== undefined);
    expect(first!.ending).to.equal('stopped');
    expect(cluster.masters).to.include(2);
    await cluster.run(2000);
    expect(cluster.counting).to.deep.equal([2]);
  });

  it('do nothing more after a master has handed over', async () => {
    await begin({ nodes: 2, rules: { masterWins: true, ioTimeout: true } });
    const [first] = cluster.nodes;
    first!.stop();
    await timeUntil(() => first!.ending !== undefined);
    await cluster.run(30_000);
    expect(first!.restarts).to.deep.equal([]);
    expect(logOf(1)).to.not.contain('has not been read');
  });

  it('leave in good order: no votes, no device, nobody evicts them', async () => {
    await begin({ nodes: 2 });
    const [first] = cluster.nodes;
    first!.stop();
    expect(await timeUntil(() => first!.ending !== undefined)).to.be.below(200);
    expect(first!.cman.device).to.equal(undefined);
    expect(blockOf(1).state).to.equal(DiskState.NONE);
    await cluster.run(30_000);
    expect(first!.restarts).to.deep.equal([]);
    expect(cluster.masters).to.include(2);
    expect(logOf(2)).to.not.contain('evicting');
  });

  it('end within their time although the disk hangs', async () => {
    await begin({ nodes: 1 });
    const [only] = cluster.nodes;
    only!.path.trouble = 'hangs';
    await cluster.run(1500);
    only!.stop();
    expect(await timeUntil(() => only!.ending !== undefined)).to.be.below(4100);
    expect(cluster.counting).to.deep.equal([]);
    expect(logOf(1)).to.contain('disk I/O hangs');
  });

  it('give a node more time that says that the disk hangs', async () => {
    await begin({ nodes: 3 });
    const [, second] = cluster.nodes;
    second!.path.trouble = 'hangs';
    await cluster.run(5500);
    expect(logOf(1)).to.contain('the disk does not answer node 2');
    expect(cluster.counting).to.deep.equal([1, 3]);
    second!.path.trouble = undefined;
    await cluster.run(5000);
    expect(second!.restarts).to.deep.equal([]);
    expect(cluster.counting).to.deep.equal([1, 2, 3]);
  });

  it('are evicted again when they go on after all, and do not write for longer than a look', async () => {
    await begin({ nodes: 3, rules: { allowKill: false } });
    const [, second] = cluster.nodes;
    second!.freeze();
    await cluster.run(15_000);
    expect(blockOf(2).state).to.equal(DiskState.EVICTED);
    second!.thaw();
    await cluster.run(3000);
    expect(second!.restarts).to.deep.equal(['node 1 has evicted this node']);
  });

  it('are found dead when they stall: what cman counts by itself is over two looks after others can have the votes', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      await begin({ nodes: 2, seed, rules: { allowKill: false } });
      await cluster.run(200 * seed);
      cluster.node(1).freeze();
      expect(await timeOfTwoMasters(20_000), `seed ${seed}`).to.be.below(2100);
      expect(cluster.counting).to.deep.equal([2]);
    }
  });

  it('do not count votes by what a disk shows that answers with old data', async () => {
    await begin({ nodes: 2, pollMs: 60_000, rules: { allowKill: false } });
    const [, second] = cluster.nodes;
    second!.path.trouble = 'lies';
    expect(await timeUntil(() => !cluster.counting.includes(2))).to.be.within(2900, 4100);
    expect(logOf(2)).to.contain('stale data');
    second!.path.trouble = undefined;
    await cluster.run(3000);
    expect(cluster.counting).to.deep.equal([1, 2]);
  });

  it('lose the votes as soon as they see another master, also one that cannot see them', async () => {
    await begin({ nodes: 2, pollMs: 60_000 });
    const [, second] = cluster.nodes;
    second!.path.trouble = 'is blind';
    expect(await timeOfTwoMasters(30_000)).to.be.below(1100);
    expect(logOf(1)).to.contain('nodes 1 and 2 are master: node 1 stays');
    expect(cluster.node(1).restarts).to.not.deep.equal([]);
  });

  it('get over writes that reach the disk in part', async () => {
    await begin({ nodes: 3 });
    const [, second] = cluster.nodes;
    second!.path.trouble = 'tears';
    await cluster.run(2000);
    expect(logOf(1)).to.contain('the slot of node 2 was only partly written');
    second!.path.trouble = undefined;
    await cluster.run(5000);
    expect(cluster.counting).to.deep.equal([1, 2, 3]);
    expect(second!.restarts).to.deep.equal([]);
  });

  it('restart when the disk does not answer, or a look takes too long, if they are to', async () => {
    await begin({ nodes: 1, rules: { ioTimeout: true } });
    cluster.node(1).path.trouble = 'hangs';
    expect(await timeUntil(() => cluster.node(1).restarts.length > 0)).to.be.below(4100);
    expect(cluster.node(1).restarts[0]).to.match(/^the disk has not been read and written for 4 s$/);

    await begin({ nodes: 1, rules: { paranoid: true } });
    cluster.node(1).path.trouble = 'hangs';
    await cluster.run(6000);
    expect(cluster.node(1).restarts).to.deep.equal([]);
    cluster.node(1).path.trouble = undefined;
    await cluster.run(100);
    expect(cluster.node(1).restarts[0]).to.match(/^a quorum disk cycle took \d+ ms$/);
  });

  it('give up after so many looks with errors, if they are to', async () => {
    await begin({ nodes: 1, rules: { maxErrorCycles: 3 } });
    cluster.node(1).path.trouble = 'fails';
    await timeUntil(() => cluster.node(1).ending !== undefined);
    expect(cluster.node(1).ending).to.match(/3 consecutive quorum disk cycles had errors, the last: EIO/);
    expect(cluster.counting).to.deep.equal([]);
  });

  it('leave the cluster at the start if disk or score are not good, if they are to', async () => {
    cluster = new DiskCluster({ nodes: 1, rules: { stopCman: true } });
    cluster.node(1).score = { score: 0, max: 3 };
    cluster.node(1).start();
    expect(await timeUntil(() => cluster.node(1).restarts.length > 0)).to.be.below(4100);
    expect(cluster.node(1).restarts).to.deep.equal(['killed by node 1']);
    expect(logOf(1)).to.not.contain('taking part');
  });
});
