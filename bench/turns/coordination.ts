import { openCmap } from '../../core/services/cmap/client/index.js';
import type { SessionClient } from '../../core/client/session/session-client.js';
import { HASH_LENGTHS, KeyedOperations } from '../../core/features/coordination/protocol/idempotency.js';
import type { Idempotency } from '../../core/features/coordination/protocol/idempotency.proto.js';
import { LockOperations as Locks, MAX_CLAIMS } from '../../core/features/coordination/protocol/locks.js';
import { MAX_STEPS, MapOperations as Keys } from '../../core/features/coordination/protocol/map.js';
import { Action, Step } from '../../core/features/coordination/protocol/map.proto.js';
import { NEXT_MEMBERS } from '../../core/features/coordination/protocol/members.js';
import {
  MAX_IDLE_WORKERS,
  MAX_JOBS,
  QueueOperations as Jobs,
} from '../../core/features/coordination/protocol/queues.js';
import { MAX_TOPICS, Topics } from '../../core/features/coordination/protocol/topics.js';
import { MAX_VALUE_BYTES, encodeValue } from '../../core/features/coordination/protocol/values.js';
import type { SessionOperation } from '../../core/client/protocol/sessions.js';
import { filled } from './caller.js';
import {
  AT_ONCE,
  DUMP,
  MEMBERSHIP,
  STATUS,
  atOnce,
  fill,
  ignored,
  range,
  row,
  times,
  until,
  type Scenario,
} from './row.js';

const KEYS = 100_000;
const value = encodeValue('a short value');
const large = encodeValue(new Uint8Array(MAX_VALUE_BYTES));

export function call<Q, R>(
  client: SessionClient,
  operation: SessionOperation<Q, R>,
  request: Partial<NoInfer<Q>> = {},
): Promise<R> {
  return client.call(operation, filled(operation.request, request));
}

/** Sets as many keys as the map can hold. */
export function writeAll(client: SessionClient, fields: Partial<Step> = {}): Promise<unknown> {
  return times(KEYS / MAX_STEPS, (i) =>
    call(client, Keys.transact, {
      steps: range(MAX_STEPS).map((at) => filled(Step, { key: `k${at}/${i}`, value, ...fields })),
    }),
  );
}

/** Fills a service's table of idempotency keys, and waits until they have expired. */
export async function useAllKeys(send: (idempotency: Idempotency) => Promise<unknown>): Promise<void> {
  const use = (at: number, request: number) => {
    const hash = (field: keyof typeof HASH_LENGTHS): string => `${at}`.padEnd(HASH_LENGTHS[field], '.');
    const fingerprint = new Uint8Array(HASH_LENGTHS.fingerprint).fill(request);
    return send({ key: hash('key'), grant: hash('grant'), token: hash('token'), fingerprint, retentionMs: 20_000 });
  };
  await times(KEYS, (at) => use(at, 0));
  await until(() => use(KEYS - 1, 1).then(Boolean, () => false));
}

export const map: Scenario = {
  name: 'map',
  service: 'map',
  rows() {
    let one: SessionClient;
    let all: SessionClient[];
    const prefix = { key: 'k', prefix: true };
    const emptied = () => until(async () => (await call(all[0]!, Keys.read, prefix)).items.length === 0);
    return [
      fill(
        'sessions.hello; 300 clients',
        async (rig) => ([one, ...all] = (await rig.sessions(1 + AT_ONCE)) as [SessionClient]),
      ),
      row('cmapChange; 300 shared keys of cmap', async (rig) => {
        const clients = await rig.open(openCmap, 30);
        await call(one, Keys.read);
        await atOnce((i) => clients[i % 30]!.set(`cluster.k${i}`, 'u32', i));
        await atOnce((i) => clients[i % 30]!.delete(`cluster.k${i}`));
      }),
      row('transact, read, sessions.received; 1 MiB is written 30 times, and read 300 times', async () => {
        await times(30, (i) => call(all[i]!, Keys.transact, { steps: [filled(Step, { key: 'large', value: large })] }));
        await atOnce((i) => call(all[i]!, Keys.read, { key: 'large' }));
        await call(one, Keys.transact, { steps: [filled(Step, { key: 'large', action: Action.DELETE })] });
      }),
      row('100,000 keys expire', () => writeAll(one, { ttlMs: 2000 }).then(emptied)),
      fill('transact, sessions.attach, sessions.changes; 100,000 keys of one session', () =>
        writeAll(one, { session: true }),
      ),
      row('read, readStale, sessions.read, sessions.query; 300 full pages', () =>
        atOnce((i) => Promise.all([call(one, Keys.read, prefix), call(all[i]!, Keys.readStale, prefix)])),
      ),
      row('poll, pollCurrent; 300 through the whole history', async () => {
        const after = (await call(one, Keys.read)).revision - KEYS / MAX_STEPS;
        await atOnce((i) => call(one, i % 2 ? Keys.poll : Keys.pollCurrent, { key: 'none', prefix: true, after }));
      }),
      row('poll, sessions.cancel; 4300 watches while all keys change', async () => {
        const { revision: after } = await call(one, Keys.read);
        const watch = (i: number, key: string, timeoutMs?: number) =>
          all[i]!.call(Keys.poll, { key, prefix: true, after, wait: true }, { timeoutMs });
        await atOnce(() => ignored(watch(0, 'none', 100)));
        await Promise.all([
          atOnce((i) => watch(i, 'k')),
          times(4000, (i) => watch(0, `k${i % MAX_STEPS}/`)),
          writeAll(one, { session: true }),
        ]);
      }),
      STATUS,
      DUMP,
      MEMBERSHIP,
      row('the session of 100,000 keys ends', () => one.close().then(emptied)),
      row('keyed.transact; 100,000 idempotency keys come and expire', () =>
        useAllKeys((idempotency) => all[0]!.call(KeyedOperations.transact, { steps: [], idempotency })),
      ),
    ];
  },
};

export const locks: Scenario = {
  name: 'locks',
  service: 'locks',
  rows() {
    let one: SessionClient;
    let all: SessionClient[];
    return [
      fill('acquire; 100,000 holders and waiters', async (rig) => {
        [one, ...all] = (await rig.sessions(1 + AT_ONCE)) as [SessionClient];
        await times(MAX_CLAIMS - 2 * AT_ONCE, (id) =>
          call(one, Locks.acquire, { name: `l${id}`, id, lockDelayMs: id % 2 }),
        );
        await times(2 * AT_ONCE, (id) => call(all[id >> 1]!, Locks.acquire, { name: 'l0', id, wait: true }));
      }),
      row('list; all locks 3 times, and 300 prefixes', () =>
        times(3 + AT_ONCE, (i) => call(all[i % 3]!, Locks.list, { prefix: i < 3 ? '' : `l${i}0` })),
      ),
      row('holder, nextHolder, renew, setLease, release; 300 of each', async () => {
        await call(one, Locks.setLease, { leaseMs: 1000 });
        await atOnce(async (i) => {
          const { holder } = await call(all[i]!, Locks.holder, { name: `l${i}` });
          const next = call(all[i]!, Locks.nextHolder, { name: `l${i}`, token: holder!.token });
          await Promise.all([
            next,
            call(all[i]!, Locks.renew),
            call(all[i]!, Locks.setLease),
            call(one, Locks.release, { id: i }),
          ]);
        });
      }),
      STATUS,
      DUMP,
      MEMBERSHIP,
      row('expire; the holder of all locks exits', async () => {
        await one.close();
        await call(all[0]!, Locks.acquire, { name: 'last', id: MAX_CLAIMS });
      }),
    ];
  },
};

export const queues: Scenario = {
  name: 'queues',
  service: 'queues',
  rows() {
    let one: SessionClient;
    let worker: SessionClient;
    let jobs: { id: number }[];
    const queue = 'q';
    const countsOf = async () => (await call(one, Jobs.list, { queue })).queues[0]!;
    return [
      fill('add, due; 250,000 jobs, 50,000 of them delayed', async (rig) => {
        [one, worker] = (await rig.sessions(2)) as [SessionClient, SessionClient];
        jobs = await times(MAX_JOBS, (i) =>
          call(one, Jobs.add, { queue, data: value, maxAttempts: 1, delayMs: i < 50_000 ? 1000 : 0 }),
        );
        await until(async () => (await countsOf()).delayed === 0);
      }),
      fill('take, data, done, giveBack; 100,000 active jobs', async () => {
        await times(MAX_IDLE_WORKERS, (take) => call(worker, Jobs.take, { queue, take }));
        await atOnce((i) =>
          Promise.all([
            call(worker, Jobs.data, jobs[i]),
            call(worker, Jobs.done, jobs[i]),
            call(worker, Jobs.giveBack, { take: AT_ONCE + i }),
          ]),
        );
      }),
      STATUS,
      DUMP,
      MEMBERSHIP,
      fill('their worker exits', () => worker.close().then(() => until(async () => (await countsOf()).active === 0))),
      row('failed; 30 full pages', () =>
        times(30, (i) => call(one, Jobs.failed, { queue, after: jobs[1000 * i]!.id })),
      ),
      row('retry, drop, clear; 300 at once', () =>
        atOnce((i) => call(one, [Jobs.retry, Jobs.drop, Jobs.clear][i % 3]!, { queue })),
      ),
      row('list; 100,000 queues', async () => {
        await times(MAX_IDLE_WORKERS, (take) => call(one, Jobs.take, { queue: `q${take}`, take }));
        await times(3, () => call(one, Jobs.list));
      }),
    ];
  },
};

export const topics: Scenario = {
  name: 'topics',
  service: 'topics',
  rows() {
    let one: SessionClient;
    let all: SessionClient[];
    return [
      fill('subscribe, members.next; 10,000 topics, and 300 subscribers of one', async (rig) => {
        [one, ...all] = (await rig.sessions(1 + AT_ONCE)) as [SessionClient];
        await times(MAX_TOPICS, (i) => call(one, Topics.subscribe, { topic: `t${i}` }));
        await atOnce((i) =>
          Promise.all([call(all[i]!, Topics.subscribe, { topic: 't0' }), call(all[i]!, NEXT_MEMBERS)]),
        );
      }),
      row('publish, sessions.broadcast; 300 to each', () =>
        atOnce(() => call(one, Topics.publish, { topic: 't0', value })),
      ),
      row('publish; the same, while the ring changes', (rig) =>
        rig.reformDuring(() => atOnce(() => call(one, Topics.publish, { topic: 't0', value }))),
      ),
      row('publish, sessions.fragment; 1 MiB to each', () => call(one, Topics.publish, { topic: 't0', value: large })),
      row('progress; 300 clients', () => atOnce((i) => call(all[i]!, Topics.progress, { services: [] }))),
      row('unsubscribe; all clients exit', async () => {
        await atOnce((i) => call(one, Topics.unsubscribe, { topic: `t${i}` }));
        await Promise.all([one, ...all].map((client) => client.close()));
      }),
    ];
  },
};
