import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import type { importServices } from '../../../../core/daemon/node-plugins.js';
import type { importPlugin } from '../../../../core/host/loading/import-plugin.js';
import type { DaemonHost, SimDaemon } from '../../../../core/sdk/testing/configured/daemon.js';
import type { ConfigLoader } from '../../../../core/sdk/testing/configured/loader.js';
import { needsReleases, releasedDaemon } from '../../../system/released/builds.js';
import { TWO_NODE, WORK_SERVICES, WatchedCluster, fileOf } from './pair-cluster.js';

const RELEASE = '96463253';
const FILES = {
  "pcs's file": fileOf(2, TWO_NODE, WORK_SERVICES),
  'a file without a provider': fileOf(2, WORK_SERVICES),
};

interface Release {
  readonly SimDaemon: typeof SimDaemon;
  readonly ConfigLoader: typeof ConfigLoader;
  readonly importPlugin: typeof importPlugin;
  readonly importServices: typeof importServices;
}

/** The private members with which the simulator starts a daemon. */
interface Booting {
  boot(host: DaemonHost): Promise<void>;
  updateLinks(): void;
  readonly daemons: Map<number, SimDaemon>;
}

async function importRelease(): Promise<Release> {
  const names = ['sim/configured/daemon', 'sim/configured/loader', 'host/import-plugin', 'daemon/node-plugins'];
  const base = pathToFileURL(releasedDaemon(RELEASE));
  const modules = await Promise.all(names.map((name) => import(new URL(`../${name}.js`, base).href)));
  return Object.assign({}, ...modules) as Release;
}

/** Lets the nodes in `old` start the daemon of the release, on the same machines. */
function installRelease(simulated: Booting, release: Release, old: ReadonlySet<number>): void {
  const boot = simulated.boot.bind(simulated);
  simulated.boot = async (host) => {
    const { machine, simNode } = host;
    if (!old.has(simNode.nodeId)) return boot(host);
    machine.hasPower = true;
    const loader = new release.ConfigLoader(machine.configuration, undefined);
    const { config } = await loader.load(machine.configuration, host.environment);
    const services = await release.importServices(release.importPlugin, config, config.services);
    const daemon = new release.SimDaemon({ ...host, loader, importPlugin: release.importPlugin }, config, services);
    simulated.daemons.set(simNode.nodeId, daemon);
    simulated.updateLinks();
    await daemon.start();
    host.connections.watch(daemon.node);
    void daemon.ended.then(() => host.connections.nodeEnded(simNode.nodeId));
  };
}

describe('the rolling upgrade of a pair from 0.7.0', () => {
  needsReleases(RELEASE);
  let cluster: WatchedCluster;
  const old = new Set<number>();
  afterEach(() => cluster.simulated.close());

  async function form(file: string, first: number): Promise<void> {
    old.add(1).add(2);
    // The checks of copies need today's engines.
    cluster = await WatchedCluster.create(file, { checkServices: false });
    installRelease(cluster.simulated as unknown as Booting, await importRelease(), old);
    await cluster.simulated.start(first);
    await cluster.run(2500);
    await cluster.heal();
    expect(cluster.authority(first), 'a part that 0.7.0 lacks').to.equal(undefined);
    await expectWrites(1, 2);
  }

  async function expectWrites(...nodes: number[]): Promise<void> {
    for (const node of nodes) expect(await cluster.write(node), `a write on node ${node}`).to.equal(true);
  }

  async function upgrade(node: number): Promise<void> {
    old.delete(node);
    await cluster.heal();
    await expectWrites(1, 2);
  }

  /** The lock and the application pass to the other node, which has to serve alone. */
  async function stop(node: number, lock: { readonly isHeld: boolean }): Promise<{ readonly isHeld: boolean }> {
    const other = 3 - node;
    const next = cluster.lock(other);
    await cluster.run(500);
    expect([lock.isHeld, next.isHeld], 'the holders').to.deep.equal([true, false]);
    const stopped = cluster.simulated.daemon(node).stop();
    // A write during the stop may fail, and is checked if it does not.
    await cluster.write(other);
    await cluster.simulated.settled(stopped);
    await cluster.run(3000);
    expect([cluster.copies, next.isHeld]).to.deep.equal([[other], true]);
    return next;
  }

  for (const [name, file] of Object.entries(FILES)) {
    for (const [first, second] of [
      [1, 2],
      [2, 1],
    ] as const) {
      it(`keeps serving with ${name}, from node ${first} on`, async () => {
        await form(file, first);
        const held = cluster.lock(first);
        await cluster.run(500);
        const lock = await stop(first, held);
        // Without a provider, the map of 0.7.0 needs both nodes.
        if (file.includes(TWO_NODE)) await expectWrites(second);
        await upgrade(first);
        const last = await stop(second, lock);
        await expectWrites(first);
        await upgrade(second);
        expect([cluster.deciding, cluster.copies.length, last.isHeld]).to.deep.equal([[1, 2], 1, true]);
        expect(await cluster.lostWrites()).to.deep.equal([]);
      });
    }
  }

  it('loses nothing if the upgraded node has gone on alone, and the other one returns with 0.7.0', async () => {
    await form(FILES['a file without a provider'], 1);
    await cluster.simulated.leave(2);
    await upgrade(2);
    cluster.simulated.crash(1);
    await cluster.run(3000);
    await expectWrites(2);
    await cluster.heal();
    await expectWrites(1, 2);
    expect(await cluster.lostWrites()).to.deep.equal([]);
  });
});
