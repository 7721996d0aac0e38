import { MESSAGE_BYTES } from '../../examples/throughput/engine.js';
import { inCheckout } from '../checkout.js';
import type { Hosts } from '../ring/hosts.js';
import { DaemonRing } from './daemon-ring.js';
import type { Values } from './figures.js';
import type { Ring } from './plan.js';

/** Beyond the duration of the load. */
const TIMEOUT_SECONDS = 90;

interface PluginLoad {
  readonly warmUp: number;
  readonly seconds: number;
  readonly onFormed: (pids: readonly number[]) => void;
  readonly choraled: string | undefined;
}

/** A load from examples/throughput in complete daemons, as a user's plugin would make it. */
export async function runPluginLoad(hosts: Hosts, on: Ring, load: PluginLoad): Promise<Values> {
  const { warmUp, seconds } = load;
  const services = [inCheckout('dist/examples/throughput/index.js')];
  const ring = await DaemonRing.form(hosts, 'chorale', { ...on, services }, false, load.choraled);
  try {
    load.onFormed(ring.daemons.map(({ pid }) => pid));
    const timeout = 1000 * Math.ceil(TIMEOUT_SECONDS + warmUp + seconds);
    const command = [process.execPath, inCheckout('dist/examples/throughput/main.js'), `${warmUp}`, `${seconds}`];
    const messagesPerSecond = parseInt(await ring.daemons[0]!.execUntil({ timeout }, ...command));
    const { retransmitted, dropped } = await ring.counters();
    const megabytesPerSecond = (messagesPerSecond * MESSAGE_BYTES) / 1e6;
    return { messagesPerSecond, megabytesPerSecond, peakMegabytes: ring.peakMegabytes, retransmitted, dropped };
  } finally {
    await ring.close();
  }
}
