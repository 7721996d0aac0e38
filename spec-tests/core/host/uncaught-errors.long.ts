import { execFile } from 'node:child_process';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { connect } from '../../../core/client/connect.js';
import { ControlClient } from '../../../core/client/control-client.js';
import { requestMessage } from '../../../core/client/protocol/client-message.js';
import { CHORALE, CHORALED, TestCluster, run, type TestDaemon } from '../cli/processes.js';
import { socketIn } from '../features/coordination/satellite-daemon.js';
import { CHECKOUT } from '../../support/program-file.js';
import { eventually } from '../../support/wait.js';

const BUILT = new URL('../../../dist/core/', import.meta.url);
const IMPORTS = `
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import * as sdk from 'chorale/sdk';
import * as dependency from './dependency.mjs';
const fail = () => { throw new Error('late'); };
const deep = (depth) => (depth === 0 ? fail() : deep(depth - 1) + 1);
const unreadable = (name) => Object.defineProperty(new Error('late'), name, { get: fail });
const revoked = () => { const { proxy, revoke } = Proxy.revocable({}, {}); revoke(); return proxy; };
class InvariantViolation extends Error { name = 'InvariantViolation'; }
const serve = (accepted, connected) => {
  const server = net.createServer((socket) => (server.close(), accepted(socket))).listen(0, '127.0.0.1', () => {
    const client = net.connect(server.address().port, '127.0.0.1').once('data', () => connected(client));
  });
};`;
const DEPENDENCY = `
export const work = async () => { await null; throw new Error('late'); };
export const deep = (depth) => { if (depth === 0) throw new Error('deep'); return deep(depth - 1) + 1; };`;

/** Code that fails after its handler has returned, and what the status then shows. */
const MISTAKES: Record<string, RegExp> = {
  "Promise.reject(new Error('late'))": /^a dropped promise of plugin one: late/,
  'Promise.reject()': /dropped promise .*undefined/,
  'Promise.reject(Object.create(null))': /dropped promise .*null prototype/,
  "fs.promises.readFile('/no/such/file')": /dropped promise .*ENOENT/,
  'dependency.work()': /dropped promise .*late/,
  'Promise.resolve(Uint8Array.of(123)).then(sdk.jsonCodec().decode)': /dropped promise .*JSON/,
  "sdk.connect('nothing', { path: new URL('none.sock', import.meta.url).pathname })": /dropped promise .*CS_ERR/,
  'setTimeout(fail)': /^a callback of plugin one: late/,
  'setTimeout(() => setImmediate(() => deep(50)))': /callback .*late/,
  'setTimeout(() => { throw 7; })': /callback .*7/,
  'process.nextTick(fail)': /callback .*late/,
  "queueMicrotask(() => { throw 'late'; })": /callback .*late/,
  "fs.readFile('/no/such/file', (error) => { throw error; })": /callback .*ENOENT/,
  "fs.createReadStream('/no/such/file')": /callback .*ENOENT/,
  "setImmediate(() => new EventEmitter().emit('error', 'late'))": /callback .*late/,
  'context.clock.timer(async () => fail()).start(1)': /dropped promise .*late/,
  "process.once('SIGUSR2', fail), process.kill(process.pid, 'SIGUSR2')": /callback .*late/,
  'setTimeout(sdk.formatRingId)': /callback .*undefined/,
  'Promise.resolve().then(sdk.formatRingId)': /dropped promise .*undefined/,
  "fs.stat('/', () => setImmediate(sdk.formatRingId))": /callback .*undefined/,
  "serve((socket) => socket.write('.'), (client) => client.resetAndDestroy())": /callback .*ECONNRESET/,
  "serve((socket) => socket.on('data', () => dependency.deep(50)).write('.'), (client) => client.end('.'))":
    /callback .*deep/,
  "Promise.reject(new InvariantViolation('late'))": /dropped promise .*late/,
  "context.clock.timer(() => { throw new InvariantViolation('late'); }).start(1)": /timer: late/,
  "Promise.reject(unreadable('name'))": /dropped promise/,
  "Promise.reject(unreadable('stack'))": /dropped promise .*late/,
  "context.clock.timer(() => { throw unreadable('message'); }).start(1)": /timer/,
  'setTimeout(() => { throw revoked(); })': /callback/,
  'context.clock.timer(() => { throw revoked(); }).start(1)': /timer/,
};

/** A low-level engine whose requests run these expressions. */
function pluginText(name: string, id: number, requests: readonly string[], topLevel = ''): string {
  return `${IMPORTS}
    ${topLevel}
    const service = { id: ${id}, name: '${name}' };
    const create = (context) => ({ ...service, priority: 1, version: 0, messages: [() => {}],
      requests: [${requests.map((code) => `() => void (${code})`).join()}] });
    export default { name: '${name}', version: '1', sdk: 1, service, create };`;
}

describe('an uncaught error', function () {
  this.timeout(120_000);
  let cluster: TestCluster;
  let services: string[];
  const write = (name: string, text: string): string => {
    writeFileSync(join(cluster.directory, `${name}.mjs`), text);
    return join(cluster.directory, `${name}.mjs`);
  };
  const start = async (more = ''): Promise<TestDaemon> => {
    cluster.configure(1);
    appendFileSync(cluster.configFile(1), more);
    return (await cluster.formed())[0]!;
  };
  const control = async <T>(use: (client: ControlClient) => Promise<T>): Promise<T> => {
    const client = await ControlClient.connect({ path: socketIn(cluster, 1) });
    return use(client).finally(() => client.close());
  };
  const statusOf = async (name: string) =>
    (await control((client) => client.status())).services.find(({ service }) => service === name)!;
  const failureOf = (name: string) => eventually(`the failure of ${name}`, async () => (await statusOf(name)).failure);
  const ask = async (name: string, request: number): Promise<void> =>
    void (await connect(name, { path: socketIn(cluster, 1) })).send(requestMessage(request, new Uint8Array(0)));
  const chorale = async (...words: string[]): Promise<void> => {
    const { code, stderr } = await cluster.command(1, ...words);
    expect(code, stderr).to.equal(0);
  };

  beforeEach(async () => {
    cluster = await TestCluster.make({ services: (services = []) });
    write('dependency', DEPENDENCY);
  });
  afterEach(() => cluster.close());

  it('isolates only the plugin whose work has failed, and names it', async () => {
    services.push(write('two', pluginText('two', 61, [])), write('one', pluginText('one', 60, Object.keys(MISTAKES))));
    const daemon = await start();
    for (const [request, [code, failure]] of Object.entries(MISTAKES).entries()) {
      const from = daemon.log.all.length;
      await ask('one', request);
      await daemon.log.find(/bug in plugin one 1, /, from);
      expect(await failureOf('one'), code).to.match(failure);
      if (!failure.source.startsWith('timer'))
        expect((await statusOf('one')).remedy).to.include('chorale plugin restart one --fresh');
      await chorale('plugin', 'restart', 'one');
    }
    expect(await statusOf('two')).to.include({ state: 'running', bugs: 0 });
  });

  it('of an engine that has ended is logged once, and spares the next engine', async () => {
    const lingering = "setInterval(() => fs.existsSync(new URL('now', import.meta.url)) && fail(), 1)";
    services.push(write('one', pluginText('one', 60, [`${lingering}, context.log.log('notice', 'it lingers')`])));
    const daemon = await start();
    await ask('one', 0);
    await daemon.log.find(/it lingers/);
    await chorale('plugin', 'restart', 'one');
    writeFileSync(join(cluster.directory, 'now'), '');
    await daemon.log.find(/a callback of plugin one 1, which has no running engine/);
    expect(await statusOf('one')).to.include({ state: 'running', bugs: 0 });
    await chorale('plugin', 'unload', 'one');
    expect(daemon.log.text.match(/has no running engine/g)).to.have.length(1);
  });

  it("in a package's listener on the process is logged", async () => {
    const listen = "process.once('SIGUSR2', dependency.deep.bind(null, 50)), process.kill(process.pid, 'SIGUSR2')";
    mkdirSync(join(cluster.directory, 'node_modules/package'), { recursive: true });
    write('node_modules/package/index', DEPENDENCY);
    const text = pluginText('one', 60, [listen]).replace('./dependency.mjs', 'package/index.mjs');
    services.push(write('one', text));
    const daemon = await start();
    await ask('one', 0);
    await daemon.log.find(/Look for a listener in plugin one/);
    expect(await statusOf('one')).to.include({ state: 'running' });
  });

  it('does not come from getters that throw, or from a dump with a cycle', async () => {
    const members = `dump() { const state = {}; return (state.parent = state); }, prepareStop: (done) => done(),
      get isTransferring() { fail(); }, get stopTimeoutMs() { fail(); }, get asksOutside() { fail(); }, messages`;
    services.push(write('one', pluginText('one', 60, []).replace('messages', members)));
    const daemon = await start();
    daemon.child.kill('SIGUSR2');
    await daemon.log.find(/State of service one: .*circular/);
    await cluster.command(1, 'dump');
    await chorale('status');
    await chorale('plugin', 'restart', 'one');
    daemon.child.kill('SIGTERM');
    expect(await daemon.ended()).to.equal(0);
  });

  it("of a module fails the check, and isolates the module's engine until it is corrected", async () => {
    services.push(write('one', pluginText('one', 60, [], "Promise.reject(new Error('at the top'));")));
    cluster.configure(1);
    const { code, stderr } = await run(CHORALED, ['-t', ...cluster.daemonArguments(1)], cluster.env);
    expect(code, stderr).to.equal(20);
    expect(stderr).to.match(/a dropped promise of plugin .*one\.mjs.*at the top/);
    await start();
    expect(await failureOf('one')).to.equal('a dropped promise of plugin one: at the top');
    write('one', pluginText('one', 60, []));
    await chorale('plugin', 'restart', 'one', '--fresh');
    expect(await statusOf('one')).to.include({ state: 'running' });
  });

  it('is part of a recording', async () => {
    services.push(write('one', pluginText('one', 60, ['dependency.work()'])));
    const daemon = await start('system {\nflight_recorder: yes\n}\n');
    await ask('one', 0);
    await failureOf('one');
    daemon.child.kill('SIGTERM');
    await daemon.ended();
    const recording = join(cluster.stateDirectory(1), 'flight-recorder');
    const { code, stdout, stderr } = await run(CHORALE, ['replay', recording, '--verify', '--plugins'], cluster.env);
    expect(code, stderr).to.equal(0);
    expect(stdout).to.include('service one is isolated');
  });

  const OWN_BUGS = {
    'a violated invariant': `import('${new URL('base/invariant.js', BUILT).href}').then((own) => own.invariant(false, 'own'))`,
    "an exception in work that the node's code has scheduled": `import('${new URL('platform/timeout-alarm.js', BUILT).href}')
      .then((own) => new own.TimeoutAlarm(sdk.formatRingId).set(1))`,
  };
  for (const [name, code] of Object.entries(OWN_BUGS)) {
    it(`still ends the daemon if it is ${name}`, async () => {
      services.push(write('one', pluginText('one', 60, [code])));
      const daemon = await start();
      await ask('one', 0);
      await daemon.log.find(/bug, please report it/);
      expect(await daemon.ended()).to.not.equal(0);
    });
  }

  const runProgram = (text: string) =>
    promisify(execFile)(process.execPath, ['--input-type=module', '-e', text], {
      cwd: CHECKOUT,
      env: { ...process.env, TMPDIR: cluster.directory },
    }).then(
      () => expect.fail('the program has succeeded'),
      (failure: { stdout: string; stderr: string }) => failure,
    );

  it("isolates a plugin of an embedded node, and leaves the program's own errors alone", async () => {
    const file = write('one', pluginText('one', 60, [], 'setTimeout(fail);'));
    const { stderr } = await runProgram(`
      import { startNode } from 'chorale';
      const log = (line) => /service one is isolated/.test(line) && Promise.reject(new Error('of the program'));
      await startNode({ services: ['${file}'], log });`);
    expect(stderr).to.include('Error: of the program');
  });

  for (const code of ["fs.promises.readFile('/no/such/file')", 'Promise.reject(7)', 'setImmediate(fail)']) {
    it(`fails a simulation with the name of the plugin: ${code}`, async () => {
      const file = write(
        'one',
        pluginText('one', 60, [code]).replace("'chorale/sdk'", `'${new URL('sdk/index.js', BUILT).href}'`),
      );
      const { stderr } = await runProgram(`
        import { requestMessage } from 'chorale/sdk';
        import { SimulatedCluster } from 'chorale/testing';
        import plugin from '${file}';
        const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [plugin] });
        cluster.start();
        await cluster.formed(1);
        cluster.node(1).connect('one').send(requestMessage(0, new Uint8Array(0)));
        await cluster.run(100);
        cluster.close();`);
      expect(stderr).to.match(/(a dropped promise|a callback) of plugin one 1: /);
    });
  }
});
