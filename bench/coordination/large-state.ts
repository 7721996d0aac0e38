import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { inCheckout } from '../checkout.js';
import type { Values } from '../compare/figures.js';
import { statusField } from '../ring/proc.js';
import { ChoraleNodes } from './chorale-nodes.js';
import { IN_FLIGHT, VALUE, outage, rate, retried } from './measure.js';
import { KEYS, keyOf, storeNamed } from './sized-service.js';
import { NODES, type Servers } from './system.js';

const ROUNDS = 3;
const FILL_KEYS = 1000;
/** A prime, so that consecutive calls use distant keys, and all keys in the end. */
const STRIDE = 611_953;
const PROBE_MS = 5;

/** Measures a deployed service with a million keys, beside one with a thousand. */
export async function measureLargeState(
  servers: Servers,
  directory: string,
  { seconds, realTime }: { seconds: number; realTime: boolean },
): Promise<Values> {
  const nodes = await ChoraleNodes.start(servers, directory, realTime, 'system {\n  manage_config: yes\n}\n');
  const [first, second] = [await retried(() => nodes.connect(1)), await retried(() => nodes.connect(2))];
  await retried(async () => (await nodes.client(3)).put('ready', VALUE));
  const deploy = async (name: string, build: number): Promise<void> => {
    const file = join(directory, `${name}.mjs`);
    const source = readFileSync(inCheckout('dist/bench/coordination/sized-service.js'), 'utf8');
    writeFileSync(file, `${source}\nexport default storeNamed('${name}', ${build});\n`);
    const command = [inCheckout('dist/core/cli/chorale.js'), 'service', 'deploy', file, '--socket', nodes.socket(1)];
    await promisify(execFile)(process.execPath, command);
  };
  const filled = async (name: keyof typeof KEYS) => {
    await deploy(name, 1);
    const service = first.service(storeNamed(name));
    for (let from = 0; from < KEYS[name]; from += FILL_KEYS) await service.fill(from, FILL_KEYS, VALUE);
    let at = 0;
    return () => service.put(keyOf((at = (at + STRIDE) % KEYS[name])), VALUE);
  };
  const [small, large] = [await filled('small'), await filled('large')];
  for (const put of [large, small]) await rate(put, IN_FLIGHT, seconds);
  // These are means and not medians, so that the rounds with a snapshot count.
  let [smallRate, largeRate] = [0, 0];
  for (let round = 0; round < ROUNDS; round++) {
    smallRate += (await rate(small, IN_FLIGHT, 2 * seconds)) / ROUNDS;
    largeRate += (await rate(large, IN_FLIGHT, 2 * seconds)) / ROUNDS;
  }
  const megabytes = (field: string): number[] =>
    NODES.map((node) => statusField(readFileSync(`/proc/${servers.pid(node)}/status`, 'utf8'), field)! / 1e6);
  const resident = megabytes('VmRSS');
  // Node 2 has only served reads, so it has never run a change when node 1 fails.
  const remote = second.service(storeNamed('large'));
  await remote.summary();
  const pause = await longestCall([large, () => remote.summary()], () => deploy('large', 2));
  const peakMegabytes = Math.max(...megabytes('VmHWM'));
  const outageMilliseconds = await outage({ put: () => remote.put(keyOf(0), VALUE) }, () => servers.kill(1));
  const { build, keys } = await remote.summary();
  if (build !== 2 || keys !== KEYS.large) throw new Error(`the service has build ${build} and ${keys} keys`);
  return {
    writesPerSecond: largeRate,
    largeStatePercent: (100 * largeRate) / smallRate,
    deploymentPauseMilliseconds: pause,
    outageMilliseconds,
    residentMegabytes: resident[0]!,
    followerMegabytes: resident[2]!,
    peakMegabytes,
  };
}

/** Repeats each call during the action and once after it, and returns the milliseconds of the longest. */
async function longestCall(calls: (() => Promise<unknown>)[], action: () => Promise<void>): Promise<number> {
  let longest = 0;
  let isOver = false;
  const repeat = async (call: () => Promise<unknown>): Promise<void> => {
    for (let isLast = false; !isLast; await sleep(PROBE_MS)) {
      const began = performance.now();
      isLast = isOver;
      await call();
      longest = Math.max(longest, performance.now() - began);
    }
  };
  await Promise.all([...calls.map(repeat), action().finally(() => (isOver = true))]);
  return longest;
}
