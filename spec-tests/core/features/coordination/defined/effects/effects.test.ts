import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { defineService, type Effect, type EffectContext, type Plugin, type ServiceContext } from 'chorale/sdk';
import { SimulatedCluster, type SimulatedClusterOptions } from 'chorale/testing';
import type { DefinedEngine } from '../../../../../../core/features/coordination/defined/engine.js';
import { timerWarnings } from '../../../../../../core/sdk/testing/service-timers.js';
import { QUICK_RING } from '../../../../../system/sim/cluster-run.js';
import { failure } from '../../scenario.js';

const changes = {
  start: ({ timers }: ServiceContext, ...args: unknown[]) => timers.start('key', 0, 'work', ...args),
  stop: ({ timers }: ServiceContext) => timers.stop('key'),
  set: ({ state }: ServiceContext, key: string) => state.set(key, true),
  outcome: ({ state }: ServiceContext) => state.get('outcome'),
};
const keep = ({ state }: Pick<ServiceContext, 'state'>, ...args: unknown[]): void => state.set('outcome', args);
const never = (): Promise<never> => new Promise(() => undefined);

describe('an effect', () => {
  let cluster: SimulatedCluster | undefined;
  let client: Cluster;
  let runs: EffectContext[];
  beforeEach(() => void (runs = []));
  afterEach(() => cluster?.close());

  function shop({ run, ...rest }: Effect, more = {}): Plugin {
    const work: Effect = { ...rest, run: (context, ...args) => runs.push(context) && run(context, ...args) };
    return defineService({ name: 'shop', changes, effects: { work }, ...more });
  }

  async function form(plugin: Plugin, options: Partial<SimulatedClusterOptions> = {}): Promise<SimulatedCluster> {
    cluster = new SimulatedCluster({ nodes: [1], plugins: () => [plugin], ...options });
    cluster.start();
    await cluster.formed(...(options.nodes ?? [1]));
    client = await cluster.settled(connect(cluster.program(1)));
    return cluster;
  }

  /** Also gives an effect the time for its attempts. */
  async function call(operation: keyof typeof changes, ...args: unknown[]): Promise<unknown> {
    const result = await cluster!.settled(client.call('shop', operation, args));
    await cluster!.run(1000);
    return result;
  }

  const reform = () => (cluster!.node(1).host.service('shop')!.engine as DefinedEngine).context.synchronizeAgain!();
  const failed = () => cluster!.settled(client.failedTimers('shop').list());
  const retry = () => cluster!.settled(client.failedTimers('shop').retry('all')).then(() => cluster!.run(1000));
  const ids = (): string[] => [...new Set(runs.map(({ id }) => id))];

  it('gives its result and its arguments to done, and reads the present settings', async () => {
    const settings = { shop: { url: 'first' } };
    await form(shop({ run: async ({ key, settings }, n) => [key, settings['url'], n + 1], done: keep }), { settings });
    await call('start', 1);
    expect(await call('outcome')).to.deep.equal([['key', 'first', 2], 1]);
    settings.shop = { url: 'second' };
    await call('start', 2);
    expect(await call('outcome')).to.deep.equal([['key', 'second', 3], 2]);
    expect(ids()[1]).to.match(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-a[\da-f]{3}-[\da-f]{12}$/);
  });

  it('outlasts an outage of ten minutes with a warning, and is done within a minute after it', async () => {
    let isDown = true;
    const run = async (): Promise<string> => (isDown ? Promise.reject(new Error('no answer')) : 'receipt');
    await form(shop({ run, done: keep, failed: keep }));
    await call('start');
    await cluster!.run(600_000);
    expect(timerWarnings(cluster!.node(1)).join()).to.include('will be tried again');
    isDown = false;
    await cluster!.run(60_000);
    expect([await call('outcome'), timerWarnings(cluster!.node(1))]).to.deep.equal([['receipt'], []]);
  });

  it("keeps to the service's timerAttempts if that is given", async () => {
    const limits = { timerAttempts: 2, timerBackoffMs: 10 };
    await form(shop({ run: () => Promise.reject(new Error('no answer')), failed: keep }, { limits }));
    await call('start');
    expect([await call('outcome'), runs.length]).to.deep.equal([['Error: no answer'], 2]);
  });

  it('may be a plain function, whose result need not be a value', async () => {
    await form(defineService({ name: 'shop', changes, effects: { work: async (run) => BigInt(runs.push(run)) } }));
    await call('start');
    expect([runs.length, await call('stop')]).to.deep.equal([1, false]);
  });

  it('is kept after its last attempt, and has the same id when an operator retries it', async () => {
    const run = () => Promise.reject(new TypeError('fetch failed', { cause: new Error('refused') }));
    await form(shop({ run, attempts: 2, backoffMs: 10 }));
    await call('start', 7);
    const error = 'TypeError: fetch failed (refused)';
    expect(await failed()).to.deep.equal([
      { key: 'key', handler: 'work', args: [7], effectId: ids()[0], attempts: 2, error },
    ]);
    await retry();
    expect([runs.map(({ attempt }) => attempt), ids().length]).to.deep.equal([[1, 2, 1, 2], 1]);
  });

  it('times out although it ignores its signal, and gives the last error to failed', async () => {
    await form(shop({ run: never, failed: keep, timeoutMs: 100, attempts: 2, backoffMs: 10 }));
    await call('start', 7);
    expect(runs.map(({ signal }) => signal.reason.name)).to.deep.equal(['TimeoutError', 'TimeoutError']);
    expect(String(await call('outcome'))).to.match(/^TimeoutError: .* 100,7$/);
    expect(await failed()).to.deep.equal([]);
  });

  for (const result of ['receipt', undefined]) {
    it(`does not run again because done has failed with the result ${result}`, async () => {
      const done: Effect['done'] = (context, given) => {
        if (!context.state.get('repaired')) throw new Error('broken');
        keep(context, String(given));
      };
      await form(shop({ run: async () => result, done, attempts: 2, backoffMs: 10 }));
      await call('start');
      expect((await failed())[0]!.error).to.include('in "done", Error: broken');
      await call('set', 'repaired');
      await retry();
      expect([await call('outcome'), runs.length]).to.deep.equal([[String(result)], 1]);
    });
  }

  it('does not run again because done has ended its thread', async () => {
    let exits = 1;
    await form(shop({ run: async () => 'receipt', done: keep, backoffMs: 10 }), {
      handlerFaults: ({ handler }) => (handler.endsWith('.done') && exits-- > 0 ? 'exit' : 0),
    });
    await call('start');
    expect([await call('outcome'), runs.length]).to.deep.equal([['receipt'], 1]);
  });

  it('gives a Date in its result to done as a string', async () => {
    const done: Effect['done'] = (context, { at }) => keep(context, typeof at, at);
    await form(shop({ run: async () => ({ at: new Date(0) }), done }));
    await call('start');
    expect(await call('outcome')).to.deep.equal(['string', '1970-01-01T00:00:00.000Z']);
  });

  for (const result of [undefined, null, false]) {
    it(`has succeeded if it returns ${result} after its signal`, async () => {
      const run: Effect['run'] = ({ signal }) => new Promise((resolve) => (signal.onabort = () => resolve(result)));
      const done: Effect['done'] = (context, given) => keep(context, String(given));
      await form(shop({ run, done, failed: keep, timeoutMs: 100, backoffMs: 10 }));
      await call('start');
      expect([runs.length, await call('outcome')]).to.deep.equal([1, [String(result)]]);
    });
  }

  // The first attempt is given up after 300 ms. The second runs from 1300 to 1600 ms, and the third would begin at 3600 ms.
  for (const [lateMs, count] of [
    [300, 1],
    [800, 1],
    [1350, 2],
    [1500, 2],
    [2500, 2],
  ] as const) {
    it(`has succeeded if it returns after ${lateMs} ms, although no thread could stop it`, async () => {
      const run: Effect['run'] = ({ attempt }) =>
        new Promise(
          (resolve) =>
            attempt === 1 &&
            cluster!
              .program(1)
              .clock.timer(resolve as () => void)
              .start(lateMs),
        );
      const done: Effect['done'] = (context) => keep(context, 'done');
      await form(shop({ run, done, failed: keep, timeoutMs: 100 }), { nodes: [1, 2, 3] });
      await call('start');
      await cluster!.run(5000);
      expect([runs.length, await call('outcome')]).to.deep.equal([count, ['done']]);
    });
  }

  it('has succeeded if it returns while no node has quorum', async () => {
    let finish!: (result: string) => void;
    const run = () => new Promise((resolve) => (finish = resolve));
    const cluster = await form(shop({ run, done: keep }), { nodes: [1, 2, 3] });
    await call('start');
    cluster.partition([1], [2], [3]);
    await cluster.until(() => runs[0]!.signal.aborted, 'the signal');
    finish('receipt');
    await cluster.run(3000);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await cluster.run(1000);
    expect([runs.length, await call('outcome')]).to.deep.equal([1, ['receipt']]);
  });

  for (const [kind, result] of Object.entries({ Response: new Response(), 'long text': 'x'.repeat(2 << 20) })) {
    it(`has succeeded if it returns a ${kind}, which cannot be stored`, async () => {
      const lines: string[] = [];
      const run: Effect['run'] = ({ signal }) => new Promise((resolve) => (signal.onabort = () => resolve(result)));
      const done: Effect['done'] = (context, given) => keep(context, String(given));
      await form(shop({ run, done, failed: keep, timeoutMs: 100, backoffMs: 10 }), { log: (line) => lines.push(line) });
      await call('start');
      expect([runs.length, await call('outcome'), await failed()]).to.deep.equal([1, ['undefined'], []]);
      expect(lines.join()).to.include('shop.effects.work has succeeded, but "done" gets undefined');
    });
  }

  for (const nodes of [[1], [1, 2, 3]]) {
    it(`has succeeded if it returns when it is already kept as failed, on ${nodes.length} nodes`, async () => {
      let finish!: (result: string) => void;
      const run = () => new Promise((resolve) => (finish = resolve));
      await form(shop({ run, done: keep, timeoutMs: 100, attempts: 1 }), { nodes });
      await call('start');
      await cluster!.run(60_000);
      expect(await failed()).to.have.length(1);
      finish('receipt');
      await cluster!.run(1000);
      expect([runs.length, await call('outcome'), await failed()]).to.deep.equal([1, ['receipt'], []]);
    });
  }

  it('stores the causes of an error that has no message', async () => {
    const cause = new AggregateError([new Error('refused by ::1'), { code: 7 }]);
    await form(shop({ run: () => Promise.reject(new TypeError('fetch failed', { cause })), attempts: 1 }));
    await call('start');
    expect((await failed())[0]!.error).to.equal('TypeError: fetch failed (refused by ::1; {"code":7})');
  });

  it('is aborted by timers.stop, and its result does not count', async () => {
    await form(
      shop({ run: ({ signal }) => new Promise((resolve) => (signal.onabort = () => resolve(1))), done: keep }),
    );
    await call('start');
    expect([await call('stop'), runs[0]!.signal.aborted, await call('outcome')]).to.deep.equal([true, true, undefined]);
  });

  it('goes on while other nodes fail and return, and moves when its own is cut off', async () => {
    const cluster = await form(shop({ run: never, timeoutMs: 600_000 }), { nodes: [1, 2, 3] });
    const aborted = () => cluster.run(3000).then(() => runs.map(({ signal }) => signal.aborted));
    await call('start');
    cluster.partition([1], [2, 3]);
    await cluster.formed(2, 3);
    expect(await aborted()).to.deep.equal([true, false]);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    expect(await aborted()).to.deep.equal([true, false]);
    cluster.partition([1], [2, 3]);
    await cluster.formed(2, 3);
    expect(await aborted()).to.deep.equal([true, false]);
    cluster.partition();
    cluster.crash(1);
    cluster.start(1);
    await cluster.formed(1, 2, 3);
    expect([await aborted(), ids().length]).to.deep.equal([[true, false], 1]);
  });

  it('goes on if another node fails when only some members have installed a ring', async () => {
    const cluster = await form(shop({ run: never, timeoutMs: 600_000 }), { nodes: [1, 2, 3] });
    await call('start');
    const transitional: string[] = [];
    cluster.node(1).onConfiguration(({ kind, members }) => {
      if (kind === 'transitional') transitional.push(members.join());
    });
    let hasCrashed = false;
    cluster.node(2).onConfiguration(() => {
      if (!hasCrashed) cluster.crash(3);
      hasCrashed = true;
    });
    reform();
    await cluster.formed(1, 2);
    await cluster.run(3000);
    expect(transitional, 'node 1 comes to the next ring alone').to.deep.equal(['1']);
    expect(runs.map(({ signal }) => signal.aborted)).to.deep.equal([false]);
  });

  it('is aborted when its node learns that the others have gone on during a synchronization', async () => {
    // A node whose lease has expired, or that reads the others' JOINs after its pause, would form a ring of its own first.
    const cluster = await form(shop({ run: never, timeoutMs: 600_000 }), { nodes: [1, 2, 3], parameters: QUICK_RING });
    await call('start');
    let hasPaused = false;
    cluster.node(1).onConfiguration(() => {
      if (hasPaused) return;
      hasPaused = true;
      cluster.pause(1);
      cluster.partition([1], [2, 3]);
    });
    reform();
    await cluster.until(() => runs.length === 2, 'the second run');
    cluster.partition();
    cluster.resume(1);
    await cluster.formed(1, 2, 3);
    await cluster.run(3000);
    expect(runs.map(({ signal }) => signal.aborted)).to.deep.equal([true, false]);
  });

  it('keeps its id when a migration converts its arguments', async () => {
    const cluster = await form(shop({ run: never }));
    await call('start', 7);
    const migrate = ({ timers }: ServiceContext): void => {
      for (const { key, handler, args } of timers.list!()) timers.start(key, 0, handler, { cents: args[0] });
    };
    cluster.node(1).host.restart('shop', shop({ run: async () => 'paid', done: keep }, { version: 2, migrate }));
    await cluster.run(2000);
    expect([await call('outcome'), runs.length, ids().length]).to.deep.equal([['paid', { cents: 7 }], 2, 1]);
  });

  it('is refused while a node has code without it', async () => {
    const [withEffect, without] = [shop({ run: never }), defineService({ name: 'shop', changes })];
    const plugins = (node: number) => [node === 1 ? withEffect : without];
    await form(withEffect, { nodes: [1, 2], plugins, checkServices: false });
    expect(await failure(call('start'))).to.match(/^NOT_SUPPORTED.*"effects.work" on node 2: upgrade it/);
  });

  it('does not run in a test that has misspelt its replacement', async () => {
    await form(shop({ run: never }), { effects: { shop: { wrok: never } } });
    expect([await failure(call('start')), runs.length].join()).to.match(/lacks \{ shop: \{ work \} \}.*,0$/s);
  });

  it('is checked when it is defined', () => {
    for (const [work, text] of [
      [{ done: keep }, 'an object that has one as "run"'],
      [{ run: never, then: keep }, 'has no field "then"'],
      [{ run: never, done: async () => 1 }, 'effects.work.done is async'],
      [{ run: never, concurrency: 0 }, 'effects.work.concurrency is'],
    ] as const)
      expect(() => defineService({ name: 'shop', effects: { work: work as never } })).to.throw(text);
    expect(() => shop({ run: never }, { timers: { work: keep } })).to.throw('is a timer and an effect');
  });
});
