import { expect } from 'chai';
import type { Cluster } from 'chorale';
import { eventually } from '../../support/wait.js';

/** The longest delay of a job. It follows the wall clock, so an archive has to be written again after that time. */
export const TEN_YEARS_MS = 10 * 366 * 86_400_000;
/** Longer than it takes to write a sample. A test waits this long for the keys that end. */
export const SHORT_MS = 4000;

const VALUES = { bytes: Uint8Array.of(0, 255, 10), json: { list: [1.5, null, true] }, text: 'grün' };

/** The release's answers while it stored one sample. All names in a sample begin with `name`. */
export interface Sample {
  readonly name: string;
  readonly revision: number;
  readonly token: number;
  readonly jobs: Readonly<Record<'failed' | 'active' | 'ready', number>>;
}

/** Stores keys of each kind, jobs in each state and a held lock. The client must stay open until its node is killed. */
export async function storeSample(cluster: Cluster, name: string): Promise<Sample> {
  const { map } = cluster;
  const { revision } = await map.transaction(
    Object.entries(VALUES).map(([key, value]) => ({ set: `${name}/values/${key}`, value })),
  );
  await map.set(`${name}/deleted`, 1);
  await map.delete(`${name}/deleted`);
  await map.set(`cluster.${name}`, 'in cmap too');
  await map.set(`${name}/long-ttl`, 1, { ttlMs: TEN_YEARS_MS });
  await map.set(`${name}/short-ttl`, 1, { ttlMs: SHORT_MS });
  await map.set(`${name}/session`, 1, { session: true });

  const queue = cluster.queue(name, { backoffMs: 0 });
  const worker = queue.take();
  await queue.add('done');
  await (await worker.next()).value!.done();
  const failed = await queue.add('failed', { maxAttempts: 1 });
  await (await worker.next()).value!.fail(new Error('out of paint'));
  const active = await queue.add('active');
  await worker.next();
  const ready = await queue.add('ready');
  await queue.add('delayed', { delayMs: TEN_YEARS_MS });

  const { token } = await cluster.lock(name);
  return { name, revision, token, jobs: { failed: failed.id, active: active.id, ready: ready.id } };
}

export async function expectSample(cluster: Cluster, { name, revision, token, jobs }: Sample): Promise<void> {
  const { map } = cluster;
  const valueOf = async (key: string): Promise<unknown> => (await map.get(key)).value;
  expect(await map.list(`${name}/values/`)).to.deep.equal(
    Object.entries(VALUES).map(([key, value]) => ({ key: `${name}/values/${key}`, value, revision })),
  );
  expect(await valueOf(`${name}/deleted`)).to.equal(undefined);
  expect(await valueOf(`cluster.${name}`)).to.equal('in cmap too');
  for (const key of [`${name}/short-ttl`, `${name}/session`]) {
    await eventually(`the end of ${key}`, async () => (await valueOf(key)) === undefined);
  }
  expect(await valueOf(`${name}/long-ttl`)).to.equal(1);

  const queue = cluster.queue(name);
  expect(await queue.failed()).to.deep.equal([{ id: jobs.failed, data: 'failed', attempts: 1, error: 'out of paint' }]);
  const delivered: unknown[] = [];
  for await (const job of queue.take()) {
    await job.done();
    if (delivered.push([job.id, job.data, job.attempt]) === 2) break;
  }
  expect(delivered).to.have.deep.members([
    [jobs.active, 'active', 2],
    [jobs.ready, 'ready', 1],
  ]);
  expect(await queue.stats()).to.include({ ready: 0, delayed: 1, active: 0, failed: 1 });

  expect(await cluster.withLock(name, (lock) => lock.token)).to.be.above(token);
}

/** A watch can resume from before the upgrade. That does not hold after a restore. */
export async function expectHistory({ map }: Cluster, { name, revision }: Sample): Promise<void> {
  const changes: string[] = [];
  for await (const { key, value } of map.watch(`${name}/`, { prefix: true, afterRevision: revision })) {
    if (changes.push(`${value === undefined ? '-' : '+'}${key.slice(name.length + 1)}`) === 5) break;
  }
  expect(changes).to.deep.equal(['+deleted', '-deleted', '+long-ttl', '+short-ttl', '+session']);
}
