import { rejects } from 'node:assert/strict';
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { defineService } from 'chorale/sdk';
import { CHORALE, TestCluster, run, type TestDaemon } from '../../../cli/processes.js';
import { socketIn } from '../satellite-daemon.js';
import { eventually } from '../../../../support/wait.js';
import careless from './careless.js';

const BUILT = new URL('../../../../../dist/spec-tests/core/features/coordination/defined/careless.js', import.meta.url)
  .pathname;
const SDK = "import { defineService } from 'chorale/sdk';";

describe('the threads of a defined service in a daemon', () => {
  let cluster: TestCluster;
  let daemon: TestDaemon;
  let client: Cluster;
  const path = (file: string): string => join(cluster.directory, file);
  const load = (file: string, text: string) => {
    writeFileSync(path(file), text);
    return cluster.command(1, 'plugin', 'load', path(file));
  };

  before(async () => {
    cluster = await TestCluster.make({ quorum: ['provider: corosync_votequorum'] });
    const service = `service {\nname: ${BUILT}\nhandler_timeout: 2000\nheap_limit: 64\n}\n`;
    appendFileSync(cluster.configFile(1), `${service}system {\nflight_recorder: ${path('recording')}\n}\n`);
    daemon = (await cluster.formed())[0]!;
    client = await connect({ path: socketIn(cluster, 1), timeoutMs: 120_000 });
  });
  after(() => Promise.resolve(client?.close()).then(() => cluster.close()));

  it('fails only the call that loops, exits or fills the heap', async () => {
    const { add, change } = client.service(careless);
    const calls = [add(), change('loop'), add(), change('exit'), change('array'), add()];
    const results = await Promise.all(calls.map((call) => call.catch(({ code, message }) => `${code} ${message}`)));
    // On a busy machine the deadline may come before the heap is full.
    expect(results.join('\n')).to.match(
      /^1\nHANDLER_FAILED careless.change .* 2000 ms.*\n2\n.*process.exit\(3\).*\n.*(64 MiB|2000 ms).*\n3$/,
    );
    expect((await cluster.command(1, 'status')).stdout).to.include('on node 1 (n1), careless.change');
  });

  it('lets the operator list, retry and drop failed timers', async () => {
    const output = async (...args: string[]) => (await cluster.command(1, ...args)).stdout;
    const failure = () =>
      eventually('a failed timer', async () => (await client.failedTimers('careless').list()).length > 0);
    await client.service(careless).start('throw');
    await failure();
    expect(await output('service', 'failed', 'careless')).to.match(/^throw +timer +attempt 2: Error: far down/);
    expect(await output('list', 'timers')).to.match(/throw +timer +failed +2/);
    expect(await output('service', 'retry', 'careless', '--all')).to.include('1 timer started again');
    await failure();
    expect(await output('service', 'drop', 'careless', 'throw')).to.include('1 timer removed');
    expect(await client.failedTimers('careless').list()).to.deep.equal([]);
  });

  it('says that another service has no such timers', async () => {
    for (const args of [
      ['failed', 'cpg'],
      ['drop', 'coordination', '--all'],
    ])
      expect((await cluster.command(1, 'service', ...args)).stderr).to.include(
        'not one that defineService has created',
      );
    expect((await cluster.command(1, 'service', 'failed', 'none')).stderr).to.include('does not serve "none"');
  });

  it('starts a new thread with the loaded code, whatever has become of the files', async () => {
    const files = { 'a.mjs': 'export default 1;', 'b.cjs': "exports.b = 2 + require('./c');", 'c.json': '4' };
    const save = (): void => Object.entries(files).forEach(([file, text]) => writeFileSync(path(file), text));
    save();
    const text = `${SDK} import a from './a.mjs'; import { b } from './b.cjs';
      export default defineService({ name: 'pinned', id: 58, reads: { sum: () => a + b } });`;
    expect(await load('pinned.mjs', text)).to.include({ stderr: '', code: 0 });
    for (const file of Object.keys(files)) rmSync(path(file));
    const pinned = defineService({ name: 'pinned', id: 58, reads: { sum: () => 0 } });
    expect(await client.service(pinned).sum().finally(save)).to.equal(7);
  });

  it('lets CommonJS require the SDK, and resolve one name in several directories', async () => {
    for (const folder of ['x', 'y']) {
      mkdirSync(path(folder));
      writeFileSync(path(`${folder}/part.cjs`), `module.exports = '${folder}';`);
    }
    const text = `const part = (folder) => require(require.resolve('./part.cjs', { paths: [__dirname + folder] }));
      const parts = part('/x') + part('/y');
      module.exports = require('chorale/sdk').defineService({ name: 'parts', id: 61, reads: { parts: () => parts } });`;
    expect(await load('parts.cjs', text)).to.include({ stderr: '', code: 0 });
    const service = defineService({ name: 'parts', id: 61, reads: { parts: () => '' } });
    expect(await client.service(service).parts()).to.equal('xy');
  });

  it('has one instance of a module with an id, whose changes survive reads that end the thread', async () => {
    const text = `${SDK} let calls = 0; export default defineService({ name: 'shared', id: 60,
      changes: { add: ({ state }) => state.set(String(state.count()), ++calls) },
      reads: { calls: () => calls, keys: ({ state }) => state.count(), exit: () => process.exit(3) } });`;
    expect(await load('shared.mjs', text)).to.include({ stderr: '', code: 0 });
    const { add, calls, keys, exit } = client.service(
      defineService({ name: 'shared', changes: { add() {} }, reads: { calls() {}, keys() {}, exit() {} } }),
    );
    await add();
    expect(await calls()).to.equal(1);
    await Promise.all([rejects(exit(), { code: 'HANDLER_FAILED' }), add(), add()]);
    await add();
    expect(await keys()).to.equal(4);
  });

  it('refuses a module that exits in its import', async () => {
    const { stderr } = await load('exits.mjs', `${SDK} process.exit(4);`);
    expect(stderr).to.match(/exits.mjs cannot be imported: it has called process.exit\(4\)/);
  });

  it("runs a service whose manifest was changed on the node's thread, and says so", async () => {
    const text = `${SDK} let created = 0;
      const service = defineService({ name: 'wrapped', id: 59, reads: { created: () => created } });
      export default { ...service, create: (context) => (created++, service.create(context)) };`;
    expect(await load('wrapped.mjs', text)).to.include({ stderr: '', code: 0 });
    const wrapped = defineService({ name: 'wrapped', id: 59, reads: { created: () => 0 } });
    expect(await client.service(wrapped).created()).to.equal(1);
    expect((await cluster.command(1, 'status', '--all')).stdout).to.include("on the node's own thread");
  });

  it('ends a watch whose read exits, and replays all of this', async () => {
    await rejects(client.service(careless).read.watch('exit').next(), { code: 'HANDLER_FAILED' });
    await client.close();
    daemon.child.kill('SIGTERM');
    expect(await daemon.ended()).to.equal(0);
    const { code, stdout, stderr } = await run(CHORALE, ['replay', path('recording'), '--verify', '--plugins']);
    expect(code, stderr).to.equal(0);
    expect(stdout).to.include('careless.read has called process.exit(3)');
  });
});
