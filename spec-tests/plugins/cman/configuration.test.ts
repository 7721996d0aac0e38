import { expect } from 'chai';
import { childrenOf, definePlugin, type ClusterConf, type PluginContext, type ServiceEngine } from 'chorale/sdk';
import { CmanCluster } from './cluster.js';
import { NodeState } from '../../../plugins/cman/index.js';
import { Fields } from '../../../plugins/cman/libcman/fields.js';
import { Command, Reason } from '../../../plugins/cman/libcman/protocol.js';
import { digestOf, documentOf } from '../../../plugins/cman/model/document-of.js';

const DOCUMENT = (attributes: object, cman: object, nodes: readonly object[]): string =>
  JSON.stringify([
    'cluster',
    { name: 'alpha', ...attributes },
    [
      ['cman', cman, []],
      ['clusternodes', {}, nodes.map((node) => ['clusternode', node, []])],
    ],
  ]);
const NODES = [1, 2, 3].map((id) => ({ name: `n${id}`, nodeid: `${id}` }));

describe('cman: its configuration', () => {
  it('comes from cluster.conf where there is one', async () => {
    const nodes = [{ ...NODES[0], votes: '3' }, NODES[1], NODES[2]] as object[];
    const document = DOCUMENT({ config_version: '7' }, { cluster_id: '5', expected_votes: '6' }, nodes);
    const cluster = await CmanCluster.formed([1, 2, 3], { 'cluster.document': document });
    const client = cluster.client(1);
    expect(await cluster.settled(client.version())).to.deep.equal({ protocol: '6.2.0', configuration: 7 });
    expect((await cluster.settled(client.cluster())).id).to.equal(5);
    const { quorum, expectedVotes, totalVotes } = await cluster.settled(client.extra());
    expect([quorum, expectedVotes, totalVotes]).to.deep.equal([4, 6, 5]);
  });

  it('is a capability for other plugins, which follows the configuration in use', async () => {
    const cluster = await CmanCluster.formed([1]);
    let conf!: ClusterConf;
    const service = { id: 51, name: 'reader' };
    const create = ({ capability }: PluginContext): ServiceEngine => {
      conf = capability<ClusterConf>('cluster-conf');
      return { ...service, priority: 10, version: 0, messages: [] };
    };
    const plugin = definePlugin({ name: 'reader', version: '1', sdk: 1, service, requires: ['cluster-conf'], create });
    cluster.simulated.node(1).host.load([{ plugin }]);
    expect(conf.read()[1]).to.deep.equal({ name: 'alpha', config_version: '1' });
    cluster.daemons.get(1)!.keys['cluster.document'] = DOCUMENT({ config_version: '7' }, {}, NODES);
    expect(conf.read()[1]).to.deep.equal({ name: 'alpha', config_version: '7' });
  });

  it('tells programs which node is theirs, and the number of the cluster, whatever file it came from', () => {
    const nodes = { 'nodelist.local_node_pos': 1, 'nodelist.node.1.name': 'n2', 'nodelist.node.1.nodeid': 2 };
    const cmanOf = (keys: Readonly<Record<string, string | number>>): unknown => {
      const all: typeof keys = { ...nodes, ...keys };
      const view = {
        get: (key: string) => all[key],
        keys: () => Object.keys(all).filter((key) => key.includes('node.')),
      };
      return childrenOf([documentOf(view)], 'cman')[0]![1];
    };
    expect(cmanOf({ 'totem.cluster_name': 'alpha' })).to.deep.equal({ cluster_id: '3169', nodename: 'n2' });
    const document = DOCUMENT({}, { cluster_id: '5', nodename: 'old' }, NODES);
    expect(cmanOf({ 'cluster.document': document })).to.deep.equal({ cluster_id: '5', nodename: 'n2' });
  });

  it('does not start with two_node for three nodes', () => {
    const cluster = new CmanCluster([1, 2, 3], { 'quorum.two_node': 1 });
    expect(() => cluster.simulated.start()).to.throw(/two_node is set, but there are 3 nodes/);
  });

  it('a node that starts with an older version may not serve until it has the newer one', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    const { simulated } = cluster;
    simulated.crash(3);
    await simulated.formed(1, 2);
    for (const id of [1, 2]) write(cluster, id, { 'totem.config_version': 2 });
    await cluster.settled(cluster.client(1).reload());
    simulated.start(3);
    await simulated.formed(1, 2, 3);
    await simulated.run(100);
    expect([1, 2, 3].map((id) => cluster.isQuorate(id))).to.deep.equal([true, true, false]);
    write(cluster, 3, { 'totem.config_version': 2 });
    await simulated.run(1100);
    expect([1, 2, 3].map((id) => cluster.isQuorate(id))).to.deep.equal([true, true, true]);
    expect(await versions(cluster)).to.deep.equal([2, 2, 2]);
  });

  it('a node that meets a still newer version while it loads one may not serve until it has that too', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    const { simulated } = cluster;
    const reloadWithout3 = async (version: number): Promise<void> => {
      simulated.partition([1, 2], [3]);
      await simulated.formed(1, 2);
      for (const id of [1, 2]) write(cluster, id, { 'totem.config_version': version });
      await cluster.settled(cluster.client(1).reload());
      simulated.partition();
      await simulated.formed(1, 2, 3);
    };
    const delayed: (() => void)[] = [];
    cluster.daemons.get(3)!.finishReload = (finish) => void delayed.push(finish);
    write(cluster, 3, { 'totem.config_version': 2 });
    await reloadWithout3(2);
    await reloadWithout3(3);
    delayed.shift()!();
    await simulated.run(100);
    expect([await versions(cluster), cluster.isQuorate(3)]).to.deep.equal([[3, 3, 2], false]);
    write(cluster, 3, { 'totem.config_version': 3 });
    await simulated.run(1100);
    delayed.shift()!();
    await simulated.run(100);
    expect([await versions(cluster), cluster.isQuorate(3)]).to.deep.equal([[3, 3, 3], true]);
  });

  it('has a digest that covers the values of known attributes only, because any other may be a secret', () => {
    const digestWith = (device: object, cman: object = {}, own: object = {}, fs: object = {}): string => {
      const children = [
        ['cman', cman, []],
        ['fencedevices', {}, [['fencedevice', { name: 'a', agent: 'b', ...device }, []]]],
        ['rm', {}, [['service', { name: 'db' }, [['fs', fs, []]]]]],
        ['backup', own, []],
      ];
      return digestOf({ get: () => JSON.stringify(['cluster', {}, children]), keys: () => [] });
    };
    const withSecret = (pin: string): string => digestWith({ pin }, { pin }, { pin, name: pin }, { pin });
    expect(withSecret('1234')).to.equal(withSecret('5678'));
    const others = [{ pin: '1234' }, { agent: 'c' }, {}].map((device) => digestWith(device));
    others.push(...['/a', '/b'].map((mountpoint) => digestWith({}, {}, {}, { mountpoint })));
    expect(new Set(others).size).to.equal(others.length);
  });

  for (const outdated of [1, 5]) {
    it(`a node that starts with the cluster's version joins, although node ${outdated} has missed the reload`, async () => {
      const all = [1, 2, 3, 4, 5];
      const others = all.filter((id) => id !== outdated);
      const cluster = await CmanCluster.formed(all);
      const { simulated } = cluster;
      simulated.partition(others);
      await simulated.formed(...others);
      for (const id of all) write(cluster, id, { 'totem.config_version': 2 });
      await cluster.settled(cluster.client(2).reload());
      simulated.crash(3);
      // Both meet the others in one change of the ring.
      await simulated.until(() => simulated.node(2).state !== 'operational', 'a change of the ring');
      simulated.partition();
      simulated.start(3);
      await simulated.formed(...all);
      await simulated.run(100);
      expect(cluster.daemons.get(3)!.ended).to.deep.equal([]);
      expect(all.filter((id) => cluster.isQuorate(id))).to.deep.equal(all);
      expect((await cluster.settled(cluster.client(outdated).extra())).totalVotes).to.equal(5);
    });
  }

  it('a starting node that has left does not join when it meets an outdated one', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3, 4, 5]);
    const { simulated } = cluster;
    simulated.partition([1, 2, 3, 4]);
    await simulated.formed(1, 2, 3, 4);
    for (const id of [1, 2, 3, 4]) write(cluster, id, { 'totem.config_version': 2 });
    await cluster.settled(cluster.client(1).reload());
    simulated.crash(3);
    simulated.partition([1, 2, 4, 5]);
    simulated.start(3);
    await simulated.formed(1, 2, 4, 5);
    await simulated.formed(3);
    await cluster.settled(cluster.client(3).leave());
    simulated.partition();
    await simulated.formed(1, 2, 3, 4, 5);
    await simulated.run(100);
    expect((await cluster.settled(cluster.client(1).extra())).totalVotes).to.equal(4);
  });

  it('an outdated node that has left does not join when it gets the newer version', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    const { simulated } = cluster;
    simulated.crash(3);
    await simulated.formed(1, 2);
    for (const id of [1, 2]) write(cluster, id, { 'totem.config_version': 2 });
    await cluster.settled(cluster.client(1).reload());
    simulated.start(3);
    await simulated.formed(1, 2, 3);
    await cluster.settled(cluster.client(3).leave({ isRemoved: true }));
    write(cluster, 3, { 'totem.config_version': 2 });
    await simulated.run(1100);
    await simulated.leave(3);
    await simulated.formed(1, 2);
    expect((await cluster.settled(cluster.client(1).extra())).expectedVotes).to.equal(2);
  });

  it('a node that starts with a newer version than the others use leaves gracefully after a minute, and they go on', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    const { simulated } = cluster;
    simulated.crash(3);
    await simulated.formed(1, 2);
    const daemon = cluster.daemons.get(3)!;
    daemon.keys = { ...daemon.keys, 'totem.config_version': 2 };
    simulated.start(3);
    await simulated.formed(1, 2, 3);
    expect([daemon.ended, cluster.isQuorate(3)]).to.deep.equal([[], false]);
    expect(cluster.warnings.join()).to.include('n3 has version 2 of the configuration, and waits');
    write(cluster, 3, { 'totem.config_version': 3 });
    expect(await cluster.settled(daemon.reload())).to.match(/^this node waits for the cluster/);
    await simulated.run(61_000);
    expect(daemon.ended[0]).to.match(
      /^left: this node has version 2 of the configuration: the cluster uses version 1\. Load the newer one/,
    );
    expect([1, 2].map((id) => cluster.isQuorate(id))).to.deep.equal([true, true]);
    for (const id of [1, 2]) write(cluster, id, { 'totem.config_version': 2 });
    await cluster.settled(cluster.client(1).reload());
    expect((await cluster.settled(cluster.client(1).extra())).totalVotes, 'during its stop').to.equal(2);
  });

  for (const [aloneMs, quorate] of [
    [1000, [false, true]],
    [30_000, [true, false]],
  ] as const) {
    it(`a node that has been quorate alone for ${aloneMs} ms ${quorate[0] ? 'holds back' : 'follows'} one with a newer version`, async () => {
      const cluster = new CmanCluster([1, 2], { 'quorum.two_node': 1, 'quorum.expected_votes': 1 });
      const { simulated } = cluster;
      const daemon = cluster.daemons.get(2)!;
      daemon.keys = { ...daemon.keys, 'totem.config_version': 2 };
      simulated.start(1);
      await simulated.formed(1);
      await simulated.run(aloneMs);
      simulated.partition([1], [2]);
      simulated.start(2);
      await simulated.formed(2);
      simulated.partition();
      await simulated.formed(1, 2);
      await simulated.run(100);
      expect([1, 2].map((id) => cluster.isQuorate(id))).to.deep.equal(quorate);
    });
  }
});

const NEWER = { 'totem.config_version': 2, 'quorum.expected_votes': 5 };

/** What the node's file says from now on. */
function write(cluster: CmanCluster, nodeId: number, keys: Record<string, string | number>): void {
  const daemon = cluster.daemons.get(nodeId)!;
  daemon.written = { ...daemon.keys, ...keys };
}

async function versions(cluster: CmanCluster): Promise<number[]> {
  const ids = [...cluster.daemons.keys()];
  const said = await cluster.settled(Promise.all(ids.map((id) => cluster.client(id).version())));
  return said.map(({ configuration }) => configuration);
}

describe('cman: a new configuration is used by all nodes, or by none', () => {
  const refused = async (cluster: CmanCluster, cause: RegExp): Promise<void> => {
    const problem = await cluster.settled(cluster.daemons.get(1)!.reload());
    expect(problem).to.match(/^no node uses version 2 of the configuration, because not all can\. /);
    expect(problem).to.match(cause);
    expect(await versions(cluster)).to.deep.equal([1, 1, 1]);
    expect(cluster.daemons.get(1)!.keys['totem.config_version']).to.equal(1);
    expect([1, 2, 3].map((id) => cluster.isQuorate(id))).to.deep.equal([true, true, true]);
  };

  it('when all have the new file, their programs are told, and votes count by it everywhere', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    expect(await cluster.status(cluster.client(1).reload()), 'nothing new').to.equal(-2);
    expect(cluster.warnings.at(-1)).to.contain('its config_version is not above 1');
    for (const id of [1, 2, 3]) write(cluster, id, NEWER);
    const programs = [1, 2, 3].map((id) => cluster.program(id));
    for (const program of programs) program.send(Command.NOTIFY);
    await cluster.settled(cluster.client(2).reload());
    await cluster.simulated.run(50);
    expect(await versions(cluster)).to.deep.equal([2, 2, 2]);
    for (const program of programs) {
      const told = program.received.filter(({ command }) => command === Command.EVENT);
      expect(told.map(({ body }) => new Fields(8, body).i32(0))).to.include(Reason.CONFIG_UPDATE);
    }
    const extras = await cluster.settled(Promise.all([1, 2, 3].map((id) => cluster.client(id).extra())));
    expect(extras.map(({ expectedVotes }) => expectedVotes)).to.deep.equal([5, 5, 5]);
  });

  it('not while a node has the old file, which is named with what to do', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    for (const id of [1, 2]) write(cluster, id, NEWER);
    await refused(cluster, /node 3: it has version 1: copy the new file there, and try again$/);
    write(cluster, 3, NEWER);
    expect(await cluster.settled(cluster.daemons.get(1)!.reload())).to.equal(undefined);
    expect(await versions(cluster)).to.deep.equal([2, 2, 2]);
  });

  it('not while a node has a still newer file, although its nodes and votes are the same', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    for (const id of [1, 2]) write(cluster, id, NEWER);
    write(cluster, 3, { ...NEWER, 'totem.config_version': 3 });
    await refused(cluster, /node 3: it has the newer version 3/);
  });

  it('not while two files of one version say different things', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    for (const id of [1, 2]) write(cluster, id, NEWER);
    write(cluster, 3, { ...NEWER, 'quorum.expected_votes': 3 });
    await refused(cluster, /node 3: its version 2 differs in the nodes or their votes/);
  });

  it('not while a node cannot read its own, or takes for ever', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    for (const id of [1, 2, 3]) write(cluster, id, NEWER);
    cluster.daemons.get(2)!.isReadable = false;
    cluster.daemons.get(3)!.isSilent = true;
    await refused(cluster, /node 2: there is a typing mistake; node 3: it has not read its configuration within 8 s/);
    cluster.daemons.get(1)!.isReadable = false;
    expect(await cluster.status(cluster.client(1).reload())).to.equal(-2);
    expect(cluster.warnings.at(-1)).to.contain('node 1 has not reloaded its configuration: there is a typing mistake');
    expect(cluster.isQuorate(1)).to.equal(true);
  });

  it('also when a node goes meanwhile, and when several nodes ask at once', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    for (const id of [1, 2, 3]) write(cluster, id, NEWER);
    cluster.daemons.get(3)!.isSilent = true;
    const asked = [1, 2].map((id) => cluster.daemons.get(id)!.reload());
    await cluster.simulated.run(50);
    expect(await versions(cluster)).to.deep.equal([1, 1, 1]);
    cluster.simulated.crash(3);
    expect(await cluster.settled(Promise.all(asked))).to.deep.equal([undefined, undefined]);
    expect((await cluster.settled(cluster.client(2).version())).configuration).to.equal(2);
  });

  it('and what people changed stays where the file says nothing new', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    const client = cluster.client(1);
    await cluster.settled(client.setVotes(3, 1));
    expect(await cluster.settled(cluster.daemons.get(1)!.reload())).to.equal(undefined);
    expect((await cluster.settled(client.extra())).votes).to.equal(3);
  });
});

describe('cman: partitions whose programs have a state of their own', () => {
  it('do not become one: the quorate side ends the others', async () => {
    const document = DOCUMENT({ config_version: '1' }, { disallowed: '1' }, NODES);
    const cluster = await CmanCluster.formed([1, 2, 3], { 'cluster.document': document });
    for (const id of [1, 2, 3]) cluster.program(id, 'cman_admin').send(0x800000c2);
    cluster.simulated.partition([1], [2, 3]);
    await cluster.simulated.formed(2, 3);
    await cluster.simulated.formed(1);
    cluster.simulated.partition();
    await cluster.simulated.formed(1, 2, 3);
    await cluster.simulated.run(100);
    expect(cluster.daemons.get(1)!.ended[0]).to.match(/^node [23] has killed this node$/);
    expect([2, 3].map((id) => cluster.daemons.get(id)!.ended)).to.deep.equal([[], []]);
    const nodes = await cluster.settled(cluster.client(2).nodes());
    expect(nodes[0]!.state).to.not.equal(NodeState.MEMBER);
    expect([2, 3].map((id) => cluster.isQuorate(id))).to.deep.equal([true, true]);
  });
});
