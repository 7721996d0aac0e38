import { rejects } from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import { connect, type Cluster, type ServiceClient } from 'chorale';
import {
  defineService,
  type Plugin,
  type ServiceContext,
  type ServiceDefinition,
  type ServiceStore,
} from 'chorale/sdk';
import { SimulatedCluster, runWithFaults } from 'chorale/testing';
import type { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import { Entry } from '../../../../../core/features/coordination/engine/map/entry.js';
import type { Validation } from '../../../../../core/features/coordination/protocol/definition.js';
import { DEFINITION } from '../../../../../core/client/protocol/sessions.js';
import { counter } from './counter.js';

const NAMED = { name: 'test', id: 56 };
const MIB = 2 ** 20;
const schema = (validate: (value: unknown) => Validation | Promise<Validation>) => ({ '~standard': { validate } });
const doubled = (value: unknown): Validation =>
  typeof value === 'number' ? { value: 2 * value } : { issues: [{ message: 'no number', path: [{ key: 'a' }, 0] }] };

describe('defineService', () => {
  let simulated: SimulatedCluster;
  let cluster: Cluster;
  const done = <T>(work: Promise<T>): Promise<T> => simulated.settled(work);
  afterEach(() => simulated?.close());

  async function start(pluginOf: (node: number) => Plugin, nodes = [1], checkServices = true): Promise<void> {
    simulated = new SimulatedCluster({ nodes, plugins: (node) => [pluginOf(node)], checkServices });
    simulated.start();
    await simulated.formed(...nodes);
    cluster = await done(connect(simulated.program(1), { name: 'tester' }));
  }

  async function served<C, R>(
    definition: Omit<ServiceDefinition<C, R>, 'name' | 'id'>,
  ): Promise<NoInfer<ServiceClient<C, R>>> {
    const service = defineService<C, R>({ ...NAMED, ...definition });
    await start(() => service);
    return cluster.service(service);
  }

  /** A client that runs any function as a change. */
  async function scripted(): Promise<(change: (context: ServiceContext) => unknown) => Promise<unknown>> {
    const changes: ((context: ServiceContext) => unknown)[] = [];
    const { run } = await served({
      changes: { run: (context, at: number) => changes[at]!(context) },
      timers: { set: ({ state, now }, key: string) => state.set(key, now) },
    });
    return (change) => done(run(changes.push(change) - 1));
  }

  function restart(node: number): void {
    simulated.crash(node);
    simulated.start(node);
  }

  it('explains each mistake in a definition', () => {
    const mistakes: [object, RegExp][] = [
      [{ changes: { take: async () => 1 } }, /changes.take is async, but a handler must be synchronous/],
      [{ change: {} }, /no field "change"/],
      [{ limits: { timeout: 1 } }, /no limit "timeout"/],
      [{ limits: { heapMb: 1 } }, /heapMb is the number 1; give a whole number from 32/],
      [{ id: 43 }, /51 to 63/],
      [{ name: 'Quota' }, /name is "Quota"/],
      [{ version: '2' }, /version is "2"/],
      [{ migrate: () => 1 }, /never run/],
      [{ reads: { then: () => 1 } }, /promise/],
      [{ changes: { a: () => 1 }, reads: { a: () => 1 } }, /a change and a read/],
      [{ validate: { a: [] } }, /belongs to no/],
      [{ changes: { a: () => 1 }, validate: { a: [Number] } }, /Standard Schema/],
    ];
    for (const [fields, text] of mistakes) expect(() => defineService({ ...NAMED, ...fields })).to.throw(text);
  });

  it('infers the types of the client, and passes bytes and undefined', async () => {
    const client = await served({
      reads: { size: (_, unit: number | undefined, bytes: Uint8Array) => bytes.length * (unit ?? 1) },
    });
    expect((await done(client.size(undefined, new Uint8Array(3)))) satisfies number).to.equal(3);
    // @ts-expect-error -- the argument has another type
    await rejects(client.size(new Date(), new Uint8Array(0)), /argument 1 of size .* class Date/);
    // @ts-expect-error -- there is no such operation
    expect(client.other).to.equal(undefined);
    // @ts-expect-error -- nor in a client without a type annotation
    expect(cluster.service(counter(1)).other).to.equal(undefined);
  });

  it('calls changes and reads by name, without the definition', async () => {
    await start(() => counter(1), [1, 2]);
    const call = (operation: string, ...args: unknown[]) => done(cluster.call('counter', operation, args));
    expect(await call('add')).to.include({ value: 1 });
    expect(await call('add', 'x'.repeat(MIB))).to.include({ value: 2, length: MIB });
    await rejects(call('add', '', true), { name: 'RangeError', message: 'as asked' });
    expect(await call('count')).to.equal(2);
    await rejects(call('fire'), { code: 'NOT_SUPPORTED', message: /"fire"; its operations are add, count, fired/ });
    await rejects(done(cluster.call('counter', 'add', 'x' as never)), /must be an array/);
    for (const service of ['none', 'coordination'])
      await rejects(done(cluster.call(service, 'add')), { code: 'NOT_SUPPORTED' });
  });

  it('undoes a change that throws, and gives the caller its error', async () => {
    const run = await scripted();
    await run(({ state }) => ['a', 'b'].forEach((key) => state.set(key, [1])));
    const failed = run(({ state, timers }) => {
      state.get('a').push(2);
      state.delete('b');
      timers.start('t', 0, 'set', 'c');
      const others = { date: new Date(0), large: 'x'.repeat(20_000), ['__proto__']: { seat: 1 } };
      throw Object.defineProperties(
        Object.assign(new RangeError('no'), { code: 'MINE', free: ['A7'] }),
        Object.getOwnPropertyDescriptors(others),
      );
    });
    await rejects(
      failed,
      (error: Error) => error instanceof RangeError && `${Object.keys(error)}` === 'free,__proto__,code',
    );
    await rejects(failed, {
      name: 'RangeError',
      message: 'no',
      code: 'MINE',
      free: ['A7'],
      stack: /at test.run \(services.test/,
    });
    await rejects(
      run(async ({ state }) => state.set('d', 1)),
      /test.run has returned a promise/,
    );
    await rejects(
      run(({ state }) => [state.set('e', 1)]),
      /the result of test.run/,
    );
    await simulated.run(1000);
    expect(await run(({ state }) => state.list().map(({ key, value }) => key + value))).to.deep.equal(['a1', 'b1']);
  });

  it('lists its own and earlier uncommitted writes in order', async () => {
    const run = await scripted();
    await run(({ state }) => ['a', 'b/1', 'b/3', 'b/5', 'c'].forEach((key) => state.set(key, 1)));
    const [, keys] = await Promise.all([
      run(({ state }) => (state.set('b/4', 1), state.delete('b/3'))),
      run(({ state }) => {
        for (const key of ['b/2', 'b/5']) state.set(key, 2);
        return [{}, { after: 'b/1', limit: 2 }].map((options) =>
          state
            .list('b/', options)
            .map(({ key }) => key)
            .join(),
        );
      }),
    ]);
    expect(keys).to.deep.equal(['b/1,b/2,b/4,b/5', 'b/2,b/4']);
  });

  it('has the limits of the map', async () => {
    const run = await scripted();
    const fill = (count: number, bytes: number) =>
      run(({ state }) => {
        for (let key = 0; key < count; key++) state.set(`${key}`, 'x'.repeat(bytes));
      });
    for (const [count, bytes] of [
      [1001, 1],
      [1, MIB + 1],
      [5, MIB],
    ] as const)
      await rejects(fill(count, bytes), { code: 'LIMIT_EXCEEDED' });
    await rejects(
      run(({ state }) => state.get(7 as never)),
      /a key is the number 7/,
    );
    await fill(1000, 1);
    await fill(1, MIB);
    expect(await run(({ state }) => state.get('0'))).to.have.length(MIB);
  });

  it('keeps, moves and stops timers, also across a restart', async () => {
    const run = await scripted();
    const began = await run(({ timers, now }) => {
      timers.start('failing', 0, 'set');
      for (const key of ['kept', 'moved', 'stopped']) timers.start(key, 2000, 'set', key);
      return now;
    });
    await run(({ timers }) => (timers.start('moved', 60_000, 'set', 'moved'), timers.stop('stopped')));
    restart(1);
    await simulated.run(5000);
    const fired = await run(({ state, caller }) =>
      state.list().map(({ key, value }) => [key, value - Number(began) >= 2000, caller.name]),
    );
    expect(fired).to.deep.equal([['kept', true, 'tester']]);
  });

  it('counts and lists keys and timers, and takes a negative delay as now', async () => {
    const run = await scripted();
    await run(({ state, timers }) => {
      for (const key of ['a', 'b/1', 'b/2']) state.set(key, 1);
      timers.start('b/late', -6, 'set', 'b/3');
      timers.start('b/t', 9000, 'set', 'x');
    });
    await simulated.run(100);
    const found = await run(({ state, timers }) => {
      state.delete('b/2');
      return [state.count(), state.count('b/'), state.keys('', { after: 'a', limit: 5 }), timers.list('b/')];
    });
    const timer = { key: 'b/t', handler: 'set', args: ['x'], delayMs: 9000, attempts: 0, failed: false };
    expect(found).to.deep.equal([3, 2, ['b/1', 'b/3'], [timer]]);
  });

  it('warns of a timer whose handler an upgrade lacks, and keeps it until a migration moves it', async () => {
    const expire = ({ state }: Pick<ServiceContext, 'state'>, key: string) => state.set(key, 1);
    const reads = { keys: ({ state }: { state: Pick<ServiceStore, 'keys'> }) => state.keys() };
    const client = await served({
      changes: { lease: ({ timers }, key: string) => timers.start(key, 5000, 'expire', key) },
      timers: { expire },
      reads,
    });
    await done(Promise.all([client.lease('a'), client.lease('b')]));
    const renamed = { ...NAMED, version: 2, timers: { reclaim: expire }, reads };
    const { host } = simulated.node(1);
    const warnings = () =>
      host.service('test')!.plugin.monitoring!.status!(host.service('test')!.engine).warnings!.join();
    host.restart('test', defineService(renamed));
    await simulated.run(1000);
    expect(warnings()).to.include('version 2 lacks the handler test.expire of 2 timers');
    expect(await done(cluster.failedTimers('test').drop(['a'])), 'a pending timer').to.equal(0);
    await simulated.run(25_000);
    expect(warnings()).to.include('of 2 timers').and.not.include('failed');
    const migrate: ServiceDefinition['migrate'] = ({ timers }) => {
      for (const { key, args } of timers.list()) timers.start(key, 0, 'reclaim', ...args);
    };
    host.restart('test', defineService({ ...renamed, version: 3, migrate }));
    await simulated.run(1000);
    expect([await done(client.keys()), warnings()]).to.deep.equal([['a', 'b'], '']);
  });

  it('applies a migration of many pieces at one revision, also in a replay', async () => {
    let plugin: Plugin = counter(1);
    await start(() => plugin, [1, 2], false);
    await done(cluster.service(counter(1)).add());
    const large = (plugin = defineService({
      name: 'counter',
      id: 55,
      version: 2,
      migrate({ state, timers }) {
        timers.start('t', 0, 'fire');
        for (let key = 0; key < 5000; key++) state.set(`k${key}`, 'x'.repeat(key % 1000 === 0 ? 300_000 : 1));
      },
      timers: { fire: ({ state }) => state.set('k', 1) },
      reads: { size: ({ state }) => state.count('k') },
    }));
    await simulated.run(100);
    for (const node of [1, 2]) simulated.node(node).host.restart('counter', large);
    const state = () => (simulated.node(2).host.service('counter')!.engine as DefinedEngine).current;
    await simulated.until(() => state().keys.size > 10, 'the migration');
    expect([state().header.version, state().keys.size > 5000]).to.deep.equal([2, true]);
    await simulated.run(1000);
    restart(1);
    expect(await done(cluster.service(large).size())).to.equal(5001);
  });

  it('validates and transforms arguments once, and keeps the order of calls', async () => {
    const append = ({ state }: ServiceContext, value: unknown) => (
      state.set('all', [...(state.get('all') ?? []), value]),
      state.get('all')
    );
    const changes = { now: append, later: append, whole: append };
    const validate = {
      now: [schema(doubled)],
      later: [schema(async (value) => doubled(value))],
      whole: schema((args) => ({ value: [(args as []).length] })),
    };
    const client = await served({ changes, validate });
    const unchecked = cluster.service(defineService({ ...NAMED, changes }));
    for (const call of [client.now, client.later, unchecked.now])
      await rejects(done(call('x')), { code: 'INVALID_ARGUMENT', message: /argument 1 .* a.0: no number/ });
    await rejects(done(unchecked.later(1)), /asynchronous validator/);
    expect((await done(Promise.all([client.later(2), client.now(3), client.whole(9)])))[2]).to.deep.equal([4, 6, 1]);
  });

  it("blames an asynchronous validator for an output that is no value, and not the caller's argument", async () => {
    const validate = { at: [schema(async (text) => ({ value: new Date(text as string) }))] };
    const client = await served({ changes: { at: (_, time: unknown) => String(time) }, validate });
    await rejects(client.at('2020-01-01'), {
      code: 'INVALID_ARGUMENT',
      message: /^the output of the asynchronous validator for argument 1 of test.at.* class Date/,
    });
  });

  it('accepts randomUUID in the simulator, and seeds it', async () => {
    const ids = async (): Promise<string[]> => {
      const run = await scripted();
      const add = ({ state }: ServiceContext) => {
        for (const id of [randomUUID(), crypto.randomUUID()]) state.set(id, 1);
        return state.keys();
      };
      return run(add).then(() => run(add).finally(() => simulated.close())) as Promise<string[]>;
    };
    const first = await ids();
    expect(first.filter((id) => /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f-]{16}$/.test(id))).to.have.length(4);
    expect(await ids()).to.deep.equal(first);
    expect(first).not.to.include(randomUUID());
  });

  it('watches a read, and runs it only when its keys change', async () => {
    let runs = 0;
    const { set, size, write } = await served({
      changes: { set: ({ state }, key: string) => state.set(key, 1) },
      reads: {
        size: ({ state }) => (runs++, state.list('a').length),
        write: ({ state }) => (state as ServiceStore).set('a', 1),
      },
    });
    await rejects(done(write()), /is a read/);
    const sizes = size.watch();
    expect((await done(sizes.next())).value).to.equal(0);
    const next = sizes.next();
    await simulated.run(100);
    runs = 0;
    await done(set('b'));
    expect(runs).to.equal(0);
    await done(set('a1'));
    expect((await done(next)).value).to.equal(1);
    expect((await done(Promise.all([sizes.next(), cluster.close()])))[0].done).to.equal(true);
    await rejects(set('c'), { code: 'CLOSED' });
  });

  it('reports a service that is not loaded, and finds it later', async () => {
    await served({});
    await rejects(done(cluster.service(counter(1)).add()), { code: 'NOT_SUPPORTED', message: /chorale dev FILE/ });
    simulated.node(1).host.load([{ plugin: counter(1) }]);
    expect((await done(cluster.service(counter(1)).add())).value).to.equal(1);
  });

  it('serves the old version until an absent voter has the new one', async () => {
    let version: 1 | 2 = 1;
    await start(() => counter(version), [1, 2, 3]);
    const client = cluster.service(counter(2));
    await done(client.add());
    version = 2;
    await simulated.leave(3);
    restart(1);
    simulated.node(2).host.restart('counter', counter(2));
    expect(await done(client.add())).to.include({ value: 2, version: 1 });
    await rejects(done(client.added()), { code: 'NOT_SUPPORTED', message: /"added" on node 3: upgrade/ });
    restart(2);
    await simulated.formed(1, 2);
    await rejects(done(client.add()), { code: 'UNAVAILABLE', message: /needs version 1.* start node 3/ });
    simulated.start(3);
    expect(await done(client.add())).to.include({ value: 3, version: 2 });
  });

  it('survives a migration that throws, and refuses old code afterwards', async () => {
    let plugin: Plugin = counter(1);
    await start(() => plugin);
    const addWith = async (next: Plugin) => {
      plugin = next;
      restart(1);
      await simulated.run(1000);
      return done(cluster.service(counter(1), { timeoutMs: 1000 }).add());
    };
    await addWith(counter(1));
    const broken = defineService({
      ...counter(2)[DEFINITION],
      migrate: ({ state }) => state.delete('count') && state.get('count').value,
    });
    await rejects(addWith(broken), /from version 1 has failed with TypeError/);
    expect(await addWith(counter(1))).to.include({ value: 2, version: 1 });
    simulated.node(1).host.restart('counter', broken);
    expect(await done(cluster.service(counter(1)).add())).to.include({ value: 3, version: 1 });
    expect(await addWith(counter(2))).to.include({ value: 4, version: 2 });
    await rejects(addWith(counter(1)), /needs version 2/);
  });

  it('keeps the old code through several attempts at an upgrade', async () => {
    await start(() => counter(1));
    const { add } = cluster.service(counter(1));
    await done(add());
    for (const version of [2, 2, 3]) {
      const broken = defineService({ ...counter(2)[DEFINITION], version, migrate: () => expect.fail() });
      simulated.node(1).host.restart('counter', broken);
      expect(await done(add())).to.include({ version: 1 });
    }
    simulated.node(1).host.restart('counter', counter(2));
    expect(await done(add())).to.include({ value: 5, version: 2 });
  });

  it('does not repeat a migration that outlasts a ring and takes seconds', async () => {
    await start(() => counter(1), [1, 2, 3], false);
    const other = await done(connect(simulated.program(2), { timeoutMs: Infinity }));
    await done(other.service(counter(1)).add());
    let runs = 0;
    const migrate: ServiceDefinition['migrate'] = ({ state }) => {
      state.set('count', { value: 1 });
      if (runs++ === 0) for (const node of [1, 2, 3]) simulated.disk(node).trouble = 'hangs';
    };
    for (const node of [1, 2, 3])
      simulated.node(node).host.restart('counter', defineService({ ...counter(2)[DEFINITION], migrate }));
    await simulated.until(() => runs > 0, 'the migration');
    await simulated.run(3000);
    simulated.node(1).reform();
    for (const node of [1, 2, 3]) simulated.disk(node).trouble = undefined;
    expect(await done(other.service(counter(1)).add())).to.include({ value: 2, version: 2 });
    expect(runs).to.equal(1);
  });

  it('names an operation that is not deterministic, whose replicas agree nevertheless', async () => {
    let outer = 0;
    const serviceOf = (source: () => number) =>
      defineService({
        ...NAMED,
        changes: { stamp: ({ state }) => state.set('at', source()) },
        reads: { at: ({ state }) => state.get('at') },
      });
    const random = serviceOf(Math.random);
    for (const source of [
      () => Date.now(),
      () => new Date().getDay(),
      Math.random,
      () => outer++,
      (node: number) => node,
    ]) {
      await start((node) => serviceOf(() => source(node)), [1, 2]);
      await rejects(done(cluster.service(random).stamp()), /test.stamp\(\) is not deterministic/);
      simulated.close();
    }
    await start(() => random, [1, 2], false);
    await done(cluster.service(random).stamp());
    restart(2);
    const other = await done(connect(simulated.program(2)));
    expect(await done(other.service(random).at())).to.equal(await done(cluster.service(random).at()));
  });

  it('notices a replica that differs', async () => {
    await start(() => counter(1), [1, 2]);
    (simulated.node(2).host.service('counter')!.engine as DefinedEngine).current.keys.put(
      new Entry('x', Uint8Array.of(1), 0),
    );
    await rejects(
      done(cluster.service(counter(1)).add()).then(() => simulated.run(100)),
      /the copies differ.*keys.size is 0 on node 1, and 1 on node 2/,
    );
  });

  it('runs a workload under faults, and names the seed of a failure', async () => {
    const run = runWithFaults({
      services: [counter(1)],
      seeds: [7],
      workload: (client) => client.service(counter(1)).add(),
      check: async (client) => expect(await client.service(counter(1)).count()).to.equal(4),
    });
    await rejects(run, /seed 7 fails .*faults: (?!none).*expected 3 to equal 4/);
  });

  it('lets connect() wait for a node that has not started, only without a timeout', async () => {
    simulated = new SimulatedCluster({ nodes: [1] });
    await rejects(done(connect(simulated.program(1))), { code: 'UNAVAILABLE' });
    const waiting = connect(simulated.program(1), { timeoutMs: Infinity });
    await simulated.run(20_000);
    simulated.start();
    expect((await done(waiting)).nodeId).to.equal(1);
  });
});
