import { setTimeout as delay } from 'node:timers/promises';
import type { DaemonProcess } from '../ring/daemon-process.js';
import type { DaemonRing } from './daemon-ring.js';
import type { Values } from './figures.js';
import { WARM_UP, type Work } from './plan.js';
import type { Worker } from './worker.js';

/** The output of cpg-bench. */
type Printed = Readonly<Record<string, number>>;

/** Time allowed beyond the requested duration: cpg-bench waits ten seconds for missing deliveries. */
const TIMEOUT_MS = 20_000;
/** Delay until a newly formed ring counts as idle. */
const SETTLING_MS = 1000;
/** Head start of a flood before the concurrent pings begin. */
const FLOODING_MS = 300;
const LOADED_PROBE = 10;
const MAX_LOADED_PINGS = 2000;
/** The share of the flood's duration that the pings may take, as estimated by the probe. */
const LOADED_SHARE = 0.6;

/** Runs a ring's workloads with the laboratory's cpg-bench (libcpg) on its nodes. */
export class ClientWorker implements Worker {
  constructor(
    private readonly program: string,
    private readonly replyProgram: string,
    private readonly ring: DaemonRing,
  ) {}

  async measure(work: Work): Promise<Values> {
    switch (work.kind) {
      case 'idle':
        return this.idle(work.seconds);
      case 'start':
        return this.ring.restart();
      case 'first pings':
        return latencies(await this.run(this.first, 'ping', work.size, work.count));
      case 'flood':
        return this.counted(() => this.flood(work.size, work.seconds));
      case 'ping':
        return this.counted(() => this.ping(work.size, work.count));
      case 'request and reply':
        await this.requests(work.size, WARM_UP.pings);
        return this.counted(() => this.requests(work.size, work.count));
      case 'loaded ping':
        return this.counted(() => this.loadedPing(work.size, work.floodSize, work.seconds));
      default:
        throw new Error(`a ${work.kind} is not a single-client workload`);
    }
  }

  async warmUp(): Promise<void> {
    await this.run(this.first, 'flood', 1000, WARM_UP.floodSeconds);
    await this.run(this.first, 'ping', 64, WARM_UP.pings);
  }

  close(): Promise<void> {
    return this.ring.close();
  }

  private get first(): DaemonProcess {
    return this.ring.daemons[0]!;
  }

  /** Runs cpg-bench on a node. Rejects if it did not receive exactly what it sent. */
  private async run(node: DaemonProcess, mode: 'flood' | 'ping', size: number, amount: number): Promise<Printed> {
    const timeout = TIMEOUT_MS + (mode === 'flood' ? amount * 1000 : 0);
    const output = await node
      .execUntil({ timeout }, this.program, mode, `${size}`, `${amount}`)
      .catch((error: Error) => reasonOf(error, node));
    return JSON.parse(output) as Printed;
  }

  private async flood(size: number, seconds: number): Promise<[Values, delivered: number]> {
    const printed = await this.run(this.first, 'flood', size, seconds);
    const values: Values = {
      messagesPerSecond: printed['msgs_per_s']!,
      megabytesPerSecond: printed['MB_per_s']!,
      tryAgain: printed['try_again']!,
    };
    return [values, printed['delivered']!];
  }

  private async ping(size: number, count: number): Promise<[Values, delivered: number]> {
    return [latencies(await this.run(this.first, 'ping', size, count)), count];
  }

  private async requests(size: number, count: number): Promise<[Values, delivered: number]> {
    const run = (node: DaemonProcess, role: string): Promise<string> =>
      node
        .execUntil({ timeout: TIMEOUT_MS }, this.replyProgram, role, `${size}`, `${count}`)
        .catch((error: Error) => reasonOf(error, node));
    const [output] = await Promise.all([run(this.first, 'request'), run(this.ring.daemons[1]!, 'reply')]);
    return [latencies(JSON.parse(output) as Printed), 2 * count];
  }

  /** Sends as many pings as fit into the flood's duration, estimated from a few unmeasured ones. */
  private async loadedPing(
    size: number,
    floodSize: number,
    seconds: number,
    share = LOADED_SHARE,
  ): Promise<[Values, delivered: number]> {
    let flooding = true;
    const flood = this.run(this.ring.daemons[1]!, 'flood', floodSize, seconds).finally(() => (flooding = false));
    // The flood may fail while the pings are awaited; it is awaited afterwards.
    flood.catch(() => undefined);
    const from = performance.now();
    await delay(FLOODING_MS);
    const probe = await this.run(this.first, 'ping', size, LOADED_PROBE);
    const left = from + seconds * 1000 - performance.now();
    const fitting = (share * left * 1000) / probe['us_p90']!;
    const count = Math.min(MAX_LOADED_PINGS, Math.max(LOADED_PROBE, Math.floor(fitting)));
    const pinged = await this.run(this.first, 'ping', size, count);
    const isCovered = flooding;
    const flooded = await flood;
    const delivered = flooded['delivered']! + count + LOADED_PROBE;
    const values = { ...latencies(pinged), floodMessagesPerSecond: flooded['msgs_per_s']! };
    if (isCovered) return [values, delivered];
    if (count === LOADED_PROBE || share < LOADED_SHARE / 8)
      throw new Error(`${count} pings took longer than the flood beside them`);
    // A few very slow pings can take longer than all others, which the estimate does not foresee.
    const [again, more] = await this.loadedPing(size, floodSize, seconds, share / 4);
    return [again, delivered + more];
  }

  private async idle(seconds: number): Promise<Values> {
    await delay(SETTLING_MS);
    const before = this.ring.usages();
    const from = performance.now();
    await delay(seconds * 1000);
    const passed = (performance.now() - from) / 1000;
    const after = this.ring.usages();
    const most = (of: (node: number) => number): number => Math.max(...after.map((_usage, node) => of(node)));
    return {
      cpuPercent: most((node) => (100 * (after[node]!.cpuSeconds - before[node]!.cpuSeconds)) / passed),
      wakeupsPerSecond: most((node) => (after[node]!.wakeups - before[node]!.wakeups) / passed),
      residentMegabytes: most((node) => after[node]!.residentBytes) / 1e6,
      proportionalMegabytes: this.ring.proportionalMegabytes,
    };
  }

  /** Returns a workload's results with its cost to the daemons. */
  private async counted(work: () => Promise<[Values, delivered: number]>): Promise<Values> {
    this.ring.forgetPeaks();
    const before = await this.ring.counters();
    const [values, delivered] = await work();
    const peakMegabytes = this.ring.peakMegabytes;
    const after = await this.ring.counters();
    return {
      ...values,
      cpuMicroseconds: (1e6 * (after.cpuSeconds - before.cpuSeconds)) / delivered,
      peakMegabytes,
      retransmitted: after.retransmitted - before.retransmitted,
      dropped: after.dropped - before.dropped,
    };
  }
}

function latencies(printed: Printed): Values {
  return {
    microsecondsP50: printed['us_p50']!,
    microsecondsP99: printed['us_p99']!,
    microsecondsMost: printed['us_max']!,
  };
}

/** Reports why cpg-bench failed: its own error count, or how it exited, and what its daemon logged last. */
function reasonOf(error: Error & { stdout?: string; stderr?: string; killed?: boolean }, node: DaemonProcess): never {
  const said = `${error.stdout ?? ''} ${error.stderr ?? ''}`.trim();
  throw new Error(
    `cpg-bench ${error.killed === true ? 'timed out' : 'failed'}: ${said || error.message}\n${node.tail}`,
  );
}
