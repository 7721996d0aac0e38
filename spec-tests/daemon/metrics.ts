import { EXPORTER_METRICS } from '../../core/monitoring/http/metrics/exporter-metrics.js';
import { NODE_METRICS } from '../../core/monitoring/http/metrics/node-metrics.js';
import { PROCESS_METRICS } from '../../core/monitoring/http/metrics/process-metrics.js';
import { DURABLE_METRICS } from '../../core/monitoring/overview/durable-views.js';
import { monitoring } from '../../plugins/amf/monitoring.js';

const AMF_METRICS = monitoring.metrics!.map((one) => ({ ...one, name: `chorale_amf_${one.name}`, samples: () => [] }));

export const ALL_METRICS = [
  ...NODE_METRICS,
  ...DURABLE_METRICS.map((one) => ({ ...one, samples: () => [] })),
  ...AMF_METRICS,
  ...EXPORTER_METRICS,
  ...PROCESS_METRICS,
];

/** The table of docs/reference/metrics.md. */
export function metricsTable(): string {
  const rows = ALL_METRICS.map(({ name, type, help }) => `| \`${name}\` | ${type} | ${help} |`);
  return ['| name | type | description |', '| --- | --- | --- |', ...rows].join('\n');
}
