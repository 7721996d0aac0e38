// @cpus 1
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import type * as Chorale from 'chorale';
import type { EmbeddedCluster, StartNodeOptions } from 'chorale';
import { openCfg } from 'chorale/cfg';
import { openCpg } from 'chorale/cpg';
import { reservePort } from '../../../../core/platform/free-port.js';
import { requestMessage } from '../../../../core/client/protocol/client-message.js';
import { BLOCKING_HOOKS, release, writeBlockingPlugin } from '../../host/blocking-plugin.js';
import { eventually } from '../../../support/wait.js';

const CHECKOUT = new URL('../../../../', import.meta.url);
const nodes = { a: '127.0.0.1', b: '127.0.0.2', c: '127.0.0.3' };
/** Leases would expire on a busy machine. */
const totem = { host_timeout: 5000, token: 10_000 };

describe('embedded nodes', () => {
  const started: EmbeddedCluster[] = [];
  const log: string[] = [];
  let directory: string;
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'chorale-embedded-'))));
  afterEach(async () => {
    await Promise.all(started.splice(0).map((cluster) => cluster.close()));
    rmSync(directory, { recursive: true });
    log.length = 0;
  });

  /** From the build, whose thread loads the bundle. */
  async function start(options: StartNodeOptions): Promise<EmbeddedCluster> {
    const { startNode } = (await import(
      new URL('dist/core/features/coordination/client/index.js', CHECKOUT).href
    )) as typeof Chorale;
    const cluster = await startNode({ log: (line) => log.push(line), ...options });
    started.push(cluster);
    return cluster;
  }

  const runProgram = (text: string) =>
    promisify(execFile)(process.execPath, ['--input-type=module', '-e', text], {
      cwd: CHECKOUT,
      env: { ...process.env, TMPDIR: directory },
    });

  const failureOf = (options: StartNodeOptions): Promise<string> =>
    start(options).then(String, ({ code, message }) => `${code}: ${message}`);

  it('tell their program which service blocks their thread', async () => {
    const cluster = await start({ services: [writeBlockingPlugin(directory)], totem: { token: 1000 } });
    try {
      (await cluster.node.connect('stuck')).send(requestMessage(0, new Uint8Array(0)));
      await eventually('the line', () =>
        log.some((line) => /^error .* stuck has been blocking .* request handler 0/.test(line)),
      );
    } finally {
      for (const hook of BLOCKING_HOOKS) release(directory, hook);
    }
  });

  it("form a ring and write while their program occupies libuv's thread pool", async () => {
    const port = await reservePort();
    const options = { nodes: { a: 'localhost', b: nodes.b }, port, totem, key: false };
    const { stdout } = await runProgram(`
      import { execFileSync } from 'node:child_process';
      import { open, openSync } from 'node:fs';
      import { setTimeout as sleep } from 'node:timers/promises';
      import { startNode } from 'chorale';
      import { thisHost } from './dist/core/daemon/config/host.js';
      const pipe = process.env.TMPDIR + '/pipe';
      execFileSync('mkfifo', [pipe]);
      const start = (name) => startNode({ ...${JSON.stringify(options)}, name, stateDir: pipe + name });
      const [a, b] = await Promise.all([start('a'), start('b')]);
      for (let i = 0; i < (process.env.UV_THREADPOOL_SIZE ?? 4); i++) open(pipe, () => undefined);
      try {
        await a.map.set('short', 1);
        // The log file is opened again after a second.
        await sleep(1100);
        await b.map.set('long', new Uint8Array(1_000_000));
        console.log(await thisHost().resolve('localhost'));
        await Promise.all([a.close(), b.close()]);
      } finally {
        openSync(pipe, 'r+');
      }`);
    expect(stdout).to.include('127.0.0.1');
  });

  it('run a cluster of one that changes nothing in the process, and leaves nothing behind', async () => {
    const { stdout, stderr } = await runProgram(`
      import { readFileSync, readdirSync } from 'node:fs';
      import { getPriority } from 'node:os';
      import { startNode } from 'chorale';
      const settings = () => [readFileSync('/proc/self/status', 'utf8').match(/^Sig(Cgt|Ign).*/gm), getPriority(), process.cwd(), process.eventNames()].join();
      const descriptors = () => readdirSync('/proc/self/fd').length;
      console.log('starting');
      const [before, open] = [settings(), descriptors()];
      const cluster = await startNode();
      await cluster.map.set('color', 'red');
      console.log((await cluster.map.get('color')).value, settings() === before);
      await cluster.close();
      console.log(descriptors() - open, await cluster.node.ended);`);
    expect([stdout, stderr]).to.deep.equal(['starting\nred true\n0 undefined\n', '']);
    expect(readdirSync(directory)).to.deep.equal([]);
  });

  it("send their program's multicasts before they stop", async () => {
    const [port, key] = [reservePort(), 'sixteen or more characters'];
    const member = (name: string) => start({ name, nodes, port, key, totem, stateDir: join(directory, name) });
    const [a, b] = await Promise.all([member('a'), member('b')]);
    for await (const members of a.members.watch()) if (members.length === 2) break;
    const [sender, reader] = [await openCpg(a.node), await openCpg(b.node)];
    for (const client of [reader, sender]) await client.join('orders');
    let delivered = 0;
    reader.listen(({ kind }) => (delivered += Number(kind === 'message')));
    const hasLeft = (async () => {
      for await (const event of reader.events()) if (event.kind === 'membership' && event.left.length > 0) break;
    })();
    for (let i = 0; i < 2000; i++) await sender.multicast(new Uint8Array(1000));
    await Promise.all([a.close(), hasLeft]);
    expect(delivered).to.equal(2000);
  });

  it('form an encrypted cluster that survives the loss of a node and a restart of all', async () => {
    const port = reservePort();
    const key = 'sixteen or more characters';
    const member = (name: string) => start({ name, nodes, port, key, totem, stateDir: join(directory, name) });
    const a = await member('a');
    expect(a.available).to.equal(false);
    expect(await failureOf({ name: 'a', nodes, port })).to.match(
      /^ADDRESS_IN_USE: .*127.0.0.1 port \d+.*another "port"/,
    );
    expect(await failureOf({ stateDir: join(directory, 'a') })).to.match(/^STATE_DIR_IN_USE: another node uses/);
    const [b, c] = await Promise.all([member('b'), member('c')]);
    for await (const members of a.members.watch()) if (members.length === 3) break;
    await a.map.set('color', 'red');
    await a.close();
    const large = new Uint8Array(1_000_000).fill(7);
    await b.map.set('large', large);
    await Promise.all([b.close(), c.close()]);
    const [again, other] = await Promise.all([member('a'), member('c')]);
    expect((await again.map.get('color')).value).to.equal('red');
    expect(Buffer.from((await again.map.get('large')).value as Uint8Array).equals(large)).to.equal(true);

    const cfg = await openCfg(again.node);
    await cfg.killNode(other.node.id, 'a test');
    expect(await other.node.ended).to.have.property('code', 'NODE_STOPPED');
    expect(log.join('\n')).to.contain('node "c" has stopped');
    await eventually('the end of the client', () =>
      other.map.get('color').then(
        () => false,
        ({ code }) => code === 'CLOSED',
      ),
    );
  });

  for (const settings of [{}, { netmtu: 9000 }, { transport: 'udpu' }, { transport: 'udpu', netmtu: 65_500 }]) {
    it(`take the largest values alone, with ${JSON.stringify(settings)}`, async () => {
      const { map } = await start({ totem: settings as Record<string, string | number> });
      const large = Buffer.alloc(1_000_000, 7);
      await Promise.all(['a', 'b', 'c', 'd'].map((key) => map.set(key, large)));
      expect(large.equals((await map.get('d')).value as Uint8Array)).to.equal(true);
    });
  }

  it('found no second cluster beside a lone node that does not list them yet', async () => {
    const options = { port: reservePort(), totem: { host_timeout: 0 } };
    const member = (name: string, list: Record<string, string> = nodes) =>
      start({ ...options, name, nodes: list, stateDir: join(directory, name) });
    const alone = await member('a', { a: nodes.a });
    await alone.map.set('color', 'red');
    const [b] = await Promise.all([member('b'), member('c')]);
    const cause = `waiting for node ${alone.node.id} (a), which ran outside this ring`;
    await eventually('the cause in the error', () =>
      b.map.get('color', { timeoutMs: 200 }).then(
        () => false,
        ({ message }: Error) => message.includes(cause),
      ),
    );
    await alone.close();
    await member('a');
    expect((await b.map.get('color')).value).to.equal('red');
  });

  it('deliver a flood of CPG messages whole and in order', async () => {
    const cpg = await openCpg((await start({})).node);
    const events = cpg.events();
    await cpg.join('flood');
    const count = 400;
    const sending = (async () => {
      for (let i = 0; i < count; i++) await cpg.multicast(new Uint8Array(50_000).fill(i));
    })();
    let received = 0;
    for await (const event of events) {
      if (event.kind === 'message') expect(event.data[0]).to.equal(received++ & 255);
      if (received === count) break;
    }
    await sending;
  });

  it('report what the configuration refuses', async () => {
    expect(await failureOf({ totem: { token: 'long' } })).to.match(/^INVALID_ARGUMENT: .*totem.token: "long"/);
  });

  it('have a page on simulated tests whose example runs', async () => {
    const [, example] = /```js\n(.*?)```/s.exec(
      readFileSync(new URL('docs/reference/simulator.md', CHECKOUT), 'utf8'),
    )!;
    expect((await runProgram(`${example}console.log('done');`)).stdout).to.equal('done\n');
  });
});
