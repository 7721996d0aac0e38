/** Preloaded into a daemon. When its parent asks, it waits until the daemon is quiet, and reports the longest turn since the last time. */
import { openSync, readSync } from 'node:fs';
import { PerformanceObserver, performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { isMainThread } from 'node:worker_threads';
import { startProfile } from './profile.js';

const QUIET_MS = 300;
const QUIET_UTILIZATION = 0.5;

interface Interval {
  readonly from: number;
  readonly to: number;
}

export interface LongestTurn {
  readonly ms: number;
  readonly stacks: readonly string[];
}

async function watch(): Promise<void> {
  const stacksOf = process.env['CHORALE_TURNS_PROFILE'] === undefined ? undefined : await startProfile();
  const file = openSync('/proc/thread-self/schedstat', 'r');
  const text = Buffer.alloc(64);
  const schedulerMs = (): number[] => {
    // Otherwise the kernel updates the figure only at its next tick.
    process.cpuUsage();
    return text
      .toString('latin1', 0, readSync(file, text, 0, text.length, 0))
      .split(' ', 2)
      .map((ns) => Number(ns) / 1e6);
  };
  const cpuMs = (): number => schedulerMs()[0]!;
  /** Running or runnable. The event loop's own figure stays high for seconds after the last message. */
  const busyMs = (): number => schedulerMs().reduce((a, b) => a + b);
  const turns: (Interval & { readonly ms: number })[] = [];
  const collections: Interval[] = [];
  new PerformanceObserver((list) => {
    for (const { startTime, duration } of list.getEntries())
      collections.push({ from: startTime, to: startTime + duration });
  }).observe({ entryTypes: ['gc'] });

  // A timer runs once in every turn that is longer than its interval.
  let [before, from] = [cpuMs(), performance.now()];
  setInterval(() => {
    const [used, to] = [cpuMs(), performance.now()];
    if (used - before > 1) turns.push({ from, to, ms: used - before });
    [before, from] = [used, to];
  }, 2);

  /** Collections are known only in elapsed time, which includes that of other processes. */
  const collectingShare = ({ from, to }: Interval): number =>
    collections.reduce((sum, one) => sum + Math.max(0, Math.min(to, one.to) - Math.max(from, one.from)), 0) /
    (to - from);

  const report = async (): Promise<void> => {
    for (let utilization = 1; utilization > QUIET_UTILIZATION;) {
      const [busy, start] = [busyMs(), performance.now()] as const;
      await delay(QUIET_MS);
      utilization = (busyMs() - busy) / (performance.now() - start);
    }
    let longest = { from: 0, to: 0, ms: 1 };
    for (const turn of turns) {
      const ms = turn.ms > longest.ms ? turn.ms * (1 - collectingShare(turn)) : 0;
      if (ms > longest.ms) longest = { ...turn, ms };
    }
    const stacks = (await stacksOf?.(longest.from, longest.to)) ?? [];
    turns.length = collections.length = 0;
    process.send!({ ms: longest.ms, stacks } satisfies LongestTurn);
    before = cpuMs();
  };
  process.on('message', (message) => {
    if (message === 'report') return void report();
    // The start of the process holds up no ring.
    turns.length = 0;
    before = cpuMs();
  });
  process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
}

// The daemon's threads and child processes inherit its options.
if (isMainThread && process.argv[1]?.endsWith('choraled.js')) await watch();
