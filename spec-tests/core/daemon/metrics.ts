import { EXPORTER_METRICS } from '../../../core/daemon/monitoring/http/metrics/exporter-metrics.js';
import { NODE_METRICS } from '../../../core/daemon/monitoring/http/metrics/node-metrics.js';
import { PROCESS_METRICS } from '../../../core/daemon/monitoring/http/metrics/process-metrics.js';
import { REQUEST_METRICS } from '../../../core/daemon/monitoring/http/metrics/request-metrics.js';
import { DURABLE_METRICS } from '../../../core/daemon/monitoring/overview/durable-views.js';
import { MEMORY_DIVERGED } from '../../../core/daemon/monitoring/overview/memory-views.js';
import type { PluginMetric } from '../../../core/host/contract/plugin-monitoring.js';
import { BUDGET_METRICS } from '../../../core/features/coordination/budget/monitoring.js';
import { TIMER_METRICS } from '../../../core/features/coordination/defined/timer-metrics.js';
import { USAGE_METRICS } from '../../../core/features/coordination/defined/usage.js';
import { jobsMetric } from '../../../core/features/coordination/engine/queues/monitoring.js';
import { RINGS_METRICS } from '../../../core/features/rings/daemon/metrics.js';
import { monitoring as maintenance } from '../../../core/services/maintenance/monitoring.js';
import { monitoring as amf } from '../../../plugins/amf/monitoring.js';
import { monitoring as cman } from '../../../plugins/cman/qdisk/monitoring.js';
import { monitoring as fence } from '../../../plugins/fence/monitoring.js';
import { monitoring as rgmanager } from '../../../plugins/rgmanager/monitoring.js';

const ofService = (service: string, metrics: readonly PluginMetric<never>[]) =>
  metrics.map((one) => ({ ...one, name: `chorale_${service}_${one.name}`, samples: () => [] }));

export const ALL_METRICS = [
  ...NODE_METRICS,
  ...RINGS_METRICS,
  ...[...DURABLE_METRICS, MEMORY_DIVERGED].map((one) => ({ ...one, samples: () => [] })),
  ...ofService('coordination', [jobsMetric, ...BUDGET_METRICS]),
  ...ofService('myservice', [...USAGE_METRICS, ...TIMER_METRICS, ...BUDGET_METRICS]),
  ...ofService('maintenance', maintenance.metrics!),
  ...ofService('cman', cman.metrics!),
  ...ofService('fence', fence.metrics!),
  ...ofService('amf', amf.metrics!),
  ...ofService('rgmanager', rgmanager.metrics!),
  ...EXPORTER_METRICS,
  ...PROCESS_METRICS,
  ...REQUEST_METRICS.map((one) => ({ ...one, samples: () => [] })),
];

/** The table of docs/reference/metrics.md. */
export function metricsTable(): string {
  const rows = ALL_METRICS.map(({ name, help }) => `| \`${name}\` | ${help} |`);
  return ['| name | description |', '| --- | --- |', ...rows].join('\n');
}
