import { expect } from 'chai';
import { SimulatedCluster, type ConfiguredCluster } from 'chorale/testing';
import { outageCondition } from '../../../core/host/contract/workload.js';
import { treeLines } from '../../../plugins/amf/cli/tree-lines.js';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import type { AmfTree } from '../../../plugins/amf/index.js';
import { plainStyle } from '../../../core/client/command/style.js';
import { openaisConfOf } from '../../system/whole/configuration.js';

const PROGRAM = { components: { web: { command: '/opt/web' } } };
const AGENT = { components: { db: { agent: 'lsb:db', commandTimeout: 2000 } } };
const PROVIDER = 'quorum {\nprovider: corosync_votequorum\n}\n';
const STEP_MS = 20;

interface Setup {
  readonly totem?: string;
  readonly sections?: string;
  readonly nodes?: number;
  readonly hasNodelist?: boolean;
}

describe('AMF without the fence service: a lost node', function () {
  this.timeout(120_000);
  let cluster: ConfiguredCluster;
  /** The nodes on which the agent's resource is active, and those on which its stop fails. */
  let mounted: Set<number>;
  let stuck: Set<number>;
  let lines: string[];
  afterEach(() => cluster?.close());

  const copies = (): number[] =>
    cluster.nodeIds.filter(
      (id) => mounted.has(id) || cluster.machine(id).processes.some(({ command }) => command.program === '/opt/web'),
    );
  const engineOf = (id: number) => cluster.node(id).host.service('amf')!.engine as AmfEngine;
  const warningOn = (id: number): string => outageCondition('shop', engineOf(id).workloads[0]!.outage!).text;
  const cutOff = (id: number): void =>
    cluster.partition(
      [id],
      cluster.nodeIds.filter((other) => other !== id),
    );

  async function start(
    application: object,
    { totem = '', sections = PROVIDER, nodes = 3, hasNodelist = true }: Setup = {},
  ): Promise<void> {
    const ids = Array.from({ length: nodes }, (_, at) => at + 1);
    const list = ids.map((id) => `node {\nname: n${id}\nnodeid: ${id}\nring0_addr: 192.0.2.${id}\n}\n`).join('');
    const ring = `totem {\nversion: 2\ncluster_name: shop\nsecauth: off\n${totem}\n}\nnodelist {\n${list}}\n`;
    lines = [];
    const file = `${ring}${sections}service {\nname: chorale/amf\n}\n`;
    cluster = await SimulatedCluster.fromConfiguration(file, { log: (line) => lines.push(line) });
    [mounted, stuck] = [new Set(), new Set()];
    const shop = { nodes: ids.map((id) => (hasNodelist ? `n${id}` : `${id}`)), ...application };
    for (const id of ids) {
      const machine = cluster.machine(id);
      if (!hasNodelist)
        machine.configuration = openaisConfOf({ rule: 'no_provider', size: nodes }, id).replace('10.0.0.', '192.0.2.');
      machine.install('/opt/web', () => undefined);
      machine.install('/etc/init.d/db', (script) => {
        const [action] = script.command.arguments!;
        if (action === 'stop' && stuck.has(id)) return script.exit(1);
        if (action === 'start') mounted.add(id);
        if (action === 'stop') mounted.delete(id);
        script.exit(action === 'status' && !mounted.has(id) ? 3 : 0);
      });
      machine.writeFile('/etc/init.d/db', '#!/bin/sh');
      machine.writeFile('amf.json', JSON.stringify({ applications: { shop } }));
    }
    await cluster.start();
    await cluster.until(() => copies().length === 1, 'the first start');
    await cluster.run(3000);
    expect(copies()).to.deep.equal([1]);
  }

  /** Runs until `isDone`, and fails at a second copy. Returns the time that has passed. */
  async function watch(limitMs: number, isDone = (): boolean => false): Promise<number> {
    const began = cluster.now;
    while (cluster.now < began + limitMs && !isDone()) {
      await cluster.run(STEP_MS);
      expect(copies().length, `copies after ${cluster.now - began} ms`).to.be.below(2);
    }
    return cluster.now - began;
  }

  async function failover(): Promise<number> {
    const hasMoved = (): boolean => copies().some((id) => id !== 1);
    const elapsedMs = await watch(60_000, hasMoved);
    expect(hasMoved(), 'another node has taken over').to.equal(true);
    return elapsedMs;
  }

  for (const [file, setup, limitMs] of [
    ['votequorum', {}, 15_000],
    ['no provider', { sections: '' }, 15_000],
    ['no provider, and host_timeout', { sections: '', totem: 'host_timeout: 500' }, 12_000],
  ] as const) {
    it(`loses its programs before the others start them, if its daemon hangs (${file})`, async () => {
      await start(PROGRAM, setup);
      cluster.pause(1);
      expect(await failover()).to.be.below(limitMs);
      cluster.resume(1);
      await watch(20_000);
      expect(copies()).to.have.length(1);
    });

    it(`does so if the others form their ring early (${file})`, async () => {
      await start(PROGRAM, setup);
      cutOff(1);
      cluster.crash(3);
      await cluster.run(500);
      await cluster.start(3);
      await failover();
    });
  }

  for (const sections of ['', PROVIDER.replace('}', 'two_node: 1\n}')])
    it(`runs no second copy in a pair whose cable fails (${sections ? 'two_node' : 'no provider'})`, async () => {
      await start(PROGRAM, { nodes: 2, sections });
      cutOff(1);
      await watch(40_000);
      expect(copies()).to.deep.equal([1]);
    });

  it('costs no time beyond its ring lease', async () => {
    await start(PROGRAM, { totem: 'host_timeout: 500' });
    cutOff(1);
    expect(await failover()).to.be.below(1200);
  });

  it('does not disturb the owner if it is a standby', async () => {
    await start(PROGRAM);
    const [process] = cluster.machine(1).processes;
    cluster.powerOff(2);
    await watch(30_000);
    expect(cluster.machine(1).processes).to.deep.equal([process]);
  });

  it('may run its programs beside the others with require_quorum: no', async () => {
    await start(PROGRAM, { sections: 'ais {\nrequire_quorum: no\n}\n' });
    cutOff(1);
    await cluster.run(30_000);
    expect(copies()).to.deep.equal([1, 2]);
  });

  it('is named in the status until its lease has ended', async () => {
    await start(PROGRAM);
    cluster.pause(1);
    await cluster.formed(2, 3);
    await cluster.run(200);
    expect(warningOn(2)).to.match(/may still run on n1, lost at \d\d:\d\d:\d\d: it waits until the lease of n1/);
  });

  it('keeps the resources of agents until it returns and has stopped them', async () => {
    await start(AGENT);
    stuck.add(1);
    cutOff(1);
    await watch(60_000);
    expect(warningOn(2)).to.match(/^shop may still run on n1, lost at .* chorale fence ack n1/);
    const lines = treeLines(engineOf(2).dump() as AmfTree, plainStyle).join('\n');
    expect(lines)
      .to.match(/^shop +unconfirmed +n1 +\d{4}-/m)
      .and.not.contain('running nowhere');
    stuck.clear();
    cluster.partition();
    await watch(30_000);
    expect(copies()).to.have.length(1);
    expect(engineOf(2).workloads[0]!.outage).to.equal(undefined);
  });

  for (const [file, setup] of [
    ['three nodes', {}],
    ['a pair without a provider', { nodes: 2, sections: '' }],
  ] as const)
    it(`gives them up at once when an operator acknowledges that it is off (${file})`, async () => {
      await start({ components: { db: { agent: 'lsb:db' } } }, setup);
      cluster.powerOff(1);
      mounted.clear();
      await watch(15_000);
      expect(warningOn(2)).to.contain('may still run on n1').and.contain('chorale fence ack');
      cluster.node(2).authority.acknowledge(1);
      expect(await failover()).to.be.below(1000);
    });

  it('takes that acknowledgement without a nodelist, on a daemon that has never seen the node', async () => {
    await start(AGENT, { sections: '', hasNodelist: false });
    for (const id of cluster.nodeIds) cluster.powerOff(id);
    mounted.clear();
    await cluster.start(2, 3);
    await watch(60_000);
    expect(warningOn(2)).to.contain('chorale fence ack');
    expect(cluster.node(3).authority.acknowledge(0)).to.equal('it is not a node of this cluster');
    expect(cluster.node(3).authority.acknowledge(1)).to.equal(undefined);
    await failover();
  });

  it('keeps them across a restart of all other daemons', async () => {
    await start(AGENT);
    stuck.add(1);
    cutOff(1);
    await watch(20_000);
    for (const id of [2, 3]) cluster.powerOff(id);
    await cluster.start(2, 3);
    await watch(60_000);
    expect(warningOn(3)).to.contain('may still run on n1: it waits until n1 returns');
  });

  it('keeps them if another node joins at the moment of its loss', async () => {
    await start(AGENT);
    cutOff(3);
    await watch(20_000);
    stuck.add(1);
    cluster.partition([1], [2, 3]);
    await watch(60_000);
  });

  it('does not keep them with "fencing": false', async () => {
    await start({ ...AGENT, fencing: false });
    cluster.pause(1);
    await failover();
  });

  it('makes nobody wait for its lease after a planned stop', async () => {
    await start(PROGRAM);
    void cluster.daemon(1).stop();
    expect(await failover()).to.be.below(1000);
    await cluster.formed(2, 3);
    const [owner] = copies() as [number];
    cluster.machine(owner).processes[0]!.exit(1);
    await watch(2000);
    expect(copies()).to.have.length(1);
  });

  it('is named while the others wait for it after a stop of all nodes in turn', async () => {
    await start(PROGRAM);
    for (const id of [1, 2, 3]) await cluster.settled(cluster.daemon(id).stop());
    lines.length = 0;
    await cluster.start(1, 2);
    await cluster.run(5000);
    expect(warningOn(1)).to.include('it waits for n3, or for startupTimeout');
    expect(lines.join('\n')).to.include('AMF starts work when all its nodes are up, or after startupTimeout');
  });

  it('keeps nothing after a planned stop, even if the others then restart', async () => {
    await start(AGENT);
    const stopped = cluster.daemon(1).stop();
    expect(await failover()).to.be.below(2000);
    await cluster.settled(stopped);
    for (const id of [2, 3]) {
      cluster.powerOff(id);
      mounted.delete(id);
    }
    await cluster.start(2, 3);
    await failover();
  });
});
