import { expect } from 'chai';
import { connect, type Cluster, type Job } from '../../../../core/features/coordination/client/index.js';
import { JobRecord } from '../../../../core/features/coordination/protocol/queues.proto.js';
import { Expiries } from '../../../../core/replication/expiries.js';
import { JobTable } from '../../../../core/features/coordination/engine/queues/job-table.js';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';
import { OUTAGES, SUBJECTS, runPrograms } from './program-run.js';
import { seeds } from '../../../support/effort.js';
import { ManualClock } from '../../host/sync/nodes.js';
import { BusyProgram } from './busy-program.js';
import { aborted, failure, scenario } from './scenario.js';

describe('programs', () => {
  for (const seed of seeds(16 * SUBJECTS.length * OUTAGES)) {
    it(`get what is promised for ${SUBJECTS[seed % SUBJECTS.length]}, with seed ${seed}`, async () => {
      expect((await runPrograms(seed)).violations).to.deep.equal([]);
    });
  }
});

describe('a program that computes from before it asks for a lock', () => {
  scenario('gets the lock', async ({ cluster, sleep }) => {
    const program = new BusyProgram(cluster.program(1));
    const client = await connect(program);
    let signal: AbortSignal | undefined;
    void client.lock('a').then((lock) => (signal = lock.signal));
    for (let turn = 0; turn < 8; turn++) await program.compute(sleep(6000));
    expect(signal?.aborted).to.equal(false);
  });
});

describe('close()', () => {
  const loop = async (client: Cluster, body: (job: Job) => Promise<unknown>): Promise<void> => {
    for await (const job of client.queue('q').take()) await body(job);
  };
  const INSIDE: Record<string, (client: Cluster) => Promise<unknown>> = {
    'a leader': (client) => client.lead('a', async () => void (await client.close())),
    'a leader that returns it': (client) => client.lead('a', async () => client.close()),
    'nested holders': (client) => failure(client.withLock('a', () => client.withLock('b', () => client.close()))),
    'a holder with "await using"': async (client) => {
      await using lock = await client.lock('a');
      await client.close();
      expect(lock.signal.aborted).to.equal(true);
    },
    'such a holder that gives a limit': async (client) => {
      await using lock = await client.lock('a');
      await client.close({ graceMs: 30_000 });
      expect(lock.signal.aborted).to.equal(true);
    },
    'a holder of two locks': async (client) => {
      await using first = await client.lock('a');
      await using second = await client.lock('b');
      await client.close();
      expect([first.signal.aborted, second.signal.aborted]).to.deep.equal([true, true]);
    },
    'an open job': (client) => loop(client, () => client.close()),
    'a job that is done': (client) => loop(client, (job) => job.done().then(() => client.close())),
    "a leader's job": (client) => client.lead('a', () => loop(client, () => client.close())),
  };
  for (const [what, run] of Object.entries(INSIDE)) {
    scenario(`does not wait for its caller: ${what}`, async ({ one, cluster }) => {
      await one.queue('q').add(1);
      const began = cluster.now;
      await run(one);
      expect([one.available, cluster.now - began < 1000]).to.deep.equal([false, true]);
    });
  }

  scenario('does not wait for a plain lock whose properties were copied', async ({ one, sleep }) => {
    const copies: object[] = [];
    void one.lock('a').then((lock) => copies.push({ ...lock }));
    await sleep(1000);
    expect(copies).to.have.length(1);
    expect(await Promise.race([one.close().then(() => 'closed'), sleep(5000)])).to.equal('closed');
  });

  scenario('leaves each plain lock held until its release', async ({ one, two, cluster, sleep }) => {
    const [a, b] = [await one.lock('a'), await one.lock('b')];
    const held = async () => (await two.locks()).map(({ name }) => name);
    const written = one.map.set('last', 1, { session: true });
    const began = cluster.now;
    await Promise.all([one.close(), written]);
    expect([cluster.now - began < 1000, one.available, a.signal.reason.code]).to.deep.equal([true, false, 'CLOSED']);
    expect(await failure(one.map.get('last'))).to.match(/^CLOSED/);
    await sleep(25_000);
    expect(await held()).to.deep.equal(['a', 'b']);
    await a.release();
    expect(await held()).to.deep.equal(['b']);
    await b.release();
    expect([await held(), (await two.map.get('last')).value]).to.deep.equal([[], undefined]);
  });

  scenario('passes a plain lock on after graceMs, also at a second call', async ({ one, two, cluster }) => {
    await one.lock('a');
    await one.close();
    const began = cluster.now;
    await Promise.all([one.close({ graceMs: 1000 }), two.lock('a')]);
    expect(cluster.now - began).to.be.within(1000, 1300);
  });

  scenario('passes a plain lock on when its program exits, or loses its node', async ({ two, client, cluster }) => {
    const program = cluster.program(1);
    const [exiting, cut] = [await connect(program), await client(3)];
    const [, lock] = [await exiting.lock('a'), await cut.lock('b')];
    await Promise.all([exiting.close(), cut.close()]);
    program.kill();
    await two.lock('a', { timeoutMs: 1000 });
    cluster.crash(3);
    await Promise.all([two.lock('b'), lock.release()]);
  });

  scenario('waits for the other loops of the function that calls it', async ({ one, two, sleep }) => {
    for (const ms of [100, 2000]) await one.queue('q').add(ms);
    const body = async (job: Job): Promise<void> => {
      await sleep(job.data as number);
      await job.done();
      if (job.data === 100) await one.close();
    };
    await Promise.all([loop(one, body), loop(one, body), loop(one, body)]);
    expect(await two.queues()).to.deep.equal([]);
  });

  scenario('waits for a job that a loop has left running in the background', async ({ one, two, sleep }) => {
    await one.queue('q').add(1);
    const stop = new AbortController();
    for await (const job of one.queue('q').take({ signal: stop.signal })) {
      void sleep(2000).then(() => job.done());
      stop.abort();
    }
    await one.close();
    expect(await two.queues()).to.deep.equal([]);
  });

  scenario('gives up after the shortest graceMs', async ({ one, cluster, sleep }) => {
    void one.lead('a', () => new Promise(() => undefined));
    await sleep(500);
    expect(await failure(one.close({ graceMs: -1 }))).to.match(/^INVALID_ARGUMENT/);
    const began = cluster.now;
    await Promise.all([one.close({ graceMs: Infinity }), one.close({ graceMs: 1000 })]);
    expect(cluster.now - began).to.be.within(1000, 1300);
  });

  const WORK: Record<string, (client: Cluster, step: () => Promise<void>) => Promise<unknown>> = {
    'a lock': (client, step) => failure(client.withLock('a', step)),
    'a lock of "await using"': async (client, step) => {
      await using lock = await client.lock('a');
      expect(lock.signal.aborted).to.equal(false);
      await step();
    },
    'a leadership': (client, step) => client.lead('a', step),
    'a job': (client, step) => loop(client, (job) => step().then(() => job.fail())),
  };
  for (const [what, run] of Object.entries(WORK)) {
    scenario(`keeps ${what} for as long as its work runs`, async ({ one, two, sleep }) => {
      const steps: string[] = [];
      await one.queue('q').add(1);
      void run(one, () => sleep(25_000).then(() => void steps.push('first ends')));
      await sleep(500);
      const begun = new Promise<void>((resolve) => {
        void run(two, () => new Promise(() => resolve(void steps.push('second begins'))));
      });
      await Promise.all([one.close('SIGTERM' as never), begun]);
      expect(steps).to.deep.equal(['first ends', 'second begins']);
    });
  }

  scenario('does not wait for ever to report a job to a node that is down', async ({ client, cluster }) => {
    const worker = await client(1, { timeoutMs: 3000 });
    await worker.queue('q').add(1);
    const job = (await worker.queue('q').take().next()).value as Job;
    const [done, began] = [failure(job.done()), cluster.now];
    cluster.crash(1);
    await Promise.all([done, worker.close()]);
    expect(cluster.now - began).to.be.within(3000, 3300);
  });

  scenario('ends lead without an error if it interrupts a lock of the leader', async ({ one, two, sleep }) => {
    await two.lock('taken');
    const leaders = [
      one.lead('waits', () => one.lock('taken')),
      one.lead('holds', () => one.withLock('a', ({ signal }) => aborted(signal))),
      one.lead('asks later', () => sleep(1000).then(() => one.lock('b'))),
      one.lead('fails', () => sleep(1000).then(() => one.map.set('k', NaN))),
    ].map(failure);
    await sleep(500);
    await one.close();
    expect((await Promise.all(leaders)).join()).to.match(/^none,none,none,INVALID_ARGUMENT/);
  });

  scenario('aborts the work of withLock, and holds the lock until it ends', async ({ one, two, sleep }) => {
    let holder: unknown;
    const result = one.withLock('a', async ({ signal }) => {
      void one.close();
      await aborted(signal);
      await sleep(1000);
      holder = await two.leader('a');
    });
    expect(await failure(result)).to.match(/^LOCK_LOST: .*closed/);
    expect(holder).to.include({ nodeId: 1 });
  });
});

describe('a job that runs alone', () => {
  scenario('holds the others back for isolationMs at most', async ({ one, cluster }) => {
    const queue = one.queue('q', { maxAttempts: 2, backoffMs: 0 });
    await queue.add(1);
    const program = cluster.program(3);
    await (await connect(program)).queue('q').take().next();
    program.kill();
    const jobs = queue.take({ isolationMs: 3000 });
    await jobs.next();
    const began = cluster.now;
    await queue.add(2);
    expect((await jobs.next()).value).to.include({ data: 2, attempt: 1 });
    expect(cluster.now - began).to.be.within(3000, 3300);
  });
});

describe('deadlines', () => {
  scenario(
    'expire while the ring keeps changing',
    async ({ one, cluster, sleep }) => {
      await one.map.set('a', 1, { ttlMs: 3000 });
      // Each ring serves for a tenth of the key's time.
      for (let ring = 0; ring < 11; ring++) {
        if (ring % 2 === 0) cluster.crash(3);
        else cluster.start(3);
        while ((await one.members.get()).length !== 2 + (ring % 2)) await sleep(10);
        await one.map.set('ring', ring);
        await sleep(300);
      }
      expect((await one.map.get('a')).value).to.equal(undefined);
    },
    { ...DEFAULT_RING_PARAMETERS, detectsExits: true },
  );
});

describe('obsolete entries do not pile up', () => {
  it('behind an earlier deadline', () => {
    const clock = new ManualClock();
    const announced: number[] = [];
    const expiries = new Expiries({ clock, rank: () => 0, announce: (_key, stamp) => announced.push(stamp) });
    expiries.start('early', 10, 0);
    for (let stamp = 1; stamp <= 1000; stamp++) expiries.start('refreshed', 20, stamp);
    expect(expiries['heap'].length).to.be.below(100);
    clock.advance(20);
    expect(announced).to.deep.equal([0, 1000]);
  });

  it('in a queue without workers', () => {
    const table = new JobTable();
    for (let id = 1; id <= 1000; id++) {
      const job = { ...JobRecord.decode(new Uint8Array(0)), queue: 'q', id };
      table.put(job);
      if (id !== 1) table.delete(job);
    }
    expect(table.queues.get('q')!.order.length).to.be.below(100);
    table.addIdle('q', 'session', 1);
    expect(table.match('q')![0].id).to.equal(1);
  });
});
