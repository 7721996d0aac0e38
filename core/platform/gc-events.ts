import { PerformanceObserver } from 'node:perf_hooks';

/** Reports this thread's garbage collections in a later turn, each as one of the `NODE_PERFORMANCE_GC_` constants. */
export function onCollections(listener: (kinds: readonly number[]) => void): void {
  new PerformanceObserver((list) =>
    listener(list.getEntries().map((entry) => (entry as unknown as { detail: { kind: number } }).detail.kind)),
  ).observe({ type: 'gc' });
}
