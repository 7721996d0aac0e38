import type { Metric } from './exposition.js';

/** The standard process metrics of Prometheus clients. */
export const PROCESS_METRICS: readonly Metric<unknown>[] = [
  {
    name: 'process_cpu_seconds_total',
    type: 'counter',
    help: 'User and system CPU time of the daemon',
    samples: () => {
      const { user, system } = process.cpuUsage();
      return [(user + system) / 1_000_000];
    },
  },
  {
    name: 'process_resident_memory_bytes',
    type: 'gauge',
    help: 'Resident memory of the daemon',
    samples: () => [process.memoryUsage.rss()],
  },
];
