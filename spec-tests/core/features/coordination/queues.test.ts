import { expect } from 'chai';
import { connect, type Job, type Queue } from '../../../../core/features/coordination/client/index.js';
import {
  MAX_JOBS,
  MAX_JOBS_PER_CHANGE,
  MAX_QUEUED_BYTES,
} from '../../../../core/features/coordination/protocol/queues.js';
import { encodeValue } from '../../../../core/features/coordination/protocol/values.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Heap } from '../../../../core/base/heap.js';
import { JobTable } from '../../../../core/features/coordination/engine/queues/job-table.js';
import { QueuePart } from '../../../../core/features/coordination/engine/queues/queue-part.js';
import type { SessionEngine } from '../../../../core/replication/sessions/session-engine.js';
import { aborted, failure, scenario } from './scenario.js';

/** The worker's loop stays open, so the job stays with it. */
const next = async (queue: Queue): Promise<Job> => (await queue.take().next()).value as Job;
const tablesOf = (cluster: SimulatedCluster): JobTable[] =>
  [1, 2, 3].map(
    (node) => (cluster.node(node).host.service('coordination')!.engine as SessionEngine).part(QueuePart).host.state,
  );
const EMPTY = { name: 'q', ready: 0, delayed: 0, active: 0, failed: 0, idleWorkers: 0 };

describe('work queues', () => {
  scenario('deliver jobs in order with their types, and forget those that are done', async ({ one, two }) => {
    const values = ['text', { paint: 'fence' }, 7, null, new Uint8Array([0, 255]), 'x'.repeat(1 << 20)];
    const ids = await Promise.all(values.map((value) => one.queue('q').add(value)));
    const taken: unknown[] = [];
    for await (const { id, data, attempt, done } of two.queue('q').take()) {
      await done();
      if (taken.push([{ id }, data, attempt]) === values.length) break;
    }
    expect(taken).to.deep.equal(values.map((value, at) => [ids[at], value, 1]));
    expect(await one.queues()).to.deep.equal([]);
  });

  scenario('share jobs among the workers that wait, one at a time', async ({ one, two, sleep }) => {
    const first = next(two.queue('q'));
    await sleep(300);
    const second = next(one.queue('q'));
    await sleep(300);
    expect(await one.queue('q').stats()).to.deep.equal({ ...EMPTY, idleWorkers: 2 });
    for (const data of [1, 2, 3]) await one.queue('q').add(data);
    expect([(await first).data, (await second).data]).to.deep.equal([1, 2]);
    expect(await one.queues()).to.deep.equal([{ ...EMPTY, ready: 1, active: 2 }]);
  });

  scenario(
    'retry with a doubling backoff, set a job aside, and retry or drop it on request',
    async ({ one, cluster }) => {
      const queue = one.queue('q', { maxAttempts: 3 });
      const { id } = await queue.add('a');
      const seconds: number[] = [];
      const began = cluster.now;
      for (const attempt of [1, 2, 3]) {
        const job = await next(queue);
        seconds.push(Math.floor((cluster.now - began) / 1000));
        expect(job).to.include({ id, attempt });
        await job.fail(new Error(`${'e'.repeat(199)}😀`));
      }
      expect(seconds).to.deep.equal([0, 1, 3]);
      expect(await queue.failed()).to.deep.equal([{ id, data: 'a', attempts: 3, error: `${'e'.repeat(199)}\ufffd` }]);
      expect([await queue.retry(id + 1), await queue.retry(id), await queue.drop('all')]).to.deep.equal([0, 1, 0]);
      const again = await next(queue);
      expect(again.attempt).to.equal(1);
      await queue.add('b', { maxAttempts: 1 });
      await (await next(queue)).fail();
      expect([await queue.drop('all'), await queue.clear()]).to.deep.equal([1, 1]);
      await again.done();
      expect(await one.queues()).to.deep.equal([]);
    },
  );

  scenario(
    'deliver a job again when its worker throws, exits, is cut off or takes too long',
    async ({ one, two, cluster }) => {
      await two.queue('q').add('a', { backoffMs: 0, ackTimeoutMs: 20_000 });
      const loop = async (): Promise<void> => {
        for await (const job of one.queue('q').take()) throw new Error(`attempt ${job.attempt}`);
      };
      expect(await failure(loop())).to.contain('attempt 1');
      const program = cluster.program(3);
      expect((await next((await connect(program)).queue('q'))).attempt).to.equal(2);
      program.kill();
      const cut = await next(one.queue('q'));
      cluster.partition([1], [2, 3]);
      const slow = await next(two.queue('q'));
      await Promise.all([aborted(cut.signal), aborted(slow.signal)]);
      expect([cut.attempt, slow.attempt, (await next(two.queue('q'))).attempt]).to.deep.equal([3, 4, 5]);
      await slow.done();
      expect(await two.queues()).to.deep.equal([]);
    },
  );

  scenario(
    'end a loop at its signal, and count no attempt that the worker has not seen',
    async ({ one, two, sleep }) => {
      await two.queue('q').add('a');
      await one.queue('other').add('b');
      const stop = new AbortController();
      const taking = one.queue('q').take({ signal: stop.signal }).next();
      await sleep(0.1);
      stop.abort();
      expect((await taking).done).to.equal(true);
      await sleep(300);
      expect((await next(two.queue('q'))).attempt).to.equal(1);
      const waiting = one.queue('q').take().next();
      await one.close();
      expect((await waiting).done).to.equal(true);
    },
  );

  scenario(
    'keep jobs and the rest of their delays over a restart of all nodes',
    async ({ one, two, cluster, sleep }) => {
      const began = cluster.now;
      await one.queue('q').add('late', { delayMs: 10_000 });
      await one.queue('q').add('taken');
      const jobs = two.queue('q').take();
      await jobs.next();
      await sleep(5000);
      for (const node of [1, 2, 3]) cluster.crash(node);
      cluster.start();
      expect((await jobs.next()).value).to.include({ data: 'taken', attempt: 2 });
      expect((await jobs.next()).value).to.include({ data: 'late', attempt: 1 });
      expect(cluster.now - began).to.be.within(10_000, 10_500);
    },
  );

  scenario('refuse bad arguments, and name the limit that is reached', async ({ one, cluster }) => {
    const queue = one.queue('q');
    const options = [
      { maxAttempts: 0 },
      { maxAttempts: '3' },
      { backoffMs: Infinity },
      { delayMs: Infinity },
      { ackTimeoutMs: 0 },
      { delay: 1 },
    ];
    const calls = [
      ...options.map((bad) => queue.add(1, bad as never)),
      queue.add(new Date() as never),
      queue.retry(undefined as never),
    ];
    for (const call of calls) expect(await failure(call)).to.match(/^INVALID_ARGUMENT/);
    expect(() => one.queue('')).to.throw('must not be empty');
    await queue.add(1);
    cluster.copyChecks.isMuted = true;
    const tables = tablesOf(cluster);
    for (const table of tables) table.bytes = MAX_QUEUED_BYTES;
    expect(await failure(queue.add(2))).to.match(/^LIMIT_EXCEEDED: .*256 MiB/);
    for (const table of tables) Object.defineProperty(table.jobs, 'size', { value: MAX_JOBS });
    expect(await failure(queue.add(2))).to.match(/^LIMIT_EXCEEDED: .*250000 jobs/);
  });

  scenario('restore jobs in every state, and idle workers, from a snapshot', async ({ one, part, sleep }) => {
    const queue = one.queue('q', { maxAttempts: 1 });
    await Promise.all([queue.add(1), queue.add(2), queue.add(3), queue.add(4, { delayMs: 9000 })]);
    await next(queue);
    await (await next(queue)).fail('broken');
    void next(one.queue('idle'));
    await sleep(300);
    const queues = part(QueuePart);
    const { state } = queues.host;
    const stage = new JobTable();
    for (const record of queues.snapshot(state)) queues.load(stage, record);
    const content = (table: JobTable): unknown => [
      [...table.queues].map(([name, { jobs, idle }]) => [name, jobs.map((ids) => [...ids]), [...idle]]),
      table.workers.of([...state.queues.get('idle')!.idle][0]!.session),
      [...queues.snapshot(table)],
      table.bytes,
    ];
    expect(content(stage)).to.deep.equal(content(state));
    expect(await queue.stats()).to.deep.equal({ ...EMPTY, ready: 1, delayed: 1, active: 1, failed: 1 });
  });

  scenario('give many workers of one client large jobs at once, and clear a long queue', async ({ one, cluster }) => {
    const queue = one.queue('q');
    await Promise.all(Array.from({ length: MAX_JOBS_PER_CHANGE + 1 }, (_, at) => queue.add(at)));
    // The network of the simulator would take long to carry so much.
    const data = encodeValue(new Uint8Array(1 << 20));
    for (const table of tablesOf(cluster))
      for (const job of [...table.jobs.values()].slice(0, 70)) table.put({ ...job, data });
    const jobs = await Promise.all(Array.from({ length: 70 }, () => next(queue)));
    expect(jobs.map((job) => [job.attempt, (job.data as Uint8Array).length])).to.deep.equal(
      jobs.map(() => [1, 1 << 20]),
    );
    expect(await queue.clear()).to.equal(MAX_JOBS_PER_CHANGE + 1);
  });

  it('take the lowest id first', () => {
    const heap = new Heap<number>((id) => id);
    const ids = Array.from({ length: 100 }, (_, at) => (at * 37) % 50);
    for (const id of ids) heap.push(id);
    expect([...ids.map(() => heap.pop()), heap.pop()]).to.deep.equal([...ids.sort((a, b) => a - b), undefined]);
  });
});
