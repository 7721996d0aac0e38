import type { Command } from 'commander';
import { duration } from '../../../base/duration.js';
import { plainJson } from '../../../base/plain-json.js';
import { printable } from '../../../base/printable.js';
import { usage } from '../../../client/command/context.js';
import type { Cluster } from '../client/index.js';
import { contentsOf } from '../client/service-contents.js';
import { timerState } from '../protocol/defined.js';
import { Invocation, type ContentsEntry, type ContentsPage } from '../protocol/defined.proto.js';
import { callOf } from '../protocol/timer-call.js';
import { valueText, word } from './map.js';

const STATES = ['pending', 'retrying', 'failed', 'scheduled', 'due', 'running'];

export interface Selection {
  readonly prefix?: string | undefined;
  /** A timer is selected if one of these is its state or its phase. */
  readonly state?: readonly string[] | undefined;
}

/** The options with which `timers`, `retry` and `drop` select. */
export function withSelection(command: Command): Command {
  return command
    .option('--prefix <prefix>', 'only timers whose keys begin with this')
    .option('--state <states>', `only timers in one of these states, with commas: ${STATES.join(', ')}`, addStates);
}

function addStates(text: string, earlier: string[] = []): string[] {
  const states = text.split(',');
  const unknown = states.find((state) => !STATES.includes(state));
  if (unknown !== undefined) throw usage(printable(`there is no state "${unknown}"; give ${STATES.join(', ')}`));
  return [...earlier, ...states];
}

/** The pages of the selected timers, any of which may be empty. A limit of 0 means all. */
export async function* selectTimers(
  cluster: Cluster,
  service: string,
  { prefix = '', state, after = '', limit = 0 }: Selection & { readonly after?: string; readonly limit?: number },
): AsyncGenerator<ContentsPage> {
  const range = { prefix, after, limit: state ? 0 : limit, timers: true, omitsValues: false };
  let room = limit || Infinity;
  for await (const page of contentsOf(cluster, service, range)) {
    const entries = page.entries.filter(
      (entry) => !state || Object.values(stateOf(entry)).some((one) => one && state.includes(one)),
    );
    yield { ...page, entries: entries.slice(0, room), more: page.more || entries.length > room };
    if ((room -= entries.length) <= 0) return;
  }
}

/** The state tells of the past attempts, and the phase of the next one. */
export function stateOf({ value, remainingMs, node }: ContentsEntry) {
  const state = timerState(Invocation.view(value));
  const phase = node !== undefined ? 'running' : remainingMs > 0 ? 'scheduled' : 'due';
  return { state, phase: state === 'failed' ? undefined : phase };
}

export function formatTimer(entry: ContentsEntry, json: boolean, { now = Date.now() }: ContentsPage): string {
  const { key, remainingMs, node } = entry;
  const timer = Invocation.view(entry.value);
  const { attempts = 0, error, startedAt } = timer;
  const { handler, args: given, effectId } = callOf(timer);
  const args = given.map((one) => (one instanceof Uint8Array ? { base64: valueText(one) } : one));
  const { state, phase } = stateOf(entry);
  const errorNode = attempts > 0 ? timer.history?.failedOn.at(-1) : undefined;
  const elapsedMs = attempts === 0 && remainingMs > 0 ? Math.max(0, timer.delayMs - remainingMs) : undefined;
  const ageMs = startedAt === undefined ? elapsedMs : Math.max(0, now - startedAt);
  if (json) {
    const next = phase && { phase, remainingMs, node };
    return plainJson({ key, handler, args, effectId, state, ...next, ageMs, attempts, error, errorNode });
  }
  const time = phase === 'scheduled' ? `in ${(remainingMs / 1000).toFixed(1)} s` : (phase ?? state);
  const columns = [
    word(key),
    `${handler}(${args.map((one) => plainJson(one) ?? 'undefined').join(', ')})`,
    phase === 'running' ? `running on node ${node}` : time,
    attempts > 0 && `attempt ${attempts}: ${error}${errorNode ? ` (on node ${errorNode})` : ''}`,
    startedAt !== undefined && `age ${duration(ageMs!)}`,
  ];
  return printable(columns.filter(Boolean).join('  '));
}
