import { sizeText } from '../../../base/ais-limits.js';
import type { Condition } from '../../../base/conditions.js';
import { nodeList } from '../../../base/node-list.js';
import type { PluginMetric } from '../../../host/contract/plugin-monitoring.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import { REPLICATION } from '../../../replication/conditions.js';
import type { AgreedBudget } from './agreed-budget.js';
import { NEARLY_FULL, fullnessOf, usedBytes, type Usage } from './budget.js';

export interface Budgeted extends ServiceEngine {
  readonly budget: AgreedBudget;
  readonly used: Usage;
}

export const BUDGET_METRICS = [
  gauge('budget_bytes', 'The budget that the members have agreed on', ({ budget }) => budget.current.bytes),
  gauge('budget_used_bytes', 'The part of it that keys, values, timers and idempotency results take', ({ used }) =>
    usedBytes(used),
  ),
];

export function budgetConditions({
  budget: { current, shared, settings, host, context },
  used,
}: Budgeted): Condition[] {
  const { subject, setting } = host;
  const { share, limit } = fullnessOf({ ...current, shared }, used);
  const values = Array.from(settings, ([bytes, nodes]) => `${sizeText(bytes)} on ${nodeList(nodes, context.log)}`).join(
    ', and ',
  );
  const conditions: Condition[] = [];
  if (share >= NEARLY_FULL)
    conditions.push(REPLICATION.raise('budget-nearly-full', { subject, percent: Math.floor(100 * share), limit }));
  if (!current.isFixed && settings.size > 1)
    conditions.push(REPLICATION.raise('limit-differs', { setting, values, value: sizeText(current.bytes) }));
  if (current.isFixed && [...settings.keys()].some((bytes) => bytes !== host.defaultBytes()))
    conditions.push(REPLICATION.raise('budget-awaits-upgrade', { setting }));
  return conditions;
}

function gauge(name: string, help: string, valueOf: (engine: Budgeted) => number): PluginMetric<Budgeted> {
  return { name, type: 'gauge', help, samples: (engine) => [[{ service: engine.name }, valueOf(engine)]] };
}
