import { once } from 'node:events';
import { expect } from 'chai';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { reservePort } from '../../../../core/platform/free-port.js';
import { requestMessage } from '../../../../core/client/protocol/client-message.js';
import type { CsError } from '../../../../core/base/errors.js';
import { createDaemonNode, type Daemon } from '../../../../core/roles/compose.js';
import { TrackEvent, type CmapEngine } from '../../../../core/services/cmap/index.js';
import { thisHost } from '../../../../core/daemon/config/host.js';
import { loadConfig } from '../../../../core/daemon/config/load.js';
import { StartError } from '../../../../core/host/contract/errors.js';
import { ControlClient } from '../../../../core/client/control-client.js';
import { createLogging } from '../../../../core/daemon/log/logging.js';
import { CounterClient } from '../../../../examples/counter/client.js';
import { eventually } from '../../../support/wait.js';

const COUNTER = resolve(import.meta.dirname, '../../../../examples/counter/index.ts');

/** A plugin that needs nothing but the host. */
const PLAIN = `export default {
  name: 'plain', version: '1.0.0', sdk: 1, service: { id: 50, name: 'plain' },
  create: () => ({ id: 50, name: 'plain', priority: 1, version: 0, messages: [] }),
};`;

/** A list that every node has; each file of the plugin puts its version into what it adds. */
const listPlugin = (version: number): Readonly<Record<string, string>> => ({
  'index.mjs': `import { List } from './engine.mjs';
    export default {
      name: 'list', version: '${version}.0.0', sdk: 1, service: { id: 51, name: 'list' },
      create: ({ ring }) => new List(ring),
    };`,
  'engine.mjs': `import part from './part.cjs';
    const textOf = (message) => new TextDecoder().decode(message.subarray(16, message.length - 16));
    export class List {
      id = 51; name = 'list'; priority = 10; version = 0; sync = this;
      entries = []; longest = [];
      constructor(ring) { this.ring = ring; }
      send(fn, text) { return this.ring.multicast(fn, [new TextEncoder().encode(text)]); }
      messages = [
        (message) => this.entries.push(textOf(message)),
        (message) => {
          const entries = JSON.parse(textOf(message));
          if (entries.length > this.longest.length) this.longest = entries;
        },
      ];
      requests = [(client, request) => this.send(0, 'engine${version} ' + part + ' ' + textOf(request))];
      flowControlled = new Set([0]); unanswered = new Set([0]);
      syncInit() { this.longest = []; }
      syncProcess() { return this.send(1, JSON.stringify(this.entries)); }
      syncActivate() { this.entries = this.longest; }
      syncAbort() {}
      dump() { return this.entries; }
    }`,
  'part.cjs': `module.exports = 'part${version} ' + require('./data.json');`,
  'data.json': `"data${version}"`,
});

describe('daemon', () => {
  let directory: string;
  let port: number;
  const daemons: Daemon[] = [];
  const path = (name: string): string => join(directory, name);

  /** The file of node `nodeId` of three on loopback addresses. */
  const configure = (nodeId: number, services: readonly string[]): string => {
    mkdirSync(path(`state${nodeId}`), { recursive: true });
    const file = path(`${nodeId}.conf`);
    writeFileSync(
      file,
      [
        `totem {\n version: 2\n transport: udpu\n token: 1000\n interface {\n  mcastport: ${port}\n }\n}`,
        'nodelist {',
        ...[1, 2, 3].map((id) => ` node {\n  nodeid: ${id}\n  name: n${id}\n  ring0_addr: 127.0.0.${id}\n }`),
        '}',
        `system {\n state_dir: ${path(`state${nodeId}`)}\n}`,
        'logging {\n to_stderr: no\n to_syslog: no\n}',
        ...services.map((name) => `service {\n name: ${name}\n ver: 0\n}`),
      ].join('\n'),
    );
    return file;
  };
  const start = async (nodeId: number, services: readonly string[]): Promise<Daemon> => {
    const read = async (): Promise<Awaited<ReturnType<typeof loadConfig>>['config']> =>
      (await loadConfig(path(`${nodeId}.conf`), thisHost(`n${nodeId}`))).config;
    configure(nodeId, services);
    const config = await read();
    const logging = createLogging(config.logging, { program: 'choraled', hostname: 'test', pid: process.pid });
    const daemon = await createDaemonNode({ config, logging, socketPath: path(`${nodeId}.sock`), readConfig: read });
    daemons.push(daemon);
    return daemon;
  };
  const formed = (...nodeIds: number[]): Promise<true> =>
    eventually('one ring', () =>
      daemons
        .filter(({ node }) => nodeIds.includes(node.nodeId))
        .every(({ node }) => node.state === 'operational' && node.members.join() === nodeIds.join()),
    );
  const refused = async (work: Promise<unknown>): Promise<string> =>
    ((await work.catch((error: unknown) => error)) as Error).message;

  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-daemon-'));
    port = reservePort();
  });
  after(() => rmSync(directory, { recursive: true }));
  afterEach(async () => {
    for (const daemon of daemons.splice(0)) await daemon.leave();
  });

  it('runs a plugin that its configuration names, on every node, for clients of each', async () => {
    for (const nodeId of [1, 2, 3]) await start(nodeId, [COUNTER]);
    await formed(1, 2, 3);
    const clients = await Promise.all(
      [1, 2, 3].map((nodeId) => CounterClient.connect({ path: path(`${nodeId}.sock`) })),
    );
    const values = await Promise.all(
      clients.flatMap((client) => [1, 10, 100].map((amount) => client.add('hits', amount))),
    );
    expect(Math.max(...values)).to.equal(333);
    expect(new Set(values).size, 'each addition had its place in the order').to.equal(9);
    await eventually(
      'the same count on all nodes',
      async () => (await Promise.all(clients.map((client) => client.get('hits')))).join() === '333,333,333',
    );
    for (const client of clients) client.close();
  });

  it('keeps what was counted when a node leaves and comes back', async () => {
    for (const nodeId of [1, 2]) await start(nodeId, [COUNTER]);
    await formed(1, 2);
    const first = await CounterClient.connect({ path: path('1.sock') });
    await first.add('hits', 7);
    await daemons.splice(0, 1)[0]!.leave();
    await formed(2);
    await start(1, [COUNTER]);
    await formed(1, 2);
    const again = await CounterClient.connect({ path: path('1.sock') });
    expect(await again.get('hits')).to.equal(7);
    again.close();
  });

  it('writes the ring id as Corosync does', async () => {
    await start(1, []);
    await formed(1);
    const file = readFileSync(join(path('state1'), 'ringid_1'));
    expect(file.length).to.equal(8);
    expect(file.readBigUInt64LE().toString(16)).to.equal(daemons[0]!.node.status.ringId!.slice(2));
  });

  it('is commanded over its socket', async () => {
    await start(1, []);
    await start(2, []);
    await formed(1, 2);
    const control = await ControlClient.connect({ path: path('1.sock') });
    const status = await control.status();
    expect(status).to.deep.include({ nodeId: 1, state: 'operational', members: [1, 2] });
    const names = async (): Promise<string[]> => (await control.status()).services.map((service) => service.service);
    const before = await names();

    writeFileSync(path('plain.js'), PLAIN);
    writeFileSync(path('package.json'), '{ "type": "module" }');
    expect(await control.load('./plain.js')).to.equal('service plain (id 50) loaded: plain 1.0.0 serves');
    expect(await refused(control.load('./plain.js'))).to.match(
      /is already loaded.*: chorale plugin restart plain --fresh$/,
    );
    writeFileSync(path('other.js'), PLAIN);
    expect(await refused(control.load('./other.js'))).to.match(
      /is already loaded, from .*plain\.js.*plugin unload plain/,
    );
    expect(await control.restart('plain')).to.equal('service plain restarted: it serves');
    expect(await control.unload('plain')).to.equal('service plain unloaded');
    expect(await names()).to.deep.equal(before);
    expect(await refused(control.unload('cpg'))).to.match(/is built in/);
    expect(await refused(control.unload('gone'))).to.match(/this node has no service "gone"/);
    expect(await refused(control.restart('cpg', true))).to.match(/is built in: restart the daemon/);
    expect(((await control.dump()) as { clients: number }).clients).to.equal(1);

    await formed(1, 2);
    expect(await control.leave()).to.equal('node 1 leaves the ring');
    expect(await daemons[0]!.ended).to.deep.equal({ exitCode: 0 });
    await formed(2);
  });

  it('does reloads that are asked for together one after the other, and each has its own outcome', async () => {
    const daemon = await start(1, []);
    await formed(1);
    const cmap = daemon.node.host.service('cmap')!.engine as CmapEngine;
    let running = 0;
    const most: number[] = [];
    cmap.map.track('config.totemconfig_reload_in_progress', TrackEvent.ADD | TrackEvent.MODIFY, () => {
      running += cmap.map.u8('config.totemconfig_reload_in_progress') === 1 ? 1 : -1;
      most.push(running);
    });
    configure(1, ['./gone.js']);
    const bad = daemon.reload();
    const alsoBad = daemon.reload();
    expect(await refused(bad)).to.match(/gone\.js/);
    configure(1, []);
    const outcomes = await Promise.allSettled([alsoBad, daemon.reload(), daemon.reload()]);
    expect(outcomes.slice(1).map((one) => one.status)).to.deep.equal(['fulfilled', 'fulfilled']);
    expect((outcomes[2] as PromiseFulfilledResult<string>).value).to.match(/configuration reloaded/);
    expect(most).to.deep.equal([1, 0, 1, 0, 1, 0, 1, 0]);
    expect(cmap.map.u8('config.reload_in_progress')).to.equal(0);
  });

  it('loads and unloads plugins at a reload, and stays as it was when one is refused', async () => {
    const daemon = await start(1, []);
    await formed(1);
    writeFileSync(path('plain.js'), PLAIN);
    configure(1, ['./plain.js']);
    await daemon.reload();
    await eventually('the service to run', () => daemon.node.host.service('plain')?.running ?? false);

    configure(1, ['./gone.js']);
    expect(await refused(daemon.reload())).to.match(/there is no plugin at .*gone\.js/);
    configure(1, [COUNTER, path('twin.js')]);
    writeFileSync(path('twin.js'), PLAIN.replaceAll('50', '60').replaceAll("'plain'", "'twin'"));
    expect(await refused(daemon.reload())).to.match(/service id 60/);
    await eventually('the service to run', () => daemon.node.host.service('plain')?.running ?? false);
    expect(daemon.node.host.service('counter')).to.equal(undefined);

    configure(1, ['./plain.js']);
    const control = await ControlClient.connect({ path: path('1.sock') });
    await control.unload('plain');
    await control.reload();
    await eventually('the service to run', () => daemon.node.host.service('plain')?.running ?? false);
    await control.unload('plain');
    configure(1, []);
    await control.reload();
    expect(daemon.node.host.service('plain')).to.equal(undefined);
    control.close();
  });

  it('reloads after a service was loaded by hand, whether the file names it then or not', async () => {
    const daemon = await start(1, []);
    await formed(1);
    const control = await ControlClient.connect({ path: path('1.sock') });
    const engine = (): unknown => daemon.node.host.service('plain')?.engine;
    mkdirSync(path('built'), { recursive: true });
    writeFileSync(path('built/plain.mjs'), PLAIN);
    await control.load('plain.mjs', path('built'));
    const loaded = engine();
    for (const services of [[], ['./built/plain.mjs'], [path('built/plain.mjs')]]) {
      configure(1, services);
      await control.reload();
      expect(engine(), `loaded by hand, and then named as [${services.join()}]`).to.equal(loaded);
    }
    // Another file has the same service: the configuration counts.
    writeFileSync(path('other.mjs'), PLAIN.replace('1.0.0', '2.0.0'));
    configure(1, []);
    await control.reload();
    expect(engine()).to.equal(undefined);
    await control.load('./built/plain.mjs');
    configure(1, ['./other.mjs']);
    await control.reload();
    expect(daemon.node.host.service('plain')?.plugin.version).to.equal('2.0.0');
    control.close();
  });

  it('takes a new version of a plugin node by node: old and new serve side by side, and the state stays', async () => {
    const build = (version: number): void => {
      mkdirSync(path('list'), { recursive: true });
      for (const [name, text] of Object.entries(listPlugin(version))) writeFileSync(path(`list/${name}`), text);
    };
    build(1);
    for (const nodeId of [1, 2, 3]) await start(nodeId, ['./list/index.mjs']);
    await formed(1, 2, 3);
    const expected: string[] = [];
    const added = async (nodeId: number, version: number): Promise<void> => {
      const list = daemons[nodeId - 1]!.node.connect('list');
      list.send(requestMessage(0, Buffer.from(`by ${nodeId}`)));
      expected.push(`engine${version} part${version} data${version} by ${nodeId}`);
      const entries = (): unknown[] => daemons.map(({ node }) => node.host.service('list')!.dump());
      await eventually('all entries on all nodes', () =>
        entries().every((one) => (one as string[]).length === expected.length),
      );
      expect(entries()).to.deep.equal([expected, expected, expected]);
      list.close();
    };
    await added(1, 1);
    build(2);
    for (const nodeId of [1, 2, 3]) {
      const control = await ControlClient.connect({ path: path(`${nodeId}.sock`) });
      expect(await control.restart('list', true)).to.equal('service list restarted: list 2.0.0 serves');
      control.close();
      for (const node of [1, 2, 3]) await added(node, node <= nodeId ? 2 : 1);
    }
    build(3);
    const control = await ControlClient.connect({ path: path('2.sock') });
    await control.unload('list');
    expect(await control.load('list/index.mjs', directory)).to.match(/list 3\.0\.0 serves/);
    control.close();
    await added(2, 3);
    await added(1, 2);
  });

  it('goes on with the old version of a service when the new one cannot run', async () => {
    const file = path('plain.mjs');
    writeFileSync(file, PLAIN);
    const daemon = await start(1, ['./plain.mjs']);
    await formed(1);
    const control = await ControlClient.connect({ path: path('1.sock') });
    const { engine } = daemon.node.host.service('plain')!;
    for (const [wrong, text] of [
      ['export default {', /cannot be imported: .*plain\.mjs:\d/],
      [PLAIN.replace('create: () => (', 'create: () => absent || ('), /could not create its engine/],
      [PLAIN.replaceAll("'plain'", "'other'"), /has service other now/],
    ] as const) {
      writeFileSync(file, wrong);
      expect(await refused(control.restart('plain', true))).to.match(text);
      expect(daemon.node.host.service('plain')!.engine).to.equal(engine);
    }
    const failing = PLAIN.replace('messages: []', "messages: [], start() { throw new Error('at start'); }");
    writeFileSync(file, failing.replace('1.0.0', '2.0.0'));
    expect(await refused(control.restart('plain', true))).to.match(
      /plain 2\.0\.0 of service plain failed in start: at start\. .*plain 1\.0\.0 is restored: it serves/,
    );
    writeFileSync(file, PLAIN.replace('1.0.0', '3.0.0'));
    expect(await control.restart('plain', true)).to.equal('service plain restarted: plain 3.0.0 serves');
    control.close();
  });

  it('does not start without its plugins or its state directory, and leaves nothing behind', async () => {
    const failure = async (work: Promise<unknown>): Promise<StartError> =>
      (await work.catch((error: unknown) => error)) as StartError;
    const missing = await failure(start(1, ['./missing.js']));
    expect(missing).to.be.instanceOf(StartError);
    expect(missing.exitCode).to.equal(20);
    expect(missing.message).to.match(/service "\.\/missing\.js": there is no plugin at/);
    const config = (await loadConfig(configure(1, []), thisHost('n1'))).config;
    rmSync(path('state1'), { recursive: true });
    const logging = createLogging(config.logging, { program: 'choraled', hostname: 'test', pid: process.pid });
    const stateless = await failure(createDaemonNode({ config, logging, socketPath: path('1.sock') }));
    expect(stateless.exitCode).to.equal(16);
    await start(1, []);
    await formed(1);
  });

  it('does not start where another daemon serves the clients of a service', async () => {
    const other = createServer().listen(path('1.cpg'));
    await once(other, 'listening');
    const error = (await start(1, []).catch((thrown: unknown) => thrown)) as StartError;
    expect(error).to.be.instanceOf(StartError);
    expect(error.exitCode).to.equal(20);
    expect(error.message).to.match(/clients of service cpg cannot be served at .*1\.cpg: corosync or another choraled/);
    other.close();
    await once(other, 'close');
    await start(1, []);
    await formed(1);
  });

  it('refuses clients of services it does not have', async () => {
    await start(1, []);
    await formed(1);
    const error = (await CounterClient.connect({ path: path('1.sock') }).catch((thrown: unknown) => thrown)) as CsError;
    expect(error.message).to.match(/CS_ERR_NOT_SUPPORTED: this node has no service "counter" for clients/);
  });
});
