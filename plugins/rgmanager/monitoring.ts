import {
  moduleFile,
  type PluginEvent,
  type PluginMetric,
  type PluginMonitoring,
  type ServiceEngine,
} from 'chorale/sdk/engine';
import { nodeNameOf, placeText, stateText } from './service-text.js';
import {
  STATE_NUMBERS,
  type Manager,
  type ManagerEvent,
  type ManagerStatus,
  type ServiceState,
  type ServiceStatus,
} from './types.js';

/** With more services, `chorale status` counts them and names only those that do not run. */
const MAX_FIELDS = 12;
/** `chorale notify` takes no more. */
const MAX_EVENTS = 100;
/** The states that last, and so are worth a notification. */
const NOTIFIED: readonly ServiceState[] = ['started', 'stopped', 'recovering', 'disabled', 'failed'];

const STATES = Object.keys(STATE_NUMBERS) as ServiceState[];

function gauge(name: string, help: string, samples: PluginMetric<Manager & ServiceEngine>['samples']) {
  return { name, type: 'gauge', help, samples } as const;
}

const perService = (name: string, help: string, value: (service: ServiceStatus) => number) =>
  gauge(name, help, ({ status }) => status.services.map((one) => [{ service: one.name }, value(one)]));

export const monitoring: PluginMonitoring<Manager & ServiceEngine> = {
  status: ({ status, history }) => ({
    fields: fieldsOf(status),
    conditions: status.conditions ?? [],
    warnings: status.warnings,
    workloads: status.services.map((one) => ({
      name: one.name,
      state: placeText(one, status),
      ...(one.outage && { outage: one.outage }),
      summarize: () => ({
        state: one.programState === 'process ended' ? 'degraded' : one.state,
        nodes: one.owner === undefined ? [] : [nodeNameOf(status, one.owner)],
        ...(one.lastTransitionMs > 0 && { sinceMs: one.lastTransitionMs }),
        reason: one.outage?.cause ?? one.reason,
      }),
    })),
    events: history.flatMap((event) => notificationOf(event, status)).slice(-MAX_EVENTS),
  }),
  metrics: [
    gauge('services', 'Services in each state', ({ status }) =>
      STATES.map((state) => [{ state }, countOf(status, state)]),
    ),
    gauge('service_state', "1, with the service's state and its owner, if any", ({ status }) =>
      status.services.map(({ name, state, owner }) => [
        { service: name, state, owner: owner === undefined ? '' : nodeNameOf(status, owner) },
        1,
      ]),
    ),
    perService('service_up', '1 while the service runs', ({ state, programState }) =>
      Number((state === 'started' || state === 'migrating') && programState !== 'process ended'),
    ),
    perService('service_frozen', '1 while the service is frozen', ({ frozen }) => Number(frozen)),
    perService('service_partial', '1 while a non-critical part of the service is stopped', ({ partial }) =>
      Number(partial),
    ),
    perService('service_restarts', "Recoveries since the service's last ordinary start", ({ restarts }) => restarts),
    perService(
      'service_last_transition_timestamp_seconds',
      "The time of the service's last change of state",
      ({ lastTransitionMs }) => lastTransitionMs / 1000,
    ),
    gauge('locked', '1 while no service may start', ({ status }) => [Number(status.locked)]),
  ],
  page: moduleFile('./page.js', import.meta.url),
};

function countOf({ services }: ManagerStatus, state: ServiceState): number {
  return services.filter((service) => service.state === state).length;
}

function fieldsOf(status: ManagerStatus): Record<string, string> {
  const { services } = status;
  const fields = (some: readonly ServiceStatus[]) => some.map((one) => [one.name, placeText(one, status)] as const);
  if (services.length <= MAX_FIELDS) return Object.fromEntries(fields(services));
  const counts = STATES.filter((state) => countOf(status, state) > 0).map(
    (state) => `${countOf(status, state)} ${state}`,
  );
  const unusual = services.filter((one) => stateText(one) !== 'started');
  return Object.fromEntries([['services', counts.join(', ')], ...fields(unusual.slice(0, MAX_FIELDS))]);
}

function notificationOf({ service, timeMs }: ManagerEvent, status: ManagerStatus): PluginEvent[] {
  if (service === undefined || !NOTIFIED.includes(service.state)) return [];
  const { name, state, owner, frozen, partial, reason } = service;
  const text = owner === undefined ? reason : `on ${nodeNameOf(status, owner)}, because ${reason}`;
  const id = `${name} ${state} ${owner} ${frozen} ${partial} ${timeMs}`;
  return [{ id, state, timeMs, subject: name, text, ...(owner !== undefined && { nodeId: owner }) }];
}
