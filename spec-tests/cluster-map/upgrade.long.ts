import { expect } from 'chai';
import { connect, type DurableMap } from '../../core/coordination/client/index.js';
import { openCmap, type CmapClient } from '../../core/client/cmap/index.js';
import type { CsError } from '../../core/base/errors.js';
import { Lab, needsLab, type Daemon } from '../interop/lab.js';
import { commitOf } from '../released/releases.js';
import { eventually } from '../support/wait.js';
import { needsReleases, releasedDaemon } from '../released/builds.js';

const COUNT = 'cluster.count';

async function withCmap<T>({ socket: path }: Daemon, work: (cmap: CmapClient) => Promise<T>): Promise<T> {
  const cmap = await openCmap({ path });
  return work(cmap).finally(() => cmap.close());
}

async function withMap<T>(
  { socket: path }: Daemon,
  work: (map: DurableMap) => Promise<T>,
  timeoutMs = 30_000,
): Promise<T> {
  const cluster = await connect({ path, timeoutMs });
  return work(cluster.map).finally(() => cluster.close());
}

/** The keys with a prefix, as cmap's clients on this node see them when they are current. */
function cmapKeys(daemon: Daemon, prefix: string): Promise<Record<string, unknown> | undefined> {
  return withCmap(daemon, async (cmap) => {
    if ((await cmap.get('runtime.cluster_map.current', 'u8')) !== 1) return undefined;
    const keys: Record<string, unknown> = {};
    for await (const [key, { value }] of cmap.entries(prefix)) keys[key] = value;
    return keys;
  }).catch(() => undefined);
}

async function mapKeys(daemon: Daemon, prefix: string): Promise<Record<string, unknown>> {
  const entries = await withMap(daemon, (map) => map.list(prefix));
  return Object.fromEntries(entries.map(({ key, value }) => [key, value]));
}

async function shown(daemons: readonly Daemon[], prefix: string, expected: Record<string, unknown>): Promise<void> {
  for (const daemon of daemons) {
    const hasThem = async (): Promise<boolean> => {
      const keys = await cmapKeys(daemon, prefix);
      return keys !== undefined && Object.keys({ ...keys, ...expected }).every((key) => keys[key] === expected[key]);
    };
    await eventually(`the keys on ${daemon.name}`, hasThem).catch(async () => {
      expect(await cmapKeys(daemon, prefix), daemon.name).to.deep.equal(expected);
    });
  }
}

/** A cmap client on each node, which adds keys and increments a counter, and reconnects when its daemon restarts. */
class Writers {
  readonly acknowledged: string[] = [];
  counted = 0;
  uncertain = 0;
  private started = 0;
  private isStopped = false;
  private readonly running: Promise<void>[];

  constructor(daemons: readonly Daemon[]) {
    this.running = daemons.map(async (daemon) => {
      while (!this.isStopped) {
        await withCmap(daemon, (cmap) => this.write(cmap)).catch(
          () => new Promise((resolve) => setTimeout(resolve, 20)),
        );
      }
    });
  }

  async progress(): Promise<void> {
    const before = this.counted;
    await eventually('more writes', () => this.counted > before + 100);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.running);
  }

  private async write(cmap: CmapClient): Promise<void> {
    for (let round = 0; !this.isStopped; round++) {
      if (round % 20 === 0 && this.started < 4000) {
        const key = `cluster.stream.${++this.started}`;
        await cmap.set(key, 'u8', 1);
        this.acknowledged.push(key);
      }
      await cmap.inc(COUNT).catch((error: CsError) => {
        if (error.spec !== 'CS_ERR_FAILED_OPERATION') this.uncertain++;
        throw error;
      });
      this.counted++;
    }
  }
}

describe('the cluster map, from release 4eb924b to today', function () {
  this.timeout(600_000);
  needsLab(this);
  needsReleases(commitOf('0.2'));

  let lab: Lab;
  let nodes: [Daemon, Daemon, Daemon];
  let today: string;
  const set = (daemon: Daemon, key: string, value: string): Promise<void> =>
    withCmap(daemon, (cmap) => cmap.set(key, 'string', value));
  const upgrade = async (daemon: Daemon): Promise<void> => {
    await daemon.stop();
    daemon.program = today;
    daemon.start();
    await lab.oneRing();
  };

  beforeEach(async () => {
    const released = releasedDaemon(commitOf('0.2'));
    lab = new Lab({ nodes: 3, transport: 'knet', token: 'default', clientsOutside: true });
    nodes = [lab.daemon(1, 'chorale'), lab.daemon(2, 'chorale'), lab.daemon(3, 'chorale')];
    today = nodes[0].program;
    for (const daemon of nodes) Object.assign(daemon, { program: released }).start();
    await lab.oneRing();
    await shown(nodes, 'cluster.', {});
  });
  afterEach(() => lab?.close());

  it('loses no write of any node while the nodes are upgraded one by one, and then all killed', async () => {
    const [one, two, three] = nodes;
    await withCmap(one, (cmap) => cmap.set(COUNT, 'u32', 0));
    const writers = new Writers(nodes);
    try {
      await writers.progress();
      await upgrade(one);
      const refusal = await withMap(one, (map) => map.get(COUNT), 1000).catch((error: Error) => error.message);
      expect(refusal).to.contain('too few nodes run the service');
      await writers.progress();
      await upgrade(two);
      await writers.progress();
      await withMap(one, (map) => map.set('cluster.from.map', 'new'));
      await set(three, 'cluster.from.cmap', 'old');
      const both = { 'cluster.from.cmap': 'old', 'cluster.from.map': 'new' };
      await shown(nodes, 'cluster.from.', both);
      expect(await mapKeys(two, 'cluster.from.')).to.deep.equal(both);
      await upgrade(three);
      await writers.progress();
      await Promise.all(nodes.map((daemon) => daemon.kill()));
    } finally {
      await writers.stop();
    }
    for (const daemon of nodes) daemon.start();
    await lab.oneRing();
    const keys = await mapKeys(three, 'cluster.');
    expect(writers.acknowledged.filter((key) => keys[key] !== 1)).to.deep.equal([]);
    expect(keys[COUNT]).to.be.within(writers.counted, writers.counted + writers.uncertain);
    await shown(nodes, 'cluster.', keys);
  });

  it('reads the stored keys of a full map when all nodes are upgraded at once', async () => {
    const value = 'x'.repeat(800);
    const names = Array.from({ length: 5000 }, (_, at) => `cluster.${at}`);
    const unset = [...names];
    const fill = async (cmap: CmapClient): Promise<void> => {
      while (unset.length > 0) await cmap.set(unset.pop()!, 'string', value);
    };
    await Promise.all(Array.from({ length: 16 }, () => withCmap(nodes[0], fill)));
    await Promise.all(nodes.map((daemon) => daemon.stop()));
    for (const daemon of nodes) Object.assign(daemon, { program: today }).start();
    await lab.oneRing();
    expect(await mapKeys(nodes[1], 'cluster.')).to.deep.equal(Object.fromEntries(names.map((key) => [key, value])));
    await set(nodes[2], 'cluster.0', 'new');
    await shown(nodes, 'cluster.0', { 'cluster.0': 'new' });
    const refusal = await set(nodes[0], 'cluster.more', '').catch(({ spec }: CsError) => spec);
    expect(refusal).to.equal('CS_ERR_NO_SPACE');
  });

  it('gives the present keys to an old node that returns, also after a restart of the others', async () => {
    const [one, two, three] = nodes;
    for (const key of ['changed', 'deleted', 'kept']) await set(three, `cluster.${key}`, 'old');
    await three.stop();
    await upgrade(one);
    await upgrade(two);
    await withMap(one, (map) =>
      map.transaction([{ set: 'cluster.changed', value: 'new' }, { delete: 'cluster.deleted' }]),
    );
    await Promise.all([one.kill(), two.kill()]);
    // The old node and one other are quorate first, with copies that lack the last change.
    for (const daemon of [three, one, two]) {
      daemon.start();
      await lab.oneRing();
    }
    const keys = { 'cluster.changed': 'new', 'cluster.kept': 'old' };
    await shown(nodes, 'cluster.', keys);
    await set(three, 'cluster.later', 'old');
    await shown(nodes, 'cluster.', { ...keys, 'cluster.later': 'old' });
    expect(await mapKeys(two, 'cluster.')).to.deep.equal({ ...keys, 'cluster.later': 'old' });
  });
});
