import { rejects } from 'node:assert/strict';
import { appendFileSync, readdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { connectStream } from '../../../../../core/client/stream/connect.js';
import { streamPath } from '../../../../../core/client/protocol/stream.js';
import { TestCluster } from '../../../cli/processes.js';
import {
  SATELLITE,
  configureSatellite,
  socketIn,
  startSatellite,
} from '../../../features/coordination/satellite-daemon.js';
import { needsLab } from '../../../../system/interop/lab.js';
import { eventually } from '../../../../support/wait.js';
import { Container, program, type ContainerOptions } from './container.js';
import { expectOneHolderAfterCut } from './proxy.js';

const userOf = (uid: number, groups = '--clear-groups'): string[] => [`--reuid=${uid}`, `--regid=${uid}`, groups];
const [SHOP, OTHER, GROUP] = [65_533, 65_532, 65_531];
const ACCESS = `access {\nuid: ${SHOP}\ngid: ${GROUP}\nservices: coordination\nwrite: shop/\n}\n`;
const ADDONS = `process.report.getReport().sharedObjects.filter((file) => file.endsWith('.node')).length`;

describe('a container that mounts the directory of the stream socket', function () {
  needsLab(this);
  let cluster: TestCluster;
  let host: Cluster;
  const containers: Container[] = [];

  function start(args: readonly string[], options: ContainerOptions = {}, node = 1): Container {
    const mounts = { '/run/chorale-stream': dirname(streamPath(socketIn(cluster, node))) };
    containers.push(new Container(args, { mounts, ...options }));
    return containers.at(-1)!;
  }

  const run = (code: string, options?: ContainerOptions, node?: number): Promise<string> =>
    start(program(code), options, node).result();
  const connectTo = (node: number): string => `await connect(${node === 1 ? "{ instance: 'n1' }" : ''})`;

  before(async () => {
    cluster = await TestCluster.make({ quorum: ['provider: corosync_votequorum'] });
    await configureSatellite(cluster, [1]);
    for (const file of [cluster.configFile(1), `${cluster.directory}/satellite.conf`]) appendFileSync(file, ACCESS);
    await cluster.formed();
    await startSatellite(cluster);
    host = await connect({ path: socketIn(cluster, 1), timeoutMs: 60_000 });
  });
  afterEach(() => Promise.all(containers.splice(0).map((container) => container.kill())));
  after(async () => {
    await host?.close();
    await cluster?.close();
  });

  it('finds only that socket there, which serves only sessions', async () => {
    const daemon = streamPath(socketIn(cluster, 1));
    expect(readdirSync(dirname(daemon))).to.deep.equal(['choraled-n1.stream']);
    for (const service of ['control', 'cfg', 'cmap', 'cpg'])
      await rejects(connectStream(service, { daemon, timeoutMs: 60_000 }), /serves only connect\(\)/);
  });

  it('connects without an option or the addon, while the host keeps shared memory', async () => {
    const code = `await (${connectTo(1)}).map.set('key', 1); console.log(${ADDONS});`;
    expect(await run(code)).to.equal('0');
    for (const shares of ['network', '/dev/shm'] as const) expect(await run(code, { shares })).to.equal('0');
    expect(await run(code, { shares: '/dev/shm', env: cluster.env })).to.equal('1');
  });

  it('takes another directory from CHORALE_STREAM, also for the command', async () => {
    const mounts = { '/run/other': dirname(streamPath(socketIn(cluster, SATELLITE))) };
    const options = { mounts, env: { CHORALE_STREAM: '/run/other' } };
    expect(await run(`await (await connect()).map.set('key', 'named');`, options)).to.equal('');
    expect(await start(['dist/core/cli/chorale.js', 'map', 'get', 'key'], options).result()).to.include('named');
    expect(await run('await connect();', { mounts })).to.match(
      /^UNAVAILABLE.*in a container, mount \/run\/chorale-stream/,
    );
  });

  for (const [kind, node] of Object.entries({ 'a daemon': 1, 'a satellite': SATELLITE })) {
    it(`has the rights of its user on ${kind}`, async () => {
      const code = `const { map } = ${connectTo(node)}; await map.set('shop/a', 1); console.log('own'); await map.get('key');`;
      for (const user of [userOf(SHOP), userOf(OTHER, `--groups=${GROUP}`)])
        expect(await run(code, { user }, node)).to.match(/^own\nACCESS_DENIED/);
      expect(await run(code, { user: userOf(OTHER) }, node)).to.match(/^ACCESS_DENIED: .*access section/);
    });

    it(`releases its locks and session keys on ${kind} as soon as it is killed`, async () => {
      const code = `const cluster = await connect({ instance: ${node === 1 ? "'n1'" : undefined}, sessionTimeoutMs: 3600_000 });
        await cluster.map.set('shop/alive', 1, { session: true }); await cluster.lock('shop/lock'); console.log('holds');`;
      const holder = start(program(code), { user: userOf(SHOP) }, node);
      await holder.out.find(/holds/);
      const { pid, nodeId } = (await host.leader('shop/lock'))!;
      expect(nodeId).to.equal(node);
      process.kill(pid, 'SIGKILL');
      expect(await host.withLock('shop/lock', async () => (await host.map.get('shop/alive')).value)).to.equal(
        undefined,
      );
    });

    it(`stops before the next holder starts if its link to ${kind} breaks`, () =>
      expectOneHolderAfterCut(streamPath(socketIn(cluster, node)), cluster.directory, host));
  }

  it('keeps a lock with another monotonic clock, and while its event loop is blocked', async () => {
    const code = `const cluster = ${connectTo(1)};
      await cluster.withLock('busy', async ({ signal }) => {
        for (let turn = 0; turn < 2; turn++) {
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3500);
          await new Promise(setImmediate);
        }
        await cluster.map.get('key');
        console.log(signal.aborted);
      });`;
    expect(await run(code, { unshare: ['--time', '--monotonic=86400'] })).to.equal('false');
  });

  it('is told what it lacks if it mounts the control socket instead', async () => {
    const code = `await connect({ path: '/run/daemon/choraled-n1.sock' });`;
    const mounts = { '/run/daemon': cluster.runDirectory, '/run/daemon/stream': cluster.stateDirectory(1) };
    expect(await run(code, { mounts })).to.match(/^UNAVAILABLE: the daemon runs, but .* another \/dev\/shm: .*mount/);
    const abstract = await run(`await connect({ instance: 'n1' });`, {
      mounts: { '/run/chorale': cluster.runDirectory },
    });
    expect(abstract).to.match(
      /^UNAVAILABLE: the daemon runs, but .* another network namespace: .*mount \/run\/chorale-stream/,
    );
  });

  it('goes on after the daemon has stopped or was killed, and applies each change once', async () => {
    const code = `const { map } = await connect({ instance: 'n1', timeoutMs: 60_000 });
      for (let count = 1; ; count++) {
        const { value } = await map.update('count', (old = 0) => old + 1);
        if (value !== count) console.error('wrong count', value, count);
      }`;
    const container = start(program(code));
    const count = async (): Promise<number> => ((await host.map.get('count')).value as number | undefined) ?? 0;
    let [daemon] = cluster.daemons;
    for (const signal of ['SIGTERM', 'SIGKILL', undefined] as const) {
      const before = await count();
      await eventually('more changes', async () => (await count()) > before + 10);
      if (signal === undefined) break;
      daemon!.child.kill(signal);
      await daemon!.ended();
      daemon = cluster.start(1);
    }
    expect(container.out.text + container.err.text).to.equal('');
  });
});
