// @simulation
import { expect } from 'chai';
import { silentLogger } from '../../core/base/logger.js';
import { MessageView } from '../../core/base/message-view.js';
import type { CsError } from '../../core/base/errors.js';
import { MAX_CMAP_BYTES } from '../../core/coordination/protocol/map.js';
import { stringValue, ValueType } from '../../core/protocol/cmap.js';
import { Change, Chunk, Entry, Hello, Order, Stored } from '../../core/cluster-map/engine/messages.proto.js';
import type { ServiceRing } from '../../core/host/service-engine.js';
import { REQUEST_HEADER } from '../../core/protocol/packet.js';
import { Exchange, HELLO } from '../../core/cluster-map/engine/exchange.js';
import { SharedMap } from '../../core/cluster-map/engine/shared-map.js';
import { StoredMap } from '../../core/cluster-map/engine/stored-map.js';
import { times } from '../support/effort.js';
import { FakeClock } from '../support/fake-clock.js';
import { seededRandom } from '../support/ring-fake.js';
import { Bench, NODES } from './cluster-map-bench.js';

describe('cmap: keys of the cluster, at their limits', () => {
  let bench: Bench;
  afterEach(() => bench?.cluster.close());

  it('wait for their turn when a thousand programs and more change them at once', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    await cluster.settled(bench.cmap(1).set('cluster.count', 'u32', 0));
    const clients = Array.from({ length: 1200 }, () => bench.cmap(2));
    await cluster.settled(Promise.all(clients.map((client) => client.inc('cluster.count'))));
    expect(await cluster.settled(bench.cmap(2).get('cluster.count', 'u32'))).to.equal(clients.length);
  });

  it('have limits; a node that joins gets as many as there may be', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    cluster.crash(3);
    await cluster.formed(1, 2);
    const client = bench.cmap(1);
    const value = new Uint8Array(16_384).fill(7);
    const fill = async (): Promise<number> => {
      for (let count = 0; ; count++) {
        try {
          await client.set(`cluster.full.${count}`, 'binary', value);
        } catch (error) {
          expect((error as CsError).spec).to.equal('CS_ERR_NO_SPACE');
          return count;
        }
      }
    };
    const count = await cluster.settled(fill());
    expect(count).to.equal(Math.floor(MAX_CMAP_BYTES / (16_384 + 'cluster.full.100'.length)));
    cluster.start(3);
    await cluster.formed(...NODES);
    const [key, entry] = [`cluster.full.${count - 1}`, { type: 'binary', value }];
    expect(await cluster.settled(bench.cmap(3).get(key))).to.deep.equal(entry);
    await cluster.settled(bench.cmap(3).delete(key));
    await bench.set(2, 'cluster.color', 'red');
  });

  it('are sent to a returning member only where its map differs, and whole if another member has none', () => {
    const change = (map: SharedMap, kind: Change, key: number, text = ''): unknown =>
      map.apply(
        { change: kind, key: `cluster.${key}`, type: ValueType.STRING, value: stringValue(text).bytes, step: 0 },
        4,
      );
    const stale = new SharedMap();
    for (let key = 0; key < 1000; key++) change(stale, Change.SET, key, 'x'.repeat(1000));
    const latest = new SharedMap(stale.version, new Map(stale.entries));
    change(latest, Change.SET, 1, 'changed');
    change(latest, Change.SET, 1000, 'added');
    change(latest, Change.DELETE, 2);
    const contentOf = ({ entries }: SharedMap): unknown =>
      Object.fromEntries([...entries].map(([key, { record }]) => [key, Buffer.from(record).toString('hex')]));
    const bytesSentAmong = (...maps: SharedMap[]): number => {
      let bytes = 0;
      const queue: (() => void)[] = [];
      const exchanges: Exchange[] = maps.map((_, nodeId) => {
        const multicast = (fn: number, parts: Uint8Array[]): boolean => {
          const message = MessageView.over(Buffer.concat([new Uint8Array(REQUEST_HEADER), ...parts]));
          bytes += message.length;
          for (const one of exchanges) queue.push(() => one[fn === HELLO ? 'offered' : 'received'](message, nodeId));
          return true;
        };
        return new Exchange({ nodeId, multicast } as unknown as ServiceRing);
      });
      exchanges.forEach((one, at) => one.begin({ representative: 1, seq: 8 }, maps[at]!, true, 0));
      while (queue.length > 0) {
        for (const deliver of queue.splice(0)) deliver();
        exchanges[0]!.send(latest);
      }
      for (let at = 1; at < maps.length; at++)
        expect(contentOf(exchanges[at]!.end(maps[at]!).taken as SharedMap)).to.deep.equal(contentOf(latest));
      return bytes;
    };
    expect(bytesSentAmong(latest, stale)).to.be.below(50_000);
    expect(bytesSentAmong(latest, stale, new SharedMap())).to.be.above(1_000_000);
  });

  it('are taken from the others by a node whose own file is damaged', () => {
    const log: string[] = [];
    const saved = new Map<string, Uint8Array>();
    const store = {
      load: (key: string) => saved.get(key),
      save: (key: string, bytes: Uint8Array) => void saved.set(key, bytes),
    };
    const clock = new FakeClock();
    const stored = new StoredMap(
      store,
      clock,
      { enabled: () => true, log: (_severity, text) => log.push(text) },
      'my cluster/1',
      1,
    );
    const map = new SharedMap();
    map.apply(
      { change: Change.SET, key: 'cluster.color', type: ValueType.STRING, value: stringValue('red').bytes, step: 0 },
      4,
    );
    stored.keep(map);
    stored.close();
    const [[key, bytes]] = [...saved] as [[string, Uint8Array]];
    expect(stored.load()).to.deep.equal(map);
    expect(log).to.deep.equal([]);
    for (let length = 1; length < bytes.length; length++) {
      saved.set(key, bytes.subarray(0, length));
      expect(stored.load().size.keys, `${length} bytes`).to.equal(0);
    }
    expect(log).to.have.length(bytes.length - 1);
    expect(log[0]).to.match(/keys-my.cluster.1 in the state directory.*will get them from the other nodes/);
  });

  it('are stored in a file for each node, which begins with the shared file of earlier releases', () => {
    const colored = (color: string): SharedMap => {
      const map = new SharedMap();
      const value = stringValue(color).bytes;
      map.apply({ change: Change.SET, key: 'cluster.color', type: ValueType.STRING, value, step: 0 }, 4);
      return map;
    };
    const { version, entries } = colored('old');
    const records = Array.from(entries.values(), ({ record }) => record);
    const saved = new Map([['keys-web', Stored.encode({ version, entries: records, whole: true })]]);
    const store = {
      load: (key: string) => saved.get(key),
      save: (key: string, bytes: Uint8Array) => void saved.set(key, bytes),
    };
    const on = (nodeId: number): StoredMap => new StoredMap(store, new FakeClock(), silentLogger, 'web', nodeId);
    for (const nodeId of [1, 2]) {
      const stored = on(nodeId);
      expect(stored.load()).to.deep.equal(colored('old'));
      stored.keep(colored(`of ${nodeId}`));
      stored.close();
    }
    for (const nodeId of [1, 2]) expect(on(nodeId).load()).to.deep.equal(colored(`of ${nodeId}`));

    // Node 1 was downgraded for a while.
    const later = { ...colored('of 1').version, ring: 8 };
    saved.set('keys-web', Stored.encode({ version: later, entries: records, whole: true }));
    expect(on(1).load()).to.deep.equal(new SharedMap(later, entries));
    expect(on(2).load()).to.deep.equal(colored('of 2'));
  });

  it('survive whatever comes from the ring', async () => {
    bench = await Bench.formed();
    const { cluster } = bench;
    await bench.set(1, 'cluster.color', 'red');
    const service = cluster.node(1).host.service('clustermap')!;
    const random = seededRandom(20261224);
    const { representative, seq } = {
      representative: 1,
      seq: parseInt(cluster.node(1).status.ringId!.split('.')[1]!, 16),
    };
    const entry = { type: ValueType.STRING, key: 'cluster.color', value: stringValue('x').bytes };
    const version = { ring: seq, revision: 9, digest: 9, history: 9 };
    const messages = [
      Order.encode({ ...entry, representative, seq, run: 1, number: 1, change: Change.SET, step: 0 }),
      Hello.encode({ buckets: [], representative, seq, version, open: true }),
      Chunk.encode({ representative, seq, entries: [Entry.encode({ ...entry, ring: seq })], last: true }),
    ];
    let refused = 0;
    for (let i = 0; i < times(80_000); i++) {
      const fn = random(messages.length);
      const bytes = new Uint8Array([...new Uint8Array(16), ...messages[fn]!]).slice(
        0,
        16 + random(messages[fn]!.length + 1),
      );
      for (let changes = random(4); changes > 0 && bytes.length > 16; changes--) {
        bytes[16 + random(bytes.length - 16)] = random(256);
      }
      try {
        service.deliver(fn, MessageView.over(bytes), 2);
      } catch (error) {
        expect((error as Error).name).to.equal('MalformedMessage');
        refused++;
      }
    }
    expect(refused).to.be.above(100);
    expect(service.state).to.equal('running');
  });
});
