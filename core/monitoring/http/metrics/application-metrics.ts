import type { ApplicationView } from '../../../protocol/control.proto.js';
import type { NodePicture } from '../questions.js';
import type { Metric } from './exposition.js';

function metric(
  type: 'counter' | 'gauge',
  name: string,
  help: string,
  of: (application: ApplicationView) => number,
): Metric<NodePicture> {
  const samples: Metric<NodePicture>['samples'] = ({ overview }) =>
    overview.amf?.applications.map((one) => [{ application: one.name }, of(one)]) ?? [];
  return { name: `chorale_amf_${name}`, type, help, samples };
}

/** One series for each application of AMF. */
export const APPLICATION_METRICS: readonly Metric<NodePicture>[] = [
  metric('gauge', 'instances', 'Service instances of an application', (it) => it.instances),
  metric('gauge', 'instances_assigned', 'Service instances that have an active unit', (it) => it.assignedInstances),
  metric(
    'counter',
    'component_failures_total',
    'Component errors that caused a restart or failover',
    (it) => it.failures,
  ),
  metric('gauge', 'components_crash_looping', 'Components in a crash loop', (it) => it.crashLooping.length),
  metric('gauge', 'components_failed', 'Components that could not be started or stopped', (it) => it.failed.length),
];
