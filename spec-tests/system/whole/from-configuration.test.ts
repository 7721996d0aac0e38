import { rejects } from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from 'chorale';
import { B_01_01, defineService } from 'chorale/sdk';
import { type ConfiguredCluster, type ConfiguredClusterOptions, SimulatedCluster } from 'chorale/testing';
import type { QuorumEngine } from '../../../core/services/quorum/engine.js';
import { LckLibrary, ResourceOpenFlags } from '../../../plugins/lck/index.js';
import { edited, initFile } from './files.js';

const CLUSTER_CONF = `<cluster name="shop" config_version="1">
  <cman two_node="1" expected_votes="1"/>
  <clusternodes><clusternode name="a.example" nodeid="7"/><clusternode name="b.example" nodeid="9"/></clusternodes>
</cluster>`;

const counter = defineService({
  name: 'counter',
  changes: { add: ({ state }) => void state.set('count', Number(state.get('count') ?? 0) + 1) },
  reads: { count: ({ state }) => state.get('count') as number },
});

describe('SimulatedCluster.fromConfiguration', () => {
  let cluster: ConfiguredCluster;
  afterEach(() => cluster?.close());

  async function form(text: string | Uint8Array, options?: ConfiguredClusterOptions): Promise<void> {
    cluster = await SimulatedCluster.fromConfiguration(text, options);
    await cluster.start();
    await cluster.formed(...cluster.nodeIds);
  }

  const servicesOf = (node: number): string[] => cluster.node(node).host.services.map(({ name }) => name);

  async function failoverMs(): Promise<number> {
    await cluster.run(1000);
    const began = cluster.now;
    cluster.powerOff(3);
    await cluster.formed(1, 2);
    return cluster.now - began;
  }

  it('keeps a cman node that joins with an older file, without quorum until it gets the newer one', async () => {
    const newer = CLUSTER_CONF.replace('config_version="1"', 'config_version="2"');
    cluster = await SimulatedCluster.fromConfiguration(newer);
    cluster.machine(9).configuration = CLUSTER_CONF;
    await cluster.start();
    await cluster.run(3000);
    const quorum = cluster.node(9).host.service('quorum')!.engine as QuorumEngine;
    expect([cluster.node(9).members, quorum.quorate]).to.deep.equal([[7, 9], false]);
    cluster.machine(9).configuration = newer;
    await cluster.until(() => quorum.quorate, 'quorum');
  });

  it('gives a host name beside IPv6 addresses one of those, and waits as long as a slow token needs', async () => {
    const nodes = ['2001:db8::1', 'two', 'three'].map(
      (host, at) => `node {\nnodeid: ${at + 1}\nring0_addr: ${host}\n}\n`,
    );
    await form(`totem {\nversion: 2\ncluster_name: slow\ntoken: 30000\n}\nnodelist {\n${nodes.join('')}}\n`);
    expect(await failoverMs()).to.be.within(60_000, 70_000);
  });

  it('has the services, the leases and the quorum rule of the file that init writes', async () => {
    await form(initFile(3, 'chorale/lck'));
    expect(servicesOf(1)).to.include.members(['cfg', 'evs', 'maintenance', 'management', 'deployments', 'lck']);
    const lck = await cluster.settled(new LckLibrary(cluster.program(1)).initialize({}, B_01_01));
    const open = () => cluster.settled(lck.resourceOpen('r', ResourceOpenFlags.RESOURCE_CREATE, 2_000_000_000n));
    expect(await failoverMs()).to.be.within(300, 1000);
    await open();
    cluster.crash(2);
    await cluster.formed(1);
    await rejects(open(), { spec: /TIMEOUT|TRY_AGAIN/ });
  });

  it('pushes a file to all machines, where it outlasts a restart', async () => {
    await form(initFile(3));
    const next = edited(initFile(3, 'chorale/ckpt'), (file) => file.set('totem.host_timeout', undefined));
    await cluster.settled(cluster.daemon(2).push(next));
    expect(servicesOf(3)).to.include('ckpt');
    expect(cluster.machine(3).readFile('corosync.conf.previous')).to.equal(initFile(3));
    await cluster.leave(1);
    await cluster.start();
    await cluster.formed(1, 2, 3);
    expect(servicesOf(1)).to.include('ckpt');
    expect(await failoverMs()).to.be.above(3000);
    await rejects(cluster.settled(cluster.daemon(1).push(cluster.machine(1).configuration)), /no node was changed/);
  });

  it('refuses a reload, a drain and a start with a faulty file', async () => {
    await form(initFile(3));
    cluster.machine(1).configuration += 'totem {\ntoken: soon\n}\n';
    await rejects(cluster.settled(cluster.daemon(1).reload()), /totem.token/);
    await rejects(cluster.settled(cluster.daemon(1).drain()), /totem.token/);
    cluster.crash(1);
    await rejects(cluster.start(1), /totem.token/);
    cluster.machine(1).configuration = initFile(3);
    await cluster.start(1);
    await cluster.formed(1, 2, 3);
    await cluster.settled(cluster.daemon(1).drain());
    await cluster.settled(cluster.daemon(1).resume());
    const reload = cluster.daemon(1).reload();
    cluster.crash(1);
    await rejects(reload, /has ended/);
  });

  it('runs cman and the SA Forum services for a cluster.conf with host names, in any encoding', async () => {
    await form(Buffer.from(`\ufeff${CLUSTER_CONF}`, 'utf16le'));
    expect(cluster.nodeIds).to.deep.equal([7, 9]);
    expect(servicesOf(9)).to.include.members(['cman', 'ckpt']);
    await rejects(cluster.settled(cluster.daemon(7).push(CLUSTER_CONF)), /raise config_version/);
  });

  it('loads a plugin from the directory at a reload, and writes nothing there', async () => {
    const directory = mkdtempSync(join(import.meta.dirname, '.plugin-'));
    try {
      const code = "export default defineService({ name: 'own', changes: { set() {} } });";
      writeFileSync(join(directory, 'own.mjs'), `import { defineService } from 'chorale/sdk'; ${code}`);
      await form(initFile(1), { directory });
      cluster.machine(1).configuration = initFile(1, './own.mjs');
      await cluster.settled(cluster.daemon(1).reload());
      expect(servicesOf(1)).to.include('own');
      await cluster.settled(cluster.daemon(1).push(initFile(1)));
      expect(readdirSync(directory)).to.deep.equal(['own.mjs']);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it('keeps a deployed service through a power failure, and repeats the run of a seed', async () => {
    const play = async (seed: number): Promise<string> => {
      const lines: string[] = [];
      cluster = await SimulatedCluster.fromConfiguration(initFile(3), { seed, log: (line) => lines.push(line) });
      void cluster.start();
      const client = await cluster.settled(connect(cluster.program(2)));
      await cluster.formed(1, 2, 3);
      await cluster.settled(
        Promise.all([cluster.daemon(1).deploy(counter), cluster.daemon(3).push(initFile(3, 'chorale/evt'))]),
      );
      await cluster.settled(client.service(counter).add());
      for (const node of cluster.nodeIds) cluster.powerOff(node);
      void cluster.start();
      cluster.crash(1);
      await cluster.formed(2, 3);
      expect(await cluster.settled(client.service(counter).count())).to.equal(1);
      cluster.close();
      return lines.join('\n');
    };
    expect(await play(5)).to.equal(await play(5));
  });

  for (const fault of ['crash', 'pause'] as const) {
    it(`runs installed agents, and stops a resource after a ${fault} of its daemon`, async () => {
      cluster = await SimulatedCluster.fromConfiguration(initFile(3, 'chorale/amf'));
      const active = new Set<number>();
      const app = {
        nodes: ['n1', 'n2'],
        fencing: false,
        components: { address: { agent: 'ocf:heartbeat:IPaddr2', parameters: { ip: '192.0.2.9' } } },
      };
      for (const node of cluster.nodeIds) {
        cluster.machine(node).writeFile('amf.json', JSON.stringify({ applications: { app } }));
        cluster.machine(node).install('IPaddr2', (agent) => {
          const [action] = agent.command.arguments!;
          if (action === 'start') active.add(node);
          if (action === 'stop') active.delete(node);
          expect(active.size).to.be.below(2);
          agent.exit(action === 'monitor' && !active.has(node) ? 7 : 0);
        });
      }
      await cluster.start();
      await cluster.until(() => active.has(1), 'the start');
      await cluster.run(1000);
      cluster[fault](1);
      await cluster.until(() => active.has(2), 'the failover');
    });
  }

  it('says what is wrong with its arguments', async () => {
    const { fromConfiguration } = SimulatedCluster;
    await rejects(fromConfiguration('/etc/corosync/corosync.conf'), /read the file first/);
    await rejects(fromConfiguration(initFile(2), { nodes: [1] } as object), /the file decides "nodes"/);
    await rejects(fromConfiguration(initFile(2).replace('500', 'soon')), /^.*corosync.conf:\d+.*host_timeout/);
    await rejects(fromConfiguration(initFile(2, './missing.js')), /there is no plugin at/);
    await rejects(
      fromConfiguration('totem {\nversion: 2\ninterface {\nbindnetaddr: 10.0.0.0\nmcastaddr: 239.1.1.1\n}\n}\n'),
      /nodelist/,
    );
  });
});
