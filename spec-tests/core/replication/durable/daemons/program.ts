/**
 * A client program of the durable fault runs: `program ARGUMENTS` (JSON) uses the map, a lock and a queue through one connection, and
 * prints what it did and saw (events.ts). After `quiet` on its standard input it only reads and works off jobs.
 */
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Chorale from 'chorale';
import type { Cluster } from 'chorale';
import { flushAndExit } from '../../../../../core/platform/process-end.js';
import { Random } from '../../../../../core/sdk/testing/random.js';
import type { MapWrite, Observed } from '../../../features/coordination/map-history.js';
import { now, type ProgramArguments } from '../../../../system/faults/writing.js';
import { KEYS, QUEUE, type Event, type WorkloadOptions } from './events.js';

const OUTAGE = ['UNAVAILABLE', 'OUTCOME_UNKNOWN', 'TIMEOUT', 'DETACHED', 'LOCK_LOST', 'JOB_LOST', 'COMPACTED'];
/** Shorter than many faults, so that outcomes remain unknown. */
const WAIT = { timeoutMs: 3000 };
/** With it the logs are compacted during a run, and nodes that lose their disks need snapshots. */
const BALLAST = new Uint8Array(50_000).fill(1);

const {
  path,
  number,
  library = 'chorale',
  keepsLock,
} = JSON.parse(process.argv[2]!) as ProgramArguments & WorkloadOptions;
const { connect } = (await import(library)) as typeof Chorale;
const random = new Random(number);
let isQuiet = false;
let count = 0;

const print = (event: Event): void => void process.stdout.write(`${JSON.stringify(event)}\n`);
const codeOf = (error: unknown): string => (error as { code?: string }).code ?? '';

async function read(cluster: Cluster): Promise<Observed[]> {
  const from = now();
  const entries = await cluster.map.list<string>('register/', WAIT);
  const seen = KEYS.map((key) => entries.find((entry) => entry.key === key) ?? { key, value: undefined, revision: 0 });
  print({ is: 'read', at: now(), call: { from, seen } });
  return seen;
}

/** Every write is conditional on a read, so the reads show every value that a key has had. */
async function useMap(cluster: Cluster): Promise<void> {
  const seen = random.shuffled(await read(cluster)).slice(0, random.between(1, 2));
  if (isQuiet) return;
  const id = `${number}.${++count}`;
  const conditions = seen.map(({ key, revision }) => ({ key, revision }));
  print({
    is: 'write',
    at: now(),
    id,
    call: { conditions, changes: seen.map(({ key }) => ({ key, value: `${id} ${key}` })) },
  });
  const steps = seen.map(({ key, revision }) => ({ set: key, value: `${id} ${key}`, ifRevision: revision }));
  const result = await cluster.map.transaction(steps, WAIT).then(
    ({ revision }) => revision,
    (error): MapWrite['result'] => {
      if (codeOf(error) === 'CONFLICT') return 'conflict';
      if (codeOf(error) === 'UNAVAILABLE') return 'refused';
      throw error;
    },
  );
  print({ is: 'written', at: now(), id, result });
}

async function watch(cluster: Cluster): Promise<void> {
  let isFirst = true;
  for await (const { key, revision } of cluster.map.watch(KEYS[0]!)) {
    print({ is: 'watched', at: now(), key, revision, isFirst });
    isFirst = false;
  }
}

async function useLock(cluster: Cluster): Promise<void> {
  if (isQuiet) return;
  const asked = now();
  await cluster.withLock('lock', {}, async ({ token, signal }) => {
    if (signal.aborted) return;
    const free = (): void => print({ is: 'free', at: now(), token });
    print({ is: 'held', at: now(), token, asked });
    signal.addEventListener('abort', free);
    // A holder often keeps the lock through the detection of a fault.
    if (keepsLock) await once(signal, 'abort');
    else await sleep(random.logUniform(5, 4000), undefined, { signal }).catch(() => undefined);
    signal.removeEventListener('abort', free);
    if (!signal.aborted) free();
  });
}

async function addJob(cluster: Cluster): Promise<void> {
  if (isQuiet) return;
  const job = `${number}.${++count}`;
  await cluster.queue(QUEUE).add(job, { ...WAIT, maxAttempts: 100, backoffMs: 10 });
  print({ is: 'added', at: now(), job });
}

async function work(cluster: Cluster): Promise<void> {
  for await (const job of cluster.queue<string>(QUEUE).take()) {
    await sleep(random.below(20));
    print({ is: 'worked', at: now(), job: job.data });
    await job.done();
  }
}

async function addBallast(cluster: Cluster): Promise<void> {
  if (!isQuiet) await cluster.map.set(`ballast/${random.below(10)}`, BALLAST, WAIT);
}

async function repeat(step: (cluster: Cluster) => Promise<void>, pauseMs: number): Promise<never> {
  for (; ; await sleep(random.uniform(0, 2 * pauseMs))) {
    await step(cluster).catch((error: Error) => {
      if (!OUTAGE.includes(codeOf(error))) print({ is: 'odd', at: now(), what: `${step.name}: ${error.stack}` });
    });
  }
}

// The program connects once: from then on the client has to reconnect by itself.
async function connected(): Promise<Cluster> {
  for (; ; await sleep(200)) {
    const opened = await connect({ path }).catch(() => undefined);
    if (opened !== undefined) return opened;
  }
}

const cluster = await connected();
for (const step of [useMap, watch, useLock, work]) void repeat(step, 20);
void repeat(addJob, 100);
void repeat(addBallast, 300);

for await (const line of createInterface({ input: process.stdin })) isQuiet ||= line === 'quiet';
await flushAndExit(0);
