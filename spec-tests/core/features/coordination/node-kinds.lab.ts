// @cpus 1
import { expect } from 'chai';
import type { Cluster, ClusterError } from 'chorale';
import counter from './defined/counter.js';
import { defineService } from 'chorale/sdk';
import { LONG } from '../../../support/effort.js';
import { eventually } from '../../../support/wait.js';
import { NODE_KINDS, type Deployment } from './node-kinds.js';

const KIB = 1024;
const MIB = KIB * KIB;

const bytes = (length: number): Buffer => Buffer.alloc(length, 'chorale');
const isSame = (one: Buffer, other: unknown): boolean => one.equals(other as Uint8Array);
const range = (length: number): number[] => [...Array(length).keys()];
const atOnce = <T>(count: number, call: (i: number) => Promise<T>): Promise<T[]> => Promise.all(range(count).map(call));

async function first<T>(count: number, source: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = [];
  for await (const item of source) if (items.push(item) === count) break;
  return items;
}

async function failureOf(call: () => unknown): Promise<string> {
  try {
    await call();
    return 'no failure';
  } catch (error) {
    return `${(error as ClusterError).code}: ${(error as ClusterError).message}`;
  }
}

async function expectLimit(limit: RegExp, call: () => unknown): Promise<void> {
  expect(await failureOf(call))
    .to.match(/^LIMIT_EXCEEDED/)
    .and.match(limit);
}

function expectRising(numbers: readonly number[]): void {
  expect(numbers).to.deep.equal([...new Set(numbers)].sort((a, b) => a - b));
}

const LONG_ONLY = ['an embedded cluster', 'a satellite'];

for (const [kind, deploy] of Object.entries(NODE_KINDS)) {
  if (!LONG && LONG_ONLY.includes(kind)) continue;
  describe(`the client on ${kind}`, () => {
    let nodes: Deployment;
    let here: Cluster;
    let elsewhere: Cluster;
    const connectBoth = async (): Promise<void> => {
      [here, elsewhere] = [await nodes.connect('here'), await nodes.connect('elsewhere')];
    };
    const closeBoth = (): Promise<unknown> => Promise.all([here, elsewhere].map((one) => one?.close({ graceMs: 0 })));
    const valueOf = async (key: string): Promise<unknown> => (await elsewhere.map.get(key)).value;

    before(async () => {
      nodes = await deploy();
      await nodes.start();
    });
    beforeEach(connectBoth);
    afterEach(closeBoth);
    after(() => nodes.remove());

    it('calls and watches a defined service, and reports a missing one', async () => {
      const counts = here.service(counter).count.watch();
      expect((await counts.next()).value).to.equal(0);
      await elsewhere.service(counter).add();
      expect(await first(1, counts)).to.deep.equal([1]);
      expect(await here.service(counter).add('x'.repeat(MIB))).to.include({ value: 2, length: MIB });
      const missing = defineService({ name: 'missing', id: 60, reads: { one: () => 1 } });
      expect(await failureOf(here.service(missing).one)).to.match(/^NOT_SUPPORTED: .*"missing"/);
    });

    it('shows changes and publications in the order in which they were made', async () => {
      const seen: string[] = [];
      const subscription = here.topic('ordered').subscribe();
      await subscription.ready;
      const { revision: afterRevision } = await elsewhere.map.set('ordered', 'none');
      void (async () => {
        for await (const { value } of here.map.watch<string>('ordered', { afterRevision })) seen.push(value!);
      })();
      void (async () => {
        for await (const { data } of subscription) seen.push(data as string);
      })();
      for (const i of range(30)) {
        await elsewhere.map.set('ordered', `set ${i}`);
        await elsewhere.topic('ordered').publish(`told ${i}`);
      }
      await eventually('all changes and publications', () => seen.length === 60);
      expect(seen).to.deep.equal(range(30).flatMap((i) => [`set ${i}`, `told ${i}`]));
    });

    it('returns values with their types', async () => {
      for (const value of ['', 'grün', 0, null, { list: [1.5, true] }, Uint8Array.of(0, 255)]) {
        await here.map.set('typed', value);
        expect(await valueOf('typed')).to.deep.equal(value);
      }
    });

    it('applies concurrent writes once and in order, as a watch shows', async () => {
      const { revision: afterRevision } = await here.map.set('before', 0);
      const watched = first(1000, here.map.watch('many/', { prefix: true, afterRevision }));
      const written = await atOnce(1000, async (i) => {
        const [key, value] = [`many/${i % 10}`, `${i}`.padEnd(KIB)];
        return { key, value, ...(await here.map.set(key, value)) };
      });
      expectRising(written.map(({ revision }) => revision));
      expect(await watched).to.deep.equal(written);
      expect(await elsewhere.map.list('many/')).to.deep.equal(written.slice(-10));
    });

    it('loses no concurrent update', async () => {
      await atOnce(10, (i) => (i % 2 ? here : elsewhere).map.update<number>('count', (count = 0) => count + 1));
      expect(await valueOf('count')).to.equal(10);
    });

    it('applies all steps of a transaction, or none', async () => {
      const steps = (value: number) => [
        { set: 'both/a', value },
        { set: 'both/b', value, ifRevision: 0 },
      ];
      const { revision } = await here.map.transaction(steps(1));
      expect(await failureOf(() => here.map.transaction(steps(2)))).to.match(/^CONFLICT/);
      expect(await elsewhere.map.list('both/')).to.deep.equal(
        ['both/a', 'both/b'].map((key) => ({ key, value: 1, revision })),
      );
    });

    it('deletes a key after its TTL, and a session key with its client', async () => {
      await here.map.set('session', 1, { session: true });
      const from = performance.now();
      const { revision } = await here.map.set('ttl', 1, { ttlMs: 100 });
      const [change] = await first(1, here.map.watch('ttl', { afterRevision: revision }));
      expect(performance.now() - from).to.be.at.least(100);
      expect([change!.value, await valueOf('session')]).to.deep.equal([undefined, 1]);
      await here.close();
      await eventually('the end of the session key', async () => (await valueOf('session')) === undefined);
    });

    it('gives a lock to one holder at a time, with growing tokens', async () => {
      const tokens: number[] = [];
      await atOnce(10, (i) =>
        (i % 2 ? here : elsewhere).withLock('lock', async ({ token }) => {
          tokens.push(token);
          expect(await failureOf(() => here.lock('lock', { timeoutMs: 0 }))).to.match(/^TIMEOUT/);
          expect(tokens.at(-1)).to.equal(token);
        }),
      );
      expect(tokens).to.have.length(10);
      expectRising(tokens);
    });

    it('names the leader, and aborts it before the next one starts', async () => {
      let signal: AbortSignal | undefined;
      const leading = here.lead('leader', { value: 'here' }, (hold) => {
        signal = hold.signal;
        return new Promise((resolve) => hold.signal.addEventListener('abort', resolve));
      });
      await eventually('the leader', () => signal);
      expect(await elsewhere.leader('leader')).to.include({ nodeId: here.nodeId, value: 'here' });
      const next = elsewhere.withLock('leader', () => signal!.aborted);
      await eventually('the waiter', async () => (await here.locks({ prefix: 'leader' }))[0]!.waiters.length === 1);
      await Promise.all([here.close(), leading]);
      expect(await next).to.equal(true);
    });

    it('hands each job to one worker', async () => {
      const done: number[] = [];
      const stop = new AbortController();
      const working = atOnce(8, async (i) => {
        for await (const job of (i % 2 ? here : elsewhere).queue<number>('shared').take({ signal: stop.signal })) {
          await job.done();
          if (done.push(job.data) === 100) stop.abort();
        }
      });
      await Promise.all([working, atOnce(100, (i) => here.queue('shared').add(i))]);
      expect(done).to.have.members(range(100));
    });

    it('delays a job, repeats it, and sets it aside after its last attempt', async () => {
      const queue = here.queue('failing', { maxAttempts: 2, backoffMs: 1 });
      const from = performance.now();
      const { id } = await queue.add('job', { delayMs: 50 });
      for await (const job of queue.take()) {
        // The delay follows the wall clock, in whole milliseconds.
        expect(performance.now() - from).to.be.above(49);
        await job.fail(new Error(`attempt ${job.attempt}`));
        if (job.attempt === 2) break;
      }
      expect(await queue.failed()).to.deep.equal([{ id, data: 'job', attempts: 2, error: 'attempt 2' }]);
    });

    it('delivers a topic to all subscribers in one order', async () => {
      const topics = [here, elsewhere].map((client) => client.topic<number>('news'));
      const subscriptions = topics.map((topic) => topic.subscribe());
      await Promise.all(subscriptions.map(({ ready }) => ready));
      await atOnce(400, (i) => topics[i % 2]!.publish(i));
      const [one, other] = await Promise.all(subscriptions.map((subscription) => first(400, subscription)));
      expect(one).to.deep.equal(other);
      for (const side of [0, 1]) expectRising(one!.map(({ data }) => data).filter((i) => i % 2 === side));
    });

    it('carries values, jobs and messages of 1 MiB, and no more', async () => {
      const large = bytes(MIB);
      const subscriptions = [here, elsewhere].map((client) => client.topic('large').subscribe());
      await Promise.all(subscriptions.map(({ ready }) => ready));
      const calls = [
        (value: Buffer) => here.map.set('large', value),
        (value: Buffer) => here.queue('large').add(value),
        (value: Buffer) => here.topic('large').publish(value),
      ];
      await Promise.all(calls.map((call) => call(large)));
      for (const call of calls) await expectLimit(/1 MiB/, () => call(bytes(MIB + 1)));
      const entries = [
        ...(await atOnce(20, () => here.map.get('large'))),
        ...(await first(1, here.map.watch('large'))),
      ];
      for (const { value } of entries) expect(isSame(large, value)).to.equal(true);
      for (const source of [...subscriptions, here.queue('large').take()]) {
        expect(isSame(large, (await first<{ data: unknown }>(1, source))[0]!.data)).to.equal(true);
      }
    });

    it('takes transactions of 1000 steps and 4 MiB, and no more', async () => {
      const write = (prefix: string, count: number, length: number): Promise<unknown> =>
        here.map.transaction(range(count).map((i) => ({ set: `${prefix}${i}`, value: bytes(length) })));
      await expectLimit(/1000/, () => write('steps/', 1001, 1));
      await write('steps/', 1000, 1);
      expect(await here.map.list('steps/')).to.have.length(1000);
      // The limit includes the keys and a few bytes for each step.
      await expectLimit(/4194304/, () => write('wide/', 4, MIB));
      await write('wide/', 4, MIB - 32);
      expect((await here.map.list('wide/')).filter(({ value }) => isSame(bytes(MIB - 32), value))).to.have.length(4);
    });

    it('takes names and small values up to their limits, and no more', async () => {
      const limits: [number, RegExp, (text: string) => unknown][] = [
        [1024, /1024/, (key) => here.map.set(key, 1)],
        [16 * KIB, /16 KiB/, (value) => here.map.set('cluster.value', value)],
        [255, /255/, (name) => here.withLock(name, () => undefined)],
        [KIB, /1024/, (value) => here.withLock('valued', { value }, () => undefined)],
        [255, /255/, (name) => here.queue(name).add(1)],
        [255, /255/, (name) => here.topic(name).publish(1)],
      ];
      for (const [limit, text, call] of limits) {
        const longest = 'ü'.padEnd(limit - 1, 'x');
        await call(longest);
        await expectLimit(text, () => call(`${longest}x`));
      }
      await here.map.set('cluster.'.padEnd(255, 'x'), 1);
      expect(await failureOf(() => here.map.set('cluster.'.padEnd(256, 'x'), 1))).to.match(/^INVALID_ARGUMENT.*255/);
    });

    it('keeps keys, jobs and the order of tokens when all nodes restart', async () => {
      const { revision } = await here.map.set('kept', bytes(MIB));
      const { id } = await here.queue('kept').add('job');
      const token = await here.withLock('kept', (lock) => lock.token);
      await closeBoth();
      await nodes.stop();
      await nodes.start();
      await connectBoth();
      const entry = await here.map.get('kept');
      expect([isSame(bytes(MIB), entry.value), entry.revision]).to.deep.equal([true, revision]);
      expect((await first(1, here.queue('kept').take()))[0]).to.include({ id, data: 'job' });
      expect(await here.withLock('kept', (lock) => lock.token)).to.be.above(token);
    });

    if (LONG) {
      const value = bytes(MIB);
      const capacities: [what: string, count: number, batch: number, add: (i: number) => Promise<unknown>][] = [
        ['5000 keys of cmap', 5000, 5000, (i) => here.map.set(`cluster.${i}`, 1)],
        // The keys count too.
        ['1 GiB of values', 1023, 31, (i) => here.map.set(`${i}`, value)],
        ['250,000 jobs', 250_000, 5000, (i) => here.queue('full').add(i)],
        // A job takes one more byte for its type.
        ['256 MiB of jobs', 256, 32, () => here.queue('full').add(value.subarray(1))],
        ['10,000 subscriptions', 10_000, 10_000, (i) => here.topic(`${i}`).subscribe().ready],
        ['100,000 locks', 100_000, 5000, (i) => here.lock(`${i}`)],
      ];
      for (const [what, count, batch, add] of capacities) {
        it(`holds ${what}, and no more`, async () => {
          await Promise.all((await here.map.list('')).map(({ key }) => here.map.delete(key)));
          for (const { name } of await here.queues()) await here.queue(name).clear();
          for (let from = 0; from < count; from += batch) await atOnce(batch, (i) => add(from + i));
          await expectLimit(/\d/, () => add(count));
        });
      }
    }

    it('has caused no failure of a service', () => {
      expect(nodes.log().filter((line) => /bug in|is isolated/.test(line))).to.deep.equal([]);
    });
  });
}
