// @needs cc
import { rejects } from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { attempt } from '../../../../../core/base/errors.js';
import { packageFolder } from '../../../../../core/platform/package-folder.js';
import { TestCluster, type TestDaemon } from '../../../cli/processes.js';
import { socketIn } from '../satellite-daemon.js';
import { execFileSync, spawnSync } from '../../../../support/commands.js';
import { eventually } from '../../../../support/wait.js';

/** A WebAssembly module whose start function reads from its empty memory. */
const OUT_OF_BOUNDS = '0061736d010000000104016000000302010005030100000801000a0a01080041002802001a0b';

describe('a native crash in a defined service', function () {
  this.timeout(120_000);
  let cluster: TestCluster;
  let daemon: TestDaemon;
  let client: Cluster;
  const path = (file: string): string => join(cluster.directory, file);

  function load(name: string, atImport = '', addon = path('crashing.node')) {
    const source = `import { writeFileSync } from 'node:fs';
      import { defineService } from 'chorale/sdk';
      function crash(_, how) {
        if (how === 'signal') process.kill(process.pid, 'SIGKILL');
        if (how === 'assertion') process.binding('tcp_wrap').TCP();
        if (how === 'loop') for (writeFileSync('${path('loops')}', '');;);
        if (how === 'wasm') new WebAssembly.Instance(new WebAssembly.Module(Buffer.from('${OUT_OF_BOUNDS}', 'hex')));
        process.env.CRASH = how;
        const exports = {};
        process.dlopen({ exports }, '${addon}');
        exports[how]?.();
      }
      ${atImport}
      export default defineService({
        name: '${name}',
        limits: { timerAttempts: 1 },
        changes: {
          crash,
          pid: () => process.pid,
          add: ({ state }) => (state.set('n', (state.get('n') ?? 0) + 1), state.get('n')),
          start: ({ timers }) => timers.start('t', 0, 'later', 'abort'),
          begin: ({ timers }) => timers.start('e', 0, 'outside', 'segv'),
        },
        effects: { outside: { run: async (_, how) => crash(_, how), attempts: 1 } },
        reads: { read: crash },
        timers: { later: crash },
      });`;
    writeFileSync(path(`${name}.mjs`), source);
    return cluster.command(1, 'plugin', 'load', path(`${name}.mjs`));
  }

  before(async () => {
    cluster = await TestCluster.make({ quorum: ['provider: corosync_votequorum'] });
    for (const addon of ['crashing', 'faulting']) {
      const source = join(import.meta.dirname, `${addon}.c`);
      execFileSync('cc', ['-shared', '-fPIC', '-pthread', '-o', path(`${addon}.node`), source]);
    }
    daemon = (await cluster.formed())[0]!;
    client = await connect({ path: socketIn(cluster, 1), timeoutMs: 60_000 });
  });
  after(() => Promise.resolve(client?.close()).then(() => cluster.close()));

  it('fails only its own call, read or timer', async () => {
    await load('lazy');
    const call = (name: string, ...args: string[]) =>
      client.call('lazy', name, args).catch(({ code, message }) => `${code} ${message}`);
    expect([await call('pid'), await call('add'), await call('crash', 'no')]).to.deep.equal([
      daemon.child.pid,
      1,
      undefined,
    ]);
    expect((await cluster.command(1, 'status')).stdout).not.to.include('outside its handlers');
    const results = await Promise.all([call('add'), call('crash', 'thread'), call('add')]);
    expect(results.join('\n')).to.match(/^2\nHANDLER_FAILED lazy.crash has crashed with SIGSEGV.*\n3$/);
    expect(await call('read', 'segv')).to.match(/^HANDLER_FAILED lazy.read has crashed with SIGSEGV/);
    await call('start');
    await eventually('a failed timer', async () => (await client.failedTimers('lazy').list()).length > 0);
    expect((await cluster.command(1, 'status')).stdout).to.include('lazy.later has crashed with SIGABRT');
  });

  it('is the only cost to an effect, whose move to a process is no attempt', async () => {
    expect((await load('caller')).stderr).to.equal('');
    await client.call('caller', 'begin', []);
    const failed = () => client.failedTimers('caller').list();
    await eventually('a failed effect', async () => (await failed()).length > 0);
    expect(JSON.stringify(await failed())).to.include('crashed with SIGSEGV');
  });

  it('is contained without an addon too, also when it is repeated', async () => {
    await load('signal');
    await rejects(client.call('signal', 'crash', ['signal']), /crashed with SIGKILL/);
    await load('assertion');
    await rejects(client.call('assertion', 'crash', ['assertion']), /fatal error of V8 or Node.js/);
    await rejects(client.call('assertion', 'crash', ['assertion']), /crashed with SIGABRT/);
  });

  for (const how of ['segv', 'stack']) {
    it(`is contained in a thread, as one within Node.js would be: ${how}`, async () => {
      // Only an addon with the path of Chorale's own stays in the thread.
      const own = `${packageFolder()}native/`;
      await load(how, '', own + relative(own, path('faulting.node')));
      await rejects(client.call(how, 'crash', ['wasm']), /out of bounds/);
      await rejects(client.call(how, 'crash', [how]), /fatal error of V8 or Node.js/);
      expect(await client.call(how, 'add', [])).to.equal(1);
    });
  }

  it("ends the process, and does not hang it, if malloc aborts outside a service's thread", () => {
    const script = `require('${packageFolder()}native/build/Release/chorale.node').guardHeap(new Uint8Array(1));
      require('${path('faulting.node')}').heap();`;
    const options = { cwd: cluster.directory, timeout: 10_000, killSignal: 'SIGKILL' } as const;
    expect(spawnSync(process.execPath, ['-e', script], options).signal).to.equal('SIGABRT');
  });

  it("ends the process, and does not hang its next fork, if malloc aborts in a service's thread", () => {
    const thread = `require('${packageFolder()}native/build/Release/chorale.node').guardHeap(require('worker_threads').workerData);
      require('${path('faulting.node')}').heap();`;
    const script = `const workerData = new Uint8Array(new SharedArrayBuffer(1));
      new worker_threads.Worker(${JSON.stringify(thread)}, { eval: true, workerData });
      setInterval(() => child_process.spawnSync('true'), 200);`;
    const options = { cwd: cluster.directory, timeout: 30_000, killSignal: 'SIGKILL' } as const;
    expect(spawnSync(process.execPath, ['-e', script], options).signal).to.equal('SIGABRT');
  });

  it('refuses a module that crashes in its import', async () => {
    expect((await load('early', "crash(0, 'segv');")).stderr).to.match(
      /cannot be imported: it has crashed with SIGSEGV/,
    );
  });

  it('gives a module that no thread can import a process, which ends with the daemon even in a loop', async () => {
    await load('moving', "process.chdir('/');");
    const pid = (await client.call('moving', 'pid', [])) as number;
    expect(pid).not.to.equal(daemon.child.pid);
    client.call('moving', 'crash', ['loop'], { timeoutMs: 1000 }).catch(() => undefined);
    await eventually('the loop', () => existsSync(path('loops')));
    await daemon.kill();
    await eventually('the end of the process', () => !attempt(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')));
  });
});
