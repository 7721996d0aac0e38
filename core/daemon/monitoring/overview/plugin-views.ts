import { bySeverity, checkCondition, type Condition } from '../../../base/conditions.js';
import { messageOf } from '../../../base/errors.js';
import { printable } from '../../../base/printable.js';
import { isThirdPartyId } from '../../../base/service-table.js';
import { synchronous } from '../../../base/synchronous.js';
import type { HostedService } from '../../../host/hosted-service.js';
import { conditionFields } from '../../../client/protocol/condition-views.js';
import type { PluginView } from '../../../client/protocol/control.proto.js';
import { NODE } from '../../../client/protocol/node-conditions.js';
import { DEFINITION } from '../../../client/protocol/sessions.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import type { ReplicatedEngine } from '../../../replication/replicated-engine.js';
import { durableSection } from './durable-views.js';
import { copiesOf } from './memory-views.js';
import { outageConditions, workloadViews } from './workload-views.js';

/** Limits of one plugin's section, so that the overview fits into a response whatever a hook returns. */
const MAX_LINES = 50;
const MAX_LINE_LENGTH = 1000;
const MAX_EVENTS = 100;

/** By service and hook: the error of its last call. */
const failures = new WeakMap<HostedService, Map<string, string>>();

/** Runs a monitoring hook. If it throws, the result is undefined, and the status has a warning until the hook succeeds. */
export function guarded<T>(service: HostedService, hook: string, call: () => T): T | undefined {
  try {
    const result = service.watched(hook, call);
    failures.get(service)?.delete(hook);
    return result;
  } catch (error) {
    failures.set(service, (failures.get(service) ?? new Map<string, string>()).set(hook, messageOf(error)));
    return undefined;
  }
}

/** The status sections and commands of the plugins that have any. */
export function pluginViews(services: readonly HostedService[]): PluginView[] {
  return services
    .map(viewOf)
    .filter(
      (view) =>
        view.fields.length + view.warnings.length + view.commands.length > 0 ||
        view.notifications ||
        view.workloads ||
        view.isDefined,
    );
}

/** The warnings of `requireQuorum`. The bundled plugins report them through their hooks, for which a user's has no API. */
function quorumConditionsOf({ id, running, engine }: HostedService): readonly Condition[] {
  // A user's plugin has no token, and may extend the class of another copy of the SDK.
  const replica: ServiceEngine & Partial<Pick<ReplicatedEngine<unknown>, 'quorumConditions'>> = engine;
  return (running && isThirdPartyId(id) && replica.quorumConditions) || [];
}

function viewOf(service: HostedService): PluginView {
  const { monitoring, commands = {} } = service.plugin;
  const section = guarded(service, 'status', () => {
    const {
      fields = {},
      conditions = [],
      warnings = [],
      events,
      workloads,
    } = (service.running && !service.isReplaying && synchronous(monitoring?.status?.(service.engine))) || {};
    const durable = durableSection(service);
    const ofCode = service.running ? (service.code?.conditions ?? []) : [];
    const all = Object.entries({ ...durable.fields, ...fields });
    if (all.length > MAX_LINES) all.splice(MAX_LINES, Infinity, ['...', `${all.length - MAX_LINES} more`]);
    return {
      workloads: workloads && workloadViews(workloads, line),
      fields: all.map(([name, value]) => ({ name: line(name), value: line(value) })),
      outages: outageConditions(workloads ?? []).map(shown),
      conditions: bySeverity([
        ...ofCode,
        // A durable service that stands by gives the same reason.
        ...(durable.conditions ?? []).filter(({ text }) => !ofCode.some((one) => text.endsWith(one.text))),
        ...(copiesOf(service)?.conditions ?? []),
        ...quorumConditionsOf(service),
        ...reported(conditions, warnings),
      ])
        .slice(0, MAX_LINES)
        .map(shown),
      events: events?.slice(-MAX_EVENTS).map(({ id, state, nodeId = 0, subject, text, endState = '', timeMs = 0 }) => ({
        id: line(id),
        state: line(state),
        nodeId: nodeId >>> 0,
        subject: line(subject),
        text: line(text),
        endState: line(endState),
        timeMs: Number(timeMs),
      })),
    };
  });
  const failed = [...(failures.get(service) ?? [])].map(([hook, error]) =>
    NODE.raise('monitoring-hook-failed', { service: service.name, hook, error }),
  );
  const conflicts = service.running ? service.nameConflicts : [];
  return {
    service: service.name,
    fields: section?.fields ?? [],
    ...conditionFields([
      ...(section?.outages ?? []),
      ...conflicts.map(shown),
      ...(section?.conditions ?? []),
      ...failed.map(shown),
    ]),
    commands: Object.entries(commands).map(([name, url]) => ({ name, value: String(url) })),
    ...(DEFINITION in service.plugin && { isDefined: true }),
    ...(section?.events && { notifications: { events: section.events } }),
    ...(section?.workloads && { workloads: section.workloads }),
  };
}

/** A plain text gets the general code, unless it repeats a condition. */
function reported(conditions: readonly Condition[], warnings: readonly string[]): Condition[] {
  for (const condition of conditions) checkCondition(condition);
  const texts = new Set(conditions.map(({ text }) => text));
  const plain = [...warnings].filter((text) => !texts.has(text)).slice(0, MAX_LINES);
  return [...conditions, ...plain.map((text) => NODE.raise('plugin-warning', { text }))];
}

function shown({ code, severity, text, remedy, follows }: Condition): Condition {
  return {
    code,
    severity,
    text: line(text),
    ...(remedy !== undefined && { remedy: line(remedy) }),
    ...(follows && { follows: String(follows).slice(0, MAX_LINE_LENGTH) }),
  };
}

function line(text: unknown): string {
  return printable(String(text).slice(0, MAX_LINE_LENGTH));
}
