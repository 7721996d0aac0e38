import { readFileSync } from 'node:fs';
import type { Wait } from './history.js';
import { now } from './writing.js';

const SAMPLE_EVERY_MS = 100;

/** Empty if the process has ended. */
function readProc(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/** A process and its descendants. Each is yielded before its children are read, so that a stopped parent adds none. */
export function* processTree(pid: number): Generator<number> {
  yield pid;
  for (const child of readProc(pid, 'children').split(' ')) if (child !== '') yield* processTree(Number(child));
}

export function signalIfAlive(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/**
 * Records when each node's processes were runnable and had no CPU, by the kernel's scheduler statistics. The manual's time limits
 * hold for nodes that get CPU time, so the checks do not count these waits, and an overloaded machine raises no false alarm.
 */
export class CpuWaits {
  readonly waits: Wait[] = [];
  private readonly timer = setInterval(() => this.sample(), SAMPLE_EVERY_MS);
  private totals = new Map<number, number>();
  private sampledAt = now();

  /** @param roots the processes of each node, without their descendants */
  constructor(private readonly roots: () => ReadonlyMap<number, readonly number[]>) {}

  close(): void {
    clearInterval(this.timer);
  }

  private sample(): void {
    const to = now();
    // If this timer is late, the whole machine may have been paused, which no statistic shows.
    const lateMs = to - this.sampledAt - SAMPLE_EVERY_MS;
    const totals = new Map<number, number>();
    for (const [node, roots] of this.roots()) {
      let waitedMs = 0;
      for (const pid of roots.flatMap((root) => [...processTree(root)])) {
        const totalMs = Number(readProc(pid, 'schedstat').split(' ')[1] ?? 0) / 1e6;
        waitedMs += Math.max(0, totalMs - (this.totals.get(pid) ?? 0));
        totals.set(pid, totalMs);
      }
      const ms = Math.max(waitedMs, lateMs);
      if (ms >= 1) this.waits.push({ node, from: to - ms, to });
    }
    this.totals = totals;
    this.sampledAt = to;
  }
}
