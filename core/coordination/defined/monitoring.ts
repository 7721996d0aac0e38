import { printable } from '../../base/printable.js';
import type { PluginList, PluginMonitoring, StatusSection } from '../../host/plugin-monitoring.js';
import { own, timerState } from '../protocol/defined.js';
import { Invocation } from '../protocol/defined.proto.js';
import { RESULT_PREFIX } from '../protocol/idempotency.js';
import type { DefinedEngine } from './engine.js';
import { MIGRATION_KEY, TIMER_PREFIX } from './timers.js';
import { USAGE_METRICS } from './usage.js';
import { nodesText } from './versions.js';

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
  return { status: statusOf, lists: [timers], metrics: USAGE_METRICS };
}

/** Says so if the installed code cannot run some of the timers. */
export function missingHandlers({ name, current, installed }: DefinedEngine): string | undefined {
  const missing = [...current.timers.handlers].filter(([handler]) => own(installed.timers, handler) === undefined);
  if (missing.length === 0) return undefined;
  const handlers = missing.map(([handler, count]) => `${name}.${handler} of ${counted(count)}`).join(', ');
  return `version ${installed.version} lacks the handler ${handlers}. Such timers are kept as failed: restore the handler, or move them in "migrate"`;
}

function statusOf(engine: DefinedEngine): StatusSection {
  const { current, upgrade, installed, incidents } = engine;
  const { version, voters } = current.header;
  const newest = Math.max(version, ...voters.map((voter) => voter.version));
  const behind = nodesText(voters.filter((voter) => voter.version < newest));
  const outdated = `this node runs version ${installed.version}, and the state has version ${version}: upgrade it`;
  const problem = upgrade.problem ?? (upgrade.isOutdated ? outdated : undefined);
  const warnings = [problem, upgrade.warning, ...timerWarnings(engine), ...incidents.warnings];
  return {
    fields: {
      version,
      keys: current.keys.size - Number(current.keys.entries.has(MIGRATION_KEY)),
      ...(!('open' in engine.code) && { handlers: "on the node's own thread, without limits" }),
      ...(behind !== '' && { upgrade: `version ${newest} is missing on ${behind}` }),
    },
    warnings: warnings.flatMap((text) => (text === undefined ? [] : printable(text))),
  };
}

function* timerWarnings({ name, current: { keys, timers } }: DefinedEngine): Iterable<string> {
  const example = ([key]: Iterable<string>): string => {
    const timer = Invocation.view(keys.get(key!)!.value);
    return `such as one of ${name}.${timer.name} (${timer.error!})`;
  };
  if (timers.retried.size > 0) yield `${counted(timers.retried.size)} will be tried again, ${example(timers.retried)}`;
  if (timers.failedCount > 0)
    yield `${counted(timers.failedCount)} failed, ${example(timers.failed.from(''))}: see "chorale service failed ${name}"`;
}

function counted(timers: number): string {
  return timers === 1 ? '1 timer' : `${timers} timers`;
}
