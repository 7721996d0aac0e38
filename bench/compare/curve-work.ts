import { setTimeout as delay } from 'node:timers/promises';
import type { DaemonRing } from './daemon-ring.js';
import type { Values } from './figures.js';
import { CURVE, type Work } from './plan.js';
import type { Worker } from './worker.js';

/** Beyond the duration of a workload. */
const TIMEOUT_SECONDS = 60;

/** Measures the latency between nodes at an offered load, with a libcpg sender on each node. */
export class CurveWorker implements Worker {
  private groups = 0;

  constructor(
    private readonly program: string,
    private readonly ring: DaemonRing,
  ) {}

  async warmUp(): Promise<void> {
    // Corosync has no compiler.
    if (this.ring.daemons[0]!.system === 'corosync') return;
    for (const { rate, seconds } of CURVE.warmUps) await this.offer(rate, seconds);
  }

  async measure(work: Work): Promise<Values> {
    if (work.kind !== 'offered') throw new Error(`a ${work.kind} is not an offered load`);
    if (this.groups === 0) await delay(1000 * CURVE.settleSeconds);
    return this.offer(work.rate, work.seconds);
  }

  close(): Promise<void> {
    return this.ring.close();
  }

  private async offer(rate: number, seconds: number): Promise<Values> {
    const { daemons, cpuSeconds } = this.ring;
    const nodes = daemons.length;
    const words = [`curve${++this.groups}`, nodes, CURVE.size, rate / nodes, seconds].map(String);
    const timeout = 1000 * Math.ceil(TIMEOUT_SECONDS + seconds);
    const printed = await Promise.all(daemons.map((daemon) => daemon.execUntil({ timeout }, this.program, ...words)));
    const members = printed.map((text) => JSON.parse(text) as { perSecond: number; quantiles: number[] });
    const times = members.flatMap(({ quantiles }) => quantiles).sort((a, b) => a - b);
    const messagesPerSecond = members.reduce((sum, { perSecond }) => sum + perSecond, 0) / (nodes - 1);
    return {
      microsecondsP50: times[Math.floor(0.5 * times.length)]!,
      microsecondsP99: times[Math.floor(0.99 * times.length)]!,
      messagesPerSecond,
      cpuMicroseconds: (1e6 * (this.ring.cpuSeconds - cpuSeconds)) / (messagesPerSecond * seconds),
    };
  }
}
