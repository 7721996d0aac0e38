import type { ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { endOf } from '../../core/platform/child-end.js';
import type { Pace, Timing } from '../rates/paces.js';
import { median } from '../ring/result.js';
import type { DaemonRing } from './daemon-ring.js';
import type { Values } from './figures.js';
import { lineClient, type LineClient } from './line-client.js';
import type { Work } from './plan.js';
import type { Worker } from './worker.js';

const CLIENT = fileURLToPath(new URL('../rates/client.js', import.meta.url));
/** Beyond the duration of a workload. */
const TIMEOUT_SECONDS = 60;
/** The warm-ups of a call and of each of its loads, in durations of a workload. */
const CALL_WARM_UP = 4;
const LOAD_WARM_UP = 0.5;

/** Measures the loads between an idle ring and a flood, with a Node.js client on each node. */
export class RatesWorker implements Worker {
  private readonly children: ChildProcess[];
  private readonly clients: LineClient<Timing>[];
  private readonly warm = new Set<Pace['call']>();

  constructor(
    private readonly ring: DaemonRing,
    fileOfBuild = CLIENT,
  ) {
    this.children = ring.daemons.map((daemon, at) => daemon.spawn(process.execPath, CLIENT, `${at + 1}`, fileOfBuild));
    this.clients = this.children.map((child, at) => lineClient(child, at + 1));
  }

  async measure(work: Work): Promise<Values> {
    if (work.kind !== 'pace') throw new Error(`a ${work.kind} is not a workload with a pace`);
    const { call, seconds } = work;
    if (!this.warm.has(call)) {
      // Light and heavy loads run different code.
      await this.run({ call, senders: 'one', inFlight: 1, seconds: CALL_WARM_UP * seconds });
      await this.run({ call, senders: 'all', inFlight: 8, seconds: CALL_WARM_UP * seconds });
      this.warm.add(call);
    }
    await this.run({ ...work, seconds: LOAD_WARM_UP * seconds });
    const before = this.ring.cpuSeconds;
    const timings = await this.run(work);
    return {
      callsPerSecond: timings.reduce((sum, one) => sum + one.count / one.seconds, 0),
      microsecondsP50: median(timings.map((one) => one.microsecondsP50)),
      cpuMicroseconds: (1e6 * (this.ring.cpuSeconds - before)) / timings.reduce((sum, one) => sum + one.count, 0),
    };
  }

  async close(): Promise<void> {
    for (const child of this.children) child.kill('SIGKILL');
    await Promise.all([...this.children.map((child) => endOf(child)), this.ring.close()]);
  }

  /** A lone sender is not on the ring's representative. */
  private run(pace: Pace): Promise<Timing[]> {
    const senders = pace.senders === 'all' ? this.clients : this.clients.slice(1, 2);
    return Promise.all(senders.map((client) => client(JSON.stringify(pace), TIMEOUT_SECONDS + pace.seconds)));
  }
}
