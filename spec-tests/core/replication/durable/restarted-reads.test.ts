import { expect } from 'chai';
import { pluginMetrics } from '../../../../core/daemon/monitoring/http/plugin-answers.js';
import { searchLists } from '../../../../core/daemon/monitoring/overview/plugin-lists.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { CausalCluster, register, type Program } from '../../host/causal-cluster.js';
import { Operations, type JournalEngine } from './journal.js';

const KEY = 'cluster.mode';
const CHANGES = 30;
const NODES = [1, 2, 3];
/** Longer than the delay with which an idle log stores its commit index. */
const IDLE_MS = 500;

describe('the local reads of a restarted node', () => {
  let world: CausalCluster;
  let cluster: SimulatedCluster;
  let program: Program;
  afterEach(() => cluster.close());

  beforeEach(async () => {
    world = new CausalCluster({ nodes: NODES, stepsPerTurn: () => 2 });
    ({ cluster } = world);
    cluster.start();
    await cluster.formed(...NODES);
    program = await cluster.settled(world.programOn(1));
    for (let value = 1; value <= CHANGES; value++) await cluster.settled(change(value));
  });

  async function change(value: number): Promise<void> {
    await program.client.service(register).set(String(value));
    await program.journal!.append(String(value));
    await program.client.map.set(KEY, String(value));
  }

  /** Reads through each interface for this long, and returns their distinct results. Failures are left out. */
  async function results(ms: number): Promise<Record<string, number[]>> {
    const found = { map: new Set<number>(), cmap: new Set<number>(), plugin: new Set<number>() };
    const end = cluster.now + ms;
    const repeat = async (values: Set<number>, read: () => Promise<unknown>): Promise<void> => {
      for (; cluster.now < end; await world.sleep(5))
        await read().then(
          (value) => values.add(Number(value ?? 0)),
          ({ message }: Error) => message.includes('NOT_EXIST') && values.add(0),
        );
    };
    // A node that has just started refuses connections.
    const connect = (): Promise<Program> => world.programOn(1).catch(() => world.sleep(1).then(connect));
    void connect().then(({ client, cmap, journal }) => {
      void repeat(found.map, () => client.map.get(KEY, { stale: true }).then(({ value }) => value));
      void repeat(found.cmap, () => cmap!.get(KEY, 'string'));
      void repeat(found.plugin, () => journal!.call(Operations.readStale, null).then(({ length }) => length));
    });
    await cluster.run(ms);
    return Object.fromEntries(Object.entries(found).map(([name, values]) => [name, [...values]]));
  }

  const crashAll = (): void => NODES.forEach((node) => cluster.crash(node));
  const latest = { map: [CHANGES], cmap: [CHANGES], plugin: [CHANGES] };
  const none = { map: [], cmap: [], plugin: [] };

  it('wait for the replay, and then need no quorum', async () => {
    await cluster.run(IDLE_MS);
    crashAll();
    cluster.disk(1).trouble = 'slow';
    cluster.start(1);
    expect(await results(20_000)).to.deep.equal({ ...latest, cmap: [] });
  });

  it('show only the latest values when all nodes start together', async () => {
    crashAll();
    cluster.start();
    expect(await results(10_000)).to.deep.equal(latest);
  });

  it('need quorum if the log ends with changes whose commit it has not stored', async () => {
    crashAll();
    cluster.start(1);
    expect(await results(5000)).to.deep.equal(none);
    cluster.start(2);
    expect(await results(10_000)).to.deep.equal(latest);
  });

  it('need no quorum after a planned stop', async () => {
    for (const node of [3, 2, 1]) await cluster.leave(node);
    cluster.start(1);
    expect(await results(5000)).to.deep.equal({ ...latest, cmap: [] });
  });

  it('do not take a lost disk for an empty state', async () => {
    cluster.crash(1);
    cluster.disk(1).clear();
    cluster.disk(1).volume.clear();
    cluster.partition([1], [2, 3]);
    cluster.start(1);
    expect(await results(5000)).to.deep.equal(none);
    cluster.partition();
    expect(await results(10_000)).to.deep.equal(latest);
  });

  it('wait while a restarted plugin replays its log', async () => {
    const { host } = cluster.node(1);
    host.restart('journal', host.service('journal')!.plugin);
    expect(host.service('journal')!.dump()).to.equal('the node is loading its state');
    expect(await results(5000)).to.deep.equal(latest);
  });

  for (const disk of ['its disk', 'an empty disk']) {
    it(`include the lists, metrics and dumps of a node with ${disk}`, async () => {
      const service = () => cluster.node(1).host.service('coordination')!;
      const shown = async (): Promise<Record<string, unknown>> => ({
        list: (await searchLists([service()], { search: KEY, skip: 0, limit: 1 })).lists.find(
          ({ name }) => name === 'map',
        )?.size,
        metric: pluginMetrics([service()])
          .find(({ name }) => name.endsWith('budget_used_bytes'))
          ?.samples.flat()
          .filter((part) => typeof part === 'number')
          .join(),
        dump: (service().dump(1) as { map?: { keys: number } }).map?.keys,
      });
      for (let key = 0; key < CHANGES; key++) await cluster.settled(program.client.map.set(`key ${key}`, 1));
      const before = await shown();
      cluster.crash(1);
      if (disk !== 'its disk') cluster.disk(1).volume.clear();
      cluster.start(1);
      const refusal = await searchLists([service()], { service: 'coordination', search: '', skip: 0, limit: 1 }).catch(
        String,
      );
      expect(refusal).to.include('does not have its state');
      let now;
      do {
        now = await shown();
        for (const [name, value] of Object.entries(now)) expect(value, name).to.be.oneOf([undefined, before[name]]);
        await cluster.run(0.2);
      } while (Object.values(now).includes(undefined) && cluster.now < 60_000);
      expect(now).to.deep.equal(before);
    });
  }

  it('include the lists of a node that has lost its disk, and cannot fetch the state', async () => {
    cluster.crash(3);
    cluster.crash(1);
    cluster.disk(1).volume.clear();
    cluster.start(1);
    await cluster.run(5000);
    const { services } = cluster.node(1).host;
    expect((await searchLists(services, { name: 'map', search: '', skip: 0, limit: 1 })).lists).to.deep.equal([]);
  });

  it('include the volatile operations that its clients call', async () => {
    const { host } = cluster.node(1);
    host.restart('journal', host.service('journal')!.plugin);
    const engine = host.service('journal')!.engine as JournalEngine;
    const ping = (): Promise<number> =>
      world
        .programOn(1)
        .then(({ journal }) => journal!.call(Operations.ping, null))
        .then(
          () => engine.tip.length,
          () => world.sleep(0.1).then(ping),
        );
    const release = world.replica(1, 'journal')['copy'].machine.hold();
    void world.sleep(2000).then(release);
    expect(await cluster.settled(ping())).to.equal(CHANGES);
  });

  it('keep a change that preceded a message, although the disk has never got it', async () => {
    const { client } = program;
    const news = client.topic('news').subscribe();
    await cluster.run(IDLE_MS);
    cluster.disk(1).trouble = 'hangs';
    await cluster.settled(client.map.set(KEY, 'announced').then(() => client.topic('news').publish(1)));
    await cluster.settled(news.next());
    crashAll();
    cluster.disk(1).trouble = undefined;
    cluster.start(1);
    const read = client.map.get(KEY, { stale: true, timeoutMs: 60_000 });
    await cluster.run(5000);
    cluster.start(2, 3);
    expect((await cluster.settled(read)).value).to.equal('announced');
  });

  it('give no watch an earlier value', async () => {
    const seen = new Set<unknown>();
    const { client } = program;
    const follow = async (watch: AsyncIterable<{ value: unknown } | string | undefined>): Promise<void> => {
      for await (const item of watch) seen.add(typeof item === 'object' ? item.value : item);
    };
    void follow(client.map.watch(KEY));
    void follow(client.service(register).get.watch());
    await cluster.run(20);
    crashAll();
    cluster.start(1);
    await cluster.run(5000);
    cluster.start(2, 3);
    await cluster.run(5000);
    await cluster.settled(client.service(register).set('last'));
    await cluster.run(100);
    expect([...seen]).to.deep.equal([String(CHANGES), 'last']);
  });
});
