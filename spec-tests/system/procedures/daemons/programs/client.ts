// The workloads of one host. It outlives its daemon, and an error of a durable call ends it. Arguments: the history and the last host.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'chorale';
import { DURABLE_STORES, type StoreName } from '../history.js';
import { HOST, history } from './common.js';
import ledger from './service.js';
import { checkpointStore, durableStores, messageStore, type MemoryStore, type Store } from './stores.js';

const WRITE_INTERVAL_MS = 500;
const READ_INTERVAL_MS = 4000;
/** The longer ones span the restarts of several nodes. */
const DELAYS_MS = [3000, 12_000, 45_000, 80_000];
const ARM_INTERVAL_MS = 11_000;

const hosts = Array.from({ length: Number(process.argv[3]) }, (_, i) => i + 1);
const cluster = await connect({ timeoutMs: Infinity });
const service = cluster.service(ledger);

async function write(name: StoreName, store: Store): Promise<void> {
  history.add('write', HOST, { store: name });
  await store.add();
  history.add('written', HOST, { store: name });
}

async function read(name: StoreName, store: Store, since = Date.now()): Promise<void> {
  history.add('read', HOST, { store: name, since, counts: await Promise.all(hosts.map((host) => store.count(host))) });
}

async function repeat(intervalMs: number, step: () => Promise<unknown>): Promise<never> {
  for (; ; await sleep(intervalMs)) await step();
}

function useMemoryStore(name: StoreName, open: () => Promise<MemoryStore>): Promise<never> {
  const use = async (store: MemoryStore): Promise<never> =>
    repeat(READ_INTERVAL_MS, async () => {
      // A queue's status comes from the local copy, which is only known to have all that was ordered before this write.
      const since = Date.now();
      await write(name, store);
      await read(name, store, since);
    }).finally(() => store.close());
  return repeat(1000, () =>
    open()
      .then(use)
      .catch((error) => console.log(`${name}: ${error}`)),
  );
}

async function arm(kind: string, start: (key: string, delayMs: number) => Promise<unknown>): Promise<void> {
  for (const delayMs of DELAYS_MS) {
    const since = Date.now();
    const key = `${kind}/${HOST}/${since}+${delayMs}`;
    await start(key, delayMs);
    history.add('armed', HOST, { key, since, delayMs });
  }
}

async function watchTimers(): Promise<void> {
  const seen = new Set<string>();
  for await (const timers of service.expired.watch()) {
    for (const { key, runs } of timers) {
      if (runs.length > 1) throw new Error(`${key} has run ${runs.length} times`);
      if (!seen.has(key)) history.add('expired', HOST, { key, ranAt: runs[0]! });
      seen.add(key);
    }
  }
}

async function watchTtls(): Promise<void> {
  try {
    for await (const { key, value } of cluster.map.watch('ttl/', { prefix: true }))
      if (value === undefined) history.add('expired', HOST, { key });
  } catch (error) {
    // The ballast displaces the changes that an absent node has missed. The other hosts have seen those.
    if ((error as { code?: string }).code !== 'COMPACTED') throw error;
  }
}

const stores = durableStores(cluster);
await Promise.all([
  ...DURABLE_STORES.map((name) => repeat(WRITE_INTERVAL_MS, () => write(name, stores[name]))),
  ...DURABLE_STORES.map((name) => repeat(READ_INTERVAL_MS, () => read(name, stores[name]))),
  useMemoryStore('ckpt', checkpointStore),
  useMemoryStore('msg', messageStore),
  repeat(ARM_INTERVAL_MS, () => arm('timer', (key, delayMs) => service.arm(key, delayMs))),
  repeat(ARM_INTERVAL_MS, () => arm('ttl', (key, ttlMs) => cluster.map.set(key, 0, { ttlMs }))),
  watchTimers(),
  repeat(0, watchTtls),
  cluster.lead('leader', async ({ token, signal }) => {
    history.add('locked', HOST, { token });
    if (!signal.aborted) await once(signal, 'abort');
    history.add('unlocked', HOST, { token });
  }),
]);
