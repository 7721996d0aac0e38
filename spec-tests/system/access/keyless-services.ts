import { deepStrictEqual, rejects } from 'node:assert/strict';
import { scryptSync } from 'node:crypto';
import { expect } from 'chai';
import { connect } from 'chorale';
import { B_01_01, defineService } from 'chorale/sdk';
import { SimulatedCluster, type ConfiguredCluster } from 'chorale/testing';
import { VirtualNetwork } from '../../../core/sdk/testing/network.js';
import digestTask from '../../../plugins/amf/configuration/digest-task.js';
import { readForNodes } from '../../../plugins/amf/configuration/index.js';
import { MAX_COMPONENTS, MAX_FILE_BYTES } from '../../../plugins/amf/configuration/limits.js';
import { decodeOutline, encodeOutline, outlineOf } from '../../../plugins/amf/configuration/outline.js';
import { digestOf } from '../../../plugins/amf/configuration/text.js';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { AdminOperation, AmfLibrary } from '../../../plugins/amf/index.js';
import { AmfOperator, PROGRAM, SECOND } from '../whole/amf-operator.js';

const NODES = [1, 2, 3];
const TRUST = 'secauth: off';
const KEY = 'crypto_cipher: aes256-gcm';
/** The words of the definitions below that no frame may hold. */
const PRIVATE = ['/opt/', '--port', 'tulip', 'Filesystem', '/dev/vdb', '--wal'];

const fileOf = (totem: string): string => {
  const nodes = NODES.map((id) => `node {\nname: n${id}\nnodeid: ${id}\nring0_addr: 192.0.2.${id}\n}\n`).join('');
  return `totem {\nversion: 2\ncluster_name: shop\nconfig_version: 1\n${totem}\n}\nnodelist {\n${nodes}}
quorum {\nprovider: corosync_votequorum\n}\nsystem {\nmanage_config: yes\n}\nservice {\nname: chorale/amf\n}\n`;
};

function definitionOf({ port = 80, hasAgent = false } = {}): string {
  const web = { command: ['/opt/web', '--port', `${port}`], environment: { PIN: 'tulip' } };
  const disk = { agent: 'ocf:heartbeat:Filesystem', parameters: { device: '/dev/vdb' } };
  const shop = { nodes: '*', fencing: false, components: { ...(hasAgent && { disk }), web } };
  return JSON.stringify({ applications: { shop } });
}

const counterOf = () =>
  defineService({
    name: 'counter',
    changes: { add: ({ state }) => (state.set('count', Number(state.get('count') ?? 0) + 1), state.get('count')) },
  });

/** The suite of AMF and deployed services on a ring without a key: either its few quick cases, or the others. */
export function keylessServices(this: Mocha.Suite, part: 'quick' | 'long'): void {
  const [quick, long] = part === 'quick' ? [it, () => undefined] : [() => undefined, it];
  this.timeout(60_000);
  const { send } = VirtualNetwork.prototype;
  let cluster: ConfiguredCluster;
  let frames: Buffer[];
  let starts: number;
  let mounted: Set<number>;
  let code: string;

  beforeEach(() => {
    [frames, starts, mounted] = [[], 0, new Set()];
    VirtualNetwork.prototype.send = function (packet, to) {
      if (packet.length > 100) frames.push(Buffer.from(packet.bytes.subarray(0, packet.length)));
      send.call(this, packet, to);
    };
  });
  afterEach(() => {
    VirtualNetwork.prototype.send = send;
    cluster?.close();
  });

  const carried = (words = PRIVATE): string[] => words.filter((word) => frames.some((frame) => frame.includes(word)));
  const processesOn = (id: number) =>
    cluster.machine(id).processes.filter(({ command }) => command.program.startsWith('/opt/'));
  const copies = (): number[] => NODES.filter((id) => processesOn(id).length > 0 || mounted.has(id));
  const engineOf = (id: number) => cluster.node(id).host.service('amf')!.engine as AmfEngine;
  const runsOn = (id: number) => cluster.until(() => processesOn(id).length > 0, `a copy on node ${id}`);
  const add = (id: number) => cluster.settled(new AmfOperator(cluster, true).configure(id, SECOND, true));
  const count = async (id: number) => {
    const client = await cluster.settled(connect(cluster.program(id)));
    return cluster.settled(client.service(counterOf()).add());
  };

  async function start(totem: string, fileOn: (id: number) => string | undefined = () => undefined): Promise<void> {
    cluster = await SimulatedCluster.fromConfiguration(fileOf(totem));
    for (const id of NODES) {
      const machine = cluster.machine(id);
      const started = (): void => void (starts++, expect(copies().filter((other) => other !== id)).to.deep.equal([]));
      for (const program of ['/opt/web', PROGRAM]) machine.install(program, started);
      machine.install('Filesystem', (agent) => {
        const [action] = agent.command.arguments!;
        if (action === 'start' && agent.command.environment!['OCF_RESKEY_device'] === '/dev/vdb') mounted.add(id);
        if (action === 'stop') mounted.delete(id);
        agent.exit(action === 'monitor' && !mounted.has(id) ? 7 : 0);
      });
      machine.writeFile('amf.json', fileOn(id));
    }
    await cluster.start();
    await cluster.formed(...NODES);
    await cluster.run(2000);
  }

  async function restart(ids: readonly number[], totem = ''): Promise<void> {
    await cluster.settled(Promise.all(ids.map((id) => cluster.daemon(id).stop())));
    for (const id of ids) cluster.machine(id).configuration = fileOf(totem);
    await cluster.start(...ids);
    await cluster.formed(...NODES);
    await cluster.run(2000);
  }

  async function lock(id: number, name = 'shop'): Promise<void> {
    const amf = await cluster.settled(new AmfLibrary(cluster.program(id)).initialize({}, B_01_01));
    await cluster.settled(amf.administer(AdminOperation.LOCK, `safSu=n${id},safSg=${name},safApp=${name}`));
  }

  async function reload(id: number, totem: string): Promise<void> {
    cluster.machine(id).configuration = fileOf(totem);
    await cluster.settled(cluster.daemon(id).reload());
    await cluster.run(7000);
  }

  /** Stores an application and a service, as 0.7.0 could without a key. */
  async function store(absent?: number): Promise<void> {
    await start(TRUST);
    if (absent !== undefined) await cluster.settled(cluster.daemon(absent).stop());
    await cluster.run(1000);
    await add(1);
    await cluster.settled(cluster.daemon(1).deploy(counterOf()));
    await cluster.run(2000);
    const { current } = cluster.node(1).host.service('deployments')!.engine as unknown as {
      current: { services: Map<string, { current: { hash: string } }> };
    };
    code = current.services.get('counter')!.current.hash;
    expect(carried([PROGRAM, code])).to.have.length(2);
  }

  quick("runs each node's own file with one copy, through a failover and restarts, and sends none of it", async () => {
    await start('', () => definitionOf({ hasAgent: true }));
    await runsOn(1);
    expect(processesOn(1)[0]!.command).to.deep.nested.include({
      arguments: ['--port', '80'],
      'environment.PIN': 'tulip',
    });
    cluster.crash(1);
    await runsOn(2);
    await cluster.until(() => mounted.has(2), 'the mount');
    await cluster.start(1);
    await cluster.run(5000);
    await lock(1);
    await restart(NODES);
    await runsOn(2);
    expect(carried([...PRIVATE, digestOf(definitionOf({ hasAgent: true }))])).to.deep.equal([]);
  });

  long('lets a node with another file wait and say so, until it gets the right one', async () => {
    await start('', () => definitionOf());
    cluster.machine(1).writeFile('amf.json', definitionOf({ port: 81 }));
    await restart([1]);
    expect(engineOf(1).missingText).to.match(/differs.*copy the file/);
    await lock(2);
    await runsOn(3);
    cluster.machine(1).writeFile('amf.json', definitionOf());
    await lock(3);
    await runsOn(1);
    expect([engineOf(1).missingText, copies(), carried()]).to.deep.equal([undefined, [1], []]);
  });

  long('takes an edit of all files at a start of all nodes', async () => {
    await start('', () => definitionOf());
    for (const id of NODES) cluster.machine(id).writeFile('amf.json', definitionOf({ port: 81 }));
    await restart(NODES);
    await runsOn(1);
    expect([processesOn(1)[0]!.command.arguments, carried()]).to.deep.equal([['--port', '81'], []]);
  });

  long('holds an agent back while a node that lacks the file cannot probe it', async () => {
    mounted.add(3);
    await start('', (id) => (id === 3 ? undefined : definitionOf({ hasAgent: true })));
    await cluster.run(20_000);
    expect(copies()).to.deep.equal([3]);
    cluster.machine(3).writeFile('amf.json', definitionOf({ hasAgent: true }));
    await runsOn(1);
  });

  for (const totem of [KEY, TRUST]) {
    long(`refuses changes until each node has reloaded with "${totem}", which restarts nothing`, async () => {
      await start('', (id) => (id === 3 ? undefined : definitionOf()));
      await runsOn(1);
      await rejects(add(1), /nothing was changed: the ring is not encrypted.*edit the AMF file/s);
      await rejects(cluster.settled(cluster.daemon(1).deploy(counterOf())), /not encrypted.*secauth: off/);
      expect(carried()).to.deep.equal([]);
      await reload(1, totem);
      await rejects(add(1), /key/);
      await rejects(cluster.settled(cluster.daemon(1).deploy(counterOf())), /not encrypted/);
      for (const id of [2, 3]) await reload(id, totem);
      expect([starts, engineOf(3).missingText]).to.deep.equal([1, undefined]);
      await cluster.settled(cluster.daemon(1).deploy(counterOf()));
      await restart(NODES, totem);
      for (const id of [1, 2]) await lock(id);
      await runsOn(3);
    });
  }

  for (const [how, steps] of [
    ['together', [NODES]],
    ['in turn', [[3], [2], [1]]],
  ] as const) {
    long(`keeps running what the nodes have stored, when they restart ${how}`, async () => {
      await store();
      if (steps.length === 1) frames = [];
      for (const ids of steps) await restart(ids);
      if (steps.length > 1) frames = [];
      expect(copies()).to.have.length(1);
      for (const ids of [[1], [2], NODES]) await restart(ids);
      await runsOn(1);
      expect([await count(2), await count(3), carried([PROGRAM])]).to.deep.equal([1, 2, []]);
    });
  }

  quick('sends a node nothing that it has missed, until the ring has a key', async () => {
    await store(3);
    await cluster.settled(Promise.all([1, 2].map((id) => cluster.daemon(id).stop())));
    frames = [];
    for (const id of NODES) cluster.machine(id).configuration = fileOf('');
    await cluster.start();
    await runsOn(1);
    await cluster.run(3000);
    expect([await count(1), carried([PROGRAM, code])]).to.deep.equal([1, []]);
    await rejects(count(3), /ring without a key does not carry/);
    expect(engineOf(3).missingText).to.include('turn encryption on');
    starts = 0;
    for (const id of NODES) await reload(id, KEY);
    expect([await count(3), engineOf(3).missingText, starts]).to.deep.equal([2, undefined, 0]);
  });

  long('brings a new disk up to date if only earlier entries have commands', async () => {
    await start(TRUST, () => definitionOf());
    for (const id of NODES) cluster.machine(id).writeFile('amf.json', definitionOf({ port: 81 }));
    await restart(NODES);
    frames = [];
    await cluster.settled(cluster.daemon(3).stop());
    cluster.disk(3).clear();
    cluster.machine(3).writeFile('amf.json', definitionOf({ port: 81 }));
    await cluster.start(3);
    await cluster.run(5000);
    const { status } = cluster.node(3).host.service('amf_store')!.durability!;
    expect([status.text, carried()]).to.deep.equal(['', []]);
  });

  quick('makes a new disk a voter if each node has the stored file, and restarts nothing', async () => {
    await start(TRUST, () => definitionOf());
    await restart(NODES);
    await runsOn(1);
    [frames, starts] = [[], 0];
    await cluster.settled(cluster.daemon(3).stop());
    cluster.disk(3).clear();
    cluster.machine(3).writeFile('amf.json', definitionOf());
    await cluster.start(3);
    await cluster.run(5000);
    const { status } = cluster.node(3).host.service('amf_store')!.durability!;
    expect([status.text, starts, carried([...PRIVATE, digestOf(definitionOf())])]).to.deep.equal(['', 0, []]);
  });

  long('keeps the stored text while a node lacks the file', async () => {
    await start(TRUST, (id) => (id === 1 ? definitionOf() : undefined));
    await restart(NODES);
    await cluster.run(20_000);
    await restart(NODES);
    await lock(1);
    await runsOn(2);
  });

  long('says at once that a file has too many applications', async () => {
    const { shop } = (JSON.parse(definitionOf()) as { applications: { shop: object } }).applications;
    const all = Array.from({ length: 1600 }, (_, at) => [`a-shop-with-a-long-name-${at}`, shop] as const);
    await start('', (id) => (id === 1 ? JSON.stringify({ applications: Object.fromEntries(all) }) : undefined));
    expect(engineOf(1).missingText).to.match(/too many applications.*turn encryption on/);
  });

  long('takes nothing from members that trust the network', async () => {
    await store(3);
    cluster.machine(3).configuration = fileOf('');
    await cluster.start(3);
    await cluster.formed(...NODES);
    await cluster.run(3000);
    await rejects(count(3), /ring without a key does not carry/);
    expect(engineOf(3).missingText).to.not.equal(undefined);
    await rejects(cluster.settled(cluster.daemon(1).deploy(counterOf())), /not encrypted|catch/);
    await runsOn(1);
    for (const id of [1, 2]) await lock(id, SECOND);
    await cluster.run(3000);
    expect(copies()).to.deep.equal([]);
  });

  quick('fits the outline of the largest number of components into one message', () => {
    const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'];
    const { shop } = (JSON.parse(definitionOf({ hasAgent: true })) as { applications: { shop: object } }).applications;
    const all = Array.from({ length: MAX_COMPONENTS / nodes.length / 2 }, (_, at) => [`shop${at}`, shop] as const);
    const text = JSON.stringify({ applications: Object.fromEntries(all) });
    const outline = outlineOf(readForNodes(text, 'amf.json', nodes), 'p0123456789abcdef');
    const encoded = encodeOutline(outline);
    expect(encoded.length).to.be.below(MAX_FILE_BYTES);
    deepStrictEqual(decodeOutline(encoded), JSON.parse(JSON.stringify(outline)));
  });

  quick('identifies a file by a salted slow hash', () => {
    const text = definitionOf();
    const hash = scryptSync(text, 'chorale amf shop', 8, { N: 2 ** 15, maxmem: 2 ** 26 });
    expect(digestTask.run({ text, clusterName: 'shop' })).to.equal(`p${hash.toString('hex')}`);
  });
}
