import {
  moduleFile,
  withWarnings,
  type HttpOperation,
  type PluginMetric,
  type PluginMonitoring,
} from 'chorale/sdk/engine';
import { B_01_01 } from 'chorale/sdk/library';
import { AmfLibrary } from './client.js';
import type { AmfEngine } from './engine.js';
import type { ApplicationHealth } from './health.js';
import { AdminOperation } from './states.js';
import { conditionsOf } from './warnings.js';

/** AMF's part of the status, the metrics and the web page. */
export const monitoring: PluginMonitoring<AmfEngine> = {
  status(engine) {
    const applications = engine.health();
    const fields = applications.map((one) => [one.name, `${one.assignedInstances}/${one.instances} SIs assigned`]);
    return {
      fields: Object.fromEntries(fields),
      ...withWarnings(conditionsOf(applications, engine)),
      workloads: engine.workloads,
    };
  },
  metrics: [
    metric('gauge', 'instances', 'Service instances of an application', (it) => it.instances),
    metric('gauge', 'instances_assigned', 'Service instances that have an active SU', (it) => it.assignedInstances),
    metric(
      'counter',
      'component_failures_total',
      'Component errors that caused a restart or failover',
      (it) => it.failures,
    ),
    metric('gauge', 'components_crash_looping', 'Components in a crash loop', (it) => it.crashLooping.length),
    metric(
      'gauge',
      'components_failed',
      'Components that could not be started or stopped, and need a repair',
      (it) => it.failed.length,
    ),
  ],
  operations: Object.fromEntries(Object.entries(AdminOperation).map(([name, code]) => [name, administer(code)])),
  page: moduleFile('./page.js', import.meta.url),
};

/** A metric with one series for each application. */
function metric(
  type: PluginMetric['type'],
  name: string,
  help: string,
  valueOf: (application: ApplicationHealth) => number,
): PluginMetric<AmfEngine> {
  return {
    name,
    type,
    help,
    samples: (engine) => engine.health().map((it) => [{ application: it.name }, valueOf(it)]),
  };
}

function administer(operation: AdminOperation): HttpOperation {
  return async ({ name }, context) => {
    const amf = await new AmfLibrary(context).initialize({}, B_01_01);
    try {
      await amf.administer(operation, name);
    } finally {
      await amf.finalize();
    }
  };
}
