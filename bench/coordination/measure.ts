import { setTimeout as sleep } from 'node:timers/promises';
import type { Values } from '../compare/figures.js';
import { usageOf } from '../ring/proc.js';
import { NODES, type Client, type Servers, type System } from './system.js';

export const VALUE = 'x'.repeat(100);
const KEYS = 1000;
export const IN_FLIGHT = 64;
const PATIENCE_MS = 30_000;
/** After a failure a new write begins this often, because some systems never answer the earlier ones. */
const PROBE_MS = 20;

type Call = (number: number) => Promise<unknown>;

/** Runs each workload for `seconds` to warm up, and then as long again, from a client of a node that is not the leader. It ends by killing the leader. */
export async function measure(system: System, servers: Servers, seconds: number): Promise<Values> {
  const leader = await retried(() => system.leader());
  const client = await retried(async () => {
    const opened = await system.client((leader % NODES.length) + 1);
    await opened.put('k0', VALUE);
    return opened;
  });
  const put: Call = (number) => client.put(`k${number % KEYS}`, VALUE);
  // Each workload has paths of its own that V8 must compile first, in the clients of all systems and in Chorale's daemons.
  await rate(put, IN_FLIGHT, seconds);
  if (client.lockCycle) await latency(client.lockCycle, seconds);
  await latency(put, seconds);
  const at1000 = await paced(put, 1000, seconds, servers);
  const at100 = await paced(put, 100, seconds, servers);
  const at10 = await paced(put, 10, seconds, servers);
  return {
    cpuPercentAt10: at10.cpuPercent,
    cpuPercentAt100: at100.cpuPercent,
    cpuPercentAt1000: at1000.cpuPercent,
    writeMicrosecondsAt100: at100.microseconds,
    writeMicroseconds: await latency(put, seconds),
    writesPerSecond: await rate(put, IN_FLIGHT, seconds),
    ...(client.lockCycle && { lockMicroseconds: await latency(client.lockCycle, seconds) }),
    outageMilliseconds: await outage(client, () => servers.kill(leader)),
  };
}

/** The milliseconds from the start of `kill` until a write succeeds that began after the process had ended. */
export async function outage(client: Client, kill: () => Promise<void>): Promise<number> {
  const began = performance.now();
  await kill();
  let resumed: number | undefined;
  while (resumed === undefined) {
    if (performance.now() > began + PATIENCE_MS) throw new Error('writes did not resume');
    client.put('k0', VALUE).then(
      () => (resumed ??= performance.now()),
      () => undefined,
    );
    await sleep(PROBE_MS);
  }
  return resumed - began;
}

/** The median in microseconds. */
async function latency(call: Call, seconds: number): Promise<number> {
  const times: number[] = [];
  for (const end = performance.now() + 1000 * seconds; performance.now() < end;) {
    const began = performance.now();
    await call(times.length);
    times.push(performance.now() - began);
  }
  return 1000 * median(times);
}

/** Starts calls on a fixed schedule. Returns their median time, and the share of one CPU that all servers used together. */
async function paced(
  call: Call,
  perSecond: number,
  seconds: number,
  servers: Servers,
): Promise<{ microseconds: number; cpuPercent: number }> {
  const cpuSeconds = (): number => NODES.reduce((sum, node) => sum + usageOf(servers.pid(node)).cpuSeconds, 0);
  const [cpuBefore, began] = [cpuSeconds(), performance.now()];
  const calls: Promise<number>[] = [];
  while (calls.length < perSecond * seconds) {
    const sent = performance.now();
    const took = call(calls.length).then(() => performance.now() - sent);
    // A failure is reported when all are awaited.
    took.catch(() => undefined);
    const earlyMs = began + (1000 * calls.push(took)) / perSecond - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
  }
  const microseconds = 1000 * median(await Promise.all(calls));
  return { microseconds, cpuPercent: (1e5 * (cpuSeconds() - cpuBefore)) / (performance.now() - began) };
}

function median(times: number[]): number {
  return times.sort((a, b) => a - b)[times.length >> 1]!;
}

export async function rate(call: Call, inFlight: number, seconds: number): Promise<number> {
  const began = performance.now();
  let count = 0;
  const loop = async (): Promise<void> => {
    while (performance.now() < began + 1000 * seconds) await call(count++);
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  return (1000 * count) / (performance.now() - began);
}

export async function retried<T>(attempt: () => Promise<T>): Promise<T> {
  for (const end = performance.now() + PATIENCE_MS; ; await sleep(200)) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > end) throw error;
    }
  }
}
