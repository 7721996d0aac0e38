/**
 * A client of this host's daemon: `client NODE FILE_OF_BUILD`. For each line with a `Pace` in JSON it makes such calls, and prints
 * their `Timing`.
 */
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import type * as Chorale from 'chorale';
import type * as Ckpt from 'chorale/ckpt';
import type * as Cpg from 'chorale/cpg';
import type * as Sdk from 'chorale/sdk';
import { median } from '../ring/result.js';
import type { Pace, Timing } from './paces.js';

type Call = () => Promise<unknown>;

const node = Number(process.argv[2]);
const data = new Uint8Array(100).fill(node);
const load = <T>(name: string): Promise<T> => import(createRequire(process.argv[3]!).resolve(name));

async function cpgMessage(): Promise<Call> {
  const cpg = await (await load<typeof Cpg>('chorale/cpg')).openCpg();
  const waiting: (() => void)[] = [];
  cpg.listen((event) => {
    if (event.kind === 'message' && event.data[0] === node) waiting.shift()!();
  });
  await cpg.join('rates');
  return () => Promise.all([new Promise<void>((resolve) => waiting.push(resolve)), cpg.multicast(data)]);
}

async function checkpointWrite(): Promise<Call> {
  const { B_01_01, SA_TIME_END, daemonBindings } = await load<typeof Sdk>('chorale/sdk');
  const { CkptLibrary, CreationFlags, OpenFlags, SA_CKPT_DEFAULT_SECTION_ID } = await load<typeof Ckpt>('chorale/ckpt');
  const ckpt = await new CkptLibrary(daemonBindings({})).initialize({}, B_01_01);
  const limits = { checkpointSize: data.length, maxSections: 1, maxSectionSize: data.length, maxSectionIdSize: 0 };
  const attributes = { creationFlags: CreationFlags.WR_ALL_REPLICAS, retentionDuration: 0n, ...limits };
  const checkpoint = await ckpt.checkpointOpen(`${node}`, attributes, OpenFlags.WRITE | OpenFlags.CREATE, SA_TIME_END);
  return () => checkpoint.write([{ sectionId: SA_CKPT_DEFAULT_SECTION_ID, dataBuffer: data }]);
}

const { map } = await (await load<typeof Chorale>('chorale')).connect({ timeoutMs: 30_000 });
const [key, value] = [`key${node}`, 'x'.repeat(data.length)];
await map.set(key, value);
const calls: Record<Pace['call'], Call> = {
  'CPG message': await cpgMessage(),
  'checkpoint write': await checkpointWrite(),
  'map write': () => map.set(key, value),
  'map read': () => map.get(key),
};

async function run({ call, inFlight = 0, rate, seconds }: Pace): Promise<Timing> {
  const times: number[] = [];
  const once = async (): Promise<void> => {
    const at = performance.now();
    await calls[call]();
    times.push(1000 * (performance.now() - at));
  };
  const began = performance.now();
  const end = began + 1000 * seconds;
  const pending = Array.from({ length: inFlight }, async () => {
    while (performance.now() < end) await once();
  });
  // These calls do not wait for each other, so a slower system gets the same load.
  for (let at = began; rate !== undefined && at < end; at += (2000 * Math.random()) / rate) {
    const earlyMs = at - performance.now();
    if (earlyMs > 0) await delay(Math.ceil(earlyMs));
    pending.push(once());
  }
  await Promise.all(pending);
  return { count: times.length, seconds: (performance.now() - began) / 1000, microsecondsP50: median(times) };
}

for await (const line of createInterface({ input: process.stdin }))
  console.log(JSON.stringify(await run(JSON.parse(line) as Pace)));
