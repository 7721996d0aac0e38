import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { defineService } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';

const MAX_DELAY_MS = 50;
const CHANGES = 100;

const shop = defineService({
  name: 'shop',
  changes: { set: ({ state }, key: string, value: number) => state.set(key, value) },
  reads: {
    watched: ({ state }, key: string) => state.get<number>(key) ?? 0,
    timed: ({ now }) => now,
    quick: () => true,
  },
});

describe('a client with watches of a defined service', () => {
  let cluster: SimulatedCluster;
  let dashboard: Cluster;
  let till: Cluster;
  let reads: number;
  /** By key: the last value of its watch. */
  let shown: Map<string, number>;
  afterEach(() => cluster.close());

  async function watch(keys: readonly string[], readMs: number): Promise<void> {
    [reads, shown] = [0, new Map()];
    const handlerFaults = ({ handler }: { handler: string }): number =>
      ['watched', 'timed'].includes(handler) && ++reads ? readMs : 0;
    cluster = new SimulatedCluster({ nodes: [1, 2], plugins: () => [shop], handlerFaults, checkServices: false });
    cluster.start();
    await cluster.formed(1, 2);
    dashboard = await cluster.settled(connect(cluster.program(1)));
    till = await cluster.settled(connect(cluster.program(2)));
    const follow = async (key: string): Promise<void> => {
      for await (const value of dashboard.service(shop).watched.watch(key)) shown.set(key, value);
    };
    for (const key of keys) void follow(key);
    await cluster.until(() => shown.size === keys.length, 'the first values');
    await cluster.run(100 + keys.length * readMs);
    reads = 0;
  }

  /** Changes the key "total" and publishes its value, every 10 ms. Returns the delays, and the messages that passed the watch. */
  async function load(): Promise<{ delayMs: number; early: number }> {
    const found = { delayMs: 0, early: 0 };
    const received: number[] = [];
    const since = (time: number): void => void (found.delayMs = Math.max(found.delayMs, cluster.now - time));
    const news = dashboard.topic<number[]>('news').subscribe();
    void (async () => {
      for await (const { data } of news) {
        since(data[1]!);
        received.push(data[0]!);
        if (shown.get('total')! < data[0]!) found.early++;
      }
    })();
    await cluster.settled(news.ready);
    const values = Array.from({ length: CHANGES }, (_, at) => at + 1);
    for (const value of values) {
      const { now } = cluster;
      const publish = () => till.topic('news').publish([value, cluster.now]);
      void till.service(shop).set('total', value).then(publish);
      void dashboard.map.get('key').then(() => since(now));
      void dashboard
        .service(shop)
        .quick()
        .then(() => since(now));
      await cluster.run(10);
    }
    await cluster.run(2000);
    expect([received, shown.get('total')]).to.deep.equal([values, CHANGES]);
    return found;
  }

  for (const readMs of [1, 9, 15]) {
    it(`gets each message in time, and after the result of a read of ${readMs} ms`, async () => {
      await watch(['total'], readMs);
      const { delayMs, early } = await load();
      expect(delayMs).to.be.at.most(MAX_DELAY_MS);
      expect(early).to.equal(0);
    });
  }

  for (const readMs of [30, 400]) {
    it(`gets its messages and results in time beside a read of ${readMs} ms`, async () => {
      await watch(['total'], readMs);
      expect((await load()).delayMs).to.be.at.most(MAX_DELAY_MS);
    });
  }

  it('gets its results in time beside a slow read that uses the time', async () => {
    await watch(['total'], 400);
    void (async () => {
      for await (const now of dashboard.service(shop).timed.watch()) shown.set('now', now);
    })();
    expect((await load()).delayMs).to.be.at.most(MAX_DELAY_MS);
  });

  it('causes no read of a watch whose keys were not written', async () => {
    await watch(['total', ...Array.from({ length: 200 }, (_, at) => `key ${at}`)], 0);
    const { delayMs, early } = await load();
    expect(delayMs).to.be.below(MAX_DELAY_MS / 2);
    expect(early).to.equal(0);
    expect(reads).to.be.at.most(2 * CHANGES);
  });

  it('gets the result of another read without waiting for all of its watches', async () => {
    await watch(
      Array.from({ length: 50 }, (_, at) => `key ${at}`),
      9,
    );
    await cluster.settled(Promise.all([...shown.keys()].map((key) => till.service(shop).set(key, 1))));
    await cluster.run(5);
    const { now } = cluster;
    const tookMs = await cluster.settled(
      dashboard
        .service(shop)
        .quick()
        .then(() => cluster.now - now),
    );
    expect(tookMs).to.be.at.most(MAX_DELAY_MS);
  });
});
