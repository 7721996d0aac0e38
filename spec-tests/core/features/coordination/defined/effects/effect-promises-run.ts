import { PermanentError, type ServiceContext } from 'chorale/sdk';
import {
  formatTimer,
  selectTimers,
  type Selection,
} from '../../../../../../core/features/coordination/cli/timer-selection.js';
import { repairTimers } from '../../../../../../core/features/coordination/client/service-contents.js';
import { TIMER_METRICS } from '../../../../../../core/features/coordination/defined/timer-metrics.js';
import { maintenanceOf } from '../../../../../../core/services/maintenance/contract.js';
import type { ServiceRunResult } from '../../../../../system/sim/cluster-run.js';
import { EffectWorld, SETTINGS, shopOf, type Attempt } from './effect-world.js';

const keysOf = (count: number, prefix = 'k'): string[] => Array.from({ length: count }, (_, at) => prefix + at);
const distinct = <T>(values: T[]): T[] => [...new Set(values)].sort();

export const EFFECT_SCENARIOS = [
  results,
  plannedWork,
  badNodes,
  restore,
  renaming,
  hangs,
  crashes,
  attemptLimits,
  operator,
  fileMigration,
  partialSettings,
  loops,
];

/** The seed chooses the scenario, and within it the nodes and the times. */
export function runEffectPromises(seed: number): Promise<ServiceRunResult> {
  return new EffectWorld(seed, EFFECT_SCENARIOS[(seed - 1) % EFFECT_SCENARIOS.length]!).play(
    'effects: all come to an end',
  );
}

async function results(world: EffectWorld): Promise<void> {
  const values: Record<string, unknown> = {
    dated: [{ at: new Date(0) }],
    map: new Map(),
    huge: 'x'.repeat(2 ** 20 + 1),
  };
  await world.deploy({
    work: { run: ({ key }) => values[key] },
    late: { timeoutMs: 1000, run: ({ wait }) => wait(1001 + world.random.below(900)) },
    aware: {
      timeoutMs: 1000,
      run: ({ wait, signal }) => wait(1100).then(() => void signal.aborted),
    },
  });
  await world.start('work', ...Object.keys(values));
  await world.start('late', 'late');
  await world.start('aware', 'aware');
  const { dated, ...others } = await world.outcomes();
  world.expect('a Date is stored', dated, values['dated']);
  const found = [others, world.attempts.length, world.engine(1).current.timers.failedCount];
  world.expect('a run that has returned is final', found, [
    { aware: 'done', huge: 'done', late: 'done', map: 'done' },
    5,
    0,
  ]);
}

async function plannedWork(world: EffectWorld): Promise<void> {
  const { cluster, random, attempts } = world;
  const delays = [100, 700, 1500];
  const effects = { work: { concurrency: 3, run: ({ wait }: Attempt) => wait(random.pick(delays)) } };
  await world.deploy(effects);
  await world.start('work', ...keysOf(60));
  for (const drains of [true, false]) {
    await cluster.run(400);
    const { node } = attempts.at(-1)!;
    const { host } = cluster.node(node);
    if (drains) {
      await cluster.settled(new Promise((done) => maintenanceOf(host)!.drain(node, 'stop', { waiting: String, done })));
      const before = attempts.length;
      await cluster.run(1600);
      world.expect('only an able node runs them', distinct(attempts.slice(before).map((one) => one.node === node)), [
        false,
      ]);
    }
    await cluster.settled(host.prepareStop());
    await cluster.leave(node);
    cluster.start(node);
    await cluster.formed(1, 2, 3);
  }
  await world.deploy(effects);
  await world.deploy(
    { work: { run: () => 2, done: ({ state }, version, key) => state.set(key, version ?? 'of version 1') } },
    2,
  );
  await world.connect(1);
  world.expect('a result goes to the version that has run', distinct(Object.values(await world.outcomes())), [
    2,
    'done',
  ]);
  world.expect('planned work repeats no run', [Object.keys(await world.outcomes()).length, attempts.length], [60, 60]);
  await stopWithoutQuorum(world);
}

/** A node without runs stops, although the only other member needs it. */
async function stopWithoutQuorum(world: EffectWorld): Promise<void> {
  const { cluster, attempts } = world;
  await world.deploy({ work: { concurrency: 1, run: ({ key, wait }) => wait(key === 'long' ? 4000 : 1) } }, 2);
  await cluster.leave(3);
  await cluster.formed(1, 2);
  const before = attempts.length;
  await world.start('work', 'long', 'next');
  await cluster.until(() => attempts.length > before, 'a run');
  const idle = 3 - attempts.at(-1)!.node;
  await cluster.settled(cluster.node(idle).host.prepareStop());
  await cluster.leave(idle);
  await cluster.run(500);
  cluster.start(idle);
  await cluster.formed(1, 2);
  await world.connect(1);
  await world.outcomes();
  world.expect('planned work repeats no run', attempts.length - before, 2);
}

async function badNodes(world: EffectWorld): Promise<void> {
  const { attempts, random, settings } = world;
  const [unreadable, cutOff] = random.pick([
    [1, 2],
    [2, 1],
  ]);
  settings.set(unreadable!, { password_from_file: '/password' });
  // It takes two fragments on its way to the executor.
  const large = 'x'.repeat(270_000);
  const run = ({ node, key }: Attempt) =>
    node === cutOff ? Promise.reject(new Error('refused')) : key === 'k0' ? large : 'ok';
  await world.deploy({ work: { attempts: 2, run, done: ({ state }, result, key) => state.set(key, result.length) } });
  await world.start('work', ...keysOf(5));
  world.expect('another node has tried', Object.values(await world.outcomes()), [large.length, 2, 2, 2, 2]);
  const found = [
    attempts.some(({ node }) => node === unreadable),
    world.warnings(3).includes(`node ${unreadable} runs no`),
  ];
  world.expect('only an able node runs them', found, [false, true]);
}

/** The disk of a node that has crashed is the backup, and an accepted loss restores it. */
async function restore(world: EffectWorld): Promise<void> {
  const { cluster, settings, attempts } = world;
  await world.deploy(
    {
      charge: { run: ({ wait }) => wait(1500), done: ({ timers }) => timers.start('pause', 5, 'pause') },
      ship: { run: () => 'shipped' },
    },
    1,
    {
      timers: {
        pause({ timers, now }) {
          timers.start('ship', 0, 'ship', 'ship');
          timers.start('dated', 0, 'ship', `paid at ${now}`);
        },
      },
    },
  );
  await world.connect(1);
  await world.start('charge', 'charge');
  await cluster.run(500);
  cluster.crash(3);
  await world.outcomes();
  for (const node of [1, 2]) cluster.crash(node);
  for (const node of [1, 2]) cluster.disk(node).clear();
  settings.clear();
  const before = attempts.length;
  cluster.start();
  for (const service of ['coordination', 'deployments', 'shop']) {
    await cluster.formed(1, 2, 3);
    await cluster.run(500);
    await cluster.settled(new Promise((done) => cluster.node(3).host.service(service)!.durability!.acceptLoss(done)));
  }
  await cluster.run(1500);
  world.expect(
    'restored ones wait for their settings',
    [attempts.length, /add password/.test(world.warnings(1))],
    [before, true],
  );
  settings.set(world.random.pick(world.nodeIds), SETTINGS);
  await world.connect(1);
  await world.outcomes();
  const ids = world.attemptsOf('ship').map(({ id }) => id);
  world.expect('later steps keep their ids', ids, [ids[0], ids[0]]);
  world.expect('later steps keep their ids', distinct(world.attemptsOf('dated').map(({ id }) => id)).length, 1);
}

async function renaming(world: EffectWorld): Promise<void> {
  const work = { concurrency: 2, attempts: 1, run: ({ wait }: Attempt) => wait(800) };
  const timers = { tick: () => undefined };
  await world.deploy({ work, later: { run: () => 1, done: ({ timers }) => timers.start('tick', 800, 'tick') } }, 1, {
    timers,
  });
  await world.start('work', ...keysOf(4));
  await world.start('later', 'later');
  await world.cluster.run(50);
  const notes = await world.deploy({ renamed: work });
  await world.cluster.run(2000);
  const { size, retried, failedCount } = world.engine(1).current.timers;
  const promise = 'a missing handler uses no attempt';
  world.expect(promise, [size, retried.size, failedCount, /lacks the handler/.test(notes)], [5, 0, 0, true]);
  await world.deploy({ work }, 1, { timers });
  world.expect(promise, [Object.values(await world.outcomes()), world.attempts.length], [Array(4).fill('done'), 5]);
}

/** A run that hangs holds the only connection of its thread. */
async function hangs(world: EffectWorld): Promise<void> {
  const hung = (): Attempt => world.attemptsOf('hung')[0]!;
  await world.deploy({
    slow: { run: ({ wait }) => wait(4000) },
    quick: { run: () => 'done' },
    query: {
      concurrency: 1,
      attempts: 1,
      timeoutMs: 300 + world.random.below(500),
      run: ({ wait, thread }) => wait(thread === hung().thread ? 60_000 : 5),
      failed: ({ state }, _error, key) => state.set(key, hung().thread.isAlive ? 'still runs' : 'has ended'),
    },
  });
  await world.start('slow', 'slow');
  await world.start('query', 'hung', 'next');
  await world.cluster.run(2000);
  const hasBegun = world.attemptsOf('next').length > 0;
  const { hung: outcome, ...others } = await world.outcomes();
  world.expect('a run ends before failed', outcome, 'has ended');
  world.expect(
    'a hung run blocks no other',
    [hasBegun, others, world.attempts.length],
    [true, { next: 'done', slow: 'done' }, 3],
  );
  // The second start cancels the first run, which ignores that.
  for (const key of ['cancelled', 'cancelled', 'later']) {
    await world.start('slow', key);
    await world.cluster.run(500);
  }
  await world.start('quick', 'quick');
  await world.cluster.run(500);
  const threads = new Set(['later', 'quick'].map((key) => world.attemptsOf(key)[0]!.thread));
  world.expect('they share a thread', threads.size, 1);
}

async function crashes(world: EffectWorld): Promise<void> {
  await world.deploy({
    work: {
      attempts: 3,
      run: ({ key, wait, thread }) => (key.startsWith('fatal') ? wait(100).then(thread.crash) : wait(1000)),
    },
    other: { run: ({ wait }) => wait(1000) },
  });
  await world.start('work', 'fatal', ...keysOf(6));
  await world.start('other', 'other');
  await world.cluster.until(() => !world.attempts[0]!.thread.isAlive, 'the crash');
  await world.start('work', 'later');
  await world.cluster.run(50);
  const promise = 'the end of a thread delays no other';
  const runs = (): number[] => ['other', 'later'].map((key) => world.attemptsOf(key).length);
  world.expect('they share a thread', world.attemptsOf('other')[0]!.thread === world.attempts[0]!.thread, true);
  world.expect(promise, runs(), [2, 1]);
  const { fatal, ...others } = await world.outcomes();
  const retried = distinct(world.attempts.flatMap(({ key, attempt }) => (attempt > 1 ? key : [])));
  const found = [fatal, distinct(Object.values(others)), runs(), retried];
  world.expect(promise, found, ['an effect of service shop has crashed', ['done'], [2, 1], ['fatal']]);
  await world.start('other', 'untouched');
  await world.start('work', 'fatal again');
  await world.outcomes();
  world.expect(promise, world.attemptsOf('untouched').length, 1);
}

async function loops(world: EffectWorld): Promise<void> {
  const { cluster, client } = world;
  const run = async ({ key, wait, thread }: Attempt): Promise<void> => {
    await wait(key === 'loop' ? 50 : 200);
    if (key === 'loop') thread.isBlocked = true;
  };
  await world.deploy({ work: { run }, other: { run } });
  await world.start('work', 'loop');
  await cluster.run(100);
  await world.start('other', 'other');
  await world.start('work', 'later');
  await cluster.run(1500);
  const found = [await cluster.settled(client.call('shop', 'outcomes')), world.attempts.length];
  world.expect('an endless loop blocks no other', found, [{ later: 'done', other: 'done' }, 3]);
}

/** The nodes reload version 2 as the command does. They get version 3 without a handover, as after a crash. */
async function fileMigration(world: EffectWorld): Promise<void> {
  const { cluster, attempts, nodeIds } = world;
  const migrate = ({ timers }: Pick<ServiceContext, 'timers'>): void => {
    for (const { key, handler } of timers.list!()) timers.start(key, 0, handler, key);
  };
  const codeOf = (version: number) => {
    const run = ({ wait, key }: Attempt) =>
      world.attemptsOf(key).length === 1 ? Promise.reject(new Error('down')) : wait(1500).then(() => version);
    return shopOf(
      { work: { concurrency: 2, run, done: ({ state }, ran, key) => state.set(key, ran === version) } },
      version,
      { migrate },
    );
  };
  const reload = async (node: number, version: number, handsOver = true): Promise<void> => {
    const { host } = cluster.node(node);
    if (handsOver) await cluster.settled(host.prepareUnload('shop'));
    host.restart('shop', codeOf(version));
    await cluster.run(400);
  };
  const promise = 'planned work repeats no run';
  for (const node of nodeIds) cluster.node(node).host.load([{ plugin: codeOf(1) }]);
  await cluster.run(1000);
  await world.start('work', ...keysOf(10));
  for (const node of nodeIds) await reload(node, 2);
  world.expect(promise, [Object.values(await world.outcomes()), attempts.length], [Array(10).fill(true), 20]);
  for (const node of [1, 2]) await reload(node, 3);
  world.settings.delete(3);
  await cluster.run(500);
  await world.start('work', 'last');
  await cluster.run(400);
  await reload(3, 3, false);
  world.expect(promise, [(await world.outcomes())['last'], attempts.length], [false, 22]);
}

async function partialSettings(world: EffectWorld): Promise<void> {
  const { settings, nodeIds, random } = world;
  const odd = random.pick(nodeIds);
  const full = { ...SETTINGS, url: 'api' };
  const onOddNode = async (key: string): Promise<boolean[]> => {
    await world.start('work', key);
    await world.outcomes();
    return world.attemptsOf(key).map(({ node }) => node === odd);
  };
  for (const node of nodeIds) settings.set(node, node === odd ? { url: 'api', pasword: 'misspelt' } : full);
  await world.deploy({ work: { attempts: 3, run: () => Promise.reject(new Error('down')) } });
  const found = [await onOddNode('fewer'), world.warnings(1).includes(`node ${odd} runs no effects`)];
  world.expect('only an able node runs them', found, [[false, false, false], true]);
  settings.set(odd, { ...full, proxy: 'only here' });
  await world.cluster.run(500);
  world.expect('another node has tried', await onOddNode('more'), [true, true, false]);
}

async function attemptLimits(world: EffectWorld): Promise<void> {
  const { cluster } = world;
  const run = ({ attempt }: Attempt) =>
    Promise.reject(attempt === 11 ? new PermanentError('no') : attempt > 11 ? 'again' : { status: 503 });
  await world.deploy({ limited: { run, attempts: 5 }, endless: { run, maxBackoffMs: 40 } });
  await world.start('limited', 'limited');
  await world.start('endless', 'endless');
  await cluster.run(1500);
  const promise = 'the attempts follow their limits';
  world.expect(
    promise,
    ['limited', 'endless'].map((key) => world.attemptsOf(key).length),
    [5, 11],
  );
  world.expect(promise, await world.outcomes(), { endless: 'PermanentError: no', limited: '{"status":503}' });
}

async function operator(world: EffectWorld): Promise<void> {
  const { cluster, client } = world;
  const collect = async (selection: Selection): Promise<string[]> => {
    const lines = [];
    for await (const page of selectTimers(client, 'shop', selection))
      lines.push(...page.entries.map((one) => formatTimer(one, false, page)));
    return lines;
  };
  const list = (selection: Selection) => cluster.settled(collect(selection));
  const repair = (drops: boolean, ...keys: string[]) =>
    cluster.settled(
      repairTimers(
        client,
        'shop',
        keys.map((key) => ({ key, drops, includesPending: true })),
      ),
    );
  await world.deploy({
    mail: { concurrency: 1, run: ({ wait }) => wait(5000) },
    pay: { run: ({ attempt, wait }) => (attempt === 1 ? Promise.reject(new Error('down')) : wait(2500)) },
  });
  await world.start('mail', ...keysOf(3, 'm'));
  await world.start('pay', 'p');
  await cluster.run(1200);
  const [mail, first, second] = [...world.attemptsOf('m0'), ...world.attemptsOf('p')];
  const sees = 'an operator sees them';
  world.expect(sees, await list({ state: ['running'] }), [
    `m0  mail("m0")  running on node ${mail!.node}  age 1 s`,
    `p  pay("p")  running on node ${second!.node}  attempt 1: Error: down (on node ${first!.node})  age 1 s`,
  ]);
  world.expect(sees, await list({ prefix: 'm2', state: ['due'] }), ['m2  mail("m2")  due  age 1 s']);
  const gauges = TIMER_METRICS.flatMap((one) =>
    [...one.samples(world.engine(3))].map((sample) => Math.floor(Number([sample].flat().at(-1)))),
  );
  world.expect(sees, gauges, [3, 1, 0, 2, 2, 1]);
  const found = [await repair(false, 'p', 'm1'), await repair(true, 'm2', 'm1', 'm0'), await world.outcomes()];
  world.expect(
    'an operator steers them',
    [...found, mail!.signal.aborted, world.attempts.length],
    [1, 3, { p: 'done' }, true, 3],
  );
}
