import {
  moduleFile,
  withWarnings,
  type HttpOperation,
  type OperationContext,
  type PluginMetric,
  type PluginMonitoring,
} from 'chorale/sdk/engine';
import { B_01_01, SaError } from 'chorale/sdk/library';
import { AmfLibrary } from './client.js';
import type { AmfEngine } from './engine.js';
import type { ApplicationHealth } from './health.js';
import { AdminOperation } from './states.js';
import { conditionsOf } from './warnings.js';

const RETRY_MS = 100;
/** With the wait for the disks, this stays below the HTTP server's limit for an operation. */
const PATIENCE_MS = 10_000;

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

/** AMF answers ERR_TRY_AGAIN while an SG is busy, as with the probes after a load. Like the commands, the operation waits for that. */
function administer(operation: AdminOperation): HttpOperation {
  return async ({ name }, context) => {
    const { clock } = context;
    for (
      const deadline = clock.now() + PATIENCE_MS;
      ;
      await new Promise<void>((go) => clock.timer(go).start(RETRY_MS))
    ) {
      try {
        return await administerOnce(operation, name, context);
      } catch (error) {
        const isTemporary = error instanceof SaError && error.spec === 'SA_AIS_ERR_TRY_AGAIN';
        if (!isTemporary || clock.now() > deadline) throw error;
      }
    }
  };
}

async function administerOnce(operation: AdminOperation, name: string, context: OperationContext): Promise<void> {
  const amf = await new AmfLibrary(context).initialize({}, B_01_01);
  try {
    await amf.administer(operation, name);
  } finally {
    await amf.finalize();
  }
}
