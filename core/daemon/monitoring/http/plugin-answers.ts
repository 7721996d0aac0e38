import type { Logger } from '../../../base/logger.js';
import { plainJson } from '../../../base/plain-json.js';
import { printable } from '../../../base/printable.js';
import type { HostedService } from '../../../host/hosted-service.js';
import type { ChoraleNode } from '../../node/node.js';
import { nodeClock } from '../../../platform/node-clock.js';
import { NodeEntropy } from '../../../platform/node-entropy.js';
import type { ServiceConnection } from '../../../client/protocol/service-connection.js';
import { DURABLE_METRICS, durableStatusOf } from '../overview/durable-views.js';
import { MEMORY_DIVERGED, copiesOf } from '../overview/memory-views.js';
import { synchronous } from '../../../base/synchronous.js';
import { guarded } from '../overview/plugin-views.js';
import type { Sample } from './metrics/exposition.js';
import type { Operation, PluginRoutes, SampledMetric } from './queries.js';

/** Per metric. The HTTP thread has a small heap. */
const MAX_SAMPLES = 10_000;
const LABEL_NAME = /^(?!__)[a-zA-Z_]\w*$/;

export function pluginRoutes(services: readonly HostedService[]): PluginRoutes[] {
  return services.map(({ name, plugin: { monitoring } }) => ({
    service: name,
    page: monitoring?.page?.href,
    hasOperations: monitoring?.operations !== undefined,
  }));
}

/** A metric with an invalid sample is left out: one bad line would make Prometheus drop the whole scrape. */
export function pluginMetrics(services: readonly HostedService[]): SampledMetric[] {
  return services
    .filter(({ running, lacksState }) => running && !lacksState)
    .flatMap((service) =>
      (service.plugin.monitoring?.metrics ?? []).map((metric) => ({
        name: `chorale_${service.name.replaceAll('-', '_')}_${metric.name}`,
        type: metric.type,
        help: metric.help,
        samples: guarded(service, `metric ${metric.name}`, () => checked(metric.samples(service.engine))) ?? [],
      })),
    );
}

export function durableMetrics(services: readonly HostedService[]): SampledMetric[] {
  const statuses = services.flatMap((service) => {
    const status = durableStatusOf(service);
    return status === undefined ? [] : [{ labels: { service: service.name }, status }];
  });
  return DURABLE_METRICS.map(({ of, ...metric }) => ({
    ...metric,
    samples: statuses.map(({ labels, status }) => [labels, of(status)]),
  }));
}

export function memoryMetrics(services: readonly HostedService[]): SampledMetric[] {
  const samples = services.flatMap((service): Sample[] => {
    const copies = copiesOf(service);
    return copies === undefined ? [] : [[{ service: service.name }, Number(copies.hasDiverged)]];
  });
  return [{ ...MEMORY_DIVERGED, samples }];
}

function checked(samples: readonly Sample[]): Sample[] {
  if (synchronous(samples).length > MAX_SAMPLES) throw new Error(`it has more than ${MAX_SAMPLES} samples`);
  return Array.from(samples, (sample) => {
    const [labels, value] = typeof sample === 'number' ? [{}, sample] : sample;
    if (typeof value !== 'number') throw new Error('a sample is not a number');
    const wrong = Object.keys(labels).find((label) => !LABEL_NAME.test(label));
    if (wrong !== undefined) throw new Error(`"${wrong}" is not a valid label name`);
    return [Object.fromEntries(Object.entries(labels).map(([label, text]) => [label, String(text)])), value];
  });
}

/** By service: the state of each plugin that has a section on the page, as data that can be passed to the HTTP thread. */
export function pageStates(services: readonly HostedService[], limit: number): [string, unknown][] {
  return services
    .filter(({ plugin, lacksState }) => plugin.monitoring?.page !== undefined && !lacksState)
    .map((service) => [
      service.name,
      guarded(service, 'dump', () => JSON.parse(plainJson(synchronous(service.engine.dump?.(limit)) ?? {})) as unknown),
    ]);
}

/** Starts an operation of a plugin. Rejects with the plugin's reason if it refuses. */
export async function operate(node: ChoraleNode, { service, request, from }: Operation, log: Logger): Promise<null> {
  const { operation, name } = request;
  const operations = node.host.service(service)?.plugin.monitoring?.operations ?? {};
  if (!Object.hasOwn(operations, operation)) {
    throw new Error(`"${operation}" is not an operation: give ${Object.keys(operations).join(', ')}`);
  }
  const credentials = { pid: process.pid, uid: process.getuid!(), gid: process.getgid!() };
  const connections: ServiceConnection[] = [];
  const connect = async (to: string): Promise<ServiceConnection> => {
    const connection = await node.connect(to, credentials);
    connections.push(connection);
    return connection;
  };
  try {
    const context = { connect, clock: nodeClock, entropy: new NodeEntropy() };
    await node.host.service(service)!.watched(`operation ${operation}`, () => operations[operation]!(request, context));
  } finally {
    for (const connection of connections) connection.close();
  }
  log.log('notice', `${service.toUpperCase()}: ${operation} of ${printable(name)} was requested over HTTP by ${from}`);
  return null;
}
