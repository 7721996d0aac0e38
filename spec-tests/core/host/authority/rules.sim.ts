import { expect } from 'chai';
import amfPlugin from '../../../../plugins/amf/index.js';
import { ManagerCluster, service } from '../../../plugins/rgmanager/cluster.js';
import type { QuorumDevice } from './quorum-device.js';
import { RuleCluster, type RuleClusterOptions } from './rule-cluster.js';

const TIE_BREAKER = { auto_tie_breaker: 1 };
const LAST_MAN = { last_man_standing: 1, last_man_standing_window: 1000 };
const LMS = { size: 2, device: 'lms', quorum: { wait_for_all: 1 } } as const;

describe('the guarantees of each quorum rule', () => {
  let cluster: RuleCluster;

  /** Every scenario also has to keep the properties, and to recover. */
  function scenario(title: string, options: RuleClusterOptions, faults: () => Promise<void>): void {
    it(title, async () => {
      cluster = new RuleCluster(options);
      try {
        await cluster.recover();
        await faults();
        await cluster.recover();
      } finally {
        cluster.simulated.close();
        expect(cluster.violations).to.deep.equal([]);
      }
    });
  }

  function powerOff(...nodes: number[]): void {
    cluster.split(nodes, nodes);
    cluster.crash(...nodes);
  }

  async function waits(node: number, absent: string): Promise<void> {
    await cluster.simulated.run(15_000);
    const { engine } = cluster.simulated.node(node).host.service('amf')!;
    expect(cluster.durability(node).status.text).to.match(new RegExp(`^waiting for ${absent}[,;] `));
    expect(amfPlugin.monitoring!.status!(engine as never)?.warnings?.join()).to.include(`waiting for ${absent}`);
    expect([cluster.holder, ...cluster.active]).not.to.include(node);
  }

  const starts = (node: number): number => cluster.machines.get(node)!.programs.length;

  for (const device of ['ffsplit', 'disk'] as const) {
    scenario(
      `${device}: either of two nodes goes on by itself, and keeps what it has`,
      { size: 2, device },
      async () => {
        for (const survivor of [1, 1, 2, 2]) {
          const kept = cluster.holder === survivor ? cluster.holds.at(-1) : undefined;
          const before = starts(survivor);
          powerOff(3 - survivor);
          await cluster.serves([survivor]);
          if (kept !== undefined) expect(kept.signal.aborted).to.equal(false);
          expect(starts(survivor)).to.equal(before);
          await cluster.recover();
        }
      },
    );

    scenario(`${device}: the only voter serves again after a restart`, { size: 2, device }, async () => {
      for (const node of [1, 2]) {
        cluster.crash(node);
        cluster.start(2);
        await cluster.serves([2]);
      }
    });
  }

  for (const options of [{ size: 2, device: 'ffsplit' }, LMS, { size: 2, device: 'disk' }] as const) {
    scenario(`${options.device}: a node waits if the other may have had the vote`, options, async () => {
      // Node 1 becomes the disk's master.
      await cluster.shutDown(2);
      await cluster.serves([1]);
      await cluster.recover();
      cluster.split([2], [2]);
      await cluster.simulated.run(100);
      await cluster.serves([1]);
      cluster.crash(1);
      cluster.split([]);
      await waits(2, 'node 1');
      const cause =
        options === LMS ? 'the tie breaker, node 1, is absent' : "not had the quorum device's vote throughout";
      expect(cluster.durability(2).status.text).to.include(cause);
    });

    scenario(`${options.device}: either of two nodes can be shut down, or have a full disk`, options, async () => {
      for (const node of [1, 2]) {
        await cluster.shutDown(node);
        await cluster.serves([3 - node]);
        await cluster.recover();
        cluster.simulated.disk(node).trouble = 'full';
        await cluster.simulated.run(3000);
        await cluster.serves([1, 2]);
        cluster.simulated.disk(node).trouble = undefined;
        await cluster.simulated.until(() => cluster.durability(node).status.counts, 'the disk');
      }
    });
  }

  scenario(
    'ffsplit: a node waits if its device may have ignored a refusal',
    { size: 2, device: 'ffsplit' },
    async () => {
      await cluster.hideRefusal([2]);
      await cluster.serves([1]);
      cluster.crash(1);
      await waits(2, 'node 1');
      (cluster.device as QuorumDevice).heuristicsMs.clear();
    },
  );

  it('ffsplit: the device exits if a node has not exactly one vote', async () => {
    const { simulated, device } = (cluster = new RuleCluster({ size: 2, device: 'ffsplit', votes: [0, 1] }));
    cluster.start(1, 2);
    await simulated.run(2000).finally(() => simulated.close());
    expect((device as QuorumDevice).exits).to.include('corosync-qdevice exits on node 1: node 1 has 0 votes');
  });

  scenario(
    'lms: only the tie breaker node goes on alone',
    { ...LMS, quorum: { 'device.net.tie_breaker': '2' } },
    async () => {
      powerOff(1);
      await cluster.serves([2]);
      await cluster.recover();
      powerOff(2);
      await waits(1, 'node 2');
      cluster.durability(1).acceptLoss(() => undefined);
      await cluster.serves([1]);
    },
  );

  for (const [name, half] of [
    ['lowest', [1, 3]],
    ['highest', [2, 4]],
    ['3 1', [2, 3]],
  ] as const) {
    const quorum = { ...TIE_BREAKER, auto_tie_breaker_node: name };
    scenario(`auto_tie_breaker: the half with the node "${name}" goes on`, { size: 4, quorum }, async () => {
      cluster.split(half);
      await cluster.serves(half);
    });
  }

  scenario(
    'auto_tie_breaker: votes count, not nodes',
    { size: 4, votes: [3, 1, 1, 1], quorum: TIE_BREAKER },
    async () => {
      cluster.split([1]);
      await cluster.serves([1]);
    },
  );

  scenario(
    'lms: the last node goes on if the others stop together, and keeps its lock when one returns',
    { size: 3, device: 'lms' },
    async () => {
      await cluster.shutDown(1, 2);
      await cluster.serves([3]);
      const hold = cluster.holds.at(-1)!;
      cluster.split([], [2]);
      cluster.start(2);
      await cluster.simulated.formed(2, 3);
      await cluster.serves([3], 2000);
      cluster.split([]);
      await cluster.serves([2, 3]);
      expect(hold.signal.aborted).to.equal(false);
    },
  );

  for (const [options, stops, back] of [
    [{ size: 4, quorum: TIE_BREAKER }, [[4], [3], [2], [1]], [2, 3, 4]],
    [{ size: 2, quorum: { ...TIE_BREAKER, auto_tie_breaker_node: '1 2' } }, [[1], [2]], [1]],
    [{ size: 3, quorum: LAST_MAN }, [[3], [2], [1]], [2, 3]],
    [{ size: 3, device: 'lms' }, [[1, 2, 3]], [2, 3]],
    [{ size: 2, device: 'ffsplit' }, [[1, 2]], [1]],
  ] as const) {
    scenario(
      `${JSON.stringify(options)}: ${back} can restart after the stop of ${stops.join(' then ')}`,
      options,
      async () => {
        for (const nodes of stops) {
          const began = cluster.simulated.now;
          await cluster.shutDown(...nodes);
          expect(cluster.simulated.now - began).to.be.below(2000);
          await cluster.simulated.run(1000);
        }
        cluster.start(...back);
        await cluster.serves(back);
      },
    );
  }

  for (const options of [
    { size: 2, device: 'ffsplit' },
    { size: 2, quorum: { two_node: 1 }, parameters: { hostTimeoutMs: 0, detectsExits: true } },
  ] as const) {
    scenario(`${JSON.stringify(options)}: either node goes on after both disks have failed`, options, async () => {
      for (const node of [1, 2]) {
        const disks = [1, 2].map((id) => cluster.simulated.disk(id));
        for (const disk of disks) disk.trouble = 'hangs';
        await cluster.simulated.run(3000);
        cluster.crash(node);
        for (const disk of disks) disk.trouble = undefined;
        await cluster.serves([3 - node]);
        await cluster.recover();
      }
    });
  }

  const detectsExits = { hostTimeoutMs: 0, detectsExits: true };
  scenario(
    'auto_tie_breaker: a stale log that never lost quorum does not win',
    { size: 4, quorum: TIE_BREAKER, parameters: detectsExits },
    async () => {
      const { simulated } = cluster;
      cluster.split([1]);
      await cluster.serves([2, 3, 4]);
      cluster.split([4]);
      simulated.node(1).reform();
      await simulated.formed(1, 2, 3);
      await simulated.run(100);
      cluster.crash(1);
      await simulated.formed(2, 3);
      cluster.split([]);
      await simulated.formed(2, 3, 4);
    },
  );

  const leases = { hostTimeoutMs: 400 };
  scenario(
    'auto_tie_breaker: an earlier tie breaker waits',
    { size: 4, quorum: TIE_BREAKER, parameters: leases },
    async () => {
      cluster.split([1]);
      await cluster.serves([2, 3, 4]);
      cluster.split([1, 4]);
      await waits(1, 'quorum on node 4');
      await cluster.serves([2, 3]);
    },
  );

  scenario(
    'last_man_standing: the nodes that have left wait',
    { size: 5, quorum: LAST_MAN, parameters: leases },
    async () => {
      cluster.split([4, 5]);
      await cluster.simulated.run(5000);
      cluster.split([3, 4, 5]);
      await waits(3, 'nodes 1, 2');
      await cluster.serves([1, 2]);
    },
  );

  scenario(
    'last_man_standing: a majority of the voters goes on after a power loss',
    { size: 3, quorum: LAST_MAN },
    async () => {
      cluster.crash(1, 2, 3);
      cluster.start(2, 3);
      await cluster.serves([2, 3]);
    },
  );

  it('the resource manager runs a service on one of two quorate sides, without fencing', async () => {
    const options = { nodes: 4, hasFence: false, attributes: { fencing: 'no' }, quorum: TIE_BREAKER };
    const hosts = new ManagerCluster({ ...options, rm: [service('web')] });
    try {
      hosts.start(...hosts.ids);
      await hosts.reaches('web', 'started', 1);
      hosts.cluster.partition([1], [2, 3, 4]);
      await hosts.reaches('web', 'started', 2, 2);
      hosts.cluster.partition([1, 4], [2, 3]);
      await hosts.cluster.run(15_000);
      expect(hosts.duplicates).to.deep.equal([]);
      expect((await hosts.request('relocate', 'web', 1, 1)).text).to.include('waiting for quorum on node 4');
      const { actions } = hosts;
      hosts.cluster.partition();
      await hosts.settle();
      expect(hosts.actions).to.deep.equal(actions);
      expect(hosts.nodesWith('script:web')).to.deep.equal([2]);
    } finally {
      hosts.cluster.close();
    }
  });
});
