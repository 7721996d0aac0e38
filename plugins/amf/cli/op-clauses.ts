// pcs's `op ACTION KEY=VALUE...`, as settings of a component.
import { CommandError, CommandExit } from 'chorale/sdk/cli';
import type { AgentTimeout } from '../configuration/types.js';

export interface OpClause {
  readonly action: string;
  readonly values: Map<string, string>;
}

export type Timing = AgentTimeout | 'monitorInterval';
/** In milliseconds. Undefined: the default. */
export type Timings = Map<Timing, number | undefined>;

const TIMEOUTS: Readonly<Record<string, readonly Timing[]>> = {
  monitor: ['monitorTimeout'],
  start: ['instantiateTimeout'],
  stop: ['terminateTimeout', 'cleanupTimeout'],
};
const NEVER_RUN = [
  'promote',
  'demote',
  'notify',
  'reload',
  'reload-agent',
  'migrate_to',
  'migrate_from',
  'validate-all',
  'meta-data',
  'methods',
  'status',
];
export const ACTIONS = [...Object.keys(TIMEOUTS), ...NEVER_RUN];

/** Pacemaker's other options, with the values that describe what AMF does anyway. */
const OTHER_OPTIONS = new Map([
  ['on-fail', /^(restart monitor|restart start|fence stop)$/],
  ['role', /^started /i],
  ['enabled', /^(true|yes|on|1) /i],
  ...['depth', 'OCF_CHECK_LEVEL', 'start-delay'].map((key) => [key, /^0s? /] as const),
  ...['id', 'description', 'record-pending', 'interval-origin'].map((key) => [key, /^/] as const),
]);
const UNITS_MS = new Map(
  Object.entries({ '': 1000, ms: 1, msec: 1, s: 1000, sec: 1000, m: 60_000, min: 60_000, h: 3_600_000, hr: 3_600_000 }),
);
const MAX_MS = 20 * 86_400_000;

const usage = (text: string): CommandError => new CommandError(CommandExit.USAGE, text);

/** Adds a warning for each part that has no equivalent. */
export function timingsOf(clauses: readonly OpClause[], warnings: string[]): Timings {
  const timings: Timings = new Map();
  for (const { action, values } of clauses) {
    if (values.size === 0)
      throw usage(`give timeout=TIME${action === 'monitor' ? ' or interval=TIME' : ''} after "op ${action}"`);
    if (NEVER_RUN.includes(action) || /^(master|promoted)$/i.test(values.get('role') ?? '')) {
      warnings.push(
        `"op ${action}"${values.has('role') ? ' for that role' : ''} is ignored, because AMF never runs it`,
      );
      continue;
    }
    const own = [...values].flatMap(([key, value]) => settingsOf(action, key, value, warnings));
    if (own.some(([key]) => timings.has(key))) warnings.push(`a second "op ${action}" of a component is ignored`);
    else for (const [key, value] of own) timings.set(key, value);
  }
  return timings;
}

function settingsOf(action: string, key: string, value: string, warnings: string[]): [Timing, number | undefined][] {
  if (key !== 'timeout' && key !== 'interval') {
    const implied = OTHER_OPTIONS.get(key);
    if (implied === undefined)
      throw usage(
        `"op ${action}" has no option "${key}": give interval or timeout, and the agent's parameters before "op"`,
      );
    if (!implied.test(`${value} ${action}`))
      warnings.push(`${key}=${value} of "op ${action}" is ignored: AMF has no such setting`);
    return [];
  }
  const time = value === '' ? undefined : millisecondsOf(value);
  if (time !== undefined && !(time <= MAX_MS && (time > 0 || key === 'interval')))
    throw usage(`${key} of "op ${action}" is "${value}": give a time such as 30, 30s, 500ms or 2min`);
  if (key === 'timeout') return TIMEOUTS[action]!.map((one) => [one, time]);
  if (action !== 'monitor' && time) throw usage(`"op ${action}" does not repeat: give interval=0, or none`);
  if (action === 'monitor' && time === 0) warnings.push('with interval=0, nothing notices a failure of the component');
  return action === 'monitor' ? [['monitorInterval', time]] : [];
}

/** NaN unless the text is a number with one of Pacemaker's units, or a time of ISO 8601. */
function millisecondsOf(text: string): number {
  const parts = /^PT(\d+[HMS])+$/.test(text) ? text.match(/\d+[HMS]/g)! : [text];
  return parts.reduce((sum, part) => {
    const [, count, unit = ''] = /^(\d+(?:\.\d+)?) *([a-z]*)$/.exec(part.toLowerCase()) ?? [];
    return sum + Math.round(Number(count) * (UNITS_MS.get(unit) ?? NaN));
  }, 0);
}
