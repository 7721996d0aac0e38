import { expect } from 'chai';
import { SimulatedCluster } from 'chorale/testing';
import type { Fencing } from '../../../../core/base/fencing.js';
import type { QuorumView } from '../../../../core/host/contract/plugin.js';
import { pluginViews } from '../../../../core/daemon/monitoring/overview/plugin-views.js';
import type { MachineCluster } from '../../../../core/sdk/testing/configured/cluster.js';
import { ANNOUNCED, imitate } from './imitated-releases.js';

type Release = keyof typeof ANNOUNCED | 'today';

const section = (name: string, ...lines: string[]): string => [`${name} {`, ...lines, '}\n'].join('\n');

function fileOf(size: number, quorum: readonly string[], hasFencing: boolean): string {
  const ids = Array.from({ length: size }, (_, at) => at + 1);
  const nodes = ids.map((id) => section('node', `name: n${id}`, `nodeid: ${id}`, `ring0_addr: 10.0.0.${id}`));
  const methods = ids.map((id) =>
    section('node', `name: n${id}`, section('method', 'name: power', section('device', 'name: pdu', `plug: ${id}`))),
  );
  const fencing = [
    section('service', 'name: chorale/fence'),
    section('fencing', section('device', 'name: pdu', 'agent: /sbin/fence_pdu', 'vouched: yes'), ...methods),
  ];
  return [
    section('totem', 'version: 2', 'cluster_name: shop'),
    section('nodelist', ...nodes),
    section('quorum', 'provider: corosync_votequorum', ...quorum),
    ...(hasFencing ? fencing : []),
  ].join('');
}

describe('a ring with a node of a release before 0.7.0', function () {
  this.timeout(60_000);
  let cluster: MachineCluster;
  let log: string[];
  let fenced: string[];
  afterEach(() => cluster.close());

  async function create(size: number, quorum: string[] = [], hasFencing = false): Promise<void> {
    [log, fenced] = [[], []];
    const file = fileOf(size, quorum, hasFencing);
    cluster = (await SimulatedCluster.fromConfiguration(file, { log: (line) => log.push(line) })) as MachineCluster;
    for (const id of cluster.nodeIds) {
      cluster.machine(id).install('/sbin/fence_pdu', (agent) => {
        const input = agent.command.input ?? '';
        if (/action=(reboot|off)/.test(input)) fenced.push(input);
        cluster.machine(id).after(10, () => agent.exit(0));
      });
    }
  }

  async function start(releases: Readonly<Record<number, Release>>, runMs = 15_000): Promise<void> {
    for (const [id, release] of Object.entries(releases)) {
      await cluster.start(Number(id));
      if (release !== 'today') imitate(cluster.node(Number(id)), ANNOUNCED[release]);
    }
    await cluster.run(runMs);
  }

  const engineOf = <T>(node: number, name: string): T => cluster.node(node).host.service(name)!.engine as T;
  const exits = (): string[] => log.flatMap((line) => /Node \d+ exits with code \d+/.exec(line) ?? []).sort();
  const conditionsOf = (node: number): string[] =>
    pluginViews(cluster.node(node).host.services).flatMap(({ warnings }) => warnings);

  function expectServing(...nodes: number[]): void {
    for (const node of nodes) {
      const { state, members } = cluster.node(node);
      const { quorate } = engineOf<QuorumView>(node, 'quorum');
      expect([state, members, quorate], `node ${node}`).to.deep.equal(['operational', nodes, true]);
    }
  }

  for (const release of Object.keys(ANNOUNCED).filter((name) => /^0\.[^7]/.test(name)) as Release[]) {
    it(`stops a node of ${release} that returns, before a service hears of it`, async () => {
      await create(3);
      await start({ 1: 'today', 2: 'today' });
      const heard: string[] = [];
      for (const service of cluster.node(1).host.services) {
        const deliver = service.deliver.bind(service);
        service.deliver = (fn, message, sender) => {
          if (sender === 3) heard.push(service.name);
          deliver(fn, message, sender);
        };
      }
      cluster.node(1).onSynchronized(() => cluster.node(1).members.includes(3) && heard.push('synchronized'));
      cluster.partition([1, 2], [3]);
      await start({ 3: release }, 1000);
      cluster.partition([1, 2, 3]);
      await cluster.run(15_000);
      expect([exits(), heard]).to.deep.equal([['Node 3 exits with code 255'], []]);
      expectServing(1, 2);
      const advice = /node 3 \(n3\) runs a release before 0\.7\.0.*upgrade it to 0\.7\.0 first, or stop all nodes/;
      for (const prefix of ['Refused to synchronize', 'Killed by node'])
        expect(log.find((line) => line.includes(prefix))).to.match(advice);
      expect(conditionsOf(1).join()).to.include('node 3 (n3) was stopped');

      await start({ 3: 'today' });
      expectServing(1, 2, 3);
      expect(conditionsOf(1).join()).not.to.include('node 3 (n3) was stopped');
    });
  }

  for (const release of ['0.7.0', 'Corosync'] as const) {
    it(`is not one with ${release}`, async () => {
      await create(3);
      await start({ 1: 'today', 2: 'today' });
      await start({ 3: release });
      expectServing(1, 2, 3);
    });
  }

  it('stops an upgraded node that joins a serving cluster, which fences nobody', async () => {
    await create(3, [], true);
    await start({ 1: '0.6.0', 2: '0.6.0', 3: '0.6.0' });
    await cluster.leave(3);
    await start({ 3: 'today' }, 60_000);
    expect([exits(), fenced]).to.deep.equal([['Node 3 exits with code 20'], []]);
    expect(log.join('\n')).not.to.include('Failed to receive the leave message');
    expect(log.join('\n')).to.match(/node 3 \(n3\) gives way to nodes 1 \(n1\), 2.*upgrade all nodes to 0\.7\.0 first/);
    expectServing(1, 2);
  });

  it('keeps the survivor of a pair in its fence domain, and fences only for a failure', async () => {
    await create(2, ['two_node: 1'], true);
    await start({ 1: 'today', 2: 'today' });
    await cluster.leave(2);
    await start({ 2: '0.6.0' }, 60_000);
    expect([exits(), fenced]).to.deep.equal([['Node 2 exits with code 255'], []]);
    expectServing(1);
    expect(engineOf<Fencing>(1, 'fence').isExcluded).to.equal(false);
    await start({ 2: 'today' });
    cluster.powerOff(2);
    await cluster.until(() => fenced.length > 0, 'the fencing of a failed node');
  });

  it('keeps a survivor that has lost its quorum', async () => {
    await create(2);
    await start({ 1: 'today', 2: 'today' });
    cluster.crash(2);
    await start({ 2: '0.6.0' });
    expect([exits(), cluster.node(1).members]).to.deep.equal([['Node 2 exits with code 255'], [1]]);
  });

  for (const quorum of [['two_node: 1'], ['two_node: 1', 'wait_for_all: 0']]) {
    it(`stops the upgraded node of a pair whose other node serves, with ${quorum.join(' and ')}`, async () => {
      await create(2, quorum, true);
      await start({ 1: '0.6.0', 2: '0.6.0' });
      await cluster.leave(1);
      cluster.partition([1], [2]);
      await start({ 1: 'today' }, 1000);
      cluster.partition([1, 2]);
      await cluster.run(60_000);
      expect([exits(), fenced]).to.deep.equal([['Node 1 exits with code 20'], []]);
      expectServing(2);
    });
  }

  it('gives a lone quorum no weight at first, but later', async () => {
    await create(2, ['two_node: 1', 'wait_for_all: 0']);
    await start({ 1: 'today' }, 1000);
    await start({ 2: '0.6.0' });
    expect(exits()).to.deep.equal(['Node 1 exits with code 20']);
    cluster.crash(2);
    await start({ 1: 'today' });
    await start({ 2: '0.6.0' });
    expectServing(1);
  });

  it('keeps a majority of the nodelist if nobody has served', async () => {
    await create(3, ['wait_for_all: 1']);
    await start({ 1: 'today', 2: 'today' });
    await start({ 3: '0.6.0' });
    expect([exits(), cluster.node(1).members]).to.deep.equal([['Node 3 exits with code 255'], [1, 2]]);
  });

  it('keeps a new node beside one that serves without a majority', async () => {
    await create(4, ['last_man_standing: 1', 'last_man_standing_window: 1000']);
    await start({ 1: 'today', 2: 'today', 3: 'today', 4: 'today' });
    for (const node of [4, 3]) {
      await cluster.leave(node);
      await cluster.run(5000);
    }
    cluster.crash(2);
    cluster.partition([1], [2], [3]);
    await start({ 2: 'today', 3: '0.6.0' });
    cluster.partition([1, 2, 3]);
    await cluster.run(15_000);
    expect([exits(), cluster.node(2).members]).to.deep.equal([['Node 3 exits with code 255'], [1, 2]]);
  });

  describe('and one of 0.7.0', () => {
    it('stops the old node if the other two serve', async () => {
      await create(3, [], true);
      await start({ 1: 'today', 2: '0.7.0', 3: 'today' });
      await cluster.leave(3);
      await start({ 3: '0.6.0' }, 60_000);
      expect([exits(), fenced]).to.deep.equal([['Node 3 exits with code 255'], []]);
      expectServing(1, 2);
    });

    it("stops today's node if the other two serve", async () => {
      await create(3);
      await start({ 2: '0.7.0', 3: '0.6.0' });
      await start({ 1: 'today' });
      expect(exits()).to.deep.equal(['Node 1 exits with code 20']);
      expectServing(2, 3);
    });

    it("stops today's node if the other two have taken over during its pause", async () => {
      await create(3);
      await start({ 1: 'today', 2: '0.7.0' });
      cluster.pause(1);
      await start({ 3: '0.6.0' });
      cluster.resume(1);
      await cluster.run(15_000);
      expect(exits()).to.deep.equal(['Node 1 exits with code 20']);
      expectServing(2, 3);
    });
  });
});
