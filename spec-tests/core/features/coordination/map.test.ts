import { expect } from 'chai';
import { connect, type MapEntry } from '../../../../core/features/coordination/client/index.js';
import { Action } from '../../../../core/features/coordination/protocol/map.proto.js';
import { encodeValue } from '../../../../core/features/coordination/protocol/values.js';
import { Entry } from '../../../../core/features/coordination/engine/map/entry.js';
import { MAX_HISTORY_BYTES } from '../../../../core/features/coordination/engine/map/history.js';
import { SortedKeys } from '../../../../core/features/coordination/engine/map/sorted-keys.js';
import { MapState } from '../../../../core/features/coordination/engine/map/state.js';
import { checkTransaction } from '../../../../core/features/coordination/engine/map/transaction.js';
import { seededRandom } from '../../../support/ring-fake.js';
import { failure, scenario } from './scenario.js';

const MIB = 1024 * 1024;

async function take<T>(watch: AsyncIterator<T>, count: number): Promise<T[]> {
  const items: T[] = [];
  while (items.length < count) items.push((await watch.next()).value as T);
  return items;
}

function pairs(entries: readonly MapEntry<unknown>[]): unknown[] {
  return entries.map(({ key, value }) => [key, value]);
}

describe('the map', () => {
  scenario('returns each value with its type and revision, on any node', async ({ one: { map }, two: other }) => {
    expect(await map.get('key')).to.deep.equal({ key: 'key', value: undefined, revision: 0 });
    for (const value of ['', 'text', '7', 7, null, false, { a: [1] }, new Uint8Array(0), new Uint8Array([0, 255])]) {
      const { revision } = await map.set('key', value);
      expect(await other.map.get('key')).to.deep.equal({ key: 'key', value, revision });
    }
    expect([await map.delete('key'), await map.delete('key')]).to.deep.equal([true, false]);
    expect((await other.map.get('key')).revision).to.equal(0);
  });

  for (const outage of ['pause', 'crash', 'partition'] as const) {
    scenario(`fails a watch or read that begins in a ${outage} with UNAVAILABLE`, async ({ cluster, client }) => {
      const { map } = await client(3, { timeoutMs: 2000 });
      const { revision: afterRevision } = await map.set('key', 1);
      if (outage === 'partition') cluster.partition([1, 2], [3]);
      else cluster[outage](3);
      const change = failure(map.set('key', 2));
      const calls = [map.watch('key', { afterRevision }).next(), map.watch('key').next(), map.get('key'), map.list('')];
      for (const text of await Promise.all(calls.map(failure))) expect(text).to.match(/^UNAVAILABLE/);
      expect(await change).to.match(outage === 'crash' ? /^UNAVAILABLE|^OUTCOME_UNKNOWN/ : /^OUTCOME_UNKNOWN/);
    });
  }

  scenario('applies a conditional write only at the given revision', async ({ one: { map }, two: other }) => {
    const { revision } = await map.set('key', 1, { ifRevision: 0 });
    expect(await failure(other.map.set('key', 2, { ifRevision: 0 }))).to.match(/^CONFLICT: "key" has revision \d+/);
    await other.map.set('key', 2, { ifRevision: revision });
    expect(await failure(map.delete('key', { ifRevision: revision }))).to.match(/^CONFLICT/);
    await Promise.all([map, map, other.map].map((one) => one.update<number>('key', (value) => value! + 1)));
    expect((await map.get('key')).value).to.equal(5);
  });

  scenario('applies all steps of a transaction at one revision, or none', async ({ one: { map } }) => {
    await map.set('old', 1);
    const steps = [{ set: 'a', value: 1 }, { delete: 'old' }, { set: 'b', value: 2 }];
    expect(await failure(map.transaction([...steps, { check: 'old', ifRevision: 0 }]))).to.match(/^CONFLICT/);
    expect(await failure(map.transaction([...steps, { delete: 'a' }]))).to.match(/^INVALID_ARGUMENT: .*"a" twice/);
    expect(pairs(await map.list())).to.deep.equal([['old', 1]]);
    const { revision } = await map.transaction([...steps, { check: 'b', ifRevision: 0 }]);
    expect(await map.list()).to.deep.equal([
      { key: 'a', value: 1, revision },
      { key: 'b', value: 2, revision },
    ]);
  });

  scenario('lists many pages as they were at one revision', async ({ one: { map }, two: other }) => {
    const keys = Array.from({ length: 12 }, (_, at) => `big/${at + 10}`);
    const setAll = (round: number): Promise<unknown> =>
      other.map.transaction(['big/0', 'big/z'].map((key) => ({ set: key, value: round })));
    await Promise.all([...['big', 'bih', ...keys].map((key) => map.set(key, new Uint8Array(100_000))), setAll(0)]);
    let isListing = true;
    const writing = (async () => {
      for (let round = 1; isListing; round++) await Promise.all([setAll(round), setAll(round)]);
    })();
    for (let round = 0; round < 5; round++) {
      const listed = await map.list('big/');
      expect(listed.map(({ key }) => key)).to.deep.equal(['big/0', ...keys, 'big/z']);
      expect(listed[0]!.revision).to.equal(listed.at(-1)!.revision);
    }
    isListing = false;
    await writing;
  });

  scenario('lists again if the history has moved on while the program was stopped', async ({ cluster, two: other }) => {
    const keys = ['big/a', 'big/b', 'big/c'];
    for (const key of keys) await other.map.set(key, new Uint8Array(200_000));
    const program = cluster.program(1);
    const { promise: stopped, resolve: stop } = Promise.withResolvers<true>();
    const { promise: continued, resolve: proceed } = Promise.withResolvers<true>();
    const stoppingAtFirstPage: typeof program.connect = async (service) => {
      const connection = await program.connect(service);
      const onEvent = connection.onEvent.bind(connection);
      let isStopped = false;
      connection.onEvent = (take) =>
        onEvent((event) => {
          if (!(isStopped ||= event.length > 100_000)) return take(event);
          stop(true);
          void continued.then(() => take(event));
        });
      return connection;
    };
    const listing = (await connect({ ...program, connect: stoppingAtFirstPage })).map.list('big/');
    await stopped;
    const { revision } = await other.map.set('big/a', 1);
    for (let bytes = 0; bytes <= MAX_HISTORY_BYTES; bytes += MIB) await other.map.set('other', new Uint8Array(MIB));
    proceed(true);
    const listed = await listing;
    expect(listed.map(({ key }) => key)).to.deep.equal(keys);
    expect(listed[0]).to.deep.equal({ key: 'big/a', value: 1, revision });
  });

  scenario('deletes a key after its time, unless it is set again', async ({ sleep, one: { map }, two: other }) => {
    await Promise.all(['ends', 'extended', 'kept'].map((key) => map.set(key, 1, { ttlMs: 1000 })));
    await sleep(900);
    await Promise.all([map.set('extended', 1, { ttlMs: 1000 }), map.set('kept', 1)]);
    expect(await other.map.list()).to.have.length(3);
    await sleep(200);
    expect((await other.map.list()).map(({ key }) => key)).to.deep.equal(['extended', 'kept']);
    await sleep(1000);
    expect((await other.map.list()).map(({ key }) => key)).to.deep.equal(['kept']);
  });

  scenario(
    'deletes session keys with their client, but not with a restart of its daemon',
    async ({ cluster, client, one, two }) => {
      const three = await client(3, { sessionTimeoutMs: 2000 });
      await Promise.all([one.map.set('1', 1, { session: true }), three.map.set('3', 3, { session: true })]);
      await one.map.set('taken', 1, { session: true });
      await two.map.set('taken', 2);
      cluster.crash(1);
      cluster.start(1);
      await one.map.set('back', 1, { session: true });
      const watch = two.map.watch('', { prefix: true });
      expect(await take(watch, 4)).to.have.length(4);
      await one.close();
      cluster.partition([1, 2], [3]);
      expect(pairs(await take(watch, 3))).to.deep.equal(['1', 'back', '3'].map((key) => [key, undefined]));
      expect(pairs(await two.map.list())).to.deep.equal([['taken', 2]]);
    },
  );

  scenario(
    'watches from the present value, and without a gap through a restart and a partition',
    async ({ cluster, one, two: { map } }) => {
      const watch = one.map.watch<number>('key');
      expect(await take(watch, 1)).to.deep.equal([{ key: 'key', value: undefined, revision: 0 }]);
      const seen = take(watch, 7);
      const { revision } = await map.set('key', 1);
      cluster.crash(1);
      await Promise.all([map.set('key', 2), map.set('key2', 0), map.delete('key'), map.set('key', 3)]);
      cluster.start(1);
      await one.map.set('key', 4);
      cluster.partition([1], [2, 3]);
      await Promise.all([map.set('key', 5), map.set('key', 6)]);
      expect((await one.map.get('key', { stale: true })).value).to.equal(4);
      expect(await failure(one.map.get('key', { timeoutMs: 100 }))).to.match(/^UNAVAILABLE/);
      cluster.partition();
      const changes = await seen;
      expect(changes.map(({ value }) => value)).to.deep.equal([1, 2, undefined, 3, 4, 5, 6]);
      expect(await take(map.watch('key', { afterRevision: revision }), 6)).to.deep.equal(changes.slice(1));
    },
  );

  scenario(
    'ends a waiting watch at its signal, its return and the close of the client',
    async ({ cluster, sleep, one }) => {
      const stop = new AbortController();
      const watches = [{ signal: stop.signal }, {}, {}].map((options) =>
        one.map.watch('', { prefix: true, ...options }),
      );
      const [first, second, third] = watches.map((watch) => watch.next());
      await sleep(100);
      stop.abort();
      await watches[1]!.return!();
      expect([(await first!).done, (await second!).done]).to.deep.equal([true, true]);
      await sleep(100);
      expect(cluster.node(1).host.service('coordination')!.dump()).to.have.nested.property('map.watches', 1);
      await one.close();
      expect((await third!).done).to.equal(true);
    },
  );

  scenario(
    'ends a watch whose changes were lost, and keeps one from before them',
    async ({ cluster, sleep, one: { map } }) => {
      const { revision: kept } = await map.set('key', 1);
      await sleep(100);
      cluster.crash(3);
      const { revision: lost } = await map.set('key', 2);
      for (const node of [1, 2]) {
        cluster.crash(node);
        cluster.disk(node).clear();
      }
      cluster.start();
      await sleep(5000);
      await new Promise((resolve) => cluster.node(3).host.service('coordination')!.durability!.acceptLoss(resolve));
      expect(await failure(map.watch('key', { afterRevision: lost }).next())).to.match(/^COMPACTED: .*accepted a loss/);
      await map.set('key', 3);
      expect(pairs(await take(map.watch('key', { afterRevision: kept }), 1))).to.deep.equal([['key', 3]]);
    },
  );

  scenario('refuses bad arguments, and names each limit', async ({ one: { map } }) => {
    const calls: [Promise<unknown>, RegExp][] = [
      [map.get(''), /^INVALID_ARGUMENT: .*empty/],
      [map.set('key', undefined), /^INVALID_ARGUMENT/],
      [map.set('key', 1, { ifrevision: 1 } as object), /^INVALID_ARGUMENT: .*no option "ifrevision"/],
      [map.set('key', 1, { ttlMs: 0 }), /^INVALID_ARGUMENT: ttlMs/],
      [map.transaction([{ check: 'key' } as never]), /^INVALID_ARGUMENT: .*ifRevision/],
      [map.set('k'.repeat(1025), 1), /^LIMIT_EXCEEDED: .*1024/],
      [map.set('key', new Uint8Array(MIB + 1)), /^LIMIT_EXCEEDED: .*1 MiB/],
      [map.transaction(Array.from({ length: 1001 }, (_, at) => ({ delete: `${at}` }))), /^LIMIT_EXCEEDED: .*1000/],
      [map.set('cluster.a b', 1), /^INVALID_ARGUMENT: .*cmap/],
      [map.set('cluster.text', 'a\0'), /^INVALID_ARGUMENT: .*zero/],
      [map.set('cluster.text', 'x'.repeat(16_385)), /^LIMIT_EXCEEDED: .*16 KiB/],
    ];
    const failures = await Promise.all(calls.map(([call]) => failure(call)));
    calls.forEach(([, expected], at) => expect(failures[at]).to.match(expected));
    expect(await map.list()).to.deep.equal([]);
  });
});

describe("the map's state", () => {
  const set = (state: MapState, key: string, value: Uint8Array) => (): unknown =>
    checkTransaction(state, [{ action: Action.SET, key, value, ttlMs: 0, session: false }], {
      used: { size: state.entries.size, bytes: state.bytes, storedBytes: 0, heapBytes: 0 },
      budget: () => ({ setting: '', bytes: 0, heapBytes: 0, isFixed: true }),
      expires: () => false,
    });

  it('holds 100,000 keys and 256 MiB under the fixed limits, and accepts writes that take no more room', () => {
    const [small, large] = [encodeValue(''), encodeValue(new Uint8Array(MIB))];
    const state = new MapState();
    const shared = new Entry('', large, 1);
    for (let at = 0; at < 255; at++) state.put(Object.create(shared, { key: { value: `${at}` } }) as Entry);
    for (let at = 255; at < 100_000; at++) state.put(new Entry(`${at}`, small, 1));
    expect(set(state, 'new', small)).to.throw('limit of 100,000 keys');
    expect(set(state, '255', large)).not.to.throw();
    state.put(new Entry('255', large, 2));
    expect(set(state, '256', encodeValue('x'))).to.throw('limit of 256 MiB');
    expect(set(state, '0', large)).not.to.throw();
  });

  it('is restored from a snapshot as it was when that began', () => {
    const build = (): MapState => {
      const state = new MapState();
      for (const [revision, key] of ['a', 'cluster.b', 'a'].entries()) {
        const entry = new Entry(key, new Uint8Array([1, 254 - revision]), revision, revision > 0 ? 'one' : '');
        state.put(entry);
        state.history.add(entry);
      }
      state.cluster.set('cluster.gone', undefined, true);
      state.cluster.set('cluster.b', { type: 12, bytes: new Uint8Array([66]) }, false);
      state.cluster.confirm(1);
      return state;
    };
    const [state, loaded] = [build(), new MapState()];
    const records = state.snapshot();
    state.put(new Entry('a', new Uint8Array(0), 9));
    state.cluster.set('cluster.b', undefined, false);
    for (const record of records) loaded.load(record);
    const contents = (of: MapState) => ({ ...of, entries: [...of.entries.values()] });
    expect(contents(loaded)).to.deep.equal(contents(build()));
  });

  it('keeps its keys in order', () => {
    const random = seededRandom(1);
    const [keys, expected] = [new SortedKeys(), new Set<string>()];
    for (let step = 0; step < 8000; step++) {
      const key = `${random(3000)}`;
      if (expected.delete(key)) keys.delete(key);
      else if (expected.add(key)) keys.add(key);
    }
    expect([...keys.from('15')]).to.deep.equal([...expected].filter((key) => key >= '15').sort());
  });
});
