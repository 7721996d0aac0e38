/**
 * A client of this host's Chorale or etcd: `map-client chorale|etcd KEY FILE_OF_BUILD`. For each line `write|read|both RATE SECONDS CPG_RATE`
 * it makes such calls at random times, and prints their durations in microseconds. Only Chorale has the CPG messages beside them.
 */
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import type { connect } from 'chorale';
import type * as cpgLibrary from 'chorale/cpg';

interface Etcd {
  put(key: string): { value(value: string): { exec(): Promise<unknown> } };
  get(key: string): { string(): Promise<string | null> };
}

const VALUE = 'x'.repeat(100);
const [system, key, fileOfBuild] = process.argv.slice(2) as [string, string, string];
const load = createRequire(fileOfBuild);

async function open(): Promise<Record<'write' | 'read', () => Promise<unknown>>> {
  if (system === 'etcd') {
    const { Etcd3 } = load('etcd3') as { Etcd3: new (options: { hosts: string }) => Etcd };
    const etcd = new Etcd3({ hosts: '127.0.0.1:2379' });
    return { write: () => etcd.put(key).value(VALUE).exec(), read: () => etcd.get(key).string() };
  }
  const chorale = (await import(load.resolve('chorale'))) as { connect: typeof connect };
  const { map } = await chorale.connect({ timeoutMs: 30_000 });
  return { write: () => map.set(key, VALUE), read: async () => (await map.get(key))?.value };
}

/** Multicasts at random times until the result is called. */
async function startMessages(rate: number): Promise<() => void> {
  const { openCpg } = (await import(load.resolve('chorale/cpg'))) as typeof cpgLibrary;
  const cpg = await openCpg();
  cpg.listen(() => undefined);
  await cpg.join('beside the map');
  const later = (): NodeJS.Timeout =>
    setTimeout(
      () => {
        void cpg.multicast(VALUE);
        timer = later();
      },
      (2000 * Math.random()) / rate,
    );
  let timer = later();
  return () => {
    clearTimeout(timer);
    cpg.close();
  };
}

const { write, read } = await open();
for await (const line of createInterface({ input: process.stdin })) {
  const [call, rate, seconds, cpgRate] = line.split(' ');
  const stopMessages = system !== 'etcd' && Number(cpgRate) > 0 ? await startMessages(Number(cpgRate)) : undefined;
  const times = [];
  const end = performance.now() + 1000 * Number(seconds);
  do {
    await delay((2000 * Math.random()) / Number(rate));
    const began = performance.now();
    if (call !== 'read') await write();
    if (call !== 'write' && (await read()) !== VALUE) throw new Error(`a read of ${key} has missed its write`);
    times.push(1000 * (performance.now() - began));
  } while (performance.now() < end);
  stopMessages?.();
  console.log(JSON.stringify(times));
}
