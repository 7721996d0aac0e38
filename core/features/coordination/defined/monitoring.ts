import { withWarnings, type Condition } from '../../../base/conditions.js';
import { duration } from '../../../base/duration.js';
import { withName } from '../../../base/node-list.js';
import { printable } from '../../../base/printable.js';
import { sum } from '../../../base/sum.js';
import type { PluginList, PluginMonitoring, StatusSection } from '../../../host/contract/plugin-monitoring.js';
import { BUDGET_METRICS, budgetConditions } from '../budget/monitoring.js';
import { timerState } from '../protocol/defined.js';
import { Invocation } from '../protocol/defined.proto.js';
import { RESULT_PREFIX } from '../protocol/idempotency.js';
import { DEFINED } from './conditions.js';
import { missingSettings } from './effects/needed-settings.js';
import type { DefinedEngine } from './engine.js';
import { TIMER_METRICS, effectDelayMs } from './timer-metrics.js';
import { MIGRATION_KEY, TIMER_PREFIX, hasHandler } from './timers.js';
import { USAGE_METRICS } from './usage.js';
import { nodesText } from './versions.js';

const DELAYED_MS = 5 * 60_000;

export function monitoringOf(name: string): PluginMonitoring<DefinedEngine> {
  const timers: PluginList<DefinedEngine> = {
    name: 'timers',
    title: `Timers of ${name}`,
    columns: ['Key', 'Handler', 'State', 'Attempts', 'Error'],
    size: ({ current }) => current.timers.size,
    *entries(engine) {
      // The keys may change at each step.
      for (let key = `${RESULT_PREFIX}\uffff`; ;) {
        const { keys } = engine.current;
        key = keys.keysFrom(`${key}\0`).next().value ?? '';
        if (!key.startsWith(TIMER_PREFIX)) return;
        const timer = Invocation.view(keys.get(key)!.value);
        const { name, attempts = 0, error = '' } = timer;
        yield [key.slice(1), () => [name, timerState(timer), attempts, error]];
      }
    },
  };
  return { status: statusOf, lists: [timers], metrics: [...USAGE_METRICS, ...TIMER_METRICS, ...BUDGET_METRICS] };
}

/** Says so if the installed code cannot run some of the timers. */
export function missingHandlers({ name, current, installed }: DefinedEngine): string | undefined {
  const missing = [...current.timers.handlers].filter(([handler]) => !hasHandler(installed, handler));
  if (missing.length === 0) return undefined;
  const handlers = missing.map(([handler, count]) => `${name}.${handler} of ${counted(count)}`).join(', ');
  return `version ${installed.version} lacks the handler ${handlers}. Such timers wait: restore the handler, or move them in "migrate"`;
}

function statusOf(engine: DefinedEngine): StatusSection {
  const { current, upgrade, installed, incidents } = engine;
  const { version, voters } = current.header;
  const newest = Math.max(version, ...voters.map((voter) => voter.version));
  const behind = nodesText(
    voters.filter((voter) => voter.version < newest),
    engine.context.log,
  );
  const conditions: Condition[] = [];
  const { problem, warning } = upgrade;
  if (problem !== undefined)
    conditions.push(
      DEFINED.raise(current.header.failure === '' ? 'defined-version-missing' : 'defined-migration-failed', {
        problem,
      }),
    );
  else if (upgrade.isOutdated)
    conditions.push(DEFINED.raise('defined-code-outdated', { installed: installed.version, version }));
  if (warning !== undefined) conditions.push(DEFINED.raise('defined-timer-handler-missing', { warning }));
  conditions.push(
    ...timerWarnings(engine),
    ...effectWarnings(engine),
    ...incidents.conditions,
    ...budgetConditions(engine),
  );
  return {
    fields: {
      version,
      keys: current.keys.size - Number(current.keys.entries.has(MIGRATION_KEY)),
      ...(!('open' in engine.code) && { handlers: "on the node's own thread, without limits" }),
      ...(engine.code.effects && {
        effects: `${dueEffects(engine)} due, ${engine.effectRuns.member.runningCount} running on this node`,
      }),
      ...(behind !== '' && !engine.isDeployed && { upgrade: `version ${newest} is missing on ${behind}` }),
    },
    ...withWarnings(conditions.map((one) => ({ ...one, text: printable(one.text) }))),
  };
}

function* timerWarnings({ name, context, current: { keys, timers } }: DefinedEngine): Iterable<Condition> {
  const example = ([key]: Iterable<string>): string => {
    const timer = Invocation.view(keys.get(key!)!.value);
    const node = timer.history?.failedOn.at(-1);
    return `${name}.${timer.name} (${timer.error!})${node ? ` on node ${withName(node, context.log)}` : ''}`;
  };
  if (timers.retried.size > 0)
    yield DEFINED.raise('defined-timers-retried', {
      timers: counted(timers.retried.size),
      example: example(timers.retried),
    });
  if (timers.failedCount > 0)
    yield DEFINED.raise('defined-timers-failed', {
      timers: counted(timers.failedCount),
      example: example(timers.failed.from('')),
      name,
    });
}

function* effectWarnings(engine: DefinedEngine): Iterable<Condition> {
  const { reports } = engine.effectRuns;
  const members = Array.from(reports.values(), ({ ability }) => ability!);
  for (const [node, { ability }] of engine.code.effects ? reports : []) {
    const missing = missingSettings(ability!, members).join(', ');
    const problem =
      ability!.problem || (missing && `other members have settings that it lacks: add ${missing}, and reload`);
    if (problem) yield DEFINED.raise('defined-settings-missing', { node: withName(node, engine.context.log), problem });
  }
  const delayMs = effectDelayMs(engine);
  if (delayMs > DELAYED_MS)
    yield DEFINED.raise('defined-effects-delayed', {
      count: dueEffects(engine),
      time: duration(delayMs),
      name: engine.name,
    });
}

function dueEffects({ current }: DefinedEngine): number {
  return sum(Array.from(current.dueEffects.values(), ({ size }) => size));
}

function counted(timers: number): string {
  return timers === 1 ? '1 timer' : `${timers} timers`;
}
