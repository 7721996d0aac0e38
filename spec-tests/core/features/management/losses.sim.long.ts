import { rejects } from 'node:assert/strict';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from 'chorale';
import { B_01_01, defineService } from 'chorale/sdk';
import type { Candidate } from '../../../../core/daemon/config/validation/validator-process.js';
import { pluginsPart } from '../../../../core/daemon/parts/reload.js';
import { validationPart } from '../../../../core/daemon/parts/validation.js';
import type { MachineCluster } from '../../../../core/sdk/testing/configured/cluster.js';
import { stoppedBy } from '../../../../plugins/amf/cli/removals.js';
import { Operations } from '../../../../plugins/amf/protocol.js';
import { AdminOperation } from '../../../../plugins/amf/states.js';
import { CmanClient } from '../../../../plugins/cman/client.js';
import { CkptLibrary, CreationFlags, OpenFlags } from '../../../../plugins/ckpt/index.js';
import { LckLibrary, LockMode, ResourceOpenFlags } from '../../../../plugins/lck/index.js';
import { edited, initFile } from '../../../system/whole/files.js';
import { amfOn, operatedCluster } from './operated-cluster.js';

const WAIT_NS = 5_000_000_000n;
const SHOP = { applications: { shop: { nodes: '*', components: { job: { agent: 'ocf:test:job' } } } } };

describe('management: a change that would stop work or discard data', () => {
  let cluster: MachineCluster;
  let running: Set<number>;
  afterEach(() => cluster.close());

  const form = async (...args: Parameters<typeof operatedCluster>) =>
    ({ cluster, running } = await operatedCluster(...args));
  const fileOf = (node: number): string => cluster.machine(node).configuration;
  const without = (plugin: string): string =>
    fileOf(1).replace(new RegExp(`service \\{\\s*name: ${plugin}\\s*\\}`), '');
  const push = (text: string, options = {}) => cluster.settled(cluster.daemon(1).push(text, options));
  const reload = (options = {}) => cluster.settled(cluster.daemon(1).reload(options));
  const unload = (node: number, service: string, force = false) =>
    cluster.settled(cluster.daemon(node).get(pluginsPart).plugins.unload(service, force));
  async function fail(service: string): Promise<void> {
    const hosted = cluster.node(1).host.service(service)!;
    // The simulator ends a run that logs a bug.
    hosted.bug = () => undefined;
    hosted.failUncaught({ service, what: 'a timer', message: 'a test', stack: '' });
    await cluster.run(3000);
  }
  const has = (service: string): boolean[] =>
    cluster.nodeIds.map((node) => cluster.node(node).host.service(service) !== undefined);

  async function startShop() {
    await form(initFile(3, 'chorale/amf'));
    const amf = await amfOn(cluster, 1);
    await cluster.settled(amf.perform(Operations.configure, { file: 'amf.json', text: JSON.stringify(SHOP) }));
    await cluster.until(() => running.size === 1, 'the start');
    await cluster.run(1000);
    return amf;
  }

  async function createCheckpoint(): Promise<void> {
    const ckpt = await cluster.settled(new CkptLibrary(cluster.program(2)).initialize({}, B_01_01));
    const limits = { checkpointSize: 100, maxSections: 1, maxSectionSize: 100, maxSectionIdSize: 8 };
    const attributes = { ...limits, creationFlags: CreationFlags.WR_ALL_REPLICAS, retentionDuration: 1000n * WAIT_NS };
    const flags = OpenFlags.CREATE | OpenFlags.WRITE;
    await cluster.settled(ckpt.checkpointOpen('orders', attributes, flags, WAIT_NS));
  }

  it('names the application that a push would stop, and goes on with --force', async () => {
    await startShop();
    await rejects(push(without('chorale/amf')), /application shop \(running on n\d\) would stop\n.*--force/);
    expect([running.size, has('amf')]).to.deep.equal([1, [true, true, true]]);
    await push(without('chorale/amf'), { force: true });
    expect(has('amf')).to.deep.equal([false, false, false]);
  });

  it('refuses other settings for AMF, which restart it on all nodes at once', async () => {
    await startShop();
    await rejects(push(fileOf(1).replace('name: chorale/amf', '$&\nnote: new')), /application shop .* would stop/);
  });

  it('lets AMF go once its application is locked', async () => {
    const amf = await startShop();
    await cluster.settled(
      amf.perform(Operations.administer, { operation: AdminOperation.LOCK, name: 'safSi=shop,safApp=shop' }),
    );
    await cluster.until(() => running.size === 0, 'the stop');
    await cluster.run(1000);
    await push(without('chorale/amf'));
    expect(has('amf')).to.deep.equal([false, false, false]);
  });

  it('refuses an amf section that lacks a running application, and nothing else in that file', async () => {
    const application = (name: string): string =>
      `application {\nname: ${name}\nnodes: *\ncomponent {\nname: job\nagent: ocf:test:job\n}\n}\n`;
    await form(`${initFile(3, 'chorale/amf')}amf {\n${application('shop')}}\n`);
    await cluster.until(() => running.size === 1, 'the start');
    await push(`# a comment\n${fileOf(1)}`);
    const renamed = fileOf(1).replace('name: shop', 'name: shopp');
    await rejects(push(renamed), /application shop .* would stop/);
    cluster.machine(1).configuration = renamed;
    await rejects(reload(), /application shop .* would stop/);
  });

  it('refuses a reload that adds an unknown parameter, but not one that keeps it', async () => {
    const component = 'component {\nname: job\nagent: ocf:test:job\nparameters {\nip: a\n}\n}\n';
    await form(`${initFile(1, 'chorale/amf')}amf {\napplication {\nname: shop\nnodes: *\n${component}}\n}\n`);
    // The simulator's validator runs no agents.
    cluster.daemon(1).get(validationPart).allFaults = async (candidate) =>
      [...((candidate as Candidate).text ?? '').matchAll(/^pi\d/gm)].map(([name]) => ({
        severity: 'warning',
        source: 'service amf',
        code: 'unknown-parameter',
        text: `no parameter ${name}`,
      }));
    const edit = (from: string, to: string) => (cluster.machine(1).configuration = fileOf(1).replace(from, to));
    edit('ip: a', 'pi1: a');
    await rejects(reload(), /no parameter pi1.*chorale reload --force/);
    await reload({ force: true });
    edit('pi1: a', 'pi1: b');
    await reload();
    await push(fileOf(1).replace('pi1', 'pi2'), { force: true });
    edit('pi2: b', 'pi2: c');
    await reload();
  });

  it('refuses an amf section that lacks a component or an SI, in either form of the section', async () => {
    const section = (...names: string[]): string =>
      `amf {\napplications {\nshop {\nnodes: *\ncomponents {\n${names.map((name) => `${name} {\nagent: ocf:test:job\n}\n`).join('')}}\n}\n}\n}\n`;
    await form(initFile(1, 'chorale/amf') + section('db', 'web'));
    await cluster.until(() => running.size === 1, 'the start');
    await rejects(push(fileOf(1).replace(/db \{[^}]*\}/, '')), /component db of application shop .* would stop/);
    const withWork = fileOf(1).replace('nodes: *', '$&\ninstance {\nname: other\n}');
    await rejects(push(withWork), /SI shop of application shop .* would stop/);
    await push(fileOf(1).replace('nodes: *', '$&\nrestartMax: 7'));
  });

  it('counts an application for "amf load" while it is unconfirmed or about to start', async () => {
    await startShop();
    const stops = async () => stoppedBy([], await cluster.settled((await amfOn(cluster, 3)).tree()));
    for (const node of cluster.nodeIds) cluster.powerOff(node);
    await cluster.start(3);
    await cluster.run(15_000);
    expect((await stops()).join()).to.match(/^shop may still run on n1/);
    for (const node of [1, 2]) await cluster.start(node);
    await cluster.formed(1, 2, 3);
    expect(await stops()).to.have.length(1);
  });

  it("refuses to remove an application's only node until the application is locked", async () => {
    await form(initFile(3, 'chorale/amf'));
    const amf = await amfOn(cluster, 1);
    const text = JSON.stringify({ applications: { shop: { ...SHOP.applications.shop, nodes: ['n3'] } } });
    await cluster.settled(amf.perform(Operations.configure, { file: 'amf.json', text }));
    await cluster.until(() => running.has(3), 'the start');
    await cluster.run(1000);
    const request = { kind: 'remove', nodeId: 3 } as const;
    const remove = () =>
      cluster.settled(cluster.daemon(1).merged('control').manage!(request, new AbortController().signal));
    await rejects(remove(), /safApp=shop has no other node.*chorale amf lock/);
    expect([...running]).to.deep.equal([3]);
    await cluster.settled(
      amf.perform(Operations.administer, { operation: AdminOperation.LOCK, name: 'safSi=shop,safApp=shop' }),
    );
    await cluster.until(() => running.size === 0, 'the stop');
    await cluster.run(1000);
    await remove();
  });

  it('refuses to turn the durable map off at the next start', async () => {
    await form(initFile(1));
    for (const key of ['system.coordination', 'system.cluster_map'] as const) {
      const text = edited(fileOf(1), (file) => file.set(key, 'no'));
      await rejects(push(text), new RegExp(`${key} .*no program could reach.*--force`, 's'));
    }
  });

  it('refuses a reload without the service, also if other nodes have the data', async () => {
    await form(initFile(3, 'chorale/ckpt'));
    await createCheckpoint();
    cluster.machine(1).configuration = without('chorale/ckpt');
    await rejects(reload(), /service ckpt has data in memory.*chorale reload --force/);
    await reload({ force: true });
    expect(has('ckpt')).to.deep.equal([false, true, true]);
  });

  it('unloads a service with data from every node but the last', async () => {
    await form(initFile(2, 'chorale/ckpt'));
    await createCheckpoint();
    await unload(1, 'ckpt');
    await cluster.run(3000);
    await rejects(unload(2, 'ckpt'), /service ckpt .* in (the )?memory.*\n.*--force/);
    await unload(2, 'ckpt', true);
    expect(has('ckpt')).to.deep.equal([false, false]);
  });

  it('keeps the lock service while a lock is held', async () => {
    await form(initFile(3, 'chorale/lck'));
    const lck = await cluster.settled(new LckLibrary(cluster.program(3)).initialize({}, B_01_01));
    const resource = await cluster.settled(lck.resourceOpen('r', ResourceOpenFlags.RESOURCE_CREATE, WAIT_NS));
    await cluster.settled(resource.lock(LockMode.EX, 0, 0n, WAIT_NS));
    await rejects(push(without('chorale/lck')), /lock resources in use/);
    await cluster.settled(lck.finalize());
    await cluster.run(1000);
    await push(without('chorale/lck'));
  });

  it('keeps the lock service on the node of a holder', async () => {
    await form(initFile(3, 'chorale/lck'));
    const lck = await cluster.settled(new LckLibrary(cluster.program(3)).initialize({}, B_01_01));
    const resource = await cluster.settled(lck.resourceOpen('r', ResourceOpenFlags.RESOURCE_CREATE, WAIT_NS));
    await cluster.settled(resource.lock(LockMode.EX, 0, 0n, WAIT_NS));
    await rejects(unload(3, 'lck'), /lock resources in use.*clients on this node \(1\).*--force/s);
    await unload(1, 'lck');
    await unload(3, 'lck', true);
    expect(has('lck')).to.deep.equal([false, true, false]);
  });

  it('does not take a node that is down for an empty one', async () => {
    await form(initFile(3, 'chorale/ckpt'));
    cluster.powerOff(3);
    await cluster.formed(1, 2);
    await rejects(
      push(without('chorale/ckpt'), { allowDown: true }),
      /n3 is down, and may have work or data of service ckpt/,
    );
    await cluster.start(3);
    await cluster.formed(1, 2, 3);
    await cluster.run(3000);
    await push(without('chorale/ckpt'));
  });

  it('keeps the fence device of a node, unless another takes its place', async () => {
    const plugs = [1, 2, 3].map(
      (id) => `node {\nname: n${id}\nmethod {\nname: m\ndevice {\nname: pdu\nplug: ${id}\n}\n}\n}\n`,
    );
    await form(`${initFile(3, 'chorale/fence')}fencing {\ndevice {\nname: pdu\nagent: job\n}\n${plugs.join('')}}\n`);
    await rejects(push(fileOf(1).replace(plugs[1]!, '')), /: n2 would lose its fence device pdu\n.*--force/);
    await rejects(push(without('chorale/fence')), /n1 would lose .*n3 would lose/s);
    await push(fileOf(1).replaceAll('pdu', 'ups'));
  });

  it('lets a push correct the settings of a failed service, but remove none', async () => {
    const application = (name: string): string =>
      `application {\nname: ${name}\nnodes: *\nrestartMax: 3\ncomponent {\nname: job\nagent: ocf:test:job\n}\n}\n`;
    await form(`${initFile(1, 'chorale/amf')}amf {\n${application('shop')}${application('mail')}}\n`);
    await cluster.until(() => running.size === 1, 'the start');
    await fail('amf');
    await rejects(push(fileOf(1).replace(application('shop'), '')), /application shop .* would stop/);
    await rejects(push(fileOf(1).replace(/^amf \{.*/ms, '')), /service amf has failed.*--force/s);
    await push(fileOf(1).replaceAll('restartMax: 3', 'restartMax: 4'));
  });

  it("refuses cman's reload without a service that runs, and lets one node force it for all", async () => {
    const service = '<service name="shop"><script name="job" file="/etc/init.d/job"/></service>';
    const nodes = [1, 2, 3].map((id) => `<clusternode name="n${id}" nodeid="${id}"/>`).join('');
    const file = (version: number, services: string): string =>
      `<cluster name="shop" config_version="${version}"><totem secauth="off"/><clusternodes>${nodes}</clusternodes>
      <service name="chorale/rgmanager"/><rm fencing="no">${services}</rm></cluster>`;
    await form(file(1, service));
    await cluster.until(() => running.size === 1, 'the start');
    for (const node of cluster.nodeIds) cluster.machine(node).configuration = file(2, '');
    await rejects(reload(), /service:shop \(start\w+ on n\d\) would no longer be kept running/);
    cluster.machine(1).configuration = file(2, service).replace('<rm ', '<rm disabled="1" ');
    await rejects(reload(), /service:shop .* would no longer/);
    cluster.machine(1).configuration = file(2, service.replace('name="shop"', 'name="shopp" domain="shop"'));
    await rejects(reload(), /service:shop .* would no longer/);
    cluster.machine(1).configuration = file(2, '');
    await rejects(cluster.settled(new CmanClient(await cluster.program(2).connect('cman')).reload()));
    await cluster.run(3000);
    expect(running.size).to.equal(1);
    await reload({ force: true });
    await cluster.until(() => running.size === 0, 'the stop');
  });

  it('refuses a misspelt attribute that would restart a service of the resource manager', async () => {
    const file = (version: number, attribute: string): string =>
      `<cluster name="shop" config_version="${version}"><totem secauth="off"/>
      <clusternodes><clusternode name="n1" nodeid="1"/></clusternodes><service name="chorale/rgmanager"/>
      <rm fencing="no"><service name="shop" unused="1">
      <script name="job" file="/etc/init.d/job" ${attribute}/></service></rm></cluster>`;
    await form(file(1, 'service_name="a"'));
    await cluster.until(() => running.size === 1, 'the start');
    cluster.machine(1).configuration = file(2, 'service_nme="a"');
    await rejects(
      reload(),
      /service:shop .* would restart; .*service_nme is ignored; did you mean service_name.*--force/,
    );
    cluster.machine(1).configuration = file(2, 'service_name="a" note="x"');
    await reload();
    await cluster.run(3000);
    cluster.machine(1).configuration = file(3, 'service_name="b"');
    await reload();
  });

  describe("with a user's plugin", () => {
    let directory: string;
    beforeEach(() => (directory = mkdtempSync(join(import.meta.dirname, '.plugin-'))));
    afterEach(() => rmSync(directory, { recursive: true }));

    function formWith(code: string) {
      writeFileSync(
        join(directory, 'own.mjs'),
        `import { definePlugin, defineService } from '${import.meta.resolve('chorale/sdk')}'; export default ${code};`,
      );
      return form(initFile(1, './own.mjs'), { directory });
    }
    const withLosses = (losses: string): string =>
      `definePlugin({ name: 'own', version: '1', sdk: 1, service: { id: 55, name: 'own' }, losses: ${losses},
        create: () => ({ name: 'own', id: 55, priority: 10, version: 0, messages: [] }) })`;

    it('keeps a durable service that has stored something', async () => {
      await formWith("defineService({ name: 'own', changes: { set: ({ state }) => void state.set('key', 1) } })");
      const client = await cluster.settled(connect(cluster.program(1)));
      await cluster.settled(client.service(defineService({ name: 'own', changes: { set() {} } })).set());
      await rejects(push(without('./own.mjs')), /service own has stored data/);
    });

    it('asks its manifest', async () => {
      await formWith(
        withLosses("(_engine, next) => (next?.get('totem.token') === 4000 ? [] : ['the backup would stop'])"),
      );
      await rejects(push(without('./own.mjs')), /the backup would stop/);
      await rejects(push(`${fileOf(1)}totem {\ntoken: 5000\n}\n`), /the backup would stop/);
      await push(`${fileOf(1)}totem {\ntoken: 4000\n}\n`);
    });

    it("counts the losses of an operator's copy that the file's copy replaces", async () => {
      await formWith(withLosses("(_engine, next) => (next ? [] : ['the backup would stop'])"));
      const listed = fileOf(1).replace('./own.mjs', './copy.mjs');
      copyFileSync(join(directory, 'own.mjs'), join(directory, 'copy.mjs'));
      await push(without('./own.mjs'), { force: true });
      await cluster.settled(cluster.daemon(1).get(pluginsPart).plugins.load('./own.mjs', directory));
      const version = /config_version: \d+/;
      await rejects(push(listed.replace(version, version.exec(fileOf(1))![0])), /the backup would stop/);
    });

    it('keeps one that the node has started without, unless the file may be its repair', async () => {
      await formWith(withLosses('() => []'));
      const daemon = cluster.daemon(1);
      await unload(1, 'own');
      const section = daemon.config.services.find(({ name }) => name === './own.mjs')!;
      daemon.get(pluginsPart).plugins.startsWithout([{ section, cause: 'a test' }]);
      await rejects(push(without('./own.mjs')), /service ".\/own.mjs" could not be loaded, so its work and data/);
      copyFileSync(join(directory, 'own.mjs'), join(directory, 'copy.mjs'));
      await push(fileOf(1).replace('./own.mjs', './copy.mjs'));
      expect(has('own')).to.deep.equal([true]);
    });

    it('takes no answer for a no', async () => {
      await formWith(withLosses('() => undefined'));
      await rejects(push(without('./own.mjs')), /service own cannot tell what would end/);
    });
  });
});
