import { expect } from 'chai';
import { connect, type Hold, type Leader } from '../../../../core/features/coordination/client/index.js';
import type { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';
import { LockTable } from '../../../../core/features/coordination/engine/locks/lock-table.js';
import { LockPart } from '../../../../core/features/coordination/engine/locks/lock-part.js';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';
import { runLocks, runStreamLocks } from './lock-run.js';
import { seeds } from '../../../support/effort.js';
import { SatelliteProgram } from './satellite-program.js';
import { aborted, failure, scenario, type Scenario } from './scenario.js';

const TIMEOUTS = { ...DEFAULT_RING_PARAMETERS, hostTimeoutMs: 0, detectsExits: true };
const LEASES = { ...DEFAULT_RING_PARAMETERS, hostTimeoutMs: 400 };

describe('locks and elections', () => {
  scenario('returns the result or the error of the work, and releases the lock', async ({ one, two }) => {
    const first = await one.withLock('a', (hold) => hold);
    expect(first.signal.aborted).to.equal(true);
    expect(await failure(two.withLock('a', () => Promise.reject(new Error('broken'))))).to.contain('broken');
    expect(await one.lead('a', ({ token }) => token)).to.be.above(first.token);
    expect(await two.locks()).to.deep.equal([]);
  });

  scenario('serves the waiters of one process in order, and lists them', async ({ one, two }) => {
    const lock = await two.lock('a', { value: { port: 80 } });
    const order: number[] = [];
    const waiters = [0, 1, 2].map((turn) => one.withLock('a', () => order.push(turn)));
    await one.withLock('other', () => undefined);
    const waiter = { nodeId: 1, pid: 1001, program: 'program' };
    const holder = { nodeId: 2, pid: 1002, program: 'program', value: { port: 80 }, token: lock.token };
    expect(await one.locks({ prefix: 'a' })).to.deep.equal([
      { name: 'a', holder, lost: false, waiters: [waiter, waiter, waiter] },
    ]);
    expect(await one.leader('a')).to.deep.equal(holder);
    await Promise.all([lock.release(), lock.release(), ...waiters]);
    expect(order).to.deep.equal([0, 1, 2]);
  });

  scenario('gives larger tokens after each of two losses within a minute', async ({ one, cluster, sleep }) => {
    for (let loss = 0; loss < 2; loss++) {
      await one.withLock('a', () => undefined);
      await sleep(100);
      cluster.crash(3);
      const lost = await one.withLock('a', ({ token }) => token);
      for (const node of [1, 2]) {
        cluster.crash(node);
        cluster.disk(node).clear();
      }
      cluster.start();
      await sleep(5000);
      await new Promise((resolve) => cluster.node(3).host.service('coordination')!.durability!.acceptLoss(resolve));
      expect(await one.withLock('b', ({ token }) => token)).to.be.above(lost);
    }
  });

  scenario('names the cause if a free lock cannot be granted', async ({ one, two, cluster }) => {
    await one.withLock('a', () => undefined);
    for (const node of [2, 3]) cluster.disk(node).trouble = 'full';
    for (const client of [one, two])
      expect(await failure(client.lock('a', { timeoutMs: 5000 }))).to.match(/^UNAVAILABLE: .*disks/);
    for (const node of [2, 3]) cluster.disk(node).trouble = undefined;
    await one.withLock('a', { timeoutMs: 10_000 }, () => undefined);
    await two.withLock('a', { timeoutMs: 1000 }, () => undefined);
    for (const node of [2, 3]) {
      cluster.crash(node);
      if (node === 2) cluster.disk(node).clear();
    }
    cluster.start(2);
    expect(await failure(one.lock('a', { timeoutMs: 20_000 }))).to.match(/^UNAVAILABLE: .*waiting for node 3/);
  });

  scenario('withdraws a request at its timeout or its signal', async ({ one, two, cluster, sleep }) => {
    const lock = await two.lock('a');
    const began = cluster.now;
    expect(await failure(one.lock('a', { timeoutMs: 0 }))).to.match(/^TIMEOUT: the lock "a" is held/);
    expect(await failure(one.lock('a', { timeoutMs: 500 }))).to.match(/^TIMEOUT: .* within 500 ms/);
    expect(cluster.now - began).to.be.within(500, 700);
    for (const delayMs of [0, 0.1, 100]) {
      const stop = new AbortController();
      const waiting = failure(one.lead('a', { signal: stop.signal }, () => expect.fail('it must not lead')));
      await sleep(delayMs);
      stop.abort(new Error('enough'));
      expect(await waiting).to.contain('enough');
    }
    await lock.release();
    await two.withLock('a', { timeoutMs: 100 }, () => undefined);
    await one.withLock('a', { timeoutMs: 0 }, () => undefined);
  });

  scenario("passes the caller's signal to the work, and keeps the lock until the work ends", async ({ one, two }) => {
    const stop = new AbortController();
    const result = await one.lead('a', { signal: stop.signal }, async ({ signal }) => {
      stop.abort();
      return [signal.aborted, await failure(two.lock('a', { timeoutMs: 100 }))];
    });
    expect(result!.join()).to.match(/^true,TIMEOUT/);
  });

  scenario('refuses bad arguments', async ({ one }) => {
    const work = (): void => undefined;
    const errors = await Promise.all(
      [
        one.withLock('', work),
        one.withLock('a', { timeout: 5 } as never, work),
        one.withLock('a', { timeoutMs: -1 }, work),
        one.lead('a', {} as never),
        one.lock('a', { lockDelayMs: 1e9 }),
        one.leader(7 as never).get(),
        one.lock('a'.repeat(256)),
        one.lock('a', { value: 'v'.repeat(1025) }),
      ].map(failure),
    );
    const codes = errors.map((text) => text.split(':')[0]);
    expect(codes).to.deep.equal([...Array<string>(6).fill('INVALID_ARGUMENT'), 'LIMIT_EXCEEDED', 'LIMIT_EXCEEDED']);
  });

  scenario('ends the leader and the waiters of a client that is closed', async ({ one, two, sleep }) => {
    const calls = [one.lead('a', ({ signal }) => aborted(signal)), one.lead('a', () => 1), failure(one.lock('a'))];
    await sleep(500);
    await one.close();
    expect((await Promise.all(calls)).join()).to.match(/^,,CLOSED/);
    expect(await two.leader('a')).to.equal(undefined);
  });

  scenario('delays the next holder by lockDelayMs after an exit, but not after a release', async ({ two, cluster }) => {
    const program = cluster.program(1);
    const client = await connect(program);
    await (await client.lock('a', { lockDelayMs: 2000 })).release();
    await client.lock('a', { lockDelayMs: 2000, timeoutMs: 0 });
    program.kill();
    const began = cluster.now;
    await two.lock('a');
    expect(cluster.now - began).to.be.within(2000, 2200);
  });

  scenario(
    'elects a leader again after a restart of all nodes, and tells a watcher',
    async ({ one, two, cluster, sleep }) => {
      const terms: Hold[] = [];
      const seen: (Leader | undefined)[] = [];
      const watching = (async () => {
        for await (const leader of two.leader('a').watch()) seen.push(leader);
      })();
      await sleep(100);
      const leading = one.lead('a', (hold) => (terms.push(hold), aborted(hold.signal)));
      await sleep(500);
      for (const node of [1, 2, 3]) cluster.crash(node);
      await sleep(100);
      expect((terms[0]!.signal.reason as { code: string }).code).to.equal('LOCK_LOST');
      cluster.start();
      await sleep(3000);
      expect(terms[1]!.token).to.be.above(terms[0]!.token);
      expect(seen[0]).to.equal(undefined);
      expect(seen.flatMap((leader) => leader?.token ?? [])).to.deep.equal(terms.map(({ token }) => token));
      await Promise.all([one.close(), two.close(), leading, watching]);
    },
  );

  scenario('frees the locks of programs that lost power with all nodes, without a long wait', async ({ cluster }) => {
    const program = cluster.program(3);
    const { token } = await (await connect(program)).lock('a');
    for (const node of [1, 2, 3]) cluster.crash(node);
    program.kill();
    cluster.start();
    const client = await connect(cluster.program(1));
    expect((await client.lock('a', { timeoutMs: 2000 })).token).to.be.above(token);
  });

  scenario('grants nothing without quorum', async ({ one, cluster }) => {
    const lost = one.withLock('a', async ({ signal }) => {
      cluster.partition([1], [2, 3]);
      await aborted(signal);
    });
    expect(await failure(lost)).to.match(/^LOCK_LOST: the lock "a" is lost: /);
    expect(await failure(one.lock('b', { timeoutMs: 1000 }))).to.match(/^UNAVAILABLE: .*no quorum/);
  });

  const FAULTS: [string, (run: Scenario) => unknown, timeoutsMs: number, leasesMs: number][] = [
    ['is cut off', ({ cluster }) => cluster.partition([1], [2, 3]), 12_000, 1400],
    ['cannot send', ({ cluster }) => cluster.block([1], [2, 3]), 12_000, 1400],
    ['cannot receive', ({ cluster }) => cluster.block([2, 3], [1]), 12_700, 1900],
    ['is stopped', ({ cluster }) => cluster.pause(1), 12_000, 1400],
    ['is killed', ({ cluster }) => cluster.crash(1), 450, 450],
    ['shuts down', ({ cluster }) => void cluster.node(1).leave(), 450, 450],
  ];
  for (const [what, fault, timeoutsMs, leasesMs] of FAULTS) {
    for (const [mode, parameters, limitMs] of [
      ['timeouts', TIMEOUTS, timeoutsMs],
      ['leases', LEASES, leasesMs],
    ] as const) {
      const body = async (run: Scenario): Promise<void> => {
        const { one, two, cluster } = run;
        const [lost, kept] = [await one.lock('a'), await two.lock('b')];
        const next = two.withLock('a', () => lost.signal.aborted);
        await run.sleep(3000);
        const began = cluster.now;
        fault(run);
        expect(await next, "the first holder's signal has aborted").to.equal(true);
        expect(cluster.now - began).to.be.below(limitMs);
        expect(kept.signal.aborted, 'a holder on another node has lost its lock').to.equal(false);
      };
      scenario(`with ${mode}, passes a lock on within ${limitMs} ms when its node ${what}`, body, parameters);
    }
  }

  scenario(
    "waits for a satellite's lease even if its parent is known to be dead",
    async ({ two, cluster }) => {
      const satellite = new SatelliteProgram(cluster, 1);
      const { signal } = await (await connect(satellite)).lock('a');
      expect(await two.leader('a')).to.include({ nodeId: 1001 });
      satellite.cut();
      cluster.crash(1);
      expect(await two.withLock('a', () => signal.aborted)).to.equal(true);
    },
    LEASES,
  );

  scenario(
    'lets a holder whose event loop was blocked keep its lock, unless its daemon is silent too',
    async ({ cluster, sleep }) => {
      const program = cluster.program(1);
      const clock = program.clock as VirtualClock;
      const { signal } = await (await connect(program)).lock('a');
      const block = async (): Promise<boolean> => {
        await sleep(50);
        clock.pause();
        await sleep(3000);
        clock.resume();
        await sleep(250);
        return signal.aborted;
      };
      expect(await block()).to.equal(false);
      cluster.pause(1);
      expect(await block()).to.equal(true);
    },
    LEASES,
  );

  scenario('keeps a snapshot as it was, while locks pass on and holders are lost', async (run) => {
    const { cluster, one, two, part, sleep } = run;
    const held = await one.lock('a');
    const next = two.lock('a', { lockDelayMs: 60_000 });
    const locks = part(LockPart);
    const snapshots: [unread: Iterable<Uint8Array>, read: Uint8Array[]][] = [];
    for (const change of [() => held.release().then(() => next), () => cluster.crash(2)]) {
      await sleep(300);
      snapshots.push([locks.snapshot(locks.host.state), [...locks.snapshot(locks.host.state)]]);
      await change();
    }
    await sleep(15_000);
    expect(locks.dump(1)).to.nested.include({ 'entries[0].lost': true });
    for (const [unread, read] of snapshots) expect([...unread]).to.deep.equal(read);
  });

  scenario('restores holders and the order of waiters from a snapshot', async ({ one, two, part, sleep }) => {
    await one.lock('a', { value: 'v' });
    for (const client of [two, one, two]) {
      void client.lock('a');
      await sleep(300);
    }
    const locks = part(LockPart);
    const stage = new LockTable();
    for (const record of locks.snapshot(locks.host.state)) locks.load(stage, record);
    expect([...stage.view()]).to.deep.equal([...locks.host.state.view()]);
    expect([...stage.view()].map(({ node }) => node)).to.deep.equal([1, 2, 1, 2]);
  });

  for (const seed of seeds(48)) {
    it(`keep their promises, and so do queues, under the faults of seed ${seed}`, async () => {
      expect((await runLocks(seed)).violations).to.deep.equal([]);
    });
  }

  for (const seed of seeds(24)) {
    it(`keep them when a client's stream breaks, under the faults of seed ${seed}`, async () => {
      expect((await runStreamLocks(seed)).violations).to.deep.equal([]);
    });
  }
});
