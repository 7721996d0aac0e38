import { expect } from 'chai';
import { openCmap } from 'chorale/cmap';
import { openCpg, type CpgEvent } from 'chorale/cpg';
import { openQuorum } from 'chorale/quorum';
import { type Plugin, definePlugin } from 'chorale/sdk';
import { SimulatedCluster, type SimulatedClusterOptions } from 'chorale/testing';
import { openVotequorum } from 'chorale/votequorum';
import { cpgPlugin } from '../../../core/services/cpg/index.js';
import { quorumPlugin } from '../../../core/services/quorum/index.js';
import { initSettings } from '../../plugins/ais/init-cluster.js';
import { quorumPlugins } from '../../plugins/ais/quorum-plugins.js';

describe('the core services of a SimulatedCluster', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  async function formed(options: Partial<SimulatedClusterOptions> = {}): Promise<void> {
    cluster = new SimulatedCluster({ nodes: [1, 2, 3], ...options });
    cluster.start();
    await cluster.formed(1, 2, 3);
  }

  it("have the ring of init's file", async () => {
    async function failoverMs(options: Partial<SimulatedClusterOptions>): Promise<number> {
      await formed(options);
      await cluster.run(1000);
      const began = cluster.now;
      cluster.partition([1, 2], [3]);
      await cluster.formed(1, 2);
      return cluster.now - began;
    }
    const { parameters } = await initSettings();
    const expected = await failoverMs({ parameters });
    cluster.close();
    expect(await failoverMs({}))
      .to.equal(expected)
      .and.be.below(1000);
  });

  const probe = (service = { id: 60, name: 'probe' }) =>
    definePlugin({
      name: 'probe',
      version: '1.0.0',
      sdk: 1,
      service,
      create: () => ({ ...service, priority: 1, version: 1, messages: [] }),
    });

  it('delivers CPG messages between programs, and reports a killed one', async () => {
    await formed();
    const programs = [cluster.program(1), cluster.program(1), cluster.program(2)];
    const clients = await cluster.settled(Promise.all(programs.map((program) => openCpg(program))));
    const events: CpgEvent[] = [];
    void (async () => {
      for await (const event of clients[2]!.events()) events.push(event);
    })();
    for (const client of clients) await cluster.settled(client.join('news'));
    await cluster.settled(clients[1]!.multicast('hello'));
    await cluster.run(100);
    programs[0]!.kill();
    await cluster.run(100);
    const messages = events.flatMap((event) => (event.kind === 'message' ? [event] : []));
    expect(messages.map(({ sender, data }) => [sender, new TextDecoder().decode(data)])).to.deep.equal([
      [{ nodeId: 1, pid: programs[1]!.pid }, 'hello'],
    ]);
    const left = events.flatMap((event) => ('left' in event ? event.left.map(({ pid }) => pid) : []));
    expect(left).to.deep.equal([programs[0]!.pid]);
  });

  it('gives quorum to the majority alone', async () => {
    await formed();
    const clients = await cluster.settled(Promise.all([1, 2].map((nodeId) => openQuorum(cluster.program(nodeId)))));
    cluster.partition([1], [2, 3]);
    await cluster.formed(1);
    await cluster.formed(2, 3);
    expect(await cluster.settled(Promise.all(clients.map((one) => one.quorate())))).to.deep.equal([false, true]);
    const votes = await cluster.settled(openVotequorum(cluster.program(3)));
    expect(await cluster.settled(votes.info())).to.include({ totalVotes: 2, quorum: 2 });
  });

  it('has the nodelist in cmap, and shares the keys under "cluster."', async () => {
    await formed();
    const [one, two] = await cluster.settled(Promise.all([1, 2].map((nodeId) => openCmap(cluster.program(nodeId)))));
    expect(await cluster.settled(one!.get('nodelist.node.2.name', 'string'))).to.equal('n3');
    await cluster.settled(one!.set('cluster.color', 'string', 'red'));
    await cluster.run(1000);
    expect(await cluster.settled(two!.get('cluster.color', 'string'))).to.equal('red');
  });

  it('waits for a node that starts, and fails for one that is down', async () => {
    cluster = new SimulatedCluster({ nodes: [1, 2] });
    cluster.start(1);
    const quorum = await cluster.settled(openQuorum(cluster.program(1)));
    expect(await cluster.settled(quorum.quorate())).to.equal(false);
    expect(await openQuorum(cluster.program(2)).catch(String)).to.match(/CS_ERR_LIBRARY.*node 2 is down/);
  });

  const votes = new Map([1, 2, 3].map((nodeId) => [nodeId, 1]));
  for (const [what, plugins] of Object.entries<(nodeId: number) => Plugin[]>({
    'a plugin': () => [probe()],
    'CPG and quorum from the test': () => [cpgPlugin(), quorumPlugin(true)],
    'votequorum from the test': (nodeId) => quorumPlugins(nodeId, votes),
    'a plugin with the name of one': () => [probe({ id: 60, name: 'cpg' })],
    'a plugin with the id of one': () => [probe({ id: 43, name: 'probe' })],
  })) {
    it(`counts votes beside ${what}`, async () => {
      await formed({ plugins });
      cluster.partition([1], [2, 3]);
      await cluster.formed(1);
      await cluster.formed(2, 3);
      const clients = await cluster.settled(Promise.all([1, 2].map((nodeId) => openQuorum(cluster.program(nodeId)))));
      expect(await cluster.settled(Promise.all(clients.map((one) => one.quorate())))).to.deep.equal([false, true]);
    });
  }

  it('accepts "coreServices: true", and refuses false', async () => {
    await formed({ plugins: () => [probe()], coreServices: true });
    expect(() => new SimulatedCluster({ nodes: [1], coreServices: false })).to.throw('remove "coreServices: false"');
  });
});
