import { setTimeout as sleep } from 'node:timers/promises';
import type { Values } from '../compare/figures.js';
import { NODES } from './system.js';
import type { Client, Servers, System } from './system.js';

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
  return {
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
  return 1000 * times.sort((a, b) => a - b)[times.length >> 1]!;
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
